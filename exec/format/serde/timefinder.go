package serde

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/text/logtime"
)

// timeFinder finds the time of a JSON or logfmt record by the names of its keys.
type timeFinder struct {
	refused []string
	keys    map[string]*timeKey // by their dotted names as they are written
	json    JSONWalker
	pairs   *logfields.Splitter

	name, joined []byte
	found        []keyedText
}

// timeKey is what the name of a key tells.
type timeKey struct {
	name      string
	rank      int      // see logtime.Rank
	seconds   []string // the names of keys that would complete its time
	completes bool     // it may be such a key
}

type keyedText struct {
	*timeKey
	text []byte
}

// mostTimeKeys bounds the memory for records whose keys are data.
const mostTimeKeys = 1024

func newTimeFinder(refused []string) *timeFinder {
	f := &timeFinder{keys: map[string]*timeKey{}}
	for _, name := range refused {
		f.refused = append(f.refused, plainKey(name))
	}
	return f
}

// plainKey makes a key equal to the name of its column.
func plainKey(name string) string { return strings.TrimPrefix(logtime.Key(name), "@") }

// find returns a text that logtime.Parse reads, or nil. It is valid until the next call.
func (f *timeFinder) find(rec []byte) []byte {
	f.found, f.name = f.found[:0], f.name[:0]
	if !MayBeObject(rec) {
		f.readPairs(rec)
	} else if f.json.Reset(rec); !f.readValue(rec) {
		return nil
	}
	slices.SortFunc(f.found, func(a, b keyedText) int { return cmp.Or(a.rank-b.rank, cmp.Compare(a.name, b.name)) })
	for _, first := range f.found {
		if first.rank == logtime.NoRank {
			break
		}
		if whole := f.completed(first); isEventTime(whole) {
			return whole
		}
		if isEventTime(first.text) {
			return first.text
		}
	}
	return nil
}

// isEventTime reports whether text is a time, and no mere date. A number must be recent, since it may be a duration.
func isEventTime(text []byte) bool {
	const year2001, year2050 = 978307200, 2524608000
	if len(text) == 0 {
		return false
	}
	s, ok := logtime.Parse(text)
	if isNumber := len(bytes.TrimLeft(text, "0123456789.")) == 0; isNumber {
		return ok && s.Sec >= year2001 && s.Sec < year2050
	}
	return ok && len(text) > len(time.DateOnly)
}

// completed returns a date with its clock, or seconds with their nanoseconds, or nil.
func (f *timeFinder) completed(first keyedText) []byte {
	for _, second := range f.found {
		if !slices.Contains(first.seconds, second.name) {
			continue
		}
		between := " "
		if strings.Contains(second.name, "nano") {
			between = ".000000000"[:max(1, 10-len(second.text))]
		}
		f.joined = append(append(append(f.joined[:0], first.text...), between...), second.text...)
		return f.joined
	}
	return nil
}

func (f *timeFinder) readValue(rec []byte) bool {
	if f.json.Peek() != '{' {
		from := f.json.Offset()
		if !f.json.Skip() {
			return false
		}
		f.note(bytes.Trim(rec[from:f.json.Offset()], `"`))
		return true
	}
	if len(f.name) > 0 {
		f.name = append(f.name, '.')
	}
	parent := len(f.name)
	return f.json.Members(func(key []byte) bool {
		f.name = append(f.name[:parent], key...)
		return f.readValue(rec)
	})
}

func (f *timeFinder) readPairs(rec []byte) {
	if f.pairs == nil || len(f.pairs.Names) > mostTimeKeys {
		f.pairs = logfields.NewSplitter(logfields.Dropped, nil, nil)
		f.pairs.Grow = true
	}
	f.pairs.Split(rec, 0, len(rec))
	if isProse := 2*f.pairs.Paired < len(rec); isProse {
		return
	}
	for i, name := range f.pairs.Names {
		if from, to := f.pairs.Spans[2*i], f.pairs.Spans[2*i+1]; from >= 0 {
			f.name = append(f.name[:0], name...)
			f.note(f.pairs.Text[from:to])
		}
	}
}

// note keeps the value of the key f.name if it may be a part of the time.
func (f *timeFinder) note(text []byte) {
	key := f.keys[string(f.name)]
	if key == nil {
		if len(f.keys) == mostTimeKeys {
			clear(f.keys)
		}
		key = f.judge(strings.ToLower(string(f.name)))
		f.keys[string(f.name)] = key
	}
	if key.rank != logtime.NoRank || key.completes {
		f.found = append(f.found, keyedText{key, text})
	}
}

func (f *timeFinder) judge(name string) *timeKey {
	key := &timeKey{name: name, rank: logtime.Rank(name)}
	if slices.Contains(f.refused, plainKey(name)) {
		key.rank = logtime.NoRank
	}
	for _, ends := range logtime.SecondParts {
		if stem, ok := strings.CutSuffix(name, ends[0]); ok {
			key.seconds = append(key.seconds, stem+ends[1])
		}
		key.completes = key.completes || strings.HasSuffix(name, ends[1])
	}
	return key
}

// NamesTime reports whether name is a usual one for the time of an event.
func NamesTime(name string) bool { return slices.Contains(logtime.UsualNames, logtime.Key(name)) }
