package submission

// A command that moves money must not move it again when it is run a second time after an interruption. So its session
// has a nonce that follows from the transition, and stays open until the user has the result. A second run, on any
// machine, finds that session. A local note says that the session is this user's own, whose receipt is then the result.
// Without the note it may belong to an equal but separate payment, so the run is refused. The note also covers a session
// that has expired or was lost in a recovery.

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// ErrMayRepeat refuses a transition, because an earlier run may have submitted it.
var ErrMayRepeat = errors.New("nothing was submitted, because an earlier run may have done the same")

// attempt is the session of one command.
type attempt struct {
	*client.Session
	note      *usercache.Note
	guarded   bool // a second run finds the session
	continued bool // an earlier run has opened the session
}

// noted is the content of a note.
type noted struct {
	Session  client.SessionState
	Reported bool // the user has the result, but the session could not be closed
}

// begin returns the session for a transition.
func (s *Request) begin(ctx context.Context, a *app.App, c *client.Client, t command.Transition) (*attempt, error) {
	if s.movesMoney {
		x, err := s.beginGuarded(ctx, a, c, t)
		if !s.allowRepeat || err == nil {
			return x, err
		}
	}
	session, err := c.OpenSession(ctx, wire.CommandLine)
	return &attempt{Session: session}, err
}

func (s *Request) beginGuarded(
	ctx context.Context, a *app.App, c *client.Client, t command.Transition,
) (*attempt, error) {
	encoded, err := wire.AppendTransition([]byte(wire.CommandLine), &t)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(encoded)
	name := sha256.Sum256(fmt.Append(encoded, slices.Sorted(slices.Values(a.Endpoints))))
	note, err := usercache.OpenNote(usercache.Dir(a.Getenv), fmt.Sprintf("submitted-%x", name))
	if errors.Is(err, usercache.ErrNoteInUse) {
		return nil, mayRepeat(err)
	}
	var before noted
	hasNote := json.Unmarshal(note.Read(), &before) == nil
	state, executed, err := openSession(ctx, c, digest[:16])
	unreported := hasNote && !before.Reported
	finished := before.Reported && state.ID == before.Session.ID
	if err == nil && executed && (finished || !unreported && s.allowRepeat) {
		if err = c.ResumeSession(state).Close(ctx); err == nil {
			state, executed, err = openSession(ctx, c, digest[:16])
		}
	}
	if err == nil && executed && !unreported { // its receipt must not pass for this run's
		err = mayRepeat(fmt.Errorf("a run that left no note here has submitted it in session %d", state.ID))
	}
	if err != nil {
		note.Close(hasNote)
		return nil, err
	}
	x := &attempt{Session: c.ResumeSession(state), note: note, guarded: true, continued: unreported}
	if unreported && !executed && state != before.Session && !s.allowRepeat {
		_ = x.Close(ctx) // if this fails, the session expires
		note.Close(true)
		return nil, mayRepeat(fmt.Errorf("its session %d has expired, or was lost in a recovery", before.Session.ID))
	}
	if executed {
		a.Progress("nothing is submitted, because an earlier run has submitted %s; "+
			"this is its result, and the next run submits a new one", s.What)
	}
	x.write(noted{Session: state})
	return x, nil
}

// openSession opens the session that has a nonce, or finds it. executed says that its one transition has a receipt.
func openSession(ctx context.Context, c *client.Client, nonce []byte) (_ client.SessionState, executed bool, _ error) {
	resp, err := client.Ask(ctx, c, pb.NewSequencerServiceClient, pb.SequencerServiceClient.OpenSession,
		&pb.OpenSessionRequest{Nonce: nonce, Owner: wire.CommandLine})
	if err != nil {
		return client.SessionState{}, false, fmt.Errorf("open session: %w", err)
	}
	state := client.SessionState{ID: resp.GetSession(), Next: 1}
	copy(state.Lineage[:], resp.GetPosition().GetLineage())
	return state, resp.GetNextSequence() > 1, nil
}

func mayRepeat(cause error) error {
	return &exitcode.Error{Code: exitcode.Unknown, Err: fmt.Errorf("%w: %w", ErrMayRepeat, cause)}
}

func (x *attempt) write(n noted) {
	content, _ := json.Marshal(n)
	x.note.Write(content)
}

// end closes the session if the user knows the transition's fate. Otherwise the next run needs it, and the note.
func (x *attempt) end(ctx context.Context, known bool) {
	if !known {
		x.note.Close(true)
		return
	}
	x.write(noted{Session: x.State(), Reported: true})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	x.note.Close(x.Close(ctx) != nil) // a session that stays open expires
}
