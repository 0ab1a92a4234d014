package arg

import (
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// BatchHeads returns the short names of the heads of batches.
func BatchHeads() []string {
	return []string{"sealed", "attested", "executed", "published", "committed", "proven", "finalized"}
}

// BatchHeadsText lists those names for help and errors.
func BatchHeadsText() string {
	names := BatchHeads()
	return strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
}

// headNamed reads the short name of a head, such as "sealed".
func headNamed(name string) (pb.Head, bool) {
	h, ok := pb.Head_value["HEAD_"+strings.ToUpper(name)]
	return pb.Head(h), ok && h != 0
}

// Layer reads the name of a head of batches, which is any head but applied.
func Layer(text string) (pb.Head, bool) {
	head, ok := headNamed(text)
	return head, ok && head != pb.Head_HEAD_APPLIED
}

// WaitHead reads the head that --until names.
func WaitHead(name string) (pb.Head, error) {
	head, ok := headNamed(name)
	if !ok {
		return 0, exitcode.Usagef("--until is %q; must be applied, %s", name, BatchHeadsText())
	}
	return head, nil
}
