package layer1

// A survey finds out what one endpoint can do. It sends the same read requests as the client does in use.

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// Survey holds what one endpoint states about itself, and the limits that were found.
type Survey struct {
	Endpoint string // host
	Version  string // make and version, as the node states them; empty if it does not
	Latest   Block
	// Safe and Finalized are nil if the endpoint names no such block.
	Safe, Finalized *Block
	// LogBlocks is how many blocks the widest answered query of logs covered, and LogTime how long it took; both are 0 if the
	// endpoint answered none.
	LogBlocks uint64
	LogTime   time.Duration
	// States is how many blocks back the endpoint knows the state, as far as the survey asked; math.MaxUint64 means all blocks.
	States uint64
	// BlobFees says whether the endpoint states the blob base fee.
	BlobFees bool
	// Err ended the survey: the endpoint did not answer, or serves another chain.
	Err error
}

const (
	// logSurveyLimit bounds the search for the widest query of logs.
	logSurveyLimit = 3 * time.Second
	// The survey asks for the state firstDepth blocks back, then depthSteps times as far each time. A node that is no archive
	// keeps 128 states, or a few thousand.
	firstDepth = 64
	depthSteps = 8
)

// Survey examines every endpoint, all at once. Its queries of logs are for the contract's address.
func (c *Client) Survey(ctx context.Context, contract [20]byte) []Survey {
	out := make([]Survey, len(c.router.endpoints))
	var all sync.WaitGroup
	for i, e := range c.router.endpoints {
		all.Go(func() { out[i] = c.router.survey(ctx, e, contract) })
	}
	all.Wait()
	return out
}

func (r *router) survey(ctx context.Context, e *endpoint, contract [20]byte) Survey {
	s := Survey{Endpoint: e.name}
	ask := func(result any, method string, args ...any) error { // waits for rate limits: they must not pass for a missing method
		return r.withBackoff(ctx, func() error { return r.ask(ctx, e, result, method, args...) })
	}
	if s.Latest, s.Err = readBlock(Latest, ask); s.Err != nil {
		return s
	}
	if ask(&s.Version, "web3_clientVersion") == nil {
		s.Version = e.redact(s.Version)
	}
	for tag, into := range map[Tag]**Block{Safe: &s.Safe, Finalized: &s.Finalized} {
		b, err := readBlock(tag, ask)
		if err == nil {
			*into = &b
		} else if !errors.Is(err, ErrNoFinality) {
			s.Err = err
			return s
		}
	}
	var rest sync.WaitGroup
	rest.Go(func() { s.BlobFees = ask(new(hexutil.Big), "eth_blobBaseFee") == nil })
	rest.Go(func() { s.States = depthOfStates(s.Latest.Number, ask) })
	rest.Go(func() { s.LogBlocks, s.LogTime = r.surveyLogs(ctx, e, contract, s.Latest.Number) })
	rest.Wait()
	return s
}

// depthOfStates asks for ever older states until one is refused. It does so by a call: for a state that ethrex does not keep,
// ethrex refuses a call, but answers eth_getBalance with the balance in another state.
func depthOfStates(latest uint64, ask requester) (known uint64) {
	for depth := uint64(firstDepth); ; depth *= depthSteps {
		at := latest - min(depth, latest)
		if err := ask(new(hexutil.Bytes), "eth_call", callArgs{To: new(common.Address)}, string(AtNumber(at))); err != nil {
			return known
		}
		if at == 0 {
			return math.MaxUint64
		}
		known = depth
	}
}

// surveyLogs repeats queries of logs until the endpoint's span stops growing. The span grows by the same rules as while the
// client follows the chain.
func (r *router) surveyLogs(ctx context.Context, e *endpoint, contract [20]byte, latest uint64) (widest uint64, took time.Duration) {
	for began := time.Now(); time.Since(began) < logSurveyLimit && min(e.span.width(), latest+1) > widest; {
		var width uint64
		var start time.Time
		err := r.withBackoff(ctx, func() (err error) {
			start = time.Now()
			_, width, err = r.logsOf(ctx, e, contract, query{to: latest, newestFirst: true})
			return err
		})
		if err != nil || width <= widest {
			break
		}
		widest, took = width, time.Since(start)
	}
	return widest, took
}
