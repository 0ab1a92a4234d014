// Package rangecoder packs payloads (fsm/batch) by adaptive binary range coding. It predicts each bit of each value by how often
// that bit was set before in the same context: the better the prediction, the fewer bits the value costs.
//
//	payload := batch.EncodePayload(nil, orders)
//	packed := rangecoder.Encode(nil, payload)
//	back, err := rangecoder.Decode(packed, len(payload))
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Keep the payload's size with the packed bytes. [Decode] returns exactly that many bytes and has then used the whole
//     input, or it returns an error that wraps [ErrMalformed].
//   - Before Decode, compare a size from an untrusted source with a limit. Decode takes that much memory, at most 32 MiB more
//     for its models, and time in proportion.
//   - Compare the result with the payload hash, and never the packed bytes: damaged input may decode to another payload, and
//     several inputs to the same one.
//
// # How it packs
//
// Any bytes can be packed. A payload of transitions is coded row by row, with models that know the meaning of the columns. Other
// containers of fsm/batch are coded column by column as bytes, and all other input as bytes. The payload hash covers the unpacked
// payload, so it does not depend on this package.
//
// The package is pure: no clock, no goroutines, no floats, no state between calls. Its output is a function of the payload
// alone, on every machine, and its functions may be called concurrently. The models of each payload start empty, so that each
// batch can be unpacked alone. That costs about 150 bytes for each column of wide values.
//
// # Format
//
// The first byte is the form: 0 stored, 1 bytes, 2 columns of bytes, 3 rows of transitions in container version 1. A model that
// predicts differently, or another version of the container, needs a new form. The rest is one range coder stream without a
// terminator. A decoder ends exactly at its end.
//
// The coder is a carry-propagating range coder on bytes (G. N. N. Martin, "Range encoding", 1979; the binary form is that of
// LZMA): 32-bit width, of which a set bit takes the lower part in proportion to its probability in 1/65536. Values are coded as
// the length of their binary form in a tree of four bits (15 and then six bits more for 15 and above), then the bits behind the
// leading one in chunks of four, each chunk in the context of all bits before it. The bits behind the fourth chunk are predicted
// to be the same as last time after the same bits. If they differ, they are coded as random.
//
// A slot predicts a bit by its frequency, which moves by 1/(n+1.5) at the slot's n-th bit and by 1/256.5 from the 255th on. If a
// value has two contexts, their two slots are mixed by weights in the logistic domain. The weights adapt after each bit. There is
// a pair of them for each combination of how many bits the two slots have seen (M. Mahoney, "Adaptive weighing of context models
// for lossless data compression", 2005). The logistic function is computed in integers. The contexts of transitions:
//
//	row          the shape before; the two before
//	market       none
//	account      whether it is the one that came after the account before it the last time; else none
//	new account  whether its id is the one after the last new account's; else length and first chunk only
//	order        the rank, by age, among the orders of this batch that may rest and were not cancelled in it, from the
//	             newest (a Fenwick tree, 1994), under the row's shape and the size of the last rank; other orders
//	             by the column's distance
//	client id    zero or not under whether the account is new, and under the shape; then whether the account is new
//	price        market and side; how far the other side's last price is
//	size         none. Where sizes take more than 1.5 bytes a row, the zeros that the decimal form ends in are coded
//	             first, and the digits before them under how many they are.
//
// The dictionaries and addresses are coded as bytes, in the contexts of the last byte and of the last two. Rare columns are
// values without a context.
//
// # The entropy that tests compare sizes with
//
// The order-0 entropy of a payload is the sum over its columns. For each column it is the entropy of the frequencies of the
// column's symbols in this payload, times their number. A symbol is one varint of the column, or one byte in the columns of
// shapes and addresses. The figure includes neither the directory nor the frequencies, so no decoder could restore the payload
// from that many bytes. For example, a column whose values all differ counts only the entropy of their numbering, however long
// the values are. A coder can get below this figure only by contexts.
package rangecoder
