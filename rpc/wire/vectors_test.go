package wire_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

var writeVectors = flag.Bool("write", false, "write fsm/vectors.json anew")

type object = map[string]any

// must panics on an error, which the test's own input never causes.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func hexOf(b []byte) string { return hex.EncodeToString(b) }

// fieldsOf returns the fields of structs that are not zero: numbers as decimal strings, bytes in hexadecimal digits.
func fieldsOf(structs ...any) object {
	out := object{}
	for _, s := range structs {
		for field, v := range reflect.ValueOf(s).Fields() {
			switch name := strings.ToLower(field.Name); {
			case v.IsZero():
			case v.Kind() == reflect.Bool:
				out[name] = true
			case v.Kind() == reflect.Array:
				out[name] = fmt.Sprintf("%x", v.Convert(reflect.ArrayOf(v.Len(), reflect.TypeFor[byte]())))
			default:
				out[name] = fmt.Sprintf("%d", v.Interface())
			}
		}
	}
	return out
}

// vectorBatches has every kind of transition, and leaves every kind of record. The third batch is of program version 2.
func vectorBatches() [][]command.Transition {
	place := func(account uint64, side command.Side, price, size, id uint64, tif command.TIF) command.Transition {
		return command.Transition{Kind: command.Place, Market: 1, Account: account, Side: side, Price: price, Size: size, ClientID: id, TIF: tif}
	}
	withdraw := func(amount uint64) command.Transition {
		return command.Transition{Kind: command.Withdraw, Account: 8, Asset: 2, Amount: amount, Address: command.Address{19: 8}}
	}
	return [][]command.Transition{{
		{Kind: command.RegisterAsset, Asset: 1, Decimals: 2, Address: command.Address{19: 1}},
		{Kind: command.RegisterAsset, Asset: 2, Decimals: 6, Address: command.Address{19: 2}},
		{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 100, Lot: 10, MakerFee: 100, TakerFee: 500},
		{Kind: command.ImportAccount, Account: 7, Address: command.Address{19: 7}},
		{Kind: command.ImportAccount, Account: 8, Address: command.Address{19: 8}},
		{Kind: command.ImportBalance, Account: 7, Asset: 1, Amount: 1<<63 + 1},
		{Kind: command.ImportBalance, Account: 8, Asset: 2, Amount: 5_000_000},
		{Kind: command.ImportOrder, Market: 1, Account: 7, Side: command.Ask, Price: 20_100, Size: 300, ClientID: 40},
		{Kind: command.EndImport},
	}, {
		{Kind: command.Deposit, Account: 1 << 32, Asset: 2, Amount: 900, Address: command.Address{19: 9}},
		place(8, command.Bid, 19_800, 200, 1, command.GTC),
		place(8, command.Bid, 19_900, 100, 2, command.PostOnly),
		place(8, command.Bid, 19_900, 50, 3, command.GTC),
		place(7, command.Ask, 20_500, 70, 41, command.GTC),
		place(8, command.Bid, 20_100, 120, 0, command.IOC),
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, Type: command.Market, STP: command.STPCancelOldest, Size: 30},
		{Kind: command.Amend, Account: 8, ClientID: 1, Price: 19_700, Size: 210},
		{Kind: command.CancelAll, Account: 7},
		withdraw(1000), withdraw(20), withdraw(3),
		{Kind: command.UpdateMarket, Market: 1, MakerFee: 50, TakerFee: 400, Status: command.CancelOnly},
	}, {
		{Kind: command.OpenAccount, Account: 20, Address: command.Address{19: 20}},
		command.NewTransfer(8, 20, 2, 40_000), command.NewTransfer(0, 7, 2, 5), command.NewTransfer(20, 0, 2, 1),
		{Kind: command.UpdateMarket, Market: 1, MakerFee: 50, TakerFee: 400},
		place(20, command.Bid, 19_000, 10, 1, command.GTC),
		command.NewReturn(1, 3, command.Address([]byte("0123456789abcdefghij")), command.Address{19: 9}, 77),
		{Kind: command.InboxExit, Inbox: 2, Account: 8, Asset: 2, Address: command.Address{19: 7}}, // not the owner
		{Kind: command.CancelAll, Account: 8},
		{Kind: command.InboxExit, Inbox: 3, Account: 8, Asset: 2, Address: command.Address{19: 8}},
	}}
}

// batchVectors executes the batches, and returns the state after the last one of version 1. A replayer checks every
// field of their headers.
func batchVectors(t *testing.T) (out []object, last *tree.View) {
	t.Helper()
	records, replayer := tree.New(tree.Options{}), fsm.NewReplayer(fsm.Config{})
	store := must(state.LoadNative(1, records))
	var h batch.Header
	var parent tree.Hash
	for n, ts := range vectorBatches() {
		rules := state.Version1
		if n == 2 {
			rules, last = state.Version2, must(replayer.View())
		}
		var accepted []command.Transition
		var withdrawals []batch.Withdrawal
		for _, x := range ts {
			var r state.Receipt
			if accepted = rules.Apply(store, &x, &r, accepted); r.Code != state.Accepted {
				t.Fatalf("%+v: %v", x, r.Code)
			}
			if x = accepted[len(accepted)-1]; x.Withdraws() {
				withdrawals = append(withdrawals, batch.Withdrawal{Index: r.Order, Asset: x.Asset, Address: x.Address, Amount: x.Amount})
			}
		}
		changes, _ := store.Changes(nil, nil)
		slices.SortFunc(changes, func(a, b tree.Change) int { return bytes.Compare(a.Key, b.Key) })
		if err := records.Apply(changes); err != nil {
			t.Fatal(err)
		}
		_, root := records.Seal()
		payload, timeMs := batch.EncodePayload(nil, accepted), 1_700_000_000_000+1000*int64(h.Number)
		h = batch.Header{
			Lineage: [16]byte{0: 0xAB, 15: 0xCD}, Number: h.Number + 1, ParentHash: parent, PreRoot: h.PostRoot, PostRoot: root,
			PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload), Transitions: uint32(len(accepted)),
			FirstSequence: h.LastSequence + 1, LastSequence: store.Counters().Sequence,
			InboxFrom: h.InboxTo, InboxTo: store.Inbox().Next, InboxHash: store.Inbox().Hash,
			WithdrawalsRoot: batch.WithdrawalsRoot(withdrawals), FirstTimeMs: timeMs, SealTimeMs: timeMs + 500,
			ProgramVersion: uint32(rules),
		}
		parent = must(replayer.Add(h, payload)).Hash
		rows, claims := []object{}, []object{}
		for _, x := range accepted {
			rows = append(rows, fieldsOf(x))
		}
		for i, w := range withdrawals {
			claims = append(claims, object{"fields": fieldsOf(w), "proof": hexOf(new(must(batch.ProveWithdrawal(withdrawals, i))).Append(nil))})
		}
		out = append(out, object{
			"header": hexOf(h.Append(nil)), "hash": hexOf(parent[:]), "fields": fieldsOf(h), "payload": hexOf(payload),
			"transitions": rows, "difference": hexOf(batch.EncodeDiff(nil, changes)), "withdrawals": claims,
			"checksums": fieldsOf(store.Checksums()),
		})
	}
	return out, last
}

func recordVectors(view *tree.View) (out []object, err error) {
	err = view.Ascend(nil, nil, func(key, value []byte) bool {
		decoded := map[byte]func() any{
			1: func() any { return must(state.DecodeAsset(value)) },
			2: func() any { return must(state.DecodeMarket(value)) },
			3: func() any { return must(state.DecodeAccount(value)) },
			4: func() any { return must(state.DecodeBalance(value)) },
			5: func() any { return must(state.DecodeOrder(value)) },
			6: func() any { return must(state.DecodeWithdrawal(key, value)) },
			7: func() any { return must(state.ReadInbox(view)) },
			8: func() any { return must(state.DecodeCounters(value)) },
		}[key[0]]()
		row := object{"name": state.KeyName(key), "key": hexOf(key), "value": hexOf(value), "fields": fieldsOf(decoded)}
		if account, asset, notBalance := state.DecodeBalanceKey(key); notBalance == nil {
			row["weight"] = fmt.Sprint(state.FundsWeight(account, asset))
		} else if o, ok := decoded.(state.Order); ok {
			k := must(state.DecodeOrderKey(key))
			row["weight"] = fmt.Sprint(state.OrderWeight(k.Market, k.Side, k.Price, o.Account, o.ClientID))
		}
		out = append(out, row)
		return true
	})
	return out, err
}

func envelopeVectors(t *testing.T, payload []byte) (out []object) {
	t.Helper()
	add := func(name string, envelope, want []byte) {
		e, err := da.DecodeEnvelope(envelope)
		var got []byte
		if err == nil {
			got, err = da.Unpack(e, 16<<20)
		}
		if (err == nil) != (want != nil) || !bytes.Equal(got, want) {
			t.Errorf("%s: %x, %v", name, got, err)
		}
		out = append(out, object{"name": name, "envelope": hexOf(envelope), "holds": want != nil, "payload": hexOf(want)})
	}
	for _, codec := range da.Codecs() {
		add("batch 2, "+codec.String(), must(da.Pack(codec, payload)).Append(nil), payload)
	}
	ts, flows, err := workload.Split(1, workload.Options{Accounts: 8, Markets: 2}, 1)
	if err != nil {
		t.Fatal(err)
	}
	for next := (command.Transition{}); len(ts) < 300 && flows[0].Next(&next); {
		ts = append(ts, next)
	}
	store := must(state.LoadNative(1, tree.New(tree.Options{})))
	var accepted []command.Transition
	for i := range ts {
		accepted = state.Version1.Apply(store, &ts[i], &state.Receipt{}, accepted)
	}
	flow := batch.EncodePayload(nil, accepted)
	var e da.Envelope
	for form, content := range [][]byte{[]byte("stored"), bytes.Repeat([]byte("bytes "), 20), append([]byte{9}, flow[1:]...), flow} {
		if e = must(da.Pack(da.CodecRange, content)); int(e.Data[0]) != form {
			t.Errorf("form %d, want %d", e.Data[0], form)
		}
		add(fmt.Sprint("range coder, form ", form), e.Append(nil), content)
	}
	e = must(da.Pack(da.CodecRange, payload))
	add("the data ends too early", da.Envelope{Codec: e.Codec, Size: e.Size, Data: e.Data[:len(e.Data)-1]}.Append(nil), nil)
	add("a byte of data is left over", da.Envelope{Codec: e.Codec, Size: e.Size, Data: slices.Concat(e.Data, []byte{0})}.Append(nil), nil)
	add("another size is declared", da.Envelope{Codec: e.Codec, Size: e.Size + 1, Data: e.Data}.Append(nil), nil)
	add("an unknown codec", da.Envelope{Codec: 9, Size: e.Size, Data: e.Data}.Append(nil), nil)
	return out
}

func proofVectors(t *testing.T, view *tree.View) (out []object) {
	t.Helper()
	root := view.Root()
	file := func(kind pb.ProofKind, p tree.Proof, keys ...[]byte) *pb.Proof {
		return &pb.Proof{Version: wire.ProofVersion, Kind: kind, Batch: 2, Root: bytes.Clone(root[:]), Keys: keys, Encoding: p.Marshal()}
	}
	single := func(key []byte) *pb.Proof { return file(pb.ProofKind_PROOF_KIND_SINGLE, must(view.Prove(key)), key) }
	span := func(from, to []byte) *pb.Proof {
		return file(pb.ProofKind_PROOF_KIND_RANGE, must(view.ProveRange(from, to)), from, to)
	}
	add := func(name string, holds bool, p *pb.Proof, edits ...func(*pb.Proof)) {
		p = proto.CloneOf(p)
		for _, edit := range edits {
			edit(p)
		}
		records, err := wire.CheckProof(root, p)
		if (err == nil) != holds {
			t.Errorf("%s: %v", name, err)
		}
		shown := []object{}
		for _, r := range records {
			shown = append(shown, object{"key": hexOf(r.Key), "present": r.Present, "value": hexOf(r.Value)})
		}
		out = append(out, object{"name": name, "root": hexOf(root[:]), "file": json.RawMessage(must(protojson.Marshal(p))), "holds": holds, "records": shown})
	}
	key, absent := state.AppendBalanceKey(nil, 7, 1), state.AppendAccountKey(nil, 9)
	bids, asks, owned := state.AppendBookPrefix(nil, 1, command.Bid), state.AppendBookPrefix(nil, 1, command.Ask), state.AppendBalancePrefix(nil, 8)
	best := state.AppendOrderKey(nil, state.OrderKey{Market: 1, Price: 19_900, ID: 12})
	worst := state.AppendOrderKey(nil, state.OrderKey{Market: 1, Price: 19_700, ID: 17})
	balance, both := single(key), file(pb.ProofKind_PROOF_KIND_MULTI, must(view.ProveMulti([][]byte{key, absent})), key, absent)
	add("a balance", true, balance)
	add("an absent account", true, single(absent))
	add("two keys", true, both)
	add("all balances of account 8", true, span(owned, tree.PrefixEnd(owned)))
	add("the best bid of market 1 is 19900", true, span(bids, tree.PrefixEnd(best)))
	add("market 1 has no ask", true, span(asks, tree.PrefixEnd(asks)))
	add("a range without end", true, span([]byte{7}, nil))
	add("the file's root is ignored", true, balance, func(p *pb.Proof) { clear(p.GetRoot()) })
	add("a file without a version", true, balance, func(p *pb.Proof) { p.Version = 0 })
	add("no keys", false, both, func(p *pb.Proof) { p.Keys, p.Encoding = nil, root[:] })
	add("a later version", false, balance, func(p *pb.Proof) { p.Version = 2 })
	add("a changed value", false, balance, func(p *pb.Proof) { p.Encoding[bytes.Index(p.GetEncoding(), key)+len(key)+2]++ })
	add("a missing byte", false, balance, func(p *pb.Proof) { p.Encoding = p.GetEncoding()[:len(p.GetEncoding())-1] })
	add("a byte is left over", false, balance, func(p *pb.Proof) { p.Encoding = append(p.Encoding, 0) })
	add("the key's path is pruned", false, balance, func(p *pb.Proof) { p.Keys[0] = best })
	add("the root is pruned", false, balance, func(p *pb.Proof) { p.Encoding = root[:] })
	add("more is revealed than the key needs", false, balance, func(p *pb.Proof) { p.Encoding = both.GetEncoding() })
	add("the proof of an empty tree", false, balance, func(p *pb.Proof) { p.Encoding = nil })
	add("better bids are hidden", false, span(worst, tree.PrefixEnd(worst)), func(p *pb.Proof) { p.Keys[0] = bids })
	add("the range's end is hidden", false, span(owned, tree.PrefixEnd(owned)), func(p *pb.Proof) { p.Keys[1] = nil })
	root[31]++
	add("L1 has another root than the file", false, balance)
	root = tree.Hash{}
	add("an absence in the empty tree", true, file(pb.ProofKind_PROOF_KIND_SINGLE, tree.Proof{}, key))
	return out
}

// fsm/vectors.json equals the output of the code, and deploy/manual/reference/formats.md quotes it correctly; -write
// writes the file.
func TestVectorsForImplementers(t *testing.T) {
	batches, view := batchVectors(t)
	defer view.Close()
	want := append(must(json.MarshalIndent(object{
		"batches": batches[:2], "version2": batches[2:], "records": must(recordVectors(view)),
		"proofs":    proofVectors(t, view),
		"envelopes": envelopeVectors(t, must(hex.DecodeString(batches[1]["payload"].(string)))),
	}, "", " ")), '\n')
	const file = "../../fsm/vectors.json"
	if *writeVectors {
		if err := os.WriteFile(file, want, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(must(os.ReadFile(file)), want) {
		t.Error("fsm/vectors.json differs; if no format has changed, run `go test ./rpc/wire -run TestVectors -write`")
	}
	formats := must(os.ReadFile("../../deploy/manual/reference/formats.md"))
	_, quoted, _ := strings.Cut(string(formats), "\n## Test vectors\n")
	count := 0
	for line := range strings.Lines(quoted) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), " = "); ok {
			if count++; !bytes.Contains(want, []byte(`"`+value+`"`)) {
				t.Errorf("the page's %s is not in the vectors", name)
			}
		}
	}
	if count == 0 {
		t.Error("the page quotes no vector")
	}
}
