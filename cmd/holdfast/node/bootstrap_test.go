package node

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// Invariant 12: the state is restored from L1 and DA only if every voter answers that it is empty, or if the operator
// accepts the loss. A silent voter must never fork the cluster.
func TestSilentVotersAreWaitedFor(t *testing.T) {
	automatic, accepting := config.Recovery{Automatic: true}, config.Recovery{Automatic: true, AcceptDataLoss: true}
	for _, c := range []struct {
		name string
		rule config.Recovery
		of   cluster.Beginning
		want error
	}{
		{"not allowed", config.Recovery{}, cluster.Beginning{Empty: []string{"b", "c"}}, cluster.ErrHistoryExists},
		{"accepting a loss allows nothing", config.Recovery{AcceptDataLoss: true}, cluster.Beginning{}, cluster.ErrHistoryExists},
		{"all empty", automatic, cluster.Beginning{Empty: []string{"b", "c"}}, nil},
		{"one silent", automatic, cluster.Beginning{Empty: []string{"b"}, Silent: []string{"c"}}, cluster.ErrWaitForVoters},
		{"one silent, accepted", accepting, cluster.Beginning{Empty: []string{"b"}, Silent: []string{"c"}}, nil},
	} {
		err := (&bootstrapper{cfg: &config.Config{Recovery: c.rule}}).mayRestore(c.of, 7)
		if c.want == nil && err != nil || c.want != nil && !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// Invariant 12: while L1 does not answer, a new history begins only if every voter and the archive are empty.
func TestNothingBeginsBesideAHistory(t *testing.T) {
	set, err := da.Open(t.Context(), da.Config{Primary: da.ProviderArchive, Codec: da.CodecRange, ArchiveURL: "file://" + t.TempDir()}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close() //nolint:errcheck // memory
	down := errors.New("L1 is down")
	for i, c := range []struct {
		name    string
		of      cluster.Beginning
		archive bool // holds something
		want    error
	}{
		{"all empty", cluster.Beginning{Empty: []string{"b", "c"}}, false, nil},
		{"one silent", cluster.Beginning{Empty: []string{"b"}, Silent: []string{"c"}}, false, cluster.ErrWaitForVoters},
		{"all empty but the archive", cluster.Beginning{Empty: []string{"b", "c"}}, true, cluster.ErrWaitForVoters},
	} {
		if c.archive {
			if err = set.Archive().Put(t.Context(), "marks/00/00", []byte{1}); err != nil {
				t.Fatal(err)
			}
		}
		err = mayBeginWithoutL1(t.Context(), c.of, set.Archive(), down)
		if !errors.Is(err, c.want) || c.want != nil && !errors.Is(err, down) {
			t.Errorf("case %d, %s: %v, want %v", i, c.name, err, c.want)
		}
	}
	// A voter that holds a history must lead, with or without an L1.
	b := &bootstrapper{cfg: &config.Config{Recovery: config.Recovery{Automatic: true, AcceptDataLoss: true}}, layers: &layers{}}
	if _, err = b.begin(t.Context(), cluster.Beginning{Holding: []string{"c"}, Silent: []string{"b"}}); !errors.Is(err, cluster.ErrWaitForVoters) {
		t.Errorf("one holds a history: %v", err)
	}
	if write, err := b.begin(t.Context(), cluster.Beginning{Empty: []string{"b", "c"}}); write != nil || err != nil {
		t.Errorf("a new cluster without an L1: %v", err)
	}
}

// farL1 takes three seconds for each answer, and has no block.
type farL1 struct{}

func (farL1) RoundTrip(r *http.Request) (*http.Response, error) {
	var q struct {
		ID     json.RawMessage
		Method string
	}
	if err := errors.Join(json.NewDecoder(r.Body).Decode(&q), r.Body.Close()); err != nil {
		return nil, err
	}
	time.Sleep(3 * time.Second)
	result := cmp.Or(map[string]string{"eth_chainId": `"0x1"`}[q.Method], "null")
	answer := fmt.Sprintf(`{"jsonrpc":"2.0","id":%s,"result":%s}`, q.ID, result)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(answer))}, nil
}

// A new cluster needs several answers of L1, and only each of them has a deadline.
func TestANewClusterHearsASlowL1Out(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // abandoned requests end
		client, err := layer1.NewClient(layer1.ClientConfig{
			Endpoints: []string{"http://far"}, ChainID: 1, Timeout: 5 * time.Second, Transport: farL1{},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		b := &bootstrapper{cfg: &config.Config{}, layers: &layers{l1: &manager.L1Config{Client: client}}}
		b.cfg.L1.ChainID, b.cfg.L1.Endpoints = 1, []config.Endpoint{"http://far"}
		_, err = b.begin(t.Context(), cluster.Beginning{})
		if !strings.Contains(fmt.Sprint(err), layer1.ErrNotFound.Error()) {
			t.Errorf("L1's last answer was not awaited: %v", err)
		}
	})
}
