// Package batch defines the bytes of a batch: its header, its payload, the Raft entries that carried its transitions, and
// the root of its withdrawals.
//
//	payload := batch.EncodePayload(nil, transitions)                    // on a replica
//	header, err := batch.DecodeHeader(encoded)                          // in a reader
//	header.PayloadHash == sha256.Sum256(payload)                        // true
//	decoded, err := batch.DecodePayload(payload, batch.DefaultLimits()) // equal to transitions
//
// The package's example runs this. The example of [ProveWithdrawal] proves a withdrawal.
//
// # Duties of the caller
//
//   - Compare the SHA-256 of a payload with the header's PayloadHash, and [Header.Hash] with the hash that L1 has.
//   - Check that the values make sense, as fsm/state does. The codec carries any value of any field unchanged.
//   - Use an [Encoder] or a [Decoder] from one goroutine, because it keeps its working memory between calls. All other
//     functions and values may be used concurrently.
//
// # Guarantees
//
// An encoding depends on the value alone, and a decoder accepts exactly the bytes that the encoder writes. So
// encode(decode(b)) == b for every accepted b, and the SHA-256 of a payload identifies its transitions. Decoders check sizes
// against [Limits] and the remaining bytes before they allocate memory. Errors wrap [ErrMalformed], [ErrLimit], [ErrVersion],
// [ErrHeader], [ErrRow] or [ErrWithdrawalProof].
//
// The package is pure: it reads no clock and starts no goroutine. It imports fsm/command, fsm/tree (for the Hash and Change
// types) and the standard library.
//
// # Layouts
//
// formats.md describes the header, the tree over a batch's withdrawals, and the columns of payloads (schemas 2 and
// 3), for readers without this code.
//
// One container serves three schemas: 1 entry, 2 transitions, 3 diff. Its directory has the columns' lengths, so an
// entropy coder with a model for each column finds them without decoding ([Columns]). The symbols of a column are small
// numbers with one meaning, which suit such a coder best.
//
// Schema 1, a Raft entry, has the columns of schema 2 and these. "uv" is an unsigned LEB128 varint of minimal length, and
// "zz" a uv of (d<<1)^(d>>63) for a difference d modulo 2^64:
//
//	20 time             zz(milliseconds)
//	21 sessions         per session, in order of first use: zz(id - previous id) | first sequence uv
//	22 session runs     per run of rows of one session: 2*number uv for a single row, else (2*number+1) uv | rows-2 uv
//	23 sequence breaks  per row whose sequence is not its session's last plus one: rows since the previous break uv |
//	                    zz(sequence - expected)
//	24 ack session      zz(id - previous id)
//	25 ack low          uv
//
// # Why not rows
//
// A row of fixed width is simpler, but L1 charges for every byte. Most fields of a transition are zero, or close to those of
// the transition before. Columns store only the fields in use, many of them as small differences.
//
// Compression ratios are relative to this row of [RowWidth] = 96 bytes, big-endian, with unused places zero:
//
//	kind 1 | side 1 | type 1 | tif 1 | stp 1 | status 1 | decimals 1 | 0 | maker fee 2 | taker fee 2 | market 4 |
//	asset 4 | quote 4 | account 8 | order 8, client id 8, 0 8 (or address 20, 0 4) | price 8 (or tick, inbox) |
//	size 8 (or lot) | amount 8 | session 8 | sequence 8
//
// The address, tick, lot and inbox index are there for the kinds that use them. A Return has its tick in the place of
// the account.
//
// # Sources
//
// Column stores use columns of deltas and varints too ("Integrating compression and execution in column-oriented database
// systems", Abadi, Madden and Ferreira, 2006). The tree of withdrawals has the domain bytes of RFC 6962. But it is padded
// instead of unbalanced, so that a contract verifies a proof in a short loop.
package batch
