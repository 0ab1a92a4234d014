package recovery_test

// The earlier history is scripted: L1 states a commit in each of its blocks, but only the batches after the checkpoint
// exist. Everything that reads L1 and the archive is the real code.

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/url"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/membucket"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

const (
	anHour     = 300 // batches, and blocks: batch n is committed in block n
	unverified = 50
	finality   = 64
)

// aged is the L1 and the bucket of an exchange whose only checkpoint is an hour old.
type aged struct {
	*membucket.Bucket
	tb       testing.TB
	earlier  uint64 // batches up to the checkpoint
	commits  map[uint64]layer1.CommitEvent
	delay    time.Duration // of each request
	requests atomic.Int64
	logs     atomic.Int64 // that L1 has returned
}

// agedBuckets has the bucket of each URL aged://NAME.
var agedBuckets = sync.OnceValue(func() *buckets { //nolint:gochecknoglobals // registered once
	all := &buckets{}
	blob.DefaultURLMux().RegisterBucket("aged", all)
	return all
})

type buckets struct{ sync.Map }

func (b *buckets) OpenBucketURL(_ context.Context, u *url.URL) (*blob.Bucket, error) {
	found, _ := b.Load(u.Host)
	return blob.NewBucket(found.(driver.Bucket)), nil
}

func (a *aged) request() {
	a.requests.Add(1)
	time.Sleep(a.delay)
}

func (a *aged) NewRangeReader(ctx context.Context, name string, from, n int64, o *driver.ReaderOptions) (driver.Reader, error) {
	a.request()
	return a.Bucket.NewRangeReader(ctx, name, from, n, o)
}

func (a *aged) ListPaged(ctx context.Context, o *driver.ListOptions) (*driver.ListPage, error) {
	a.request()
	page, err := a.Bucket.ListPaged(ctx, o)
	if err == nil {
		for _, object := range page.Objects {
			object.ModTime = time.Now() // all were written within the hour
		}
	}
	return page, err
}

func (a *aged) check(err error) {
	a.tb.Helper()
	if err != nil {
		a.tb.Fatal(err)
	}
}

func (a *aged) genesis() command.Genesis {
	return command.Genesis{
		Lineage: firstLineage, ChainID: 1337, Contract: [20]byte{7}, ProgramVersion: 1, PayloadKind: 1, Limits: command.DefaultLimits(), TimeMs: 1,
	}
}

func (a *aged) bucket() da.Config {
	name := fmt.Sprintf("%p", a)
	agedBuckets().Store(name, a)
	a.tb.Cleanup(func() { agedBuckets().Delete(name) })
	return da.Config{Primary: da.ProviderArchive, Codec: da.CodecRange, ArchiveURL: "aged://" + name}
}

func (a *aged) open() *da.Set {
	set, err := da.Open(a.tb.Context(), a.bucket(), nil, nil)
	a.check(err)
	a.tb.Cleanup(func() { a.check(set.Close()) })
	return set
}

// newAged seals a flow's setup, gives that batch the number earlier, and seals an hour of batches after its checkpoint.
func newAged(tb testing.TB, earlier uint64, accounts, size int) *aged {
	tb.Helper()
	a := &aged{Bucket: &membucket.Bucket{Objects: map[string][]byte{}}, tb: tb, earlier: earlier, commits: map[uint64]layer1.CommitEvent{}}
	flow, err := workload.Generator(1, workload.Options{Accounts: accounts, Markets: 4, Live: 2 * accounts})
	a.check(err)
	s := &sealer{tb: tb, m: fsm.New(fastConfig()), ms: 1}
	s.apply(command.TypeGenesis, a.genesis().Append(nil))
	s.openSession()
	replay := fsm.NewReplayer(fastConfig())
	var last *fsm.SealedBatch
	for setup := flow.Setup(); len(setup) > 0; setup = setup[min(len(setup), 10_000):] {
		last = s.seal(setup[:min(len(setup), 10_000)])
		_, err = replay.Add(last.Header, last.Payload)
		a.check(err)
	}
	view, err := replay.View()
	a.check(err)
	defer view.Close()
	var records, snapshot buffer
	_, err = view.WriteTo(&records)
	a.check(err)
	header := last.Header
	header.Number = earlier
	replay, err = fsm.ReplayAt(fastConfig(), header, &records)
	a.check(err)
	a.check(replay.WriteSnapshot(&snapshot, fsm.Handover{Genesis: a.genesis(), Index: 1, Standing: fsm.Standing{
		Lineage: firstLineage, Committed: earlier, HeaderHash: header.Hash(), Proven: earlier, Finalized: earlier, FirstSession: 100,
	}}))
	set := a.open()
	_, _, err = archive.NewCheckpoints(set.Archive()).Create(tb.Context(), archive.Source{Snapshot: bytes.NewReader(snapshot.Bytes()), Term: 1, NowMs: 1})
	a.check(err)
	a.commits[earlier] = layer1.CommitEvent{HeaderHash: header.Hash(), PostRoot: header.PostRoot}

	s.m.Close()
	s.m = fsm.New(fastConfig())
	defer s.m.Close()
	a.check(s.m.Restore(&snapshot))
	s.openSession()
	for range anHour {
		b := s.seal(nextOf(flow, size))
		ref, err := set.Archive().Publish(tb.Context(), b.Header, b.Content())
		a.check(err)
		a.commits[b.Header.Number] = layer1.CommitEvent{HeaderHash: b.Hash, PostRoot: b.Header.PostRoot, Ref: ref}
	}
	return a
}

func word(n uint64) (h common.Hash) {
	binary.BigEndian.PutUint64(h[24:], n)
	return h
}

func (a *aged) commit(n uint64) layer1.CommitEvent {
	if e, ok := a.commits[n]; ok {
		return e
	}
	return layer1.CommitEvent{HeaderHash: word(n)}
}

// answer is a node with 128 states, which returns the logs of 2,000 blocks at a time.
func (a *aged) answer(q quirk.Request) *quirk.Answer {
	a.request()
	parsed, _ := contract.HoldfastMetaData.ParseABI()
	head := a.earlier + anHour
	block := func(i int) uint64 { // by its tag, number or hash
		var by struct{ BlockHash common.Hash }
		var n hexutil.Uint64
		switch {
		case json.Unmarshal(q.Params[i], &by) == nil || json.Unmarshal(q.Params[i], &by.BlockHash) == nil:
			return by.BlockHash.Big().Uint64()
		case json.Unmarshal(q.Params[i], &n) == nil:
			return uint64(n)
		case q.Param(i) == "latest":
			return head
		}
		return head - finality
	}
	var result any
	var err error
	switch q.Method {
	case "eth_chainId":
		result = "0x539"
	case "eth_getBlockByNumber", "eth_getBlockByHash":
		n := block(0)
		result = map[string]any{"number": hexutil.Uint64(n), "hash": word(n), "parentHash": word(n - 1), "timestamp": hexutil.Uint64(12 * n)}
	case "eth_getCode":
		result = "0x"
	case "eth_call":
		var call struct {
			To    common.Address
			Input hexutil.Bytes
		}
		a.check(json.Unmarshal(q.Params[0], &call))
		method, unknown := parsed.MethodById(call.Input)
		var out hexutil.Bytes
		switch at := block(1); {
		case at+128 < head:
			return quirk.Error(-32000, "missing trie node")
		case call.To != common.Address(a.genesis().Contract): // no bulletin is deployed
		case unknown != nil:
			return quirk.Error(3, "execution reverted")
		case method.Name == "inspect":
			state := contract.HoldfastState{Lineage: firstLineage, LastCommitted: at, LastVerified: at - unverified, LastHash: a.commit(at).HeaderHash}
			var hash [32]byte
			if n := binary.BigEndian.Uint64(call.Input[28:]); n <= at {
				hash = a.commit(n).HeaderHash
			}
			out, err = method.Outputs.Pack(state, hash)
		case method.Name == "programs": // none has a verifier, and none is retired
			out = make([]byte, 64)
		default: // the block of its creation, and the genesis root
			out = make([]byte, 32)
		}
		result = out
	case "eth_getLogs":
		var f struct {
			FromBlock, ToBlock hexutil.Uint64
			Topics             []json.RawMessage
		}
		if a.check(json.Unmarshal(q.Params[0], &f)); f.ToBlock-f.FromBlock >= 2000 {
			return quirk.Error(-32600, "up to a 2000 block range")
		}
		event, logs := parsed.Events["BatchCommitted"], []types.Log{}
		for n := max(uint64(f.FromBlock), 1); n <= min(uint64(f.ToBlock), head); n++ {
			if len(f.Topics) > 1 && !bytes.Contains(f.Topics[1], []byte(word(n).Hex())) {
				continue
			}
			e := a.commit(n)
			data, failed := event.Inputs.NonIndexed().Pack(e.PostRoot, e.HeaderHash, contract.DaRef{
				Provider: e.Ref.Provider, Codec: e.Ref.Codec, Commitment: e.Ref.Commitment, Size: e.Ref.Bytes, Extra: []byte{},
			})
			a.check(failed)
			logs = append(logs, types.Log{
				Address: common.Address(a.genesis().Contract), Topics: []common.Hash{event.ID, word(n)}, Data: data, BlockNumber: n, BlockHash: word(n), TxHash: word(n),
			})
		}
		a.logs.Add(int64(len(logs)))
		result = logs
	default:
		return quirk.Error(-32601, "the method does not exist")
	}
	a.check(err)
	text, err := json.Marshal(result)
	a.check(err)
	return quirk.Result(string(text))
}

// cost is what one replay has taken, and what `verify recoverable` had expected.
type cost struct {
	took, expected        time.Duration
	bytes, requests, logs float64 // bytes are those allocated
}

func (a *aged) dial() *layer1.Client {
	endpoint := quirk.Before(a.tb, "")
	endpoint.With(quirk.Instead(a.answer))
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{endpoint.URL}, ChainID: 1337, Timeout: time.Minute})
	a.check(err)
	a.tb.Cleanup(client.Close)
	return client
}

// measure runs a replay, which must end at the newest root.
func (a *aged) measure(delay time.Duration, replay func() (root string)) (c cost) {
	a.delay = delay
	a.requests.Store(0)
	a.logs.Store(0)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	began := time.Now()
	root := replay()
	c.took, c.requests, c.logs = time.Since(began), float64(a.requests.Load()), float64(a.logs.Load())
	runtime.ReadMemStats(&after)
	c.bytes = float64(after.TotalAlloc - before.TotalAlloc)
	if want := fmt.Sprintf("%x", a.commit(a.earlier+anHour).PostRoot); root != want {
		a.tb.Fatalf("the replay ends at root %s, want %s", root, want)
	}
	return c
}

func (a *aged) config() recovery.Config {
	client := a.dial()
	return recovery.Config{
		Contract: layer1.NewContract(client, a.genesis().Contract), Client: client, Set: a.open(), Machine: fastConfig(),
		Directory: filepath.Join(a.tb.TempDir(), "data"), Genesis: a.genesis(), Force: true,
		Cluster: storage.SeedConfig{Cluster: "holdfast", LogStore: storage.StoreBoltDB, Peers: []cluster.Peer{{ID: "a", Addr: "127.0.0.1:1"}}},
	}
}

type planner func(context.Context, recovery.Config) (*recovery.Plan, error)

func recovering(by planner) func(*aged, time.Duration) cost {
	return func(a *aged, delay time.Duration) cost { return a.recover(delay, by) }
}

// recover runs a recovery without the take-over, whose time is L1's.
func (a *aged) recover(delay time.Duration, by planner) cost {
	ctx, config := a.tb.Context(), a.config()
	c := a.measure(delay, func() string {
		plan, err := by(ctx, config)
		a.check(err)
		report, err := plan.Run(ctx)
		if a.check(err); report.FromBatch != a.earlier {
			a.tb.Fatalf("%+v", report)
		}
		return report.Root
	})
	c.expected = a.probe(config)
	return c
}

// restore runs `backup restore`, from a backup of the checkpoint in a directory, without the take-over.
func (a *aged) restore(delay time.Duration) cost {
	a.delay = 0
	ctx, config := a.tb.Context(), a.config()
	store, err := da.OpenArchive(ctx, "file://"+a.tb.TempDir(), da.ArchiveOptions{})
	a.check(err)
	defer func() { a.check(store.Close()) }()
	list, err := archive.NewCheckpoints(config.Set.Archive()).List(ctx)
	a.check(err)
	backup, _, err := archive.MakeBackup(ctx, config.Set.Archive(), store, list[0].Manifest, fastConfig(), nil, false)
	a.check(err)
	return a.measure(delay, func() string {
		plan, err := recovery.NewPlan(ctx, config, restoreOf(backup))
		a.check(err)
		defer plan.Close()
		report, err := plan.Run(ctx)
		a.check(err)
		return report.Root
	})
}

// watch runs a new watcher, whose archive is a copy of the exchange's, until it is ready.
func (a *aged) watch(delay time.Duration) cost {
	ctx, client := a.tb.Context(), a.dial()
	f, err := watcher.Open(ctx, watcher.Config{
		Client: client, Contract: layer1.NewContract(client, a.genesis().Contract), DA: a.bucket(), Machine: fastConfig(),
	})
	a.check(err)
	defer func() { a.check(f.Close()) }()
	return a.measure(delay, func() string {
		for !f.Current() {
			_, err = f.Step(ctx)
			a.check(err)
		}
		return fmt.Sprintf("%x", f.Machine().Position().Root)
	})
}

// probe returns the estimate of `verify recoverable`.
func (a *aged) probe(c recovery.Config) time.Duration {
	ctx, began := a.tb.Context(), time.Now()
	probe := recovery.Probe{Set: c.Set, Contract: c.Contract, Last: a.earlier + anHour, After: func(n uint64) (all []replay.Wanted, _ error) {
		for n++; n <= a.earlier+anHour; n++ {
			all = append(all, replay.Wanted{Number: n, HeaderHash: a.commit(n).HeaderHash})
		}
		return all, nil
	}}
	v, err := probe.Check(ctx, nil)
	a.check(err)
	return v.Expected(v.Transitions, time.Since(began))
}

// replays are the ways to start from a checkpoint.
func replays() map[string]func(*aged, time.Duration) cost {
	return map[string]func(*aged, time.Duration) cost{
		"newest": recovering(func(ctx context.Context, c recovery.Config) (*recovery.Plan, error) {
			return recovery.PlanNewest(ctx, c, recovery.Sources{})
		}),
		"l1": recovering(func(ctx context.Context, c recovery.Config) (*recovery.Plan, error) {
			return recovery.PlanL1(ctx, c, recovery.Target{Kind: recovery.ToLatest}, "")
		}),
		"watcher": (*aged).watch, "restore": (*aged).restore,
	}
}

// A replay from a checkpoint asks for as much after three million batches as after thirty thousand.
func TestReplaysDoNotReadTheOldHistory(t *testing.T) {
	t.Parallel()
	young, old := newAged(t, 30_000, 10, 10), newAged(t, 3_000_000, 10, 10)
	for name, replay := range replays() {
		if y, o := replay(young, 0), replay(old, 0); o.requests > 1.5*y.requests || o.logs > 1.5*y.logs || o.logs > 3*anHour {
			t.Errorf("%s: young %+v, old %+v", name, y, o)
		}
	}
}

// BenchmarkAge replays an hour of batches of 20,000 submissions by 100,000 accounts.
//
//	go test ./sync/recovery -run '^$' -bench Age -benchtime 1x
func BenchmarkAge(b *testing.B) {
	young, old := newAged(b, 30_000, 100_000, 20_000), newAged(b, 3_000_000, 100_000, 20_000)
	compare := func(b *testing.B, y, o cost) {
		b.Helper()
		b.ReportMetric(o.took.Seconds(), "s")
		b.ReportMetric(o.took.Seconds()/y.took.Seconds(), "time/young")
		b.ReportMetric(o.bytes/y.bytes, "memory/young")
		b.ReportMetric(o.requests/y.requests, "requests/young")
	}
	for name, replay := range replays() {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				y, o, distant := replay(young, 0), replay(old, 0), replay(old, 50*time.Millisecond)
				compare(b, y, o)
				b.ReportMetric(o.took.Seconds()/distant.took.Seconds(), "distant-speed")
				if o.expected > 0 {
					b.ReportMetric(o.expected.Seconds()/o.took.Seconds(), "expected/took")
					b.ReportMetric(distant.expected.Seconds()/distant.took.Seconds(), "distant-expected/took")
				}
			}
		})
	}
}
