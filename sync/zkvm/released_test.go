package zkvm_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// Contracts hold a released program's key and id. A row is added at a release, and never edited.
func TestReleasedProgramsArePinned(t *testing.T) {
	type pins struct{ wasm, id, sp1, key, commit, goVersion string }
	released := map[uint32]pins{
		1: {
			wasm:      "33515a3276a90b0c64a494116d6e6fb20db3c8fe781aa48175e09fd832c9d963",
			id:        "2c0f38a40a26f77220f126571919a5713362cdd1957d9773446bc63248dfe119",
			sp1:       "d6e9966586a5207c3d43f58fd6bb115428fd54ebbd82eef6643507fdad33579b",
			key:       "0x00933f45c625924d16cdb37b12031f4c91cd6ae238ba2d6220f65b3986c890a6",
			commit:    "9ea16e78b4d1e2e89ffdd75929d009fcb22589ad",
			goVersion: "go1.26.8",
		},
		2: {
			wasm:      "20e2f73c52b56c7f42f17c5e9d883c199abf89466751276a5bd0f0bedb116a00",
			id:        "4bc257e23723e82d27b1fd09d31178aaa857344ac0138999220bc59ea1f02dc0",
			sp1:       "c6f559f9e3145e9ca48d40bb7ea380f86f04b14766f536ea1ebbf69c7c90d02b",
			key:       "0x001550bdf1f4ef4d29c98e2b5aba90307cd8d4a641b47656272776b6527d31d8",
			commit:    "ca332b3a85d81a150308c5994854015fb50a3893",
			goVersion: "go1.26.8",
		},
	}
	for _, version := range zkvm.Versions() {
		wasm, sp1 := must(zkvm.Wasm.ReadManifest(version)), must(zkvm.SP1.ReadManifest(version))
		_, wasmSum, err := zkvm.Program(version)
		check(err)
		_, sp1Sum, err := zkvm.SP1Program(version)
		check(err)
		if wasm.Commit != sp1.Commit || wasm.GoVersion != sp1.GoVersion {
			t.Errorf("version %d: the manifests name different sources: %+v and %+v", version, wasm, sp1)
		}
		want, pinned := released[version]
		if !pinned && wasm.Commit == "" && version == zkvm.NewestVersion {
			continue // only the newest version can be unreleased
		}
		got := pins{
			wasm: fmt.Sprintf("%x", wasmSum), id: fmt.Sprintf("%x", must(zkvm.ID(version))),
			sp1: fmt.Sprintf("%x", sp1Sum), key: must(zkvm.SP1Key(version)), commit: wasm.Commit, goVersion: wasm.GoVersion,
		}
		if got != want {
			t.Errorf("version %d is\n%+v, released was\n%+v", version, got, want)
		}
		delete(released, version)
	}
	if len(released) > 0 {
		t.Errorf("released programs are missing: %+v", released)
	}
}

// Results of a program version never change. Nor do its inputs, which provers of an older release execute.
// The wanted values are those of commit 7c274d5's guest.
func TestVersion1IsAsReleased(t *testing.T) {
	if testing.Short() {
		t.Skip("it executes 12,000 transitions")
	}
	e := executor(t, zkvm.Config{})
	inputs, outputs := sha256.New(), sha256.New()
	for seed, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		l, f := newLedger(kind), newTraders(uint64(seed), 200, 3)
		l.program = 1
		l.applyAll(t, f.setup())
		for _, size := range []int{0, 3000, 5, 50, 500, 5, 2000} {
			l.fill(f, size)
			sealed := l.seal()
			input := must(zkvm.InputOf(l, sealed.Header.Number, deployment))
			result := must(e.Execute(t.Context(), input))
			inputs.Write(input)
			outputs.Write(append(result.Journal.Append(nil), result.Diff...))
		}
	}
	for _, c := range []struct {
		what string
		got  any
		want string
	}{
		{"inputs", inputs.Sum(nil), "994c1ee7644617f6549c4d8d7e695c3a52e4786ac73949ac1d072ad53f535e00"},
		{"journals and diffs", outputs.Sum(nil), "8d5c12969a8ac7f4e226f299983af5a3daab1d517c75d4465d8540339c14196a"},
	} {
		if got := fmt.Sprintf("%x", c.got); got != c.want {
			t.Errorf("%s: %s, released was %s", c.what, got, c.want)
		}
	}
}

// No replica can decode the header of a batch without transitions, so from version 2 on no program vouches for one.
func TestVersion2RefusesAnEmptyBatch(t *testing.T) {
	l, f := newLedger(batch.PayloadTransitions), newTraders(3, 4, 1)
	l.program = 2
	l.applyAll(t, f.setup())
	in := must(guest.DecodeInput(must(zkvm.InputOf(l, l.seal().Header.Number, deployment))))
	in.Transitions = batch.EncodePayload(nil, nil)
	_, refusal := guest.Run(in.Append(nil), guest.Host{})
	run := must(sp1Program(2).Run(t.Context(), in.Append(nil)))
	if guest.CodeOf(refusal) != guest.CodeInput || run.Status != 1 {
		t.Errorf("the source says %v, and the program ends with status %d", refusal, run.Status)
	}
}
