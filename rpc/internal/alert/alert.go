package alert

import (
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Facts is what one server knows at one moment. Any field may be nil.
type Facts struct {
	Status      *pb.StatusResponse
	Layers      *pb.LayersResponse
	Consistency *pb.ConsistencyResponse
	// Members is the leader's view. If no leader answers, it is what the replica knows itself, and names no leader.
	Members *pb.ListMembersResponse
	// Outflows are those of the assets with a daily withdrawal limit.
	Outflows []cursor.Outflow
	// NowMs is the time by the log's clock.
	NowMs int64
}

// Evaluate returns the alerts that fire, in the order of the table.
func Evaluate(f *Facts) []*pb.Alert {
	var firing []*pb.Alert
	for _, r := range rules {
		r.check(f, func(subject, format string, args ...any) *pb.Alert {
			a := &pb.Alert{Name: r.name, Subject: subject, Text: fmt.Sprintf(format, args...), Local: r.local}
			firing = append(firing, a)
			return a
		})
	}
	return firing
}

// rule is the row of one alert.
type rule struct {
	name  string
	check func(*Facts, fireFunc)
	// local marks an alert about the replica itself, which no other replica reports.
	local bool
	// thresholds are those that check uses. A test compares them with the Prometheus rule.
	thresholds []threshold
}

// fireFunc reports an alert, and returns it so that the caller can add a command. The subject tells the alerts of one
// rule apart, and must be the same on every replica.
type fireFunc func(subject, format string, args ...any) *pb.Alert

// threshold is one comparison of a Prometheus rule: series op limit.
type threshold struct {
	series string
	op     string // ">", ">=", "<" or "<="
	limit  float64
}

// crossedBy reports whether a value, in the unit of the series, satisfies the comparison.
func (t threshold) crossedBy(value float64) bool {
	if value == t.limit {
		return strings.HasSuffix(t.op, "=")
	}
	return (value > t.limit) == strings.HasPrefix(t.op, ">")
}

// shortName returns a value of an enumeration without its prefix, in lower case.
func shortName(value fmt.Stringer, prefix string) string {
	return strings.ToLower(strings.TrimPrefix(value.String(), prefix))
}
