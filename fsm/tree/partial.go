package tree

// What must always hold here: a Partial gives the answers of a Tree, and needs
// no node that a fork has not read for the same call. A branch holds the
// commitment of each unchanged child, and all nodes above a changed node are
// changed too.

import (
	"fmt"
	"unsafe"
)

// A Partial is the tree that a witness shows. A call that needs a subtree
// outside the witness returns ErrPruned. A Partial belongs to one goroutine.
//
// The zkVM program works on it, and pays for each instruction and each word of
// memory. So it has no versions and no tables, a node is its own hash input, and
// a pruned subtree is only a commitment in its parent.
type Partial struct {
	query  words // the key or record of the current call
	digest words // the hasher's output
	top    twig  // the root is its first child, which is nil in the empty tree
	pruned twig  // stands for every pruned subtree
	recent *twig // the leaf that was found last, because a write mostly follows a read; may be nil
	spare  []twig
	shown  []shown // the leaves of the witness, in key order
	hasher Hasher
}

// words is a block that is aligned, so that RISC-V copies and compares eight bytes at a time.
type words [2][4]uint64

func (w *words) block() *block { return (*block)(unsafe.Pointer(w)) }

func (w *words) hash(side uint8) *Hash { return (*Hash)(unsafe.Pointer(&w[side&1])) }

func (w *words) sameKey(o *words) bool {
	return w[0][0] == o[0][0] && w[0][1] == o[0][1] && w[0][2] == o[0][2] && w[0][3] == o[0][3]
}

// setPrefix sets the first half to a string of at most MaxKey bytes.
func (w *words) setPrefix(key []byte) {
	w[0] = [4]uint64{}
	w.block()[0] = byte(len(key))
	copy(w.block()[1:tagAt], key)
}

// A twig is a node of a Partial.
type twig struct {
	words    // a leaf's record, or the commitments of a branch's children
	kid      [2]*twig
	up       *twig
	side     uint8 // up.kid[side] is this node
	label    uint8 // maxBits for a leaf and for Partial.pruned
	at, mask uint8 // the label's byte in a block, and its bit there
	changed  bool  // since the witness
}

func (n *twig) adopt(side uint8, kid *twig) { n.kid[side&1], kid.up, kid.side = kid, n, side }

func (n *twig) touch() {
	for ; !n.changed; n = n.up { // Partial.top is always changed
		n.changed = true
	}
}

// seek follows q's bits while labels are below end.
func (n *twig) seek(q *block, end uint8) *twig {
	for n.label < end {
		if q[n.at&63]&n.mask == 0 {
			n = n.kid[0]
		} else {
			n = n.kid[1]
		}
	}
	return n
}

func (p *Partial) newTwig(label uint8) *twig {
	if len(p.spare) == 0 {
		p.spare = make([]twig, 85) // 8 KiB, one page of Go's heap
	}
	n := &p.spare[0]
	p.spare = p.spare[1:]
	n.label, n.at, n.mask = label, 1+label>>3, 0x80>>(label&7)
	return n
}

// find sets the query to key, and returns the leaf that its bits lead to; nil in the empty tree.
func (p *Partial) find(key []byte) (leaf *twig, same bool, err error) {
	if len(key) == 0 || len(key) > MaxKey {
		return nil, false, fmt.Errorf("%w: %d bytes", ErrKeyLength, len(key))
	}
	p.query.setPrefix(key)
	if p.recent != nil && p.recent.sameKey(&p.query) {
		return p.recent, true, nil
	}
	if p.top.kid[0] == nil {
		return nil, false, nil
	}
	if leaf = p.top.kid[0].seek(p.query.block(), maxBits); leaf == &p.pruned {
		return nil, false, ErrPruned
	}
	p.recent = leaf
	return leaf, leaf.sameKey(&p.query), nil
}

// Get is like Tree.Get.
func (p *Partial) Get(key []byte) (value []byte, ok bool, err error) {
	leaf, same, err := p.find(key)
	if !same {
		return nil, false, err
	}
	return leaf.block().value(), true, nil
}

// Put is like Tree.Put.
func (p *Partial) Put(key, value []byte) error {
	leaf, same, err := p.find(key)
	if err != nil {
		return err
	}
	if len(value) > MaxValue {
		return fmt.Errorf("%w: %d bytes", ErrValueLength, len(value))
	}
	if !same {
		if leaf, err = p.insert(leaf); err != nil {
			return err
		}
	}
	p.query[1] = [4]uint64{}
	q := p.query.block()
	q[tagAt], q[sizeAt] = tagRecord, byte(len(value))
	copy(q[valueAt:], value)
	leaf.words = p.query
	leaf.touch()
	return nil
}

// insert adds a leaf for the query, whose bits lead to near.
func (p *Partial) insert(near *twig) (*twig, error) {
	leaf := p.newTwig(maxBits)
	if near == nil {
		p.top.adopt(0, leaf)
		return leaf, nil
	}
	q := p.query.block()
	d := near.block().split(q)
	if !near.block().prefixFree(q, d) {
		return nil, ErrPrefixKey
	}
	for int(near.up.label) > d { // that of Partial.top is 0
		near = near.up
	}
	b, side := p.newTwig(uint8(d)), q.bit(uint8(d))
	b.words[side^1] = near.up.words[near.side]
	near.up.adopt(near.side, b)
	b.adopt(side, leaf)
	b.adopt(side^1, near)
	return leaf, nil
}

// Delete is like Tree.Delete.
func (p *Partial) Delete(key []byte) (existed bool, err error) {
	leaf, same, err := p.find(key)
	if !same {
		return false, err
	}
	leaf.touch()
	p.recent = nil
	b, other := leaf.up, leaf.side^1
	if b == &p.top {
		b.kid[0] = nil
		return true, nil
	}
	b.up.words[b.side] = b.words[other]
	b.up.adopt(b.side, b.kid[other])
	return true, nil
}

// Root hashes all nodes that have changed since the witness, and returns the root.
func (p *Partial) Root() Hash {
	root := p.top.kid[0]
	if root == nil {
		return Hash{}
	}
	if root.changed {
		p.settle(root)
	}
	return *p.top.hash(0)
}

func (p *Partial) settle(n *twig) {
	if n.label < maxBits {
		for _, kid := range &n.kid {
			if kid.changed {
				p.settle(kid)
			}
		}
	}
	p.commit(n)
}

// commit hashes n, and writes its commitment into its parent.
func (p *Partial) commit(n *twig) {
	c := p.digest.block()
	p.hasher(c[2:34], n.block()[:])
	c[0], c[1] = 0, n.label
	if n.label == maxBits {
		c[0], c[1] = leafLabel>>8, leafLabel&0xFF
	}
	n.up.words[n.side&1] = p.digest[0]
}
