package compat

// Submissions are sent and forwarded in their encoded form, so guarded fields are searched in that form.

import (
	"encoding/binary"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// paths are the fields of a message that are guarded, or that may contain a guarded one.
type paths []path

type path struct {
	number  protowire.Number
	guarded protoreflect.FullName // empty if the field only contains guarded ones
	below   paths
}

// requestPaths has the paths of each method's request, by the name that gRPC gives the method.
var requestPaths = sync.OnceValue(func() map[string]paths {
	all := map[string]paths{}
	for _, m := range methods() {
		all["/"+string(m.Parent().FullName())+"/"+string(m.Name())] = pathsOf(m.Input())
	}
	return all
})

func methods() (all []protoreflect.MethodDescriptor) {
	protoregistry.GlobalFiles.RangeFilesByPackage("holdfast.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			of := f.Services().Get(i).Methods()
			for k := range of.Len() {
				all = append(all, of.Get(k))
			}
		}
		return true
	})
	return all
}

func pathsOf(d protoreflect.MessageDescriptor) (all paths) {
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		p := path{number: f.Number()}
		if additions[f.FullName()].harm != "" {
			p.guarded = f.FullName()
		}
		if f.Message() != nil {
			p.below = pathsOf(f.Message()) // no request type is recursive
		}
		if p.guarded != "" || p.below != nil {
			all = append(all, p)
		}
	}
	return all
}

// newest returns the guarded field with the highest version, among found and those of an encoded message. It stops at
// malformed bytes, for which every leader refuses the request.
func (ps paths) newest(b []byte, found protoreflect.FullName) protoreflect.FullName {
	for len(b) > 0 {
		tag, n := binary.Uvarint(b) // unlike protowire's functions it is inlined, and every submission passes here
		if n <= 0 {
			break
		}
		number, kind := protowire.DecodeTag(tag)
		b = b[n:]
		var size uint64 // of the content that follows the next n bytes
		if kind == protowire.BytesType {
			size, n = binary.Uvarint(b)
		} else {
			n = protowire.ConsumeFieldValue(number, kind, b)
		}
		if n <= 0 || size > uint64(len(b)-n) {
			break
		}
		for i := range ps {
			switch p := &ps[i]; {
			case p.number != number:
			case p.guarded != "" && additions[p.guarded].version > additions[found].version:
				found = p.below.newest(b[n:][:size], p.guarded)
			default:
				found = p.below.newest(b[n:][:size], found)
			}
		}
		b = b[n:][size:]
	}
	return found
}
