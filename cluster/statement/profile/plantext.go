package profile

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Stages returns the stages of a plan as lines of text, with the counters of their operators if stats has them.
func Stages(p *winnowpb.Plan, stats *winnowpb.Stats) string {
	return strings.TrimSuffix(string(appendStages(make([]byte, 0, 1024), p, stats)), "\n")
}

// appendStages appends the text of stages to b. It runs for every statement in the history, so it allocates little.
func appendStages(b []byte, p *winnowpb.Plan, stats *winnowpb.Stats) []byte {
	for _, s := range p.Stages {
		b = append(b, "stage "...)
		b = strconv.AppendUint(b, uint64(s.Id), 10)
		if s.Tasks > 0 {
			b = append(b, ": "...)
			b = strconv.AppendUint(b, uint64(s.Tasks), 10)
			b = append(b, " tasks, output "...)
		} else {
			b = append(b, ": a task per split, output "...)
		}
		b = append(b, strings.ToLower(s.Output.Kind.String())...)
		b = append(b, '\n')
		b = appendOperators(b, s.Root, stats, 1)
	}
	return b
}

func appendOperators(b []byte, n *winnowpb.Node, stats *winnowpb.Stats, depth int) []byte {
	for range depth {
		b = append(b, "  "...)
	}
	b = append(b, strings.TrimPrefix(reflect.TypeOf(n.Op).Elem().Name(), "Node_")...)
	if x := n.GetExchange(); x != nil {
		b = append(b, " of stage "...)
		b = strconv.AppendUint(b, uint64(x.Stage), 10)
	}
	if a := n.GetAggregate(); a != nil {
		b = append(append(b, ' '), strings.ToLower(a.Phase.String())...)
	}
	if j := n.GetJoin(); j != nil {
		b = append(append(b, ' '), strings.ToLower(j.Kind.String())...)
		if j.BroadcastRight {
			b = append(b, " broadcast"...)
		}
		if slices.Contains(j.Reduce, true) {
			b = append(b, " reducing"...)
		}
	}
	if i := slices.IndexFunc(stats.GetNodes(), func(s *winnowpb.NodeStats) bool { return s.Node == n.Id }); i >= 0 {
		b = appendCounters(b, stats.Nodes[i])
	}
	b = append(b, '\n')
	for _, in := range n.Inputs {
		b = appendOperators(b, in, stats, depth+1)
	}
	return b
}

func appendCounters(b []byte, st *winnowpb.NodeStats) []byte {
	b = append(b, "  ("...)
	if st.Reused > 0 {
		b = append(strconv.AppendInt(b, st.Reused, 10), " task"...)
		if st.Reused > 1 {
			b = append(b, 's')
		}
		if b = append(b, " from the fragment cache"...); st.Name == "" { // no task has run
			return append(b, ')')
		}
		b = append(b, "; the others: "...)
	}
	b = append(b, "rows "...)
	b = strconv.AppendInt(b, st.Rows, 10)
	b = append(b, ", time "...)
	b = append(b, time.Duration(st.Nanos).Round(time.Microsecond).String()...)
	if st.Bytes > 0 && st.Nanos > 0 {
		b = append(b, ", bytes "...)
		b = strconv.AppendInt(b, st.Bytes, 10)
		b = append(b, ", "...)
		b = strconv.AppendFloat(b, float64(st.Bytes)/float64(st.Nanos), 'f', 2, 64)
		b = append(b, " GB/s"...)
	}
	if st.Memory > 0 {
		b = append(b, ", memory "...)
		b = strconv.AppendInt(b, st.Memory, 10)
	}
	if st.Pairs > 0 {
		b = append(b, ", pairs "...)
		b = strconv.AppendInt(b, st.Pairs, 10)
	}
	return append(b, ')')
}
