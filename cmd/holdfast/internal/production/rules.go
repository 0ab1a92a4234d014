package production

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Lack is a rule that a deployment breaks.
type Lack struct {
	Key    string // a key of the configuration, or a part of the contract
	Found  string
	Remedy string
	// Advice is set if the lack can be a deliberate choice, or is fixed after init. Nothing is refused for it.
	Advice bool
}

func (l Lack) String() string { return l.Found + ": " + l.Remedy }

// rule is a lack, and whether a deployment has it.
type rule struct {
	Lack
	broken bool
}

func required(key string, broken bool, found, remedy string) rule {
	return rule{Lack{Key: key, Found: found, Remedy: remedy}, broken}
}

func advised(key string, broken bool, found, remedy string) rule {
	return rule{Lack{Key: key, Found: found, Remedy: remedy, Advice: true}, broken}
}

// Lacks returns everything that the deployment lacks for a real chain.
func (d *Deployment) Lacks() []Lack { return slices.Concat(d.contractLacks(), d.configLacks()) }

// Check returns an error that lists the lacks for which a deployment is refused, and also returns the others. A
// contract in use is refused for nothing: its terms are permanent, and its users need replicas to get their money out.
func (d *Deployment) Check() (tolerated []Lack, _ error) {
	judged := d.Lacks()
	if d.InUse {
		tolerated, judged = d.contractLacks(), d.configLacks()
	}
	var refused strings.Builder
	for _, lack := range judged {
		if lack.Advice {
			tolerated = append(tolerated, lack)
		} else {
			fmt.Fprintf(&refused, "\n  %s: %s", lack.Key, lack)
		}
	}
	if refused.Len() > 0 {
		return tolerated, fmt.Errorf("this is unsafe on a real chain:%s", &refused)
	}
	return tolerated, nil
}

func (d *Deployment) contractLacks() []Lack {
	return d.lacks(slices.Concat(termRules(&d.Contract), d.contractRules()))
}

func (d *Deployment) configLacks() []Lack {
	if d.Config == nil {
		return nil
	}
	rehearsal := advised("rehearsal", Rehearses(d.Config), RehearsalNotice, "never give it real money")
	return d.lacks(append(configRules(d.Config), rehearsal))
}

// lacks returns the rules that are broken. A rehearsal is excused its proofs and its waits.
func (d *Deployment) lacks(rules []rule) (out []Lack) {
	var excused []string
	if d.Config != nil && Rehearses(d.Config) {
		excused = []string{"zkvm.proofs", "batches.max_age", "exit deadline"}
	}
	for _, r := range rules {
		if r.broken && !slices.Contains(excused, r.Key) {
			out = append(out, r.Lack)
		}
	}
	return out
}

// orMove ends the remedy for a term that a contract keeps for good.
const orMove = "; a running cluster moves by deploy/manual/runbooks/contract-migration.md"

func termRules(p *layer1.DeployParams) []rule {
	hot := func(account [20]byte) bool { return account == p.Submitter || account == p.Prover }
	exits := p.ContractVersion >= layer1.ContractVersion2
	const orRoles = ", or with `holdfast contract roles`"
	return []rule{
		required("owner", hot(p.Owner),
			"the owner is a key that the replicas hold, so whoever breaks into one can take all funds",
			"name a cold key or a multisig with --owner"+orRoles),
		required("guardian", p.Owner == p.Guardian,
			"one account is owner and guardian, so the key that must be at hand for a pause can also take all funds",
			"name another with --guardian"+orRoles),
		required("guardian", p.Owner != p.Guardian && hot(p.Guardian),
			"the guardian is a key that the replicas hold, so whoever breaks into one can also pause and revert",
			"name another with --guardian"+orRoles),
		required("treasury", exits && hot(p.Treasury),
			"the treasury is a key that the replicas hold, and cannot be changed",
			"name another with --treasury"+orMove),
		required("program delay", exits && p.ProgramDelay <= p.ExitDeadline+layer1.ClaimsHold,
			"users have no exit window before a new verifier decides about payments",
			"the program delay of "+p.ProgramDelay.String()+" must exceed the exit deadline of "+p.ExitDeadline.String()+
				" and a pause's hold on claims of "+layer1.ClaimsHold.String()+" together"),
		required("exit deadline", exits && p.ExitDeadline < layer1.ClaimsHold,
			"after an outage or a pause of "+p.ExitDeadline.String()+", the exit deadline, anybody can freeze the contract for good",
			"name at least "+layer1.ClaimsHold.String()+" with --exit-deadline"+orMove),
	}
}

// RoleLacks says what is unsafe about a contract's roles after a change, unless it was so before: an old lack must not
// delay the replacement of a stolen key.
func RoleLacks(before, after layer1.State) (found []string) {
	rules := func(s layer1.State) []rule {
		return termRules(&layer1.DeployParams{
			Owner: s.Owner, Guardian: s.Guardian, Submitter: s.Submitter, Prover: s.Prover,
		})
	}
	old := rules(before)
	for i, r := range rules(after) {
		if r.broken && !old[i].broken {
			found = append(found, r.Found)
		}
	}
	return found
}

func (d *Deployment) contractRules() []rule {
	exits := d.Contract.ContractVersion >= layer1.ContractVersion2
	return []rule{
		required("contract version", !exits,
			"contract 1 has no exits, spare verifiers or proofs of ranges",
			"deploy with --program 2, or 2:KEY"+orMove),
		required("spare verifier", d.NoSpare,
			"a program version has one verifier, which its makers can withdraw",
			"name a spare with --spare-verifier, or schedule one with `holdfast contract verifier --schedule`"),
		required("l1.publisher_key",
			d.Config != nil && NeedsPublisher(&d.Contract, d.Config) && !d.Config.L1.PublisherKey.Given(),
			"no account pays for checkpoints on L1, without which users cannot exit from L1 alone",
			"name the key of a third account that has ether"),
		advised("owner", d.OwnerIsKey,
			"the owner is a single key, and its thief can take all funds or end the exchange",
			"use a multisig, behind `holdfast contract owner deploy`"),
		advised("owner", len(d.NoSpareKey) > 0,
			fmt.Sprintf("the delayed owner has no usable spare for the roles %v, so a stolen key can end in a freeze", d.NoSpareKey),
			"approve one with `holdfast contract owner approve`"),
		advised("owner", d.ShortDelay,
			"the owner's delay does not exceed the exit deadline and a pause's hold on claims together",
			"move to another delayed owner (deploy/manual/operate/owner.md)"),
		advised("owner", d.NextOwner,
			"another owner is approved, who would not have to wait for anything",
			"finish the move, or run `holdfast contract owner revoke owner ADDRESS`"),
		advised("data", exits && !d.Contract.Rollup,
			"the contract accepts batches whose data is off chain, and an exit needs that data",
			"replicate the archive (deploy/manual/operate/backups.md), "+
				"and have somebody independent run `holdfast exit watcher`"),
	}
}

func configRules(c *config.Config) []rule {
	plain := func(k config.Key) bool { return k.File != "" || k.Env != "" }
	const unencrypted, useSigner = "the key is not encrypted", "use a keystore or an external signer"
	tolerance, wait := c.Consistency.ToleranceThreshold, c.ZKVM.RangeAge+proofTime
	endpoints, quorum := len(c.L1.Endpoints), c.L1.EffectiveQuorum()
	return []rule{
		required("tls.directory", !c.TLS.Given(),
			"without TLS every caller has every role",
			"leave out --tls=false, or issue certificates with `holdfast cluster tls`"),
		required("http.insecure", c.HTTP.Insecure && !c.HTTP.TLS, "HTTP may be plaintext off loopback", "set http.tls instead"),
		required("zkvm.proofs", config.Caveat(c.ZKVM.Proofs) != "" || c.ZKVM.Rehearsal,
			"L1 verifies no real proof", "name a proof system, such as --proofs sp1"),
		required("zkvm.range_age", c.ZKVM.RangeAge == 0,
			"every batch needs a proof and a verification of its own", "set it to 10m"),
		required("l1.submitter_key", plain(c.L1.SubmitterKey), unencrypted, useSigner),
		required("l1.prover_key", plain(c.L1.ProverKey), unencrypted, useSigner),
		required("batches.max_age", c.Batches.MaxAge < blockTime,
			"even a quiet exchange pays for several batches in each L1 block", "set it to 2m"),
		required("l1.confirmations", c.L1.Confirmations < confirmations,
			"an ordinary reorg moves the committed and proven heads back", "set it to 3 or more"),
		required("consistency.tolerance_threshold",
			time.Duration(tolerance.Blocks)*blockTime < wait || tolerance.Batches < uint64(wait/max(c.Batches.MaxAge, 1)),
			"the usual wait for a proof counts as lag", "allow the batches and the blocks of zkvm.range_age and an hour"),
		advised("raft.peers", CountHosts(c.Raft.Peers) < 3,
			"the loss of one machine stops the cluster", "give each of three or five replicas its own host"),
		advised("l1.endpoints", endpoints == 1,
			"the replicas trust one L1 endpoint about deposits", "name three providers"),
		advised("l1.endpoints", endpoints == 2 && quorum == 2,
			"deposits and anchoring wait while either of the two L1 endpoints fails", "name a third provider"),
		advised("l1.quorum", quorum < layer1.Majority(endpoints),
			"a minority of the L1 endpoints can have a false deposit credited", "remove the key"),
	}
}

// CountHosts returns the number of machines that the peers' addresses name.
func CountHosts(peers []config.Peer) int {
	hosts := map[string]bool{}
	for _, p := range peers {
		host, _, _ := net.SplitHostPort(p.Address) // a valid configuration has no other form
		hosts[host] = true
	}
	return len(hosts)
}
