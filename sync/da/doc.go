// Package da keeps payloads available outside the cluster and gets them back.
//
// A provider stores a batch's payload and returns a reference. Given the reference and the batch's header, it returns the
// payload. This package checks every answer of a provider against the commitment in the reference and the payload hash in
// the header. Wrong bytes count as absent, and a typed error says so. A Reader asks several providers in order and names the
// one that served.
//
// # Envelope
//
// A provider stores the payload in an Envelope: codec id, size and packed bytes. The publisher chooses the codec. The batch's
// header does not depend on it. Unpack compares the declared size with the caller's limit before it takes memory. The codecs
// are raw, zstd (RFC 8878, one frame with its content size), and range (sync/da/rangecoder). The last one packs smallest, and
// adds at most one byte, so a limit on a batch's payload also bounds its envelope.
//
// # References
//
// A reference (cursor.Ref, and DaRef of the contract) says where one provider holds a batch's envelope. Bytes is the
// length of the envelope's data, to which its header adds EnvelopeHeaderSize. By provider id:
//
//	1 archive   commitment = the header's payload hash; no extra
//	2 blob      commitment = keccak256(versioned hashes of the blobs that the envelope touches, in order);
//	            extra = first blob u8 | count u8 | offset u32 (BlobSpan)
//	3 calldata  commitment = keccak256(encoded envelope); extra = distance u32 from the envelope's first byte to the
//	            end of the transaction's call data
//	4 alt-DA    commitment = keccak256(encoded envelope); extra = the server's encoded commitment where it is
//	            generic (0x01 ...), empty where it is the keccak commitment (0x00 | commitment)
//
// Cargo is the data that a commit transaction carries. For blob, the envelopes of its batches lie one behind the other over
// the data of 1 to 6 blobs (Blob has the layout over field elements). For calldata, they lie one behind the other after the
// arguments of the contract's call, which the contract ignores. No envelope spans transactions. The same envelopes in the
// same order give the same cargo, so any replica can rebuild it.
//
// # Archive
//
// Every batch is written to the archive before it is committed on L1. The archive uses gocloud.dev/blob: a directory by
// default, or an object store through its driver. Each batch is one self-describing object (Object has the layout), named by
// its header hash in hexadecimal with the suffix ".batch". An object is created only if its name is free, so a paused old
// leader cannot replace the objects of its successor. A replica never overwrites, moves or removes a batch. If an object is
// damaged, the batch is written again under its next name ("<hash>.1.batch", ...), and readers take the first intact copy. So
// the archive needs no right to delete, and an intact object is available at all times. An operator may remove damaged objects
// at any time.
//
// In a directory, the check for the name and the rename are two steps. A writer that is stopped between them can replace an
// object only by one with the same header and payload, because both were checked against the name before. A file and its
// directory are synced before Publish returns. A crash in the middle of a write leaves a temporary file, which no reader uses.
//
// Objects that are no batches may be removed, so processes must take turns. Readers and writers of objects that belong
// together call Archive.Hold, and a process that removes objects calls Archive.HoldAlone. Both lock the file archive.lock in
// the archive's directory (flock). For an object store they do nothing.
//
// # Carried by L1
//
// Blobs and call data are part of the commit transaction. LoadBlobs and LoadCalldata make them, and sending the transaction
// publishes them. Blobs and Calldata read them back from the transaction on the canonical chain, which a Chain finds
// (layer1.Contract). Consensus clients serve the blobs through the standard Beacon API: Beacon asks for
// /eth/v1/beacon/blobs/{slot}, or for /eth/v1/beacon/blob_sidecars/{slot} if the client does not know that, and hashes every
// blob. The hash function is a BlobHasher (layer1/kzg), whose first use takes seconds: warm it up at start.
//
// # Alt-DA
//
// AltDA speaks the HTTP interface of OP's alt-DA servers, with keccak256 and generic commitments. In both cases the reference
// has the keccak256 of the encoded envelope, so a server cannot return other bytes unnoticed.
//
// # Duties of callers
//
// Open returns all providers of a configuration as one Set. Publish a batch before its commit is signed, and Load the
// transaction's cargo. After inclusion, fetch the payload from Set.Primary, and check that the archive has it, before the batch
// counts as committed. Take a Census of sampled batches, and count them in a Tally.
//
// Give Publish the header that the cluster sealed, together with its payload; keep the reference it returns in the
// cursor. Contexts bound all waiting. Providers and Readers may be used concurrently. Errors that match none of the sentinels
// in errors.go come from the store, and do not mean that the payload is absent.
package da
