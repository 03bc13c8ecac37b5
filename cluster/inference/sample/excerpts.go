package sample

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/text/logtime"
)

// This file compares logs by excerpts of their files. The first lines of a small log may lie anywhere in a large one,
// so that is searched by their times.

const (
	excerptBytes    = 64 << 10
	compressedBytes = 1 << 20 // of the text of a compressed file, which can be read only from its start
	comparedFiles   = 4       // the newest of each log
	comparedLines   = 256     // of each file
	sharedPerOwn    = 9       // a repeated log has at least this many shared lines for each of its own
	searchedLogs    = 3       // the largest
	mostExcerpts    = 48      // that all searches read together

	remoteBytes   = 1 << 20 // of an excerpt in an object store, where requests cost more than bytes
	requestBytes  = 8 << 20 // that a scan gets with one request
	otherRequests = 4       // the least that a query needs to list and sample its files
)

// excerpt holds the lines with a time in a part of a file.
type excerpt struct {
	start, end  int64 // offsets
	first, last int64 // times, in seconds
	isWhole     bool  // the excerpt is the whole file
	lines       []string
	times       map[string]int64 // the time of each line
}

func newExcerpt(text []byte, start, end int64) excerpt {
	e := excerpt{start: start, end: end, times: map[string]int64{}}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		head := []byte(line)
		from, to := logtime.Find(head)
		if stamp, ok := logtime.Parse(head[from:to]); ok {
			e.first, e.last = cmp.Or(e.first, stamp.Sec), stamp.Sec
			e.lines, e.times[line] = append(e.lines, line), stamp.Sec
		}
	}
	return e
}

// covers reports whether e has all lines of its file with the time at. A cut may divide the lines of one second.
func (e excerpt) covers(at int64) bool {
	if e.isWhole {
		return e.first <= at && at <= e.last
	}
	return e.first < at && at < e.last
}

// comparedFile is a file with its excerpts, in their order.
type comparedFile struct {
	connectors.Object
	log      int
	name     string // the name of its log
	excerpts []excerpt
	err      error
}

// findOverlaps maps the name of each repeated log to that of a log that has nearly all its lines in the time that both
// cover. isSure is false if a file could not be read, which the scan reports.
func findOverlaps(
	ctx context.Context, store connectors.Store, logs [][]connectors.Object,
) (found map[string]string, isSure bool) {
	slices.SortStableFunc(logs, func(a, b []connectors.Object) int { return cmp.Compare(textSize(b...), textSize(a...)) })
	var files []*comparedFile
	for i, log := range logs {
		log = groupsOf(log, path.Dir)[0] // with a folder for each host, all logs are then of the first
		slices.SortFunc(log, newestFirst)
		plain := slices.DeleteFunc(slices.Clone(log), isCompressed) // they can be searched
		log = append(plain, slices.DeleteFunc(log, func(o connectors.Object) bool { return !isCompressed(o) })...)
		for _, o := range log[:min(len(log), comparedFiles)] {
			files = append(files, &comparedFile{Object: o, log: i, name: logName(o.Path)})
		}
	}
	slots.Parallel(len(files), func(i int) { files[i].readStart(ctx, store) })
	budget := searchBudget(slices.Concat(logs...), len(files))
	found = map[string]string{}
	const inStarts, bySearch, inSmaller = 0, 1, 2 // a repeated log is the larger one if it is kept for longer
	for _, pass := range []int{inStarts, bySearch, inSmaller} {
		for _, outer := range files {
			for _, inner := range files {
				isInPass := (inner.log < outer.log) == (pass == inSmaller)
				isKnown := found[inner.name] != "" || found[outer.name] != ""
				if !isInPass || isKnown || !mayOverlap(inner.Path, outer.Path) {
					continue
				}
				start := inner.excerpts[0]
				shared, missing := outer.compare(start)
				if pass == bySearch && outer.log < searchedLogs && shared+missing == 0 {
					outer.search(ctx, store, start.first, &budget)
					outer.search(ctx, store, start.last, &budget)
					shared, missing = outer.compare(start)
				}
				if shared > 0 && shared >= sharedPerOwn*missing { // servers may log the same health checks
					found[inner.name] = outer.name
				}
			}
		}
	}
	return found, !slices.ContainsFunc(files, func(f *comparedFile) bool { return f.err != nil })
}

// searchBudget returns how many excerpts may follow the compared starts, so that all cost less than the query.
func searchBudget(all []connectors.Object, starts int) int64 {
	if !connectors.InObjectStore(all[0].Path) {
		return min(mostExcerpts, textSize(all...)/excerptBytes)
	}
	requests := int64(otherRequests + len(all) - starts)
	for _, o := range all {
		requests += o.Size / requestBytes
	}
	return min(mostExcerpts, requests)
}

// mayOverlap reports whether one program may have written an event to both files: one is in or below the folder of the
// other, and their names differ in more than numbers.
func mayOverlap(a, b string) bool {
	isNear := connectors.Below(a, connectors.Parent(b)) || connectors.Below(b, connectors.Parent(a))
	return isNear && masked(logName(a)) != masked(logName(b))
}

func isCompressed(o connectors.Object) bool { return textfile.HasCompressedName(o.Path) }

func (f *comparedFile) readStart(ctx context.Context, store connectors.Store) {
	size, end := int64(excerptBytes), int64(excerptBytes)
	if isCompressed(f.Object) {
		end = f.Size // no search reads further
		if f.log < searchedLogs {
			size = compressedBytes
		}
	}
	s, err := sampleFile(ctx, store, f.Object, "", extent{start: size})
	f.excerpts, f.err = []excerpt{newExcerpt(s.Text, 0, end)}, err
	f.excerpts[0].isWhole = s.Whole
}

// compare counts some lines of e that f has, and those that its excerpts lack although they cover their times.
func (f *comparedFile) compare(e excerpt) (shared, missing int) {
	for _, line := range filesource.Spread(e.lines, comparedLines) {
		at := e.times[line]
		if slices.ContainsFunc(f.excerpts, func(own excerpt) bool { return own.times[line] != 0 }) {
			shared++
		} else if slices.ContainsFunc(f.excerpts, func(own excerpt) bool { return own.covers(at) }) {
			missing++
		}
	}
	return shared, missing
}

// search adds excerpts until one covers the time at, or the file cannot have it. It is an interpolation search.
func (f *comparedFile) search(ctx context.Context, store connectors.Store, at int64, budget *int64) {
	size := int64(excerptBytes)
	if connectors.InObjectStore(f.Path) {
		size = remoteBytes
	}
	for ; *budget > 0 && f.err == nil && f.excerpts[0].lines != nil; *budget-- {
		next := slices.IndexFunc(f.excerpts, func(e excerpt) bool { return e.last >= at })
		if next == 0 || (next > 0 && f.excerpts[next].first <= at) {
			return
		}
		gapEnd, share := f.Size, 1.0
		if next < 0 {
			next = len(f.excerpts)
		} else {
			from, after := f.excerpts[next-1].last, f.excerpts[next]
			gapEnd, share = after.start, float64(at-from)/float64(after.first-from)
			share = min(max(share, 0.1), 0.9) // the gap shrinks even if the times are uneven
		}
		gapStart := f.excerpts[next-1].end
		if gapStart >= gapEnd {
			return
		}
		start := gapStart + int64(share*float64(max(0, gapEnd-gapStart-size)))
		text := make([]byte, min(size, gapEnd-start))
		_, f.err = (&objectAt{ctx, store, f.Object}).ReadAt(text, start)
		f.excerpts = slices.Insert(f.excerpts, next, newExcerpt(wholeLines(text, false), start, start+int64(len(text))))
	}
}
