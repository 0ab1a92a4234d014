package tree

// What must always hold here: a byte string decodes in at most one way.
// Decoding takes memory in proportion to the length, and strictly increasing
// labels bound the recursion.

import "fmt"

// MaxProof is the longest encoding of a proof that is accepted, in bytes.
const MaxProof = 16 << 20

// First bytes of an encoded node. A pruned node is encoded as its commitment,
// which begins with 0x00 (a branch) or 0xFF (a leaf).
const (
	nodeLeaf   = 0x01
	nodeBranch = 0x02
	nodePruned = 0x03 // never written
)

func appendLeaf(dst []byte, l *block) []byte {
	dst = append(append(dst, nodeLeaf, l[0]), l.key()...)
	return append(append(dst, l[sizeAt]), l.value()...)
}

// A node is one decoded node. For a branch it has only kind and label.
type node struct {
	kind   uint8
	label  uint8
	commit Hash
	leaf   block
}

type decoder struct{ b []byte }

func malformed(what string) error { return fmt.Errorf("%w: %s", ErrEncoding, what) }

func (d *decoder) take(n int) ([]byte, error) {
	if len(d.b) < n {
		return nil, malformed("cut short")
	}
	out := d.b[:n]
	d.b = d.b[n:]
	return out, nil
}

func (d *decoder) end() error {
	if len(d.b) != 0 {
		return malformed("trailing bytes")
	}
	return nil
}

// node reads a node below a branch with label above; -1 stands for the top.
func (d *decoder) node(above int) (n node, err error) {
	if n.kind, n.label, err = d.head(above, &n.commit); n.kind == nodeLeaf {
		_, err = d.leaf(&n.leaf)
	}
	return n, err
}

// head reads a branch's label, or a pruned node's commitment into c. For a leaf
// it returns the label maxBits, and the caller calls leaf next.
func (d *decoder) head(above int, c *Hash) (kind, label uint8, err error) {
	b := d.b
	if len(b) < 2 {
		return 0, 0, malformed("cut short")
	}
	switch b[0] {
	case 0x00, 0xFF:
		if len(b) < len(c) {
			return 0, 0, malformed("cut short")
		}
		*c = Hash(b)
		d.b = b[len(c):]
		return nodePruned, 0, checkCommitment(c, above)
	case nodeLeaf:
		return nodeLeaf, maxBits, nil
	case nodeBranch:
		d.b = b[2:]
		return nodeBranch, b[1], checkLabel(b[1], above)
	}
	return 0, 0, malformed("unknown kind of node")
}

// These errors are made once, so that the compiler inlines the checks of each node.
var (
	errLabelRange = malformed("label out of range")
	errLabelOrder = malformed("labels do not increase")
)

func checkLabel(label uint8, above int) error {
	if label >= maxBits {
		return errLabelRange
	}
	if int(label) <= above {
		return errLabelOrder
	}
	return nil
}

// checkCommitment checks the label in a commitment.
func checkCommitment(c *Hash, above int) error {
	if c[0] == 0xFF {
		if c[1] != 0xFF {
			return errLabelRange
		}
		return nil
	}
	return checkLabel(c[1], above)
}

// leaf reads a leaf into l, which is zero. It returns the value as a part of the encoding.
func (d *decoder) leaf(l *block) (value []byte, err error) {
	k := int(d.b[1])
	if k == 0 || k > MaxKey {
		return nil, malformed("key length out of range")
	}
	p, err := d.take(3 + k)
	if err != nil {
		return nil, err
	}
	n := p[2+k]
	if n > MaxValue {
		return nil, malformed("value too long")
	}
	if value, err = d.take(int(n)); err != nil {
		return nil, err
	}
	copy(l[:], p[1:2+k])
	l[tagAt], l[sizeAt] = tagRecord, n
	copy(l[valueAt:], value)
	return value, nil
}

// agree checks the leaves that are revealed on the two sides of a branch. At
// the label their bit must fit their side, before it they must agree, and
// neither key may end there. It returns one of them, or nil if there is none.
func agree(label uint8, left, right *block) (*block, error) {
	if left != nil && left.bit(label) != 0 || right != nil && right.bit(label) != 1 {
		return nil, malformed("a key is on the wrong side of a split")
	}
	if left != nil && label/8 >= left[0] || right != nil && label/8 >= right[0] {
		return nil, malformed("a split lies beyond a key")
	}
	switch {
	case left == nil:
		return right, nil
	case right != nil && left.split(right) != int(label):
		return nil, malformed("a split is misplaced")
	}
	return left, nil
}
