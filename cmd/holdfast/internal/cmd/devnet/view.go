//go:build !nodevnet

package devnetcmd

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// liveView repaints itself on a terminal. Elsewhere it writes a line every few seconds.
type liveView struct {
	output.Painter
	live    bool
	note    atomic.Pointer[string] // shown below the picture, which would overwrite any other text
	written time.Duration          // time of the last line
	down    []string               // what the last sample said about replicas that are down
}

// plainEvery is the time between two lines where the view cannot repaint itself.
const plainEvery = 5 * time.Second

func (v *liveView) show(s devnet.Sample) {
	// These lines are written once, above the picture, which would cut them to the terminal's width.
	down := downLines(s)
	for _, line := range down {
		if !slices.Contains(v.down, line) {
			v.keep(line)
		}
	}
	if v.down = down; !v.live {
		if s.Elapsed-v.written >= plainEvery {
			v.written = s.Elapsed
			h := leaderHeads(s)
			_, _ = fmt.Fprintf(v.W, "%4.0fs  %d acknowledged  %.0f/s  p99 %.1f ms  "+
				"sealed %d executed %d committed %d finalized %d  attested %d  DA %s  %s\n",
				s.Elapsed.Seconds(), s.Acknowledged, s.PerSecond, s.Latency.P99,
				h.GetSealed(), h.GetExecuted(), h.GetCommitted(), h.GetFinalized(), h.GetAttested(), s.DA, verdictText(s))
		}
		return
	}
	v.Paint(v.picture(s))
}

// keep writes a line that no later picture overwrites.
func (v *liveView) keep(line string) {
	if v.live {
		v.Paint(nil)
	}
	_, _ = fmt.Fprintln(v.W, textfile.Printable(line))
}

// downLines says how to restart each replica that a user has stopped.
func downLines(s devnet.Sample) (lines []string) {
	for _, r := range s.Replicas {
		if r.Restart != "" {
			lines = append(lines, r.ID+" is down; restart it in another shell: "+r.Restart)
		}
	}
	if len(lines) > len(s.Replicas)/2 {
		lines = append(lines, "no majority runs: orders wait until you restart a replica, or interrupt the devnet")
	}
	return lines
}

func (v *liveView) picture(s devnet.Sample) []string {
	var b strings.Builder
	phase := "running"
	if s.Draining {
		phase = "draining"
	}
	fmt.Fprintf(&b, "%s %.0f s   %d acknowledged   %.0f/s   commit p50 %.1f ms p99 %.1f ms\n\n",
		phase, s.Elapsed.Seconds(), s.Acknowledged, s.PerSecond, s.Latency.P50, s.Latency.P99)
	w := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	output.Row(w, "replica", "state", "sealed", "attested", "executed", "published", "committed", "proven", "finalized")
	for _, r := range s.Replicas {
		if r.Err != nil {
			state := "does not answer"
			if r.Restart != "" {
				state = "down"
			}
			output.Row(w, r.ID, state, "", "", "", "", "", "", "")
			continue
		}
		h := r.Heads
		output.Row(w, r.ID, strings.ToLower(r.State), h.GetSealed(), h.GetAttested(), h.GetExecuted(), h.GetPublished(),
			h.GetCommitted(), h.GetProven(), h.GetFinalized())
	}
	h := leaderHeads(s)
	output.Row(w, "lag", "", "", h.GetSealed()-h.GetAttested(), h.GetSealed()-h.GetExecuted(),
		h.GetSealed()-h.GetPublished(),
		h.GetSealed()-h.GetCommitted(), h.GetSealed()-h.GetProven(), h.GetSealed()-h.GetFinalized())
	_ = w.Flush() // into memory
	fmt.Fprintf(&b, "\nDA %s   %s", s.DA, verdictText(s))
	if caveat := config.Caveat(s.ProofPolicy); caveat != "" {
		b.WriteString("   (proven: " + caveat + ")")
	}
	if note := v.note.Load(); note != nil {
		b.WriteString("\n" + *note)
	}
	return strings.Split(b.String(), "\n")
}

func leaderHeads(s devnet.Sample) *pb.Heads {
	var heads *pb.Heads
	for _, r := range s.Replicas {
		if r.Err == nil && (heads == nil || r.Leader) {
			heads = r.Heads
		}
	}
	return heads
}

// verdictText returns "consistent", or the verdicts and halts that say otherwise.
func verdictText(s devnet.Sample) string {
	var out []string
	if text := health.VerdictsText(s.Verdicts); text != "consistent" {
		out = append(out, text)
	}
	for _, r := range s.Replicas {
		if r.Leader {
			out = append(out, r.Halts...)
		}
	}
	if !slices.ContainsFunc(s.Replicas, func(r devnet.ReplicaSample) bool { return r.Leader }) {
		out = append(out, "no leader")
	}
	if len(out) == 0 {
		return "consistent"
	}
	return textfile.Printable(strings.Join(out, "; ")) // a line feed in a reason must not begin a line
}
