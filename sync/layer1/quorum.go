package layer1

// A block, a receipt, a transaction, logs and the contract's state count only if a quorum of endpoints states the same.
// So an endpoint that lies, or follows a fork of its own, cannot add a false fact. An answer such as null, "pruned" or
// "too many requests" is no vote: the next endpoint is asked.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// QuorumError means that too few endpoints agree on a block, a receipt, or the contract's state at a block.
type QuorumError struct {
	At   Tag
	Need int
	// Stated has the answer of each endpoint, in the order of configuration:
	// "host: number hash" or "host: error".
	Stated []string
	// Split says that endpoints contradict each other, for example about the hash of
	// one block number: the cause is a fork or a lie, and not only silence.
	Split bool
	// Causes are the errors of the endpoints that did not answer.
	Causes []error
}

func (e *QuorumError) Error() string {
	return fmt.Sprintf("L1 at block %s: fewer than %d endpoints agree (%s)", e.At, e.Need, strings.Join(e.Stated, "; "))
}

// Unwrap returns the errors of the endpoints that did not answer.
func (e *QuorumError) Unwrap() []error { return e.Causes }

// vote is one endpoint's answer.
type vote[T any] struct {
	from  *endpoint
	value T
	err   error
}

// IsRefusal reports whether an endpoint has answered, but with no value.
func IsRefusal(err error) bool {
	return IsAnswer(err) || errors.Is(err, ErrNotFound) || errors.Is(err, ErrNoFinality) ||
		errors.Is(err, ErrNoContract) || errors.Is(err, ErrReorged)
}

// ballot is one request to several endpoints. One goroutine uses it.
type ballot[T any] struct {
	router  *router
	ask     func(context.Context, *endpoint) (T, error)
	unasked []*endpoint // in order of preference
	pending []*endpoint
	votes   []vote[T]
	arrived chan vote[T]
	heard   int // votes with a value or a refusal
}

func newBallot[T any](r *router, ask func(context.Context, *endpoint) (T, error)) *ballot[T] {
	return &ballot[T]{router: r, ask: ask, unasked: r.ranked(), arrived: make(chan vote[T], len(r.endpoints))}
}

// reverse limits a new ballot to the first n endpoints, and asks the preferred one last, because that one already gets
// all requests that need no quorum.
func (b *ballot[T]) reverse(n int) {
	b.unasked = slices.Clone(b.unasked[:n])
	slices.Reverse(b.unasked)
}

// wantedKey is the key of a context's value: another context, after whose end no further request may begin.
type wantedKey struct{}

// send asks the next n endpoints. The request in flight outlives ctx, because only its end shows whether the endpoint
// is silent or has recovered.
func (b *ballot[T]) send(ctx context.Context, n int) {
	for ; n > 0 && len(b.unasked) > 0 && ctx.Err() == nil; n-- {
		e := b.unasked[0]
		b.unasked, b.pending = b.unasked[1:], append(b.pending, e)
		go func() {
			own, cancel := context.WithCancel(context.WithValue(context.WithoutCancel(ctx), wantedKey{}, ctx))
			defer cancel()
			defer context.AfterFunc(b.router.open, cancel)()
			value, err := b.ask(own, e)
			b.arrived <- vote[T]{e, value, err}
		}()
	}
}

// receive waits for one vote, and returns false if the timer or ctx ends first.
func (b *ballot[T]) receive(ctx context.Context, timer <-chan time.Time) bool {
	select {
	case v := <-b.arrived:
		b.pending = slices.DeleteFunc(b.pending, func(e *endpoint) bool { return e == v.from })
		if b.votes = append(b.votes, v); v.err == nil || IsRefusal(v.err) {
			b.heard++
		}
		return true
	case <-timer:
	case <-ctx.Done():
	}
	return false
}

// awaits reports whether a request is pending at an endpoint whose last one took less than a limit.
func (b *ballot[T]) awaits(limit time.Duration) bool {
	return slices.ContainsFunc(b.pending, func(e *endpoint) bool { return time.Duration(e.latency.Load()) < limit })
}

// open reports whether a further vote is worth waiting for. Once enough endpoints were heard, that of a silent one is
// not.
func (b *ballot[T]) open(ctx context.Context, need int) bool {
	return ctx.Err() == nil &&
		(len(b.unasked) > 0 || b.awaits(b.router.timeout) || len(b.pending) > 0 && b.heard < need)
}

// askAll asks every endpoint at once. When the votes are enough, the other endpoints get only a short grace, and none
// if they were late the last time. enough may be nil.
func (b *ballot[T]) askAll(ctx context.Context, enough func() bool) {
	r := b.router
	b.send(ctx, len(b.unasked))
	for overdue := time.After(r.timeout); b.open(ctx, r.quorum) && (enough == nil || !enough()); {
		if !b.receive(ctx, overdue) && ctx.Err() == nil {
			b.noteLate(r.timeout) // their requests may last much longer, and only a missing quorum is worth that wait
		}
	}
	for grace := time.After(r.grace()); b.awaits(r.grace()); {
		if !b.receive(ctx, grace) {
			break
		}
	}
	b.noteLate(r.grace())
}

// noteLate records that the pending endpoints take at least so long.
func (b *ballot[T]) noteLate(least time.Duration) {
	for _, e := range b.pending {
		e.latency.Store(max(e.latency.Load(), int64(least)))
	}
}

// fromEach returns the values of all endpoints that state one, for a request about which honest endpoints may differ. It
// fails if they are fewer than a quorum. Callers compare the values to expose a false one, so before fromEach returns a
// single value, it waits briefly for an endpoint that has only refused the rate of requests.
func fromEach[T any](
	ctx context.Context, r *router, method string, read func(requester) (T, error),
) (values []T, err error) {
	q := question[T]{ask: func(ctx context.Context, e *endpoint) (T, error) { return read(r.oneEndpoint(ctx, e)) }}
	q.keepVotes()
	tries := 0
	_ = r.withBackoff(ctx, func() error { // err has the outcome
		b := newBallot(r, q.ask)
		b.askAll(ctx, nil)
		failed := &TransportError{Method: method}
		var unheard []error
		values, err = nil, nil
		for _, v := range b.votes {
			if v.err == nil {
				values = append(values, v.value)
			} else if failed.Causes = append(failed.Causes, v.err); !IsRefusal(v.err) {
				unheard = append(unheard, v.err)
			}
		}
		if tries++; len(values) < r.quorum {
			err = errors.Join(failed, ctx.Err())
		} else if len(values) > 1 || tries >= BackendTries {
			return nil
		}
		return cmp.Or(errors.Join(unheard...), err)
	})
	return values, err
}

// question is a request whose answer some endpoints must agree on. No method of the router returns one, or every
// package that uses a Client would compile these methods again.
type question[T any] struct {
	method string
	at     Tag
	ask    func(context.Context, *endpoint) (T, error)
	// key tells values apart. If it is nil, the answer is only a hint, and that of one endpoint is enough.
	key func(T) string
	// definite reports whether an error is an answer like a value, as the revert of a call is. It may be nil.
	definite func(error) bool
	// polled says that the caller asks until the value exists, so that ErrNotFound needs no quorum.
	polled bool
	// spare says that nothing waits for the answer, so a quorum begins with the endpoints that have the least to do.
	spare bool
}

// stated returns what a vote states; false if it states nothing.
func (q *question[T]) stated(v vote[T]) (string, bool) {
	if answer, ok := errors.AsType[*AnswerError](v.err); ok && q.definite != nil && q.definite(v.err) {
		return fmt.Sprintf("failure %x", answer.Data), true
	}
	if v.err != nil || q.key == nil {
		return "", v.err == nil
	}
	return q.key(v.value), true
}

// keepVotes has each endpoint state its value only once. Otherwise two endpoints with rate limits would have to answer
// in the same round.
func (q *question[T]) keepVotes() {
	ask, kept := q.ask, new(sync.Map)
	q.ask = func(ctx context.Context, e *endpoint) (T, error) {
		known, _ := kept.Load(e)
		if value, ok := known.(T); ok {
			return value, nil
		}
		value, err := ask(ctx, e)
		if err == nil {
			kept.Store(e, value)
		}
		return value, err
	}
}

// agreed returns the answer that a quorum gives. It waits for a rate limit only if there is no quorum without that
// endpoint.
func agreed[T any](ctx context.Context, r *router, q question[T]) (value T, err error) {
	q.keepVotes()
	_ = r.withBackoff(ctx, func() (again error) { // err has the outcome
		value, again, err = q.put(ctx, r)
		return again
	})
	return value, err
}

// put asks as few endpoints as can make a quorum, and a further one for each that fails, differs or is late. Without a
// quorum, unheard has the errors of the endpoints that may answer later.
func (q *question[T]) put(ctx context.Context, r *router) (value T, unheard, err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	need := r.quorum
	if q.key == nil {
		need = 1
	}
	b, voters, most := newBallot(r, q.ask), map[string][]*endpoint{}, 0
	if q.spare && need > 1 {
		b.reverse(len(b.unasked))
	}
	for b.send(ctx, need); b.open(ctx, need); b.send(ctx, need-most-len(b.pending)) {
		if b.heard >= need && most+len(b.pending)+len(b.unasked) < need {
			break // no further vote can make a quorum
		}
		var late <-chan time.Time
		if len(b.unasked) > 0 && (need > 1 || !b.unasked[0].suspect.Load()) {
			late = time.After(r.grace())
		}
		if !b.receive(ctx, late) {
			b.send(ctx, 1)
			continue
		}
		v := b.votes[len(b.votes)-1]
		if key, ok := q.stated(v); ok {
			voters[key] = append(voters[key], v.from)
			if most = max(most, len(voters[key])); most == need {
				r.demote(func(e *endpoint) bool {
					return !slices.Contains(voters[key], e) && !slices.Contains(b.unasked, e)
				})
				return v.value, nil, v.err
			}
		}
	}
	unheard, err = q.failure(ctx, b, need, len(voters) > 1)
	return value, unheard, err
}

// failure says why a ballot has no quorum. The error wraps a refusal only if a quorum has refused in the same way,
// because callers draw conclusions from it.
func (q *question[T]) failure(ctx context.Context, b *ballot[T], need int, split bool) (unheard, err error) {
	if ctx.Err() != nil {
		return ctx.Err(), &TransportError{Method: q.method, Causes: []error{ctx.Err()}}
	}
	none := &QuorumError{At: q.at, Need: need, Split: split}
	refused := map[bool][]error{} // by whether they deny the contract
	for _, e := range b.router.endpoints {
		v := vote[T]{err: fmt.Errorf("endpoint %s is silent", e.name)}
		if i := slices.IndexFunc(b.votes, func(v vote[T]) bool { return v.from == e }); i >= 0 {
			v = b.votes[i]
		}
		text, ok := q.stated(v)
		switch denies := errors.Is(v.err, ErrNoContract); {
		case ok:
			text = fmt.Sprintf("%.80s", text)
		case q.polled && !split && errors.Is(v.err, ErrNotFound):
			return nil, v.err
		case IsRefusal(v.err):
			text, refused[denies] = v.err.Error(), append(refused[denies], v.err)
		default:
			text, none.Causes = v.err.Error(), append(none.Causes, v.err)
		}
		none.Stated = append(none.Stated, e.name+": "+text)
	}
	switch err = none; {
	case split:
	case len(refused[true]) >= need:
		err = refused[true][0]
	case len(refused[false]) >= need:
		err = refused[false][0]
	case need == 1:
		err = &TransportError{Method: q.method, Causes: none.Causes}
	}
	return errors.Join(none.Causes...), err
}
