//go:build linux

package process_test

// Procedures that had other steps before release 0.3.0.

import (
	"fmt"
	"strings"
	"testing"
)

func TestContractMigrationWithoutASweep(t *testing.T) {
	skipWithoutRunbooks(t)
	if !before030() {
		t.Skip("for the pages of releases before 0.3.0")
	}
	page := runbook(t, "contract-migration.md", 4)
	c, l := finalizedCluster(t)
	exchange := checkModel(t, c.anchoredChain(), l.histories())
	c.depositAndWithdraw(l) // so the book has a real token, which the page's commands do not list
	c.exportBook(page[0], page[1])
	c.succeed(page[2], page[3]).checkBooks(exchange, l)
}

// The sections of this page may be read in any order, so an asset is registered before the load. Its later sections
// list commands that are no procedure.
func TestPathToOperateRelease020(t *testing.T) {
	skipWithoutRunbooks(t)
	if release != release020 {
		t.Skip("for the page of release 0.2.0")
	}
	page := runbook(t, repository+"deploy/operating.md", 15)
	configure, set, look, verify, prove, money := page[1], page[2], page[3], page[4], page[5], page[6]
	c := newCluster(t, options{guarded: true})
	c.key("trader", 3)
	c.shellEnv = []string{
		"HOLDFAST_ENDPOINTS=" + strings.Join(c.client.Endpoints(), ","),
		fmt.Sprintf("L1=--l1 %s --contract 0x%x", c.l1.URL(), c.contract.Address()),
	}
	// The load withdraws too, and the page says to claim the number that `withdraw` printed.
	money[4] += " &> withdrawn.txt"
	money[6] = strings.Replace(money[6], "claim 0", `$(grep -om 1 'claim [0-9]\+' withdrawn.txt)`, 1)
	for _, commands := range [][]string{configure, set, money[:2], look, verify, prove, money[2:7]} {
		newest := fmt.Sprint("batch ", c.statusOf(c.replicas[0]).GetHeads().GetFinalized())
		for _, line := range adapted(c.replicas[0], commands, "trial/", "cluster/", "owner.key", "keys/guardian",
			"trader.key", "keys/trader", "holdfast top", "holdfast top --count 1", "batch/7", "batch/1",
			"batch 10", newest, "holdfast deposit", "holdfast deposit --wait-account 5m") {
			c.runBlock([]string{line, "holdfast synchronize --until finalized --wait 5m"}) // a reader takes that long
		}
	}
}
