package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
)

// bbolt commits by writing one of two meta pages in turn. If the newer one is invalid, bbolt takes it for a torn write
// and silently opens the commit before, without a vote or an entry that was acknowledged. But a meta page's content
// lies within one sector, which is written whole or not at all. So an invalid one is damaged.

func validMeta(m []byte) bool {
	sum := fnv.New64a()
	_, _ = sum.Write(m[:boltMetaSize-8])
	return binary.NativeEndian.Uint32(m) == boltMagic && sum.Sum64() == binary.NativeEndian.Uint64(m[boltMetaSize-8:])
}

// metaPages corrects one flipped bit in a meta page of a bbolt file in the directory. It refuses worse damage, unless
// that is in the older page. A file that is absent or has no valid meta page is left to checkBolt.
func (in *inspection) metaPages(name string) error {
	path := filepath.Join(in.dir, name)
	m, at, validTx, ok := otherMeta(path)
	if !ok || validMeta(m) {
		return nil
	}
	stored := bytes.Clone(m)
	fixed := correctBit(m, func() bool { return validMeta(m) })
	older := binary.NativeEndian.Uint64(m[48:]) == validTx-1
	switch {
	case older: // the next commit overwrites it
		in.note(name, "its older meta page is damaged", stored)
		return nil
	case !fixed:
		return fmt.Errorf("%w: %s: the meta page of its last commit: %w", ErrDamagedLog, path, ErrChecksum)
	case in.readOnly:
		return fmt.Errorf("%w: %s: %s in a meta page; a start of the replica corrects it", ErrDamagedLog, path, oneBit)
	}
	in.note(name, oneBit+" in a meta page", stored)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return fmt.Errorf("cluster: correct a meta page: %w", err)
	}
	_, err = f.WriteAt(m, at)
	return errors.Join(err, f.Sync(), f.Close())
}

// otherMeta returns the content and the offset of the meta page that bbolt would not use, and the transaction of the
// one that it would.
func otherMeta(path string) (m []byte, at int64, validTx uint64, ok bool) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, 0, false
	}
	defer f.Close() //nolint:errcheck // read only
	valid, err := newestMeta(f)
	if err != nil {
		return nil, 0, 0, false
	}
	m, at = make([]byte, boltMetaSize), int64((valid.tx+1)%2)*valid.pageSize+boltPageHeader
	_, err = f.ReadAt(m, at)
	return m, at, valid.tx, err == nil
}
