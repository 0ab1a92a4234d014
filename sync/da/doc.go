// Package da keeps the payloads of batches available outside the cluster, and gets them back. A provider (the archive, blobs,
// call data or an alt-DA server) stores a payload and returns a reference to it.
//
//	set, err := da.Open(ctx, da.Config{Primary: da.ProviderArchive, Codec: da.CodecRange, ArchiveURL: "file://" + dir}, nil, nil)
//	ref, err := set.Archive().Publish(ctx, header, payload) // before the commit is signed
//	cargo, err := set.Load([]da.Parcel{{Header: header, Payload: payload, Refs: []cursor.Ref{ref}}})
//	got, err := set.Reader.Fetch(ctx, header, cargo.Refs) // checked against the header
//
// The package's example runs this. README.md leads to the faults and their tests.
//
// # Duties of the caller
//
//   - Give [Archive.Publish] the header that the cluster sealed, with its payload, before the batch's commit is signed.
//     If alt-DA is the primary, publish an [Upload] too. Keep the references in the cursor.
//   - Have the commit transaction carry the [Cargo] that [Set.Load] makes.
//   - After inclusion, fetch the payload from Set.Primary, and check that the archive has it, before the batch counts as
//     committed.
//   - Take a [Census] of sampled batches, and count them in a [Tally].
//   - Take only [ErrAbsent] to mean that a provider lacks a payload. An error that matches none of the sentinels in errors.go
//     comes from the store, which may still have it.
//   - With blobs, warm the [BlobHasher] up at start (layer1/kzg): its first use takes seconds.
//
// Every call has a deadline, and returns when its context ends, even from a file system that hangs. Providers and
// readers may be used concurrently.
//
// # How a payload goes out and comes back
//
// The publisher packs the payload into an [Envelope]: codec id, size and packed bytes. The batch's header does not depend on the
// codec. The codecs are raw, zstd (RFC 8878, one frame with its content size), and range (sync/da/rangecoder). The last one
// packs smallest, and adds at most one byte, so a limit on a batch's payload also bounds its envelope.
//
// Every batch goes to the archive first. The archive uses gocloud.dev/blob: a directory by default, or an object store through
// its driver. Each batch is one self-describing [Object], named by its header hash in hexadecimal with the suffix ".batch".
// A directory keeps them in subdirectories.
// Publish reads the object back before it returns. In a directory it also syncs the file and the directory. The publisher may
// fail at any point:
//
//   - A crash in the middle of a write leaves a temporary file, which no reader uses.
//   - After a crash behind the write, the next leader publishes again, finds the intact object, and succeeds.
//   - A paused old leader cannot replace the objects of its successor, because an object is created only if its name is free.
//     In a directory, the check of the name and the rename are two steps. A writer that is stopped between them can replace an
//     object only by one with the same header and payload, because both were checked against the name before.
//   - If an object is damaged, the publisher writes the batch again under its next name ("<hash>.1.batch", ...), and readers
//     take the first intact copy. An operator may remove damaged objects at any time.
//
// Then the batch goes to the primary, if that is another provider. [AltDA] speaks the HTTP interface of OP's alt-DA
// servers, with keccak256 and generic commitments. It gets the archived envelope, so an object that
// the server loses can be restored byte for byte, whatever a later compressor makes of the payload.
//
// Blobs and call data are part of the commit transaction, so sending it publishes them.
// The envelopes of its batches lie one behind the other: over the data of 1 to 6 blobs ([Blob] has the layout over field
// elements), or after the arguments of the contract's call, which the contract ignores. No envelope spans transactions. The
// same envelopes in the same order give the same cargo, so any replica can rebuild the blobs of a transaction that another one
// signed ([Set.Rebuild]).
//
// A [Reader] asks several providers in order and names the one that served. [Blobs] and [Calldata] read from the transaction on
// the canonical chain, which a [Chain] finds (layer1.Contract). Consensus clients serve the blobs through the standard Beacon
// API: [Beacon] asks for /eth/v1/beacon/blobs/{slot}, or for /eth/v1/beacon/blob_sidecars/{slot} if the client does not know
// that, and hashes every blob. Each answer is checked against the commitment in the reference and the payload hash in the
// header. Wrong bytes count as absent, and a [*WrongBytesError] says so. [Unpack] compares the declared size with the caller's
// limit before it takes memory.
//
// # References
//
// A reference (cursor.Ref, and DaRef of the contract) says where one provider holds a batch's envelope. Bytes is the length of
// the envelope's data, to which its header adds EnvelopeHeaderSize. By provider id:
//
//	1 archive   commitment = the header's payload hash; no extra
//	2 blob      commitment = keccak256(versioned hashes of the blobs that the envelope touches, in order);
//	            extra = first blob u8 | count u8 | offset u32 (BlobSpan)
//	3 calldata  commitment = keccak256(encoded envelope); extra = distance u32 from the envelope's first byte to the
//	            end of the transaction's call data
//	4 alt-DA    commitment = keccak256(encoded envelope); extra = the server's encoded commitment where it is
//	            generic (0x01 ...), empty where it is the keccak commitment (0x00 | commitment)
//
// # Other objects in the archive
//
// Objects that are no batches may be removed, so processes must take turns. Readers and writers of objects that belong together
// call [Archive.Hold], and a process that removes objects calls [Archive.HoldAlone]. Both lock the file archive.lock in the
// archive's directory (flock). For an object store they do nothing.
//
// # Why not the simpler way
//
// The publisher could move a damaged object aside and write the batch under its name. But it would need the right to delete and
// an object without a lock, and two publishers that move at the same time could move an intact object. So a replica never
// overwrites, moves or removes a batch, and an intact object is available at all times. Only an operator's
// "holdfast batch da prune" removes batches.
//
// A reference could name its block or transaction, and save each read a look-up on the chain. But it would become invalid when a
// reorganization moves the transaction.
//
// A blob could carry data in just 31 bytes of each field element. Six more bits of the first byte give 130,048 bytes a blob
// instead of 126,976.
//
// Readers could ask L1 first. But the archive is near, and its answers pass the same checks. To find out whether L1 has a batch,
// ask only the primary (Set.Primary) or all providers ([Reader.Census]).
package da
