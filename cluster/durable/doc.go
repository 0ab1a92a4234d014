// Package durable replaces files atomically: after a crash a file has its old content or its new one, never a part.
//
//	removed, err := durable.Sweep(dir) // at the start
//	err = durable.WriteFile(filepath.Join(dir, "VERSION"), []byte("2"), 0o600)
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Call [Sweep] on a directory at the start, before the first write: a crash can leave temporary files.
//   - Give no other file in that directory a name that ends in [Suffix].
//   - Expect either content after an error. The new one may not survive a crash then. All errors are the file system's.
//
// Files may be written concurrently, also under one name: the last rename wins.
//
// # A write, and where it may crash
//
//  1. [Write] writes a temporary file next to the target, and syncs it. A crash leaves the old content, and a file for Sweep.
//  2. It renames the temporary file. A reader now finds the new content; a crash leaves the old or the new one.
//  3. It syncs the directory, and returns. The new content now survives a crash.
//
// This assumes that a rename within a directory is atomic, and that data lasts once fsync has returned.
//
// # Why not os.WriteFile
//
// It truncates the file first and syncs nothing, so a reader or a crash can find half of the content. Pillai et al., "All
// File Systems Are Not Created Equal", 2014, say why each of the steps is needed.
package durable
