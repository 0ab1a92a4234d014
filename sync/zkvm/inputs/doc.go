// Package inputs keeps the guest's inputs of batches that wait for a proof, in files of this replica.
//
//	store, err := inputs.Open(dir, limit)
//	err = store.Save(inputs.Key{Batch: 1, HeaderHash: hash}, input)
//	input, digest, err := store.Load(inputs.Key{Batch: 1, HeaderHash: hash})
//	err = store.Keep(func(k inputs.Key) bool { return k.Batch > 1 }) // batch 1 is proved
//
// # Duties of the caller
//
//   - Save an input while the replica has the batch's versions. The replica that executes a batch saves it before it states
//     the result.
//   - Remove the inputs of proved and of rolled-back batches ([Store.Keep]).
//   - Open a directory in one process at a time. A Store may be used concurrently.
//
// # File
//
// One file per batch, "<batch, 20 digits>-<header hash, 64 hex digits>.hfi":
//
//	magic "HFI1" | SHA-256 of the rest 32 | input
//
// A file appears under its name only when it is whole and synced (cluster/durable). A file that does not read back as written is
// [ErrDamaged]. [Store.Load] removes it, so that the replica makes it anew if it still can.
//
// # Limit
//
// Provers may be away for days. Once the files of the batches before one have reached the limit, [Store.Save] returns
// [ErrFull] for that batch, and the caller makes its input again when a proof has freed space. The inputs of the oldest
// range without a proof are always taken ([Store.Admit]), even if later ones came first. Inputs that fill such gaps may
// take the files beyond the limit: to at most twice the limit, one range, and one input for each that is saved at the
// same time.
//
// # Why not make an input when a prover asks
//
// A prover may ask hours after the batch was executed. By then the replica may have released the tree versions that the
// input is made of: it keeps only some of the older ones (fsm/retention.go). It must then execute the batches again from
// a kept version, which is cheap only in their order. An input depends on sealed versions alone: every replica writes
// the same bytes, and a prover may get them from any replica.
package inputs
