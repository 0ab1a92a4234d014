package tree

// What must always hold here: a stub has the commitment that the pre-version
// has in its place. A resolved node is recorded before it is used, so
// a Partial can answer everything that the fork could.

// A forked is the additional data of a fork.
type forked struct {
	view  *View
	stubs []stub
	recs  []record // resolved nodes; the first is the pre-version's root
	empty bool     // the pre-version is the empty tree
}

// A stub is a subtree of the pre-version of which only the commitment is known.
// When it is resolved, its handle stays in its place, and got names the node.
type stub struct {
	src    handle // in the view's tree
	got    handle // 0 until resolved
	parent uint32 // index into recs, for the side that it is on
	side   uint8
	isRoot bool
}

// A record is a resolved node, and says which of its children are resolved.
type record struct {
	src handle
	kid [2]uint32 // 0 stands for none, because the root is no child
}

// baseVersion is the sealed pre-version of a fork.
const baseVersion = 1

// sealBase keeps the pre-version.
func (t *Tree) sealBase(root handle, hash Hash, leaves uint64) {
	t.root, t.leaves = root, leaves
	t.main.start(root, -1)
	t.kept = []*version{{num: baseVersion, root: root, hash: hash, leaves: leaves}}
	t.cur = baseVersion + 1
}

// Fork makes a scratch tree whose working version begins as the view's. It
// reads nodes from the view when it first needs them, records them for Witness,
// and keeps the pre-version as Version 1. The view must stay open while the
// fork is used. The fork and its own views belong to one goroutine.
func (v *View) Fork(o Options) *Tree {
	t := New(o)
	t.used, t.part = true, &forked{view: v}
	if v.ver.root == 0 {
		t.part.empty = true
		t.sealBase(0, Hash{}, 0)
		return t
	}
	root, err := t.newStub(v.ver.hash, stub{src: v.ver.root, isRoot: true})
	if err != nil {
		panic(err) // the first stub of an arena
	}
	t.sealBase(root, v.ver.hash, v.ver.leaves)
	return t
}

func (t *Tree) newStub(c Hash, s stub) (handle, error) {
	i := handle(len(t.part.stubs))
	if i == stubBit {
		return 0, ErrFull
	}
	t.commits[stubKind].grow(i>>chunkBits, t.memory)
	*t.commits[stubKind].at(i) = c
	t.part.stubs = append(t.part.stubs, s)
	return stubBit | i, nil
}

// follow resolves h if it is a stub.
func (t *Tree) follow(h handle) (handle, error) {
	if h.isBranch() || h.isLeaf() {
		return h, nil
	}
	return t.resolve(h)
}

// resolve returns the node that a stub stands for.
func (t *Tree) resolve(h handle) (handle, error) {
	i := h.index()
	s := t.part.stubs[i]
	if s.got != 0 {
		return s.got, nil
	}
	src := t.part.view.t
	from, err := src.follow(s.src)
	if err != nil {
		return 0, err
	}
	if err = t.main.reserve(); err != nil {
		return 0, err
	}
	rec := uint32(len(t.part.recs))
	var got handle
	if from.isLeaf() {
		got = t.baseLeaf(src.blocks.at(from))
	} else {
		b := *src.nodes.at(from)
		var kid [2]handle
		for side, k := range b.kid {
			kid[side], err = t.newStub(*src.commit(k), stub{src: k, parent: rec, side: uint8(side)})
			if err != nil {
				return 0, err
			}
		}
		got = t.baseBranch(b.label, kid)
	}
	*t.commit(got) = *t.commit(h)
	t.part.recs = append(t.part.recs, record{src: from})
	if !s.isRoot {
		t.part.recs[s.parent].kid[s.side] = rec
	}
	t.part.stubs[i].got = got
	return got, nil
}

// baseLeaf and baseBranch make nodes of the pre-version. The caller has called reserve.
func (t *Tree) baseLeaf(l *block) handle {
	n := len(t.main.freeLeaf) - 1
	h := t.main.freeLeaf[n] | leafBit
	t.main.freeLeaf = t.main.freeLeaf[:n]
	*t.blocks.at(h) = *l
	*t.born.at(h) = baseVersion
	return h
}

func (t *Tree) baseBranch(label uint8, kid [2]handle) handle {
	n := len(t.main.freeBranch) - 1
	h := t.main.freeBranch[n]
	t.main.freeBranch = t.main.freeBranch[:n]
	*t.nodes.at(h) = branch{kid: kid, birth: baseVersion, label: label}
	return h
}

// Witness encodes the part of the pre-version that a fork has read so far, in
// the node encoding of reference/formats.md. It is empty for the empty pre-version,
// and nil for a tree that is not a fork.
func (t *Tree) Witness() []byte {
	p := t.part
	if p == nil {
		return nil
	}
	if p.empty {
		return []byte{}
	}
	if len(p.recs) == 0 {
		root := p.view.Root()
		return root[:]
	}
	return p.append(nil, 0)
}

func (p *forked) append(dst []byte, i uint32) []byte {
	src, r := p.view.t, p.recs[i]
	if r.src.isLeaf() {
		return appendLeaf(dst, src.blocks.at(r.src))
	}
	b := src.nodes.at(r.src)
	dst = append(dst, nodeBranch, b.label)
	for side, k := range b.kid {
		if r.kid[side] != 0 {
			dst = p.append(dst, r.kid[side])
			continue
		}
		dst = append(dst, src.commit(k)[:]...)
	}
	return dst
}
