package server

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/code"

	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The manual's codes.md equals what the code declares; -write writes the page.
func TestCodesPage(t *testing.T) {
	page := "# Codes and roles\n\n`go generate ./rpc/server` writes this page from the code.\n"
	page += "\n## Rejection codes\n\n" +
		"A [receipt](../integrate/api.md#receipts) has one of these codes if its transition was rejected.\n"
	page += "\n| code | `codeName` | when |\n| --: | --- | --- |\n" + rejectionRows(t)

	page += "\n## Errors\n\nA call that fails has one of these [reasons](../integrate/api.md#errors).\n"
	page += "\n| reason | gRPC code | means |\n| --- | --- | --- |\n"
	for _, c := range documented(t, "../wire/reason.go", "Reason") {
		page += fmt.Sprintf("| `%s` | `%s` | %s |\n", c.value, code.Code(codeOf(wire.Reason(c.value))), c.text)
	}

	page += "\n## Why a lease ends\n\n" +
		"The metric `holdfast_lease_ends_total` counts the ends of [the lease](../integrate/sequencer.md#the-lease) by cause.\n"
	page += "\n| `endCause` | means |\n| --- | --- |\n"
	for _, c := range documented(t, "../../fsm/lease.go", "EndCause") {
		page += fmt.Sprintf("| `%s` | %s |\n", c.value, c.text)
	}

	page += "\n## Roles\n\n" +
		"Every [role](../integrate/api.md#roles) may call a reader's methods too, and an operator a guardian's.\n"
	page += "\n| role | may | methods |\n| --- | --- | --- |\n"
	for _, c := range documented(t, "guard_roles.go", "Role") {
		page += fmt.Sprintf("| `%s` | %s | %s |\n", c.value, c.text, strings.Join(methodsOf(Role(c.value)), ", "))
	}

	const file = "../../deploy/manual/reference/codes.md"
	if *writePage {
		if err := os.WriteFile(file, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(file); err != nil || string(have) != page {
		t.Errorf("%s is outdated (%v); run `go generate ./rpc/server`", file, err)
	}
}

type constant struct{ value, text string }

// documented returns a file's exported string constants of one type, each with its comment.
func documented(t *testing.T, file, typeName string) (all []constant) {
	t.Helper()
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(parsed) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || fmt.Sprint(spec.Type) != typeName || !spec.Names[0].IsExported() {
			continue
		}
		value, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
		text := strings.TrimPrefix(spec.Doc.Text()+spec.Comment.Text(), spec.Names[0].Name+": ")
		if err != nil || text == "" {
			t.Fatalf("%s needs a literal value and a comment, which the manual shows", spec.Names[0])
		}
		all = append(all, constant{value, strings.TrimSuffix(strings.Join(strings.Fields(text), " "), ".")})
	}
	if len(all) == 0 {
		t.Fatalf("%s has no constant of the type %s", file, typeName)
	}
	return all
}

func methodsOf(role Role) (names []string) {
	table := rules()
	for _, method := range slices.Sorted(maps.Keys(table)) {
		if service, ours := strings.CutPrefix(path.Dir(method), "/holdfast.v1."); ours && table[method].role == role {
			names = append(names, strings.TrimSuffix(service, "Service")+"."+path.Base(method))
		}
	}
	return names
}

func rejectionRows(t *testing.T) (rows string) {
	t.Helper()
	var codes []state.Code
	for c := state.Accepted + 1; !strings.HasPrefix(c.String(), "code_"); c++ {
		codes = append(codes, c)
	}
	when := rejections()
	for _, c := range append(codes, session.ClientIDQuota, session.AmendAddsSize) {
		name := session.CodeName(c)
		if when[name] == "" {
			t.Errorf("nothing says when a transition is rejected as %s", name)
		}
		rows += fmt.Sprintf("| %d | `%s` | %s |\n", c, name, when[name])
		delete(when, name)
	}
	if len(when) > 0 {
		t.Errorf("these codes do not exist: %v", when)
	}
	return rows
}

// rejections says when a client gets each code. The codes' own comments do not, because package state knows no sessions,
// leases or limits.
func rejections() map[string]string {
	return map[string]string{
		"malformed": "the cluster does not run this kind of transition yet; or the submission has a core's" +
			" claim outside checked mode; or the transition is invalid, in the session of a lease" +
			" with protocol 2",
		"unknown_market":     "no such market",
		"unknown_asset":      "no such asset",
		"unknown_account":    "no such account",
		"unknown_order":      "the account has no such resting order",
		"market_halted":      "the market is halted",
		"market_cancel_only": "the market is cancel-only",
		"invalid_price":      "the price is no multiple of the tick",
		"invalid_size":       "the size is no multiple of the lot",
		"invalid_amount":     "the amount is 0; a client gets INVALID instead",
		"invalid_tif":        "a market order is post-only; a client gets INVALID instead",
		"insufficient_balance": "the available balance does not cover the lock, the withdrawal, the transfer, or one " +
			"lot of a market bid",
		"overflow": "an asset's supply, or a limit order's lock, would exceed 64 bits. This check uses " +
			"the formula for a bid's lock, even for an ask",
		"duplicate_client_id": "an order that can rest (not IOC, FOK or market) has the client id of one of the " +
			"account's resting orders; or the session [refuses used " +
			"ids](../integrate/api.md#submitting), and the order's client id is used",
		"would_cross":  "a post-only or imported order would trade",
		"unfillable":   "a FOK order cannot fill completely",
		"no_liquidity": "an order that cannot rest found nothing to trade with",
		"self_trade": "self-trade prevention stopped a new order before it changed anything; never [an " +
			"amend](../integrate/api.md#amends)",
		"no_change":         "an amend has the order's price and remaining size",
		"nothing_to_cancel": "a cancel-all found no order that it may cancel",
		"invalid_id":        "a new asset, market or account has the id 0; a client gets INVALID instead",
		"asset_exists":      "the asset's id is taken",
		"market_exists":     "the market's id is taken",
		"account_exists":    "the account's id is taken",
		"invalid_decimals":  "more than 18 decimals; a client gets INVALID instead",
		"invalid_market":    "quote(tick, lot) is not whole",
		"invalid_address": "the address of a withdrawal or of a new account is zero, or is the rollup's " +
			"contract; or a withdrawal goes to the token address of its own asset",
		"address_mismatch": "a deposit names an account that has another address",
		"inbox_gap": "a deposit does not have the next index of the L1 queue; a client gets " +
			"not_submittable instead",
		"import_closed": "the transition imports a record, but the import has ended",
		"not_submittable": "in checked mode, the lease's holder submitted a deposit that is not the next " +
			"creditable entry of the L1 queue",
		"state_full": "the state has reached [its limit of records](limits.md), and the transition is meant" +
			" to add one",
		"lease_required": "the lease is held or has ended, and a session that does not hold it tried to place, " +
			"amend, withdraw or transfer",
		"claim_differs": "the core's claim was wrong or missing. The transition is undone, and the lease ends." +
			" The receipt has the fills that Holdfast would have made",
		"rollback_unacknowledged": "a [rollback](../integrate/api.md#rollbacks) has stopped the session",
		"withdrawal_limit":        "the withdrawal would exceed the asset's daily limit",
		"creditable":              "the transition would return a deposit that can be credited; no client gets this code",
		"funds_locked": "a forced exit comes before the cancels that free its balance; no client gets this " +
			"code",
		"client_id_quota": "the lease's session refuses used ids, and the account has too many of them",
		"amend_adds_size": "the size of [an amend](../integrate/api.md#amends) without `addSize` is above what " +
			"remains of the order",
	}
}
