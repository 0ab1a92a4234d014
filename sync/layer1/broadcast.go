package layer1

// A transaction goes to every endpoint. A refusal is definite only if no endpoint can have accepted the transaction.

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
)

const sendMethod = "eth_sendRawTransaction"

// broadcast sends a transaction to every endpoint, so that an endpoint that
// accepts it and does not pass it on cannot stop anchoring. The outcome
// is the best answer: accepted, then known or nonce used, then underpriced, then refused, then unknown.
func (r *router) broadcast(ctx context.Context, raw []byte) error {
	var refused *AnswerError
	unsure := false
	failed := &TransportError{Method: sendMethod}
	for _, err := range r.sendToAll(ctx, raw) {
		var answer *AnswerError
		switch {
		case err == nil:
			return nil
		case errors.As(err, &answer) && !unsent(err) && !answer.rateLimited():
			if refused == nil || KnownOrNonceUsed(answer.Message) ||
				ReplacementUnderpriced(answer.Message) && !KnownOrNonceUsed(refused.Message) {
				refused = answer
			}
			unsure = unsure || !answer.rejects()
		default:
			unsure = unsure || !unsent(err)
			failed.Causes = append(failed.Causes, err)
		}
	}
	if refused != nil {
		refused.Unsure = unsure
		return refused
	}
	return failed
}

// sendToAll sends a transaction to every endpoint, and returns their answers. A blob transaction goes to one after the other,
// unless one is slow. Two endpoints may lead to one node, and ethrex drops the blobs of a transaction that arrives twice at
// the same time: it then shows the transaction, and never mines it.
func (r *router) sendToAll(ctx context.Context, raw []byte) []error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	blobs := len(raw) > 0 && raw[0] == types.BlobTxType
	errs, begun := make([]error, len(r.endpoints)), make(chan struct{})
	var wg sync.WaitGroup
	for i, e := range r.endpoints {
		answered := make(chan struct{})
		wg.Go(func() {
			errs[i] = r.ask(ctx, e, new(common.Hash), sendMethod, hexutil.Bytes(raw))
			close(answered)
			// A silent endpoint must not hold up the next transaction. It gets longer if it could still give a better answer.
			if <-begun; errs[i] == nil {
				time.AfterFunc(r.timeout/10, cancel)
			} else if why := errs[i].Error(); KnownOrNonceUsed(why) || ReplacementUnderpriced(why) {
				time.AfterFunc(r.timeout, cancel)
			}
		})
		if blobs && i < len(r.endpoints)-1 {
			select {
			case <-answered:
			case <-time.After(r.timeout / 4):
			}
		}
	}
	close(begun)
	wg.Wait()
	return errs
}
