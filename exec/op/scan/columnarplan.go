package scan

import (
	"cmp"
	"context"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file plans the requests for the row groups of remote files. The store's queue bounds their memory.

const (
	stepsAhead = 64
	// stepSpan is the part of a file within which small row groups share their requests.
	stepSpan = 1 << 20
	// cheapBytes are downloaded in case they are needed, rather than waited for.
	cheapBytes = 128 << 10
)

// PlansReads reports whether the task of split finds out by itself which bytes of remote files it needs. It then
// begins by waiting for the store, and Expect cannot help it.
func PlansReads(set *connectors.Set, spec *winnowpb.Scan, split *winnowpb.Split) bool {
	if isText := !isListed(spec) && serde.HasRecords(spec.Format); isText || len(split.Files) == 0 {
		return false
	}
	_, remote := set.Stores[connectors.Scheme(split.Files[0].Path)].(connectors.Expecter)
	return remote
}

// lookahead is what a columnar scan has prepared before its turn.
type lookahead struct {
	ranges    []*columnarRange // after the open one
	steps     []*step          // from the current one on
	tailBytes int64            // that a long footer has taken

	// A scan that may stop, or skip more as it goes, looks only as far ahead as it has come.
	mayStop, narrows     bool
	filesDone, stepsDone int
	streaks              []int // by stage: how many of the last steps have all needed it
}

// step is the requests for a row group, or for several small ones.
type step struct {
	of     *columnarRange
	groups []int
	// stages are the directories, the columns of each filter, and then the others. A selective scan needs only the
	// first eagerStages of most steps.
	stages []*columnar.Plan
}

const eagerStages = 2

func (a *lookahead) fileWindow() int {
	if a.mayStop {
		return min(a.filesDone, tailsAhead)
	}
	return tailsAhead
}

func (a *lookahead) stepWindow() int {
	if a.mayStop || a.narrows {
		return min(a.stepsDone, stepsAhead)
	}
	return stepsAhead
}

// leave ends the steps of r that lie before a row group.
func (a *lookahead) leave(r *columnarRange, group int) {
	for len(a.steps) > 0 && a.steps[0].of == r && slices.Max(a.steps[0].groups) < group {
		a.stepsDone++
		for i, stage := range a.steps[0].stages {
			if i == len(a.streaks) {
				a.streaks = append(a.streaks, 0)
			}
			a.streaks[i]++
			if stage.Wasted() {
				a.streaks[i] = 0
			}
			stage.Close()
		}
		a.steps = slices.Delete(a.steps, 0, 1)
	}
	for len(r.unplanned) > 0 && r.unplanned[0] < group {
		r.unplanned = r.unplanned[1:]
	}
}

// request queues the stages that will probably be needed. One match alone predicts no more.
func (a *lookahead) request() {
	const stepsPerMatch = 8
	for distance, s := range a.steps {
		for i, stage := range s.stages {
			if i < eagerStages || i < len(a.streaks) && distance < stepsPerMatch*(a.streaks[i]-1) {
				stage.Request()
			}
		}
	}
}

// planFrom is called before a row group of the open range is read.
func (p *columnarScan) planFrom(ctx context.Context, group int) {
	if !p.open.src.IsRemote() {
		return
	}
	a := &p.ahead
	a.leave(p.open, group)
	if known := len(a.steps); known <= a.stepWindow()/2 { // many at a time, so that they wait for directories together
		p.addSteps(ctx)
		p.locate(a.steps[known:])
	}
	a.request()
}

// addSteps fills the window of steps, and opens further footers for that.
func (p *columnarScan) addSteps(ctx context.Context) {
	a := &p.ahead
	p.addStepsOf(p.open)
	footers := int64(0)
	for _, r := range a.ranges[:min(len(a.ranges), a.fileWindow()/2)] { // the other tails were only just requested
		hasRoom := footers <= op.BatchBytes(p.env.Budget) && p.memory.Want("footers", footers)
		if len(a.steps) > a.stepWindow() || !hasRoom {
			return
		}
		if needsMore := r.src.NeedsPlans() && len(p.want) > 0 || len(r.rng.Listed.GetDeletes()) > 0; !needsMore {
			continue
		}
		if p.openFooter(ctx, r); r.err != nil {
			return
		}
		footers += r.file.Memory()
		p.addStepsOf(r)
	}
}

func (p *columnarScan) addStepsOf(r *columnarRange) {
	a := &p.ahead
	rowBytes := float64(r.rng.Size) / float64(max(1, r.file.Rows()))
	for len(r.unplanned) > 0 && len(a.steps) <= a.stepWindow() {
		s := &step{of: r}
		var directories [][]columnar.Section
		for size := 0.0; len(r.unplanned) > 0; r.unplanned = r.unplanned[1:] {
			g := r.unplanned[0]
			if !p.mayHave(r, g) || p.outline(r, g) != nil {
				continue
			}
			size += rowBytes * float64(r.file.GroupRows(g))
			if size > stepSpan && s.groups != nil {
				break
			}
			s.groups = append(s.groups, g)
			directories = append(directories, []columnar.Section{r.file.Directory(g)})
		}
		if s.groups != nil {
			s.stages = append(s.stages, r.src.Plan(directories, nil, false))
			s.stages[0].Request()
			a.steps = append(a.steps, s)
		}
	}
}

// locate adds the stages of the columns to new steps.
func (p *columnarScan) locate(steps []*step) {
	opts := columnar.Options{Cast: funcs.CastStored, Piece: farPiece, Planned: true, Mem: p.env.Mem, Memory: p.memory}
	for _, s := range steps {
		sections, err := s.of.file.Sections(s.of.src, s.groups, p.want, opts)
		if err != nil {
			continue // the reader meets this error in its turn, after the rows before it
		}
		for _, stage := range p.stagesOf(sections) {
			s.stages = append(s.stages, s.of.src.Plan(stage.sections, s.stages, p.ahead.mayStop))
		}
	}
}

// stage is some columns of a step.
type stage struct {
	sections [][]columnar.Section // by column
	bytes    int64
}

// stagesOf divides the needed columns in about the order in which the filters read them: the cheapest first.
func (p *columnarScan) stagesOf(sections [][]columnar.Section) (stages []stage) {
	of := func(columns []int, taken map[int]bool) (s stage) {
		for _, c := range columns {
			if i := p.columns.from[c].decoded; i >= 0 && !taken[i] {
				taken[i] = true
				s.sections = append(s.sections, sections[i])
				for _, section := range sections[i] {
					s.bytes += section.Size()
				}
			}
		}
		return s
	}
	var lists [][]int
	for _, f := range p.rowFilters {
		lists = append(lists, f.columns)
	}
	slices.SortFunc(lists, func(a, b []int) int {
		return cmp.Compare(of(a, map[int]bool{}).bytes, of(b, map[int]bool{}).bytes)
	})
	taken := map[int]bool{}
	for _, columns := range append(lists, p.all) {
		next, last := of(columns, taken), len(stages)-1
		if last >= 0 && next.bytes <= max(cheapBytes, stages[last].bytes) {
			stages[last].sections = append(stages[last].sections, next.sections...)
			stages[last].bytes += next.bytes
		} else if next.bytes > 0 {
			stages = append(stages, next)
		}
	}
	return stages
}
