package client

// Answers with receipts are decoded by hand if they have the form in which the server encodes them. The generated code
// decodes all others. SubmitOneResponse has the field numbers of SubmitResponse.

import (
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Wire types; a tag is number << 3 | type.
const (
	wireVarint = 0
	wireBytes  = 2
)

// decodeResponse decodes a SubmitResponse or SubmitOneResponse of about n receipts. leader is the name in the previous
// answer: if it is the same, it is not copied again.
func decodeResponse(b []byte, n int, leader string) (*pb.SubmitResponse, error) {
	if m, ok := scanResponse(b, n, leader); ok {
		return m, nil
	}
	m := &pb.SubmitResponse{}
	if err := proto.Unmarshal(b, m); err != nil {
		return nil, fmt.Errorf("decode the answer: %w", err)
	}
	return m, nil
}

func scanResponse(b []byte, n int, leader string) (*pb.SubmitResponse, bool) {
	s := wire.NewScan(b)
	m := &pb.SubmitResponse{Receipts: make([]*pb.Receipt, 0, n), Leader: leader}
	slab := make([]pb.Receipt, n) // one allocation for all
	d := receiptDecoder{chunk: min(max(n, 1), maxChunk)}
	for s.Is(1<<3 | wireBytes) {
		var r *pb.Receipt
		if k := len(m.Receipts); k < n {
			r = &slab[k]
		} else {
			r = &pb.Receipt{}
		}
		m.Receipts = append(m.Receipts, r)
		if !d.scan(s.Bytes(), r) {
			return nil, false
		}
	}
	if s.Is(2<<3 | wireBytes) {
		m.Position = &pb.Position{}
		if !scanPosition(s.Bytes(), m.Position) {
			return nil, false
		}
	}
	if s.Is(3<<3 | wireBytes) {
		if text := s.Bytes(); string(text) != leader {
			return nil, false // another replica answered: rare, and its name must be checked for UTF-8
		}
	} else {
		m.Leader = ""
	}
	return m, s.Done()
}

func scanPosition(b []byte, p *pb.Position) bool {
	s := wire.NewScan(b)
	if s.Is(1<<3 | wireBytes) {
		p.Lineage = append([]byte{}, s.Bytes()...)
	}
	if s.Is(2<<3 | wireVarint) {
		p.Index = s.Uvarint()
	}
	if s.Is(3<<3 | wireVarint) {
		p.Batch = s.Uvarint()
	}
	if s.Is(4<<3 | wireBytes) {
		p.Root = append([]byte{}, s.Bytes()...)
	}
	return s.Done()
}

// receiptDecoder decodes the receipts of one answer, which share their allocations.
type receiptDecoder struct {
	name       string // of the previous code, as most receipts have the same one
	chunk      int    // elements of lists in one allocation
	fills      listMemory[pb.Fill]
	reductions listMemory[pb.Reduction]
}

const maxChunk = 64

// listMemory has unused elements for lists of messages. Each comes with the memory for a list of itself alone, because
// most lists have one element.
type listMemory[M any] []struct {
	message M
	list    [1]*M
}

// add appends an empty message to a list, and returns it.
func (l *listMemory[M]) add(list *[]*M, chunk int) *M {
	if len(*l) == 0 {
		*l = make(listMemory[M], chunk)
	}
	next := &(*l)[0]
	*l = (*l)[1:]
	if *list == nil {
		*list = next.list[:0]
	}
	*list = append(*list, &next.message)
	return &next.message
}

func (d *receiptDecoder) scan(b []byte, r *pb.Receipt) bool {
	s := wire.NewScan(b)
	for tag := s.Tag(); tag != 0; tag = s.Tag() {
		switch tag {
		case 1<<3 | wireVarint:
			r.Session = s.Uvarint()
		case 2<<3 | wireVarint:
			r.Sequence = s.Uvarint()
		case 3<<3 | wireVarint:
			r.Status = pb.ReceiptStatus(s.Uvarint())
		case 4<<3 | wireVarint:
			r.Code = uint32(s.Uvarint())
		case 5<<3 | wireBytes:
			if text := s.Bytes(); string(text) != d.name {
				if !utf8.Valid(text) {
					return false
				}
				d.name = string(text)
			}
			r.CodeName = d.name
		case 6<<3 | wireVarint:
			r.OrderId = s.Uvarint()
		case 7<<3 | wireVarint:
			r.AcceptedSequence = s.Uvarint()
		case 8<<3 | wireVarint:
			r.Remaining = s.Uvarint()
		case 9<<3 | wireVarint:
			r.Filled = s.Uvarint()
		case 10<<3 | wireVarint:
			r.QuoteFilled = s.Uvarint()
		case 11<<3 | wireBytes:
			if !scanFill(s.Bytes(), d.fills.add(&r.Fills, d.chunk)) {
				return false
			}
		case 12<<3 | wireVarint:
			r.Index = s.Uvarint()
		case 13<<3 | wireVarint:
			r.Batch = s.Uvarint()
		case 14<<3 | wireVarint:
			r.TimeMs = int64(s.Uvarint())
		case 15<<3 | wireBytes:
			if !scanReduction(s.Bytes(), d.reductions.add(&r.Reductions, d.chunk)) {
				return false
			}
		case 16<<3 | wireVarint:
			r.Dropped = s.Uvarint()
		case 17<<3 | wireVarint:
			r.DropCause = pb.Cause(s.Uvarint())
		case 18<<3 | wireVarint:
			r.CancelledOrders = uint32(s.Uvarint())
		case 19<<3 | wireVarint:
			r.RemainingOrders = uint32(s.Uvarint())
		default:
			return false
		}
	}
	return s.Done()
}

func scanFill(b []byte, f *pb.Fill) bool {
	s := wire.NewScan(b)
	for number, v := s.Scalar(); number != 0; number, v = s.Scalar() {
		switch number {
		case 1:
			f.MakerOrderId = v
		case 2:
			f.TakerOrderId = v
		case 3:
			f.MakerAccount = v
		case 4:
			f.TakerAccount = v
		case 5:
			f.Market = uint32(v)
		case 6:
			f.Price = v
		case 7:
			f.Size = v
		case 8:
			f.Quote = v
		case 9:
			f.MakerFee = v
		case 10:
			f.TakerFee = v
		case 11:
			f.TakerSide = pb.Side(v)
		case 12:
			f.MakerClientOrderId = v
		case 13:
			f.TakerClientOrderId = v
		case 14:
			f.MakerRemaining = v
		case 15:
			f.TimeMs = int64(v)
		case 16:
			f.Batch = v
		default:
			return false
		}
	}
	return s.Done()
}

func scanReduction(b []byte, r *pb.Reduction) bool {
	s := wire.NewScan(b)
	for number, v := s.Scalar(); number != 0; number, v = s.Scalar() {
		switch number {
		case 1:
			r.OrderId = v
		case 2:
			r.Account = v
		case 3:
			r.ClientOrderId = v
		case 4:
			r.Market = uint32(v)
		case 5:
			r.Side = pb.Side(v)
		case 6:
			r.Price = v
		case 7:
			r.Size = v
		case 8:
			r.Remaining = v
		case 9:
			r.Cause = pb.Cause(v)
		default:
			return false
		}
	}
	return s.Done()
}
