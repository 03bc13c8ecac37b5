package columnar

import (
	"cmp"
	"slices"
	"sort"
)

const (
	// LargestRequest bounds a planned request. Several connections are faster than one.
	LargestRequest = 4 << 20
	// firstRequest is how much of a long section is requested first: about a page, which may be all that a LIMIT needs.
	firstRequest = 1 << 20
	// widestGap is how many unwanted bytes are downloaded to save a request.
	widestGap = 32 << 10
)

// Section is a range of bytes in a file.
type Section struct{ From, To int64 }

// Size returns the number of bytes.
func (s Section) Size() int64 { return s.To - s.From }

// Contains reports whether s has all bytes of other.
func (s Section) Contains(other Section) bool { return s.From <= other.From && other.To <= s.To }

// Merge sorts sections, and joins those that are at most gap bytes apart, up to a size of largest.
func Merge(sections []Section, gap, largest int64) (merged []Section) {
	slices.SortFunc(sections, func(a, b Section) int { return cmp.Compare(a.From, b.From) })
	for _, s := range sections {
		if last := len(merged) - 1; last >= 0 && s.From-merged[last].To <= gap && s.To-merged[last].From <= largest {
			merged[last].To = max(merged[last].To, s.To)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// span is either several short sections in one piece, or a long one whose pieces are read in order.
type span struct {
	Section
	pieces []*piece
}

// newSpan cuts s into pieces that begin with the given size and then double.
func newSpan(s Section, first int64) *span {
	out := &span{Section: s}
	for from := s.From; from < s.To; {
		to := min(s.To, from+min(max(first, from-s.From), LargestRequest))
		out.pieces = append(out.pieces, &piece{Section: Section{from, to}})
		from = to
	}
	return out
}

func (s *span) index(off int64) int {
	return sort.Search(len(s.pieces), func(i int) bool { return off < s.pieces[i].To })
}

// Plan is the requests for sections that are needed together. They are sent, at the latest, when one of them is read.
type Plan struct {
	in        *Input
	spans     []*span
	mayStop   bool
	requested bool
	started   int // how many pieces of every span
}

// Plan prepares the requests for the sections of some columns of a remote file. It leaves out what the plans in beside
// have. mayStop means that only the first rows may be read.
func (in *Input) Plan(columns [][]Section, beside []*Plan, mayStop bool) *Plan {
	p := &Plan{in: in, mayStop: mayStop}
	if !in.remote.CachesRanges() { // otherwise a query of other columns would find none of these requests cached
		columns = [][]Section{slices.Concat(columns...)}
	}
	for _, sections := range columns {
		var short []Section
		for _, s := range sections {
			s.To = min(s.To, in.tail.From)
			switch {
			case s.Size() <= 0 || slices.ContainsFunc(beside, func(other *Plan) bool { return other.find(s) != nil }):
			case s.Size() > firstRequest:
				p.spans = append(p.spans, newSpan(s, firstRequest))
			default:
				short = append(short, s)
			}
		}
		for _, s := range Merge(short, widestGap, LargestRequest) {
			p.spans = append(p.spans, newSpan(s, LargestRequest))
		}
	}
	in.plans = append(in.plans, p)
	return p
}

func (p *Plan) find(s Section) *span {
	for _, candidate := range p.spans {
		if candidate.Contains(s) {
			return candidate
		}
	}
	return nil
}

// Request queues the requests in the order of the rows.
func (p *Plan) Request() {
	if p.requested {
		return
	}
	p.requested = true
	type turn struct {
		*piece
		progress float64
	}
	var turns []turn
	for _, s := range p.spans {
		for i, piece := range s.pieces {
			if i == 0 || !p.mayStop {
				turns = append(turns, turn{piece, float64(piece.From-s.From) / float64(s.Size())})
			}
		}
	}
	slices.SortStableFunc(turns, func(a, b turn) int { return cmp.Compare(a.progress, b.progress) })
	for _, t := range turns {
		p.in.request(t.piece)
	}
}

// reach returns the piece of s at which a reader has arrived. What is needed next no longer waits in the queue.
func (p *Plan) reach(s *span, off int64) *piece {
	const firstRows = 2 // pieces, for a dictionary and a page
	i := s.index(off)
	for ; p.started <= min(i, firstRows); p.started++ { // the other columns will need as much for these rows
		for _, other := range p.spans {
			if p.started < len(other.pieces) {
				p.in.start(other.pieces[p.started])
			}
		}
	}
	p.Request()
	p.in.start(s.pieces[i])
	p.in.release(s.pieces[:i]...)
	if goesOn := !p.mayStop || i >= firstRows; goesOn && i+1 < len(s.pieces) {
		p.in.start(s.pieces[i+1])
	}
	return s.pieces[i]
}

// Wasted reports whether the plan has bytes of which none has been read.
func (p *Plan) Wasted() bool { return p.started == 0 && len(p.spans) > 0 }

// Close ends the requests and frees their memory.
func (p *Plan) Close() {
	for _, s := range slices.Backward(p.spans) {
		p.in.release(s.pieces...)
	}
	p.in.plans = slices.DeleteFunc(p.in.plans, func(other *Plan) bool { return other == p })
}
