package task

import (
	"context"
	"errors"
	"reflect"

	"github.com/hashicorp/raft"
)

// Await waits for a Raft future until ctx or the group is cancelled. If Raft has answered, err is its answer. Otherwise
// err is the cause of the cancellation, and the caller must not use the future again.
func (g *Group) Await(ctx context.Context, future interface{ Error() error }) (answered bool, err error) {
	if ctx.Done() == nil && releaseBy(future, g.cancelled) { // the group commit's case: it needs no goroutine
		if err = future.Error(); errors.Is(err, raft.ErrRaftShutdown) && g.ctx.Err() != nil {
			return false, g.ctx.Err()
		}
		return true, err
	}
	abandoned := make(chan struct{})
	defer close(abandoned)
	releaseBy(future, abandoned)
	result := make(chan error, 1)
	go func() { result <- future.Error() }()
	select {
	case err = <-result:
		return true, err
	case <-ctx.Done():
		return false, context.Cause(ctx)
	case <-g.Done():
		return false, g.Context().Err()
	}
}

// releaseBy makes a future's Error return when release is closed, and reports whether it could.
//
// At shutdown Raft drops futures, such as those of committed entries that wait for the state machine, and their Error
// would block for ever. It returns when the future's ShutdownCh is closed, but Raft sets that field only on futures
// that it waits for itself. The field is exported and its type is not.
func releaseBy(future any, release chan struct{}) bool {
	v := reflect.Indirect(reflect.ValueOf(future))
	if v.Kind() != reflect.Struct {
		return false
	}
	field := v.FieldByName("ShutdownCh")
	if !field.CanSet() || !field.IsNil() {
		return false
	}
	field.Set(reflect.ValueOf(release))
	return true
}
