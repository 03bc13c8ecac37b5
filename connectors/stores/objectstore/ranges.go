package objectstore

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/keyspace"
	"github.com/winnowdb/winnow/proto/progress"
)

// A long listing requests the key ranges ahead of it in parallel. They begin at folders (see outline), and at guessed
// keys within a large folder. Each range runs into the next, and is used only if it contains the last path that was
// passed on. The result is therefore that of a sequential listing, whatever the server makes of start-after. A bad
// bound only costs requests.
const (
	longListing    = 12_000 // entries that are listed page by page; samples stop before that
	rangePages     = 3.7    // the intended length of a range, which leaves room for the overlap in its fourth page
	mostRangePages = 6      // the rest of a longer range is divided again
	parallelRanges = 64     // of all listings of a bucket; the ranges of a slow reader wait in memory
	leastRanges    = 8      // of one listing, however many others there are
	spareRanges    = 16     // the guesses that even a short listing may risk
	mostRanges     = 80     // including those that have turned out to be far ahead
)

// rangePager is a pager that reads ahead. The caller closes it.
type rangePager struct {
	pager
	sample     keyspace.Sample
	outline    outline
	ranges     []*keyRange // in order
	isCounted  bool        // the listing counts in Bucket.longListings
	sequential int         // entries before the first range
	failed     bool        // the server cannot list ranges

	requests, listed, pageSize int // so far, without the open ranges

	wasted int // the number of entries that were listed since the last one outside unwanted folders
	skips  int // the number of calls of skip
}

// keyRange is a part of a listing that is requested in the background.
type keyRange struct {
	from, to  string // paths; to is "" for no bound
	continues bool   // it begins with the token of the listing, so it needs no overlap
	mostPages int
	cancel    context.CancelFunc

	done     chan struct{} // closed when the following fields are final
	pager    pager
	pages    [][]connectors.Object // none is empty
	requests int
	more     bool
	err      error
}

func (b *Bucket) pages(l listing) *rangePager {
	return &rangePager{pager: pager{b: b, listing: l}, sequential: longListing}
}

// next is like pager.next, but may return several pages as one.
func (p *rangePager) next(ctx context.Context) (page []connectors.Object, more bool, err error) {
	if level := p.levelToSkip(ctx); level != nil {
		page, more, err = p.skip(ctx, level)
	} else if p.isParallel() {
		page, more, err = p.nextRange(ctx)
	} else {
		page, more, err = p.nextPage(ctx)
	}
	p.noteWaste(ctx, page)
	if p.listed > 0 && p.delimiter == "" { // most listings have one page
		p.outline.note(p.base+p.prefix, page, p.pageSize)
	}
	p.listed += len(page)
	progress.FromContext(ctx).Listed(len(page))
	return page, more, err
}

func (p *rangePager) nextPage(ctx context.Context) ([]connectors.Object, bool, error) {
	page, more, err := p.pager.next(ctx)
	p.requests++
	if more {
		p.note(page)
	}
	return page, more, err
}

func (p *rangePager) isParallel() bool {
	return p.pageSize > 0 && p.listed >= p.sequential && p.b.ordered() && !p.failed
}

func (p *rangePager) note(page []connectors.Object) {
	if len(page) >= convincing {
		p.sample.Add(page)
		p.pageSize = max(p.pageSize, len(page))
	}
}

// nextRange returns the new entries of the first range, which may be none.
func (p *rangePager) nextRange(ctx context.Context) ([]connectors.Object, bool, error) {
	p.plan(ctx)
	r := p.ranges[0]
	p.ranges = slices.Delete(p.ranges, 0, 1)
	<-r.done
	p.requests += r.requests
	if r.err != nil && (r.continues || connectors.IsOutage(p.b.protocol.Explain(r.err, p.base+p.prefix))) {
		return nil, false, r.err
	}
	if r.isUnusable() || r.continues && len(r.pages) == 0 { // the sequential listing finds out why
		p.failed = true
		p.close()
		return nil, true, nil
	}
	entries := slices.Concat(r.pages...)
	if !r.continues {
		i, overlaps := slices.BinarySearchFunc(entries, connectors.Object{Path: p.last}, byPath)
		if !overlaps {
			return nil, true, nil
		}
		entries = entries[i+1:]
	}
	for _, page := range r.pages {
		if page[len(page)-1].Path > p.last {
			p.note(page)
		}
	}
	p.after, p.token = r.pager.after, r.pager.token
	return p.inOrder(entries), r.more, nil
}

// width returns how many ranges to request at a time. It is 1 while too many requests have been in vain.
func (p *rangePager) width() int {
	if !p.isCounted {
		p.isCounted = true
		p.b.longListings.Add(1)
	}
	share := max(leastRanges, parallelRanges/int(p.b.longListings.Load()))
	needed := p.listed / p.pageSize
	spare := spareRanges + needed*2/3 - (p.requests - needed)
	if p.hasSmallFolders() { // no range lies beyond the end
		spare *= 3
	}
	return max(1, min(share, spare))
}

// hasSmallFolders reports whether the ranges consist of whole folders.
func (p *rangePager) hasSmallFolders() bool {
	return p.outline.size > 0 && p.outline.size <= mostRangePages*p.pageSize
}

// plan starts ranges for the nearest paths that none covers.
func (p *rangePager) plan(ctx context.Context) {
	p.outline.moveTo(p.base+p.prefix, p.last, p.pageSize)
	at, width := p.last, p.width()
	guess := guesses{sample: p.sample}
	for i := 0; i < width; i++ {
		if covered := i < len(p.ranges) && p.ranges[i].from <= at; !covered {
			if i > 0 && at == p.last { // it would not overlap
				break
			}
			r := p.rangeFrom(ctx, at, &guess, width-i)
			if i < len(p.ranges) && (r.to == "" || r.to > p.ranges[i].from) {
				r.to = p.ranges[i].from
			}
			r.continues = i == 0
			p.start(ctx, r)
			p.ranges = slices.Insert(p.ranges, i, r)
		}
		r := p.ranges[i]
		end := r.end()
		if end == "" {
			break
		}
		if r.mostPages == samplePages && end == r.to { // the rest of its folder will need ranges too
			width -= p.rangesPerFolder() - 1
		} else if r.mostPages == samplePages {
			guess = guesses{pages: r.pages}
		}
		at = max(at, end)
	}
	p.keepRanges(mostRanges)
}

// samplePages is the length of the first range in a large folder, whose keys show how to divide the rest.
const samplePages = 2

// guesses has what plan knows about the keys of the large folder that it has reached.
type guesses struct {
	sample keyspace.Sample
	pages  [][]connectors.Object // to add to sample
	ruler  *keyspace.Ruler
	made   int
}

// rangesPerFolder estimates the ranges of a large folder. Until one has ended, the estimate is too low.
func (p *rangePager) rangesPerFolder() int {
	return 1 + int(float64(cmp.Or(p.outline.size, p.outline.entries)/p.pageSize)/rangePages)
}

// rangeFrom returns the range that begins after a path. Up to width ranges will follow.
func (p *rangePager) rangeFrom(ctx context.Context, from string, g *guesses, width int) *keyRange {
	r := &keyRange{from: from, mostPages: mostRangePages}
	if p.hasSmallFolders() {
		r.to = p.folderAfter(ctx, from, max(1, int(rangePages*float64(p.pageSize))/p.outline.size), width)
		return r
	}
	r.to = p.folderAfter(ctx, from, 1, width)
	if startsFolder := p.outline.depth > 0 && strings.HasSuffix(from, "/"); startsFolder {
		r.mostPages = samplePages
		return r
	}
	if g.ruler == nil {
		for _, page := range g.pages {
			g.sample.Add(page)
		}
		g.ruler = new(g.sample.Ruler(p.base + p.prefix))
	}
	g.made++
	isBeyondFolder := p.outline.size > 0 && g.made >= p.rangesPerFolder()
	to := g.ruler.After(from, rangePages)
	if endsSooner := to != "" && (r.to == "" || to < r.to); endsSooner && !isBeyondFolder {
		r.to = to
	}
	return r
}

func (p *rangePager) start(ctx context.Context, r *keyRange) {
	r.pager, r.done = pager{b: p.b, listing: p.listing}, make(chan struct{})
	if r.continues {
		r.pager.token, r.pager.last = p.token, p.last
	} else {
		r.pager.after = strings.TrimPrefix(r.from, p.base)
	}
	ctx, r.cancel = context.WithCancel(ctx)
	go r.list(ctx) // ends after mostPages, or with ctx
}

// keepRanges cancels all but the first n ranges.
func (p *rangePager) keepRanges(n int) {
	n = min(n, len(p.ranges))
	for _, r := range p.ranges[n:] {
		r.cancel()
		<-r.done
		p.requests += r.requests
	}
	p.ranges = slices.Delete(p.ranges, n, len(p.ranges))
}

func (p *rangePager) close() {
	p.keepRanges(0)
	if p.isCounted {
		p.isCounted = false
		p.b.longListings.Add(-1)
	}
}

func (r *keyRange) list(ctx context.Context) {
	defer close(r.done)
	defer r.cancel()
	for r.requests < r.mostPages {
		var page []connectors.Object
		page, r.more, r.err = r.pager.next(ctx)
		r.requests++
		if len(page) > 0 {
			r.pages = append(r.pages, page)
		}
		if passed := r.to != "" && r.pager.last > r.to; passed || !r.more || r.isUnusable() {
			return
		}
	}
}

func (r *keyRange) isUnusable() bool {
	// A listing of one level can begin with the folder that from is in.
	ignoresStart := len(r.pages) > 0 && r.pages[0][0].Path < r.from && !strings.HasPrefix(r.from, r.pages[0][0].Path)
	return r.err != nil || r.pager.disordered || ignoresStart
}

// end returns the path after which the next range should begin, or "" if there should be none.
func (r *keyRange) end() string {
	select {
	case <-r.done:
	default:
		return r.to
	}
	if !r.more || len(r.pages) == 0 {
		return ""
	}
	last := r.pages[len(r.pages)-1]
	return last[max(0, len(last)-2)].Path
}
