package simulation

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strconv"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The operator consents to every payout that a command shows, but not always with care.

// releases matches the commands that may want a consent.
var releases = regexp.MustCompile(`^(cluster resume|recover reconcile) `)

// consentTries is how often the operator is shown a payout that has changed again.
const consentTries = 4

// answer is what such a command prints.
type answer struct {
	Resumed bool `json:"resumed"`
	Payout  *struct {
		LastBatch uint64 `json:"last_batch"`
		Consent   string `json:"consent"`
		Assets    []struct {
			Asset  uint32 `json:"asset"`
			Amount string `json:"amount"`
		} `json:"assets"`
	} `json:"payout"`
}

func (a answer) payout() *pb.Payout {
	p := &pb.Payout{LastBatch: a.Payout.LastBatch, Consent: a.Payout.Consent}
	for _, x := range a.Payout.Assets {
		amount, _ := strconv.ParseUint(x.Amount, 10, 64) // the ledger flags a 0
		p.Assets = append(p.Assets, &pb.AssetPayout{Asset: x.Asset, Amount: amount})
	}
	return p
}

// runAndConsent runs a command, and repeats it with the consent that it asks for. The first try may have the consent of
// an earlier command from the shell's history, which the ledger counts for nothing.
func (s *simulation) runAndConsent(line string) (stdout []byte, err error) {
	flags := ""
	if s.day.consent != "" && s.schedule.chance(50) {
		flags = " --consent " + s.day.consent
	}
	_, rollsBack := keptBatch(line)
	for range consentTries {
		var a answer
		if stdout, err = s.run(line + flags + " -o json"); !errors.Is(err, wantsMore) {
			break
		}
		if json.Unmarshal(stdout, &a) != nil || a.Payout == nil {
			break
		}
		s.trace.reach("path", "consent")
		s.current().Consented(a.payout(), rollsBack)
		s.day.consent, flags = a.Payout.Consent, " --consent "+a.Payout.Consent
	}
	return stdout, err
}

// actCarelessly types bare commands that the halts do not call for, and consents to nothing. No halt of another cause
// than the operator's, or a rollback's, may end by the resume, and the ledger sees if either command releases a batch.
func (s *simulation) actCarelessly(halts []*pb.ActiveHalt) {
	if s.schedule.chance(30) {
		_, _ = s.run("recover reconcile --wait 5s")
	}
	if slices.ContainsFunc(halts, func(h *pb.ActiveHalt) bool {
		return h.GetCause() == cursor.HaltOperator.String() || h.GetCause() == cursor.HaltRolledBack.String()
	}) {
		return
	}
	var a answer
	out, _ := s.run("cluster resume --scope anchoring --reason careless -o json") // it fails while other halts remain
	if json.Unmarshal(out, &a) == nil && a.Resumed {
		s.checks.fail("a resume without a cause ends a halt that is not the operator's: %s", out)
	}
}
