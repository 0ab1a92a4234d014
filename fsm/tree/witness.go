package tree

// From a witness to a Partial, and from a Partial to its difference from the
// witness. What must always hold here: the root that FromWitness returns commits
// to every node of the Partial.

import (
	"bytes"
	"fmt"
)

// shown is a leaf of the witness, with the value that it has there.
type shown struct {
	leaf  *twig
	value []byte
}

// FromWitness makes the tree that a witness shows, and returns its root, which
// the caller must compare with the one that it trusts. The tree refers to w.
// The hasher gets one block at a time, aligned as a uint64; nil stands for SHA256.
func FromWitness(w []byte, hasher Hasher) (*Partial, Hash, error) {
	if hasher == nil {
		hasher = SHA256
	}
	p := &Partial{hasher: hasher, top: twig{changed: true}, pruned: twig{label: maxBits}}
	if len(w) == 0 {
		return p, Hash{}, nil
	}
	p.shown = make([]shown, 0, len(w)/128) // about the bytes that a leaf and its path take
	d := decoder{b: w}
	_, err := p.plant(&d, &p.top, 0, -1)
	if err == nil {
		err = d.end()
	}
	if err != nil {
		return nil, Hash{}, fmt.Errorf("tree: witness: %w", err)
	}
	return p, p.Root(), nil
}

// plant reads and hashes a child of up, whose label is above. It returns a
// revealed leaf under that child, if there is one.
func (p *Partial) plant(d *decoder, up *twig, side uint8, above int) (some *block, err error) {
	kind, label, err := d.head(above, up.hash(side))
	if err != nil {
		return nil, err
	}
	if kind == nodePruned {
		up.kid[side&1] = &p.pruned
		return nil, nil
	}
	n := p.newTwig(label)
	up.adopt(side, n)
	if kind == nodeLeaf {
		var value []byte
		some = n.block()
		value, err = d.leaf(some)
		p.shown = append(p.shown, shown{n, value})
	} else {
		var left, right *block
		if left, err = p.plant(d, n, 0, int(label)); err != nil {
			return nil, err
		}
		if right, err = p.plant(d, n, 1, int(label)); err != nil {
			return nil, err
		}
		some, err = agree(label, left, right)
	}
	p.commit(n)
	return some, err
}

// Changes returns the net difference from the witness, in key order. Its bytes
// are valid until the next change of the tree.
func (p *Partial) Changes() []Change {
	m := merger{shown: p.shown, changes: make([]Change, 0, len(p.shown))}
	if root := p.top.kid[0]; root != nil && root.changed {
		m.walk(root)
	}
	m.advance(nil)
	return m.changes
}

// A merger merges the changed leaves of the tree with those of the witness. A
// changed leaf of the witness whose key is not in the tree was deleted.
type merger struct {
	shown   []shown
	changes []Change
}

func (m *merger) walk(n *twig) {
	if n.label < maxBits {
		for _, kid := range &n.kid {
			if kid.changed {
				m.walk(kid)
			}
		}
		return
	}
	l := n.block()
	if was := m.advance(n); was == nil || !bytes.Equal(was.value, l.value()) {
		m.changes = append(m.changes, Change{Key: l.key(), Value: l.value()})
	}
}

// advance reports the deleted keys before n, or all of them if n is nil. It
// returns the leaf of the witness that has n's key, if there is one.
func (m *merger) advance(n *twig) *shown {
	for ; len(m.shown) > 0; m.shown = m.shown[1:] {
		switch s := &m.shown[0]; {
		case !s.leaf.changed:
		case n != nil && s.leaf.sameKey(&n.words):
			m.shown = m.shown[1:]
			return s
		case n != nil && s.leaf.block().compare(n.block()) > 0:
			return nil
		default:
			m.changes = append(m.changes, Change{Key: s.leaf.block().key(), Delete: true})
		}
	}
	return nil
}
