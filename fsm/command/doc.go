// Package command defines everything that enters the Raft log: the transitions, the frame around each log entry, and the
// encoding of every command. Only the entry of transitions is encoded elsewhere, in the columns of fsm/batch.
//
//	frame := command.EncodeFrame(nil, command.TypeSeal, seal.Append(nil)) // on the leader
//	kind, body, err := command.DecodeFrame(frame)                         // on every replica
//	decoded, err := command.DecodeSeal(body)                              // equal to seal
//
// The package's example runs this. A client of the API needs only [Transition]: its example builds a market and places
// orders, and the table below lists the fields of each kind.
//
// # Duties of the caller
//
//   - Check the limits of a command's fields before you propose it. A committed frame that does not decode stops every
//     replica, so the Append methods panic above a limit, and never truncate.
//   - Do not write a value while another goroutine uses it. Values are plain data, and safe for concurrent reads.
//
// The package is pure: it imports only the standard library, does no I/O and reads no clock.
//
// # Encoding
//
// Each log entry is one frame:
//
//	version u8 (=1) | type u8 | body
//
// A body is a sequence of the primitives of [Writer] and [Reader]. Fixed integers are big-endian, and int64 is two's
// complement. A uvarint is LEB128 in its shortest form. Bytes and strings are a uvarint length and the bytes. A bool is one
// byte, 0 or 1. Times are milliseconds since the Unix epoch (suffix Ms).
//
// Encodings are canonical: a value has exactly one byte string, and a decoder accepts only that one. It rejects trailing
// bytes and longer forms of a varint. It rejects a length above the field's limit before it allocates memory.
//
// # Transitions: which fields are used
//
// Transition is flat. fsm/state ignores a field that the kind does not use, so a codec may drop it. The ids 0 of assets,
// markets and accounts are reserved (account 0 collects fees). The right column is the normalised form, which a payload
// records: every other field is zero there.
//
//	kind           submitted                                          normalised
//	Place          Side Type TIF STP Market Account ClientID          the same; a Market order has Price 0
//	               Price Size                                         and TIF IOC or FOK; with these no ClientID
//	Cancel         Account, Order or (Order 0) ClientID               Order
//	CancelAll      Account, Market (0 = all markets)                  one Cancel per order, by order id
//	Amend          Account, Order or ClientID, Price (0 = unchanged), Order, Price (0 = unchanged), Size,
//	               Size (the new remaining size), STP (with KeepSize) STP (0 when priority is kept)
//	               (Status AddSize)
//	Deposit        not by clients: Credit                             Account Asset Amount Inbox Address
//	Withdraw       Account Asset Amount Address (Status FromFees)     the same, without Status
//	RegisterAsset  Asset Decimals Address                             the same
//	CreateMarket   Market Asset Quote Tick Lot MakerFee TakerFee      the same
//	               Status
//	UpdateMarket   Market MakerFee TakerFee Status (with KeepFees)    the same, without KeepFees
//	ImportAccount  Account Address                                    the same
//	ImportBalance  Account Asset Amount                               the same
//	ImportOrder    Side Market Account ClientID Price Size            the same
//	EndImport      none                                               the same
//	Transfer       NewTransfer (Status FromFees or ToFees)            Account Asset Amount, the recipient in Tick
//	OpenAccount    Account Address                                    the same
//	Return         not by clients: NewReturn                          Asset Amount Inbox Address, the token in Tick,
//	                                                                  Lot and Quote
//	InboxExit      not by clients: Account Asset Inbox Address        the same, and the Amount that it withdrew
//
// # Why not Protobuf
//
// Replicas compare digests of encoded state, so equal values must have equal bytes in every release. Protobuf does not
// promise that. The zkVM guest also compiles this package, and takes no dependency with it.
package command
