package recovery

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A new field of the replicated state needs a row that says what a recovery does with it.
func TestEveryFieldHasAFate(t *testing.T) {
	const book = "tree store addresses open cuts sealed versions base index clockMs "
	const unreplicated = "config cursor recorder size leaves background changes changeBytes encoder keptBatches " +
		"retainedBytes foldedBytes backlog shared observer trial"
	listed := strings.Fields(book + unreplicated)
	for _, row := range fates {
		listed = append(listed, strings.Fields(row.fields)...)
	}
	replica, _ := reflect.TypeFor[fsm.Machine]().FieldByName("r")
	for _, of := range []reflect.Type{replica.Type.Elem(), reflect.TypeFor[cursor.Cursor]()} {
		for field := range of.Fields() {
			if i := slices.Index(listed, field.Name); i >= 0 {
				listed = slices.Delete(listed, i, i+1)
			} else {
				t.Errorf("%s.%s has no row", of, field.Name)
			}
		}
	}
	if len(listed) > 0 {
		t.Errorf("rows name %v twice, or there are no such fields", listed)
	}
}
