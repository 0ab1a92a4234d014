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
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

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
		cfg := &config.Config{}
		cfg.L1.ChainID, cfg.L1.Endpoints = 1, []config.Endpoint{"http://far"}
		_, err = (&layers{l1: &manager.L1Config{Client: client}}).beginner(cfg, nil).Begin(t.Context(), cluster.Beginning{})
		if !strings.Contains(fmt.Sprint(err), layer1.ErrNotFound.Error()) {
			t.Errorf("L1's last answer was not awaited: %v", err)
		}
	})
}
