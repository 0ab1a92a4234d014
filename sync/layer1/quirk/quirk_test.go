package quirk_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

func call(t *testing.T, e *quirk.Endpoint, method string) string {
	t.Helper()
	resp, err := http.Post(e.URL, "application/json", strings.NewReader(`{"jsonrpc":"2.0","id":7,"method":"`+method+`","params":["latest",false]}`))
	if err != nil {
		return "cut"
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.Body.Close() != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(string(body), `{"jsonrpc":"2.0","id":7,`)
}

func start(t *testing.T) *quirk.Endpoint {
	t.Helper()
	chain, err := embedded.Start(t.Context(), embedded.Config{})
	if err != nil {
		t.Fatal(err)
	}
	e := quirk.Before(t, chain.URL())
	t.Cleanup(func() { _ = chain.Close() })
	return e
}

// An endpoint refuses the methods that a plain node lacks. So the suites behind it show that Holdfast needs none of them.
func TestPlainMethodsAlone(t *testing.T) {
	e := start(t)
	others := []string{
		"eth_accounts", "eth_sendTransaction", "eth_newBlockFilter", "eth_getRawTransactionByHash", "debug_traceTransaction",
		"txpool_content", "eth_subscribe",
	}
	for _, method := range others {
		if got := call(t, e, method); !strings.Contains(got, "-32601") {
			t.Errorf("%s: %s", method, got)
		}
	}
	if got := e.Refused(); len(got) != len(others) {
		t.Errorf("refused %v", got)
	}
}

// Quirks stack, and each can be removed alone.
func TestQuirks(t *testing.T) {
	e := start(t)
	expect := func(want string) {
		t.Helper()
		if got := call(t, e, "eth_getBlockByNumber"); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	truth := call(t, e, "eth_getBlockByNumber")
	mend := e.With(quirk.Instead(func(quirk.Request) *quirk.Answer { return quirk.Result(`"0x1"`) }))
	expect(`"result":"0x1"}`)
	edited := e.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, result []byte) []byte {
		return []byte(`["` + q.Param(0) + `","` + q.Param(5) + `",` + string(result) + `]`)
	}))
	expect(`"result":["latest","","0x1"]}`)
	mend()
	if got := call(t, e, "eth_getBlockByNumber"); !strings.Contains(got, `["latest","",{"`) {
		t.Error(got)
	}
	e.With(quirk.Instead(func(quirk.Request) *quirk.Answer { return quirk.Error(-32005, "limit") }))
	expect(`"error":{"code":-32005,"message":"limit"}}`)
	e.With(func(quirk.Ask) quirk.Ask {
		return func(context.Context, quirk.Request) *quirk.Answer { return nil }
	})
	expect("cut")
	edited()
	expect("cut")
	e.Mend()
	expect(truth)
	if n := e.Asked("eth_getBlockByNumber"); n != 8 {
		t.Errorf("asked %d times", n)
	}
}
