package manager_test

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// refuses answers nothing.
func refuses(quirk.Ask) quirk.Ask {
	return func(context.Context, quirk.Request) *quirk.Answer { return nil }
}

// late delays each answer by a random time up to most.
func late(most time.Duration) quirk.Quirk {
	return func(next quirk.Ask) quirk.Ask {
		return func(ctx context.Context, q quirk.Request) *quirk.Answer {
			select {
			case <-ctx.Done():
			case <-time.After(rand.N(most)):
			}
			return next(ctx, q)
		}
	}
}

// swallows passes transactions on and drops the answer.
func swallows(next quirk.Ask) quirk.Ask {
	return func(ctx context.Context, q quirk.Request) *quirk.Answer {
		answer := next(ctx, q)
		if q.Method == "eth_sendRawTransaction" {
			return nil
		}
		return answer
	}
}

// marketFees states these fees as the market's, in wei.
func marketFees(gas, blob uint64) quirk.Quirk {
	blobs := quirk.Edited("eth_blobBaseFee", func(quirk.Request, []byte) []byte { return []byte(`"` + hexutil.EncodeUint64(blob) + `"`) })
	blocks := quirk.Edited("eth_getBlockByNumber", func(_ quirk.Request, result []byte) []byte {
		var block map[string]any
		if json.Unmarshal(result, &block) != nil || block == nil {
			return result
		}
		block["baseFeePerGas"] = hexutil.EncodeUint64(gas)
		result, _ = json.Marshal(block)
		return result
	})
	return func(next quirk.Ask) quirk.Ask { return blobs(blocks(next)) }
}

// frozen freezes an endpoint at the present head. It keeps to that branch when the chain leaves it.
func frozen(chain counterpart.Chain, final uint64) quirk.Quirk {
	const kept = 64
	head := chain.Head().Number
	hashes := map[uint64]string{}
	for n := head - min(head, kept); n <= head; n++ {
		if b, err := chain.BlockAt(n); err == nil {
			hashes[n] = hexutil.Encode(b.Hash[:])
		}
	}
	number := func(tag string) (n uint64, known bool) {
		switch tag {
		case "latest", "pending":
			return head, true
		case "safe", "finalized":
			return head - min(head, final), true
		default:
			n, err := hexutil.DecodeUint64(tag)
			return n, err == nil
		}
	}
	at := map[string]int{"eth_getBlockByNumber": 0, "eth_getTransactionCount": 1, "eth_getBalance": 1, "eth_call": 1}
	return func(next quirk.Ask) quirk.Ask {
		return func(ctx context.Context, q quirk.Request) *quirk.Answer {
			i, byBlock := at[q.Method]
			if !byBlock || i >= len(q.Params) {
				return next(ctx, q)
			}
			n, known := number(q.Param(i))
			hash, here := hashes[n]
			switch {
			case !known || !here && n <= head:
				return next(ctx, q)
			case !here && i == 0:
				return quirk.Result("null")
			case !here:
				return quirk.Error(-32000, "header not found")
			}
			q.Params = slices.Clone(q.Params)
			if q.Params[i] = json.RawMessage(`{"blockHash":"` + hash + `"}`); i == 0 {
				q.Method, q.Params[i] = "eth_getBlockByHash", json.RawMessage(`"`+hash+`"`)
			}
			return next(ctx, q)
		}
	}
}
