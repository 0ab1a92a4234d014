package production

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// sound returns a deployment that lacks nothing.
func sound() *Deployment {
	c := config.ProductionDefault()
	c.TLS.Directory, c.ZKVM.Proofs = "tls", "sp1"
	c.L1.Endpoints = []config.Endpoint{"http://a", "http://b", "http://c"}
	c.L1.SubmitterKey, c.L1.ProverKey = config.Key{Keystore: "k"}, config.Key{Web3Signer: "https://signer"}
	c.Raft.Peers = []config.Peer{{Address: "a:1"}, {Address: "b:1"}, {Address: "c:1"}}
	p := layer1.DeployParams{
		Owner: [20]byte{1}, Guardian: [20]byte{2}, Submitter: [20]byte{3}, Prover: [20]byte{4},
		ContractVersion: layer1.ContractVersion2, Rollup: true,
	}
	return &Deployment{Config: &c, Contract: p.WithDefaults(1)}
}

// Each fault breaks one rule, and each rule has a fault here.
func TestRules(t *testing.T) {
	if got := sound().Lacks(); len(got) > 0 {
		t.Fatalf("the production settings lack %v", got)
	}
	found := map[[2]string]bool{}
	for _, c := range []struct {
		key    string
		advice bool
		edit   func(*Deployment)
	}{
		{"owner", false, func(d *Deployment) { d.Contract.Owner = d.Contract.Prover }},
		{"guardian", false, func(d *Deployment) { d.Contract.Guardian = d.Contract.Owner }},
		{"guardian", false, func(d *Deployment) { d.Contract.Guardian = d.Contract.Submitter }},
		{"treasury", false, func(d *Deployment) { d.Contract.Treasury = d.Contract.Submitter }},
		{"program delay", false, func(d *Deployment) { d.Contract.ProgramDelay = 0 }},
		{"program delay", false, func(d *Deployment) { d.Contract.ProgramDelay = 21 * 24 * time.Hour }},
		{"program delay", false, func(d *Deployment) { d.Contract.ExitDeadline = 30 * 24 * time.Hour }},
		{"exit deadline", false, func(d *Deployment) { d.Contract.ExitDeadline = time.Hour }},
		{"contract version", false, func(d *Deployment) { d.Contract.ContractVersion = 1 }},
		{"spare verifier", false, func(d *Deployment) { d.NoSpare = true }},
		{"l1.publisher_key", false, func(d *Deployment) { d.Config.DA.Primary = "blob" }},
		{"l1.publisher_key", false, func(d *Deployment) { d.Contract.GenesisRoot = [32]byte{1} }},
		{"owner", true, func(d *Deployment) { d.OwnerIsKey = true }},
		{"owner", true, func(d *Deployment) { d.NoSpareKey = []layer1.Role{layer1.RoleGuardian} }},
		{"owner", true, func(d *Deployment) { d.ShortDelay = true }},
		{"owner", true, func(d *Deployment) { d.NextOwner = true }},
		{"data", true, func(d *Deployment) { d.Contract.Rollup = false }},
		{"tls.directory", false, func(d *Deployment) { d.Config.TLS.Directory = "" }},
		{"http.insecure", false, func(d *Deployment) { d.Config.HTTP.Insecure = true }},
		{"zkvm.proofs", false, func(d *Deployment) { d.Config.ZKVM.Proofs, d.Config.L1.ChainID = config.ProofsDevelopment, 1 }},
		{"zkvm.proofs", false, func(d *Deployment) { d.Config.ZKVM.Rehearsal = true }},
		{"zkvm.range_age", false, func(d *Deployment) { d.Config.ZKVM.RangeAge = 0 }},
		{"l1.submitter_key", false, func(d *Deployment) { d.Config.L1.SubmitterKey = config.Key{File: "k"} }},
		{"l1.prover_key", false, func(d *Deployment) { d.Config.L1.ProverKey = config.Key{Env: "K"} }},
		{"batches.max_age", false, func(d *Deployment) { d.Config.Batches.MaxAge = 11 * time.Second }},
		{"l1.confirmations", false, func(d *Deployment) { d.Config.L1.Confirmations = 2 }},
		{"consistency.tolerance_threshold", false, func(d *Deployment) { d.Config.Consistency.ToleranceThreshold.Blocks = 349 }},
		{"consistency.tolerance_threshold", false, func(d *Deployment) { d.Config.Consistency.ToleranceThreshold.Batches = 34 }},
		{"raft.peers", true, func(d *Deployment) { d.Config.Raft.Peers[2].Address = "a:2" }},
		{"l1.endpoints", true, func(d *Deployment) { d.Config.L1.Endpoints = d.Config.L1.Endpoints[:1] }},
		{"l1.endpoints", true, func(d *Deployment) { d.Config.L1.Endpoints = d.Config.L1.Endpoints[:2] }},
		{"l1.quorum", true, func(d *Deployment) { d.Config.L1.Quorum = 1 }},
	} {
		d := sound()
		c.edit(d)
		got := d.Lacks()
		if len(got) != 1 || got[0].Key != c.key || got[0].Advice != c.advice {
			t.Errorf("want a lack in %s, advice %t: %+v", c.key, c.advice, got)
			continue
		}
		found[[2]string{c.key, got[0].Found}] = true
	}
	d := sound()
	if all := slices.Concat(termRules(&d.Contract), d.contractRules(), configRules(d.Config)); len(found) != len(all) {
		t.Errorf("the cases break %d of %d rules", len(found), len(all))
	}
}

// Money in a contract must stay recoverable, so only what the configuration can correct is refused for one in use.
func TestAContractInUseIsNotRefused(t *testing.T) {
	d := sound()
	d.Contract.Treasury = d.Contract.Submitter
	if _, err := d.Check(); err == nil {
		t.Error("a new contract may pay its fees to the replicas' key")
	}
	d.InUse = true
	if tolerated, err := d.Check(); err != nil || len(tolerated) != 1 {
		t.Errorf("in use: %v, %v", tolerated, err)
	}
	d.Config.L1.Confirmations = 1
	if _, err := d.Check(); err == nil {
		t.Error("a contract in use excuses the configuration")
	}
}

// A rehearsal is excused its proofs and its waits, and nothing else.
func TestRehearsalKeepsTheOtherRules(t *testing.T) {
	d := sound()
	d.Config.ZKVM.Proofs, d.Config.TLS.Directory, d.Contract.ExitDeadline = config.ProofsDevelopment, "", time.Minute
	Shorten(d.Config)
	got := d.Lacks()
	if len(got) != 2 || got[0].Key != "tls.directory" || got[0].Advice || got[1].Key != "rehearsal" || !got[1].Advice {
		t.Errorf("%+v", got)
	}
}
