package ledger

import (
	"fmt"
	"strings"
	"testing"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestADoubtfulWithdrawalNeedsAConsent(t *testing.T) {
	consent := func(amount uint64) func(*story) {
		return func(s *story) {
			s.c.Consented(&pb.Payout{Assets: []*pb.AssetPayout{{Asset: 1, Amount: amount}}}, false)
		}
	}
	dispute := func(s *story) { s.c.Disputed() }
	revert := func(s *story) { s.Reverted(s.state.Sealed) }
	recovery := func(s *story) { s.c = s.NewCluster(); s.apply() }
	send := func(s *story) { s.Verifying(hash{1}, s.state.Sealed) }
	type steps = []func(*story)
	for name, c := range map[string]struct {
		steps steps
		want  string
	}{
		"no doubt":              {nil, "<nil>"},
		"a dispute":             {steps{dispute}, "without a consent"},
		"a revert":              {steps{revert}, "without a consent"},
		"a recovery":            {steps{recovery}, "without a consent"},
		"a consent":             {steps{recovery, consent(7)}, "<nil>"},
		"an incomplete payout":  {steps{dispute, consent(6)}, "lacks transition"},
		"an outdated consent":   {steps{dispute, consent(7), revert}, "without a consent"},
		"sent before the doubt": {steps{send, dispute}, "<nil>"},
	} {
		s := newStory(false)
		s.submit(withdraw(7))
		s.seal()
		for _, step := range append(c.steps, send) {
			step(s)
		}
		if !strings.Contains(fmt.Sprint(s.finding), c.want) {
			t.Errorf("%s: %v, want %s", name, s.finding, c.want)
		}
	}
}
