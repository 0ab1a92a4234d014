package tree

// A Partial's reads in key order. A walk ends at a leaf, at Partial.pruned, or
// at nil if no leaf is left. Only record turns that into an answer.

func (n *twig) leftmost() *twig {
	for n.label < maxBits {
		n = n.kid[0]
	}
	return n
}

// after walks to the first leaf under top that comes after all of n.
func (n *twig) after(top *twig) *twig {
	for ; n != top; n = n.up {
		if n.side == 0 {
			return n.up.kid[1].leftmost()
		}
	}
	return nil
}

// from walks to the first leaf under top that comes after q, or is equal to it if inclusive is set.
func (p *Partial) from(top *twig, q *block, inclusive bool) *twig {
	n := top.seek(q, maxBits)
	if n == &p.pruned {
		return n
	}
	d := uint8(n.block().split(q))
	if d < maxBits {
		// The key is absent. Its place is at the first bit in which it differs from the leaf.
		n, inclusive = top.seek(q, d), q.bit(d) == 0
	}
	if inclusive {
		return n.leftmost()
	}
	return n.after(top)
}

// record returns the record at the end of a walk, if its key begins with prefix.
func (p *Partial) record(n *twig, prefix []byte) (key, value []byte, ok bool, err error) {
	if n == &p.pruned {
		return nil, nil, false, ErrPruned
	}
	if n == nil {
		return nil, nil, false, nil
	}
	if key = n.block().key(); len(key) < len(prefix) || string(key[:len(prefix)]) != string(prefix) {
		return nil, nil, false, nil
	}
	return key, n.block().value(), true, nil
}

// under sets the query to prefix, and returns the subtree with all keys that may begin with it; nil if there is none.
func (p *Partial) under(prefix []byte) *twig {
	if p.top.kid[0] == nil || len(prefix) > MaxKey {
		return nil
	}
	p.query.setPrefix(prefix)
	return p.top.kid[0].seek(p.query.block(), 8*uint8(len(prefix)))
}

// First is like Tree.First.
func (p *Partial) First(prefix []byte) (key, value []byte, ok bool, err error) {
	top := p.under(prefix)
	if top == nil {
		return nil, nil, false, nil
	}
	return p.record(top.leftmost(), prefix)
}

// Next is like Tree.Next.
func (p *Partial) Next(prefix, after []byte) (key, value []byte, ok bool, err error) {
	top := p.under(prefix)
	if top == nil {
		return nil, nil, false, nil
	}
	if len(after) > MaxKey {
		return nil, nil, false, ErrKeyLength
	}
	var q words
	q.setPrefix(after)
	if len(after) == 0 || q.block().order(p.query.block()) < 0 {
		return p.record(top.leftmost(), prefix)
	}
	return p.record(p.from(p.top.kid[0], q.block(), false), prefix)
}

// Ascend is like Tree.Ascend.
func (p *Partial) Ascend(prefix, from []byte, fn func(key, value []byte) bool) error {
	top := p.under(prefix)
	if top == nil {
		return nil
	}
	if len(from) > MaxKey {
		return ErrKeyLength
	}
	n := top.leftmost()
	if _, _, ok, err := p.record(n, prefix); !ok {
		return err
	}
	p.query.setPrefix(from)
	if q := p.query.block(); q.order(n.block()) > 0 {
		n = p.from(top, q, true)
	}
	for ; ; n = n.after(top) {
		if key, value, ok, err := p.record(n, prefix); !ok || !fn(key, value) {
			return err
		}
	}
}
