package server

import (
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// messageRows is the most levels or orders in one message. It stays far below the message size that clients of all
// languages accept.
const messageRows = 16384

// bookRows is the content of an update, by side: levels or orders.
type bookRows struct {
	levels [2][]state.Level
	orders [2][]wire.BookOrder
}

func (r bookRows) count() int {
	return len(r.levels[command.Bid]) + len(r.levels[command.Ask]) + len(r.orders[command.Bid]) + len(r.orders[command.Ask])
}

// encodeBook encodes an update as messages. The last one has the mark and the checksum.
func encodeBook(kind pb.BookUpdate, at fsm.Position, rows bookRows, checksum uint32) (out []wire.Raw) {
	position := positionProto(at)
	for {
		m := &pb.WatchBookResponse{Update: kind, Position: position}
		room := messageRows
		m.Bids = takeRows(&rows.levels[command.Bid], &room, levelProto)
		m.Asks = takeRows(&rows.levels[command.Ask], &room, levelProto)
		m.BidOrders = takeRows(&rows.orders[command.Bid], &room, bookOrderProto)
		m.AskOrders = takeRows(&rows.orders[command.Ask], &room, bookOrderProto)
		m.More = rows.count() > 0
		if !m.GetMore() {
			m.Mark, m.Checksum = &pb.BookMark{Lineage: position.GetLineage(), Index: at.Index}, checksum
		}
		b, err := proto.Marshal(m)
		if err != nil {
			panic(err) // a message of numbers and bytes has an encoding
		}
		out = append(out, b)
		if !m.GetMore() {
			return out
		}
	}
}

// takeRows removes as many rows from a list as there is room for, and returns them as messages.
func takeRows[R, M any](rows *[]R, room *int, message func(R) M) []M {
	taken := make([]M, min(*room, len(*rows)))
	for i := range taken {
		taken[i] = message((*rows)[i])
	}
	*rows, *room = (*rows)[len(taken):], *room-len(taken)
	return taken
}

func bookOrderProto(o wire.BookOrder) *pb.BookOrder {
	return &pb.BookOrder{Id: o.ID, Price: o.Price, Size: o.Size}
}

func levelProto(l state.Level) *pb.Level {
	return &pb.Level{Price: l.Price, Size: l.Size, Orders: uint32(l.Orders)}
}
