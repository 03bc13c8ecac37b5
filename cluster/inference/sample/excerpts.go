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
	comparedLines   = 32      // of each file
	searchedLogs    = 3       // the largest
	mostExcerpts    = 48      // that all searches read together
)

// excerpt holds the lines with a time in a part of a file.
type excerpt struct {
	start, end  int64 // offsets
	first, last int64 // times, in seconds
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

// comparedFile is a file with its excerpts, in their order.
type comparedFile struct {
	connectors.Object
	log      int
	excerpts []excerpt
	err      error
}

// findOverlaps returns the sorted names of the logs that share lines with another. isSure is false if a file could not
// be read, which the scan reports.
func findOverlaps(
	ctx context.Context, store connectors.Store, logs [][]connectors.Object,
) (found []string, isSure bool) {
	slices.SortStableFunc(logs, func(a, b []connectors.Object) int { return cmp.Compare(textSize(b...), textSize(a...)) })
	var files []*comparedFile
	for i, log := range logs {
		log = groupsOf(log, path.Dir)[0] // with a folder for each host, all logs are then of the first
		slices.SortFunc(log, newestFirst)
		plain := slices.DeleteFunc(slices.Clone(log), isCompressed) // they can be searched
		log = append(plain, slices.DeleteFunc(log, func(o connectors.Object) bool { return !isCompressed(o) })...)
		for _, o := range log[:min(len(log), comparedFiles)] {
			files = append(files, &comparedFile{Object: o, log: i})
		}
	}
	slots.Parallel(len(files), func(i int) { files[i].readStart(ctx, store) })
	budget := min(mostExcerpts, textSize(slices.Concat(logs...)...)/excerptBytes) // less than the query reads
	isRepeated := make([]bool, len(logs))
	for _, searches := range []bool{false, true} {
		for _, large := range files {
			for _, small := range files {
				if small.log <= large.log || isRepeated[small.log] || !mayOverlap(small.Path, large.Path) {
					continue
				}
				start := small.excerpts[0]
				shared, missing := large.compare(start)
				if searches && large.log < searchedLogs && shared+missing == 0 {
					large.search(ctx, store, start.first, &budget)
					large.search(ctx, store, start.last, &budget)
					shared, missing = large.compare(start)
				}
				if 3*shared > missing { // programs that start together may write one line alike
					isRepeated[small.log], found = true, append(found, logName(small.Path), logName(large.Path))
				}
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found), !slices.ContainsFunc(files, func(f *comparedFile) bool { return f.err != nil })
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
}

// compare counts some lines of e that f has, and those that its excerpts lack although they cover their times.
func (f *comparedFile) compare(e excerpt) (shared, missing int) {
	for _, line := range filesource.Spread(e.lines, comparedLines) {
		at := e.times[line]
		if slices.ContainsFunc(f.excerpts, func(own excerpt) bool { return own.times[line] != 0 }) {
			shared++
		} else if slices.ContainsFunc(f.excerpts, func(own excerpt) bool { return own.first < at && at < own.last }) {
			missing++
		}
	}
	return shared, missing
}

// search adds excerpts until one covers the time at, or the file cannot have it. It is an interpolation search.
func (f *comparedFile) search(ctx context.Context, store connectors.Store, at int64, budget *int64) {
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
		start := gapStart + int64(share*float64(max(0, gapEnd-gapStart-excerptBytes)))
		text := make([]byte, min(excerptBytes, gapEnd-start))
		_, f.err = (&objectAt{ctx, store, f.Object}).ReadAt(text, start)
		f.excerpts = slices.Insert(f.excerpts, next, newExcerpt(wholeLines(text, false), start, start+int64(len(text))))
	}
}
