package task

import (
	"context"
	"reflect"
)

// Await waits for a Raft future until ctx or the group is cancelled. If Raft has answered, err is its answer. Otherwise
// err is the cause of the cancellation, and the caller must not use the future again.
func (g *Group) Await(ctx context.Context, future interface{ Error() error }) (answered bool, err error) {
	abandoned := make(chan struct{})
	defer close(abandoned)
	// At shutdown Raft drops futures, such as those of committed entries that wait for the state machine, and their
	// Error would block for ever. It returns when the future's ShutdownCh is closed, but Raft sets that field only on
	// futures that it waits for itself. The field is exported and its type is not.
	if v := reflect.Indirect(reflect.ValueOf(future)); v.Kind() == reflect.Struct {
		if field := v.FieldByName("ShutdownCh"); field.CanSet() && field.IsNil() {
			field.Set(reflect.ValueOf(abandoned))
		}
	}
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
