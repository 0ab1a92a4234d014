package cost_test

import (
	"math/big"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// The last day's spending determines how long a balance lasts. Money that arrives is not counted as negative spending.
func TestPurse(t *testing.T) {
	const hour = 60 * 60 * 1000
	var p cost.Purse
	if p.Balance() != nil || p.Spent().Sign() != 0 || p.Days(0) != cost.MostDays {
		t.Error("an account that nobody looked at has spent something")
	}
	balance := int64(1000)
	p.Note(big.NewInt(balance), 0)
	for h := int64(1); h <= 48; h++ { // 10 an hour, in two transactions
		p.Note(big.NewInt(balance-4), h*hour-1000)
		balance -= 10
		p.Note(big.NewInt(balance), h*hour)
		if h == 2 && (p.Spent().Int64() != 20 || p.Days(h*hour) != 980./240) {
			t.Errorf("after two hours: %s spent, lasts %f days", p.Spent(), p.Days(h*hour))
		}
	}
	if p.Spent().Int64() != 240 || p.Days(48*hour) != 520./240 {
		t.Errorf("after two days: %s spent, lasts %f days", p.Spent(), p.Days(48*hour))
	}
	p.Note(big.NewInt(5000), 48*hour+1)
	if p.Spent().Int64() != 240 || p.Balance().Int64() != 5000 {
		t.Errorf("after a payment to the account: %s spent, %s left", p.Spent(), p.Balance())
	}
	p.Note(big.NewInt(5000), 73*hour)
	if p.Spent().Sign() != 0 || p.Days(73*hour) != cost.MostDays {
		t.Errorf("after a day of rest: %s spent", p.Spent())
	}
}
