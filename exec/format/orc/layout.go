package orc

import (
	"errors"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Kinds of streams, numbered as in the format. Later ones are not read.
const (
	presentStream = iota
	dataStream
	lengthStream
	dictionaryStream
	_
	secondaryStream
	indexStream
	streamKinds
)

// layout tells how the current stripe stores a node.
type layout struct {
	streams    [streamKinds]section // empty if they are left out
	runs       runEncoding
	coded      bool
	dictionary int // its number of values
	statistics message
}

func (f *file) Directory(g int) columnar.Section { return f.requestFor(f.stripes[g].footer) }

// requestFor returns s, or nothing if the tail has it.
func (f *file) requestFor(s section) columnar.Section {
	if s.from >= f.size-int64(len(f.tail)) {
		return columnar.Section{}
	}
	return columnar.Section{From: s.from, To: s.to}
}

func (f *file) Sections(
	src columnar.Source, groups []int, want []columnar.Column, opts columnar.Options,
) ([][]columnar.Section, error) {
	opened, err := f.NewReader(src, want, opts)
	if err != nil {
		return nil, err
	}
	r, out := opened.(*reader), make([][]columnar.Section, len(want))
	for _, g := range groups {
		r.stripe = f.stripes[g]
		if err := r.readLayouts(); err != nil {
			return nil, errors.Join(err, r.Close())
		}
		for i, c := range r.columns {
			for _, field := range c.fields {
				for _, s := range field.layout().streams {
					out[i] = append(out[i], f.requestFor(s))
				}
			}
		}
	}
	return out, r.Close()
}

// readLayouts reads the footer of the current stripe, and plans the requests for its streams.
func (r *reader) readLayouts() error {
	footer, err := r.message(r.stripe.footer)
	if err != nil {
		return err
	}
	defer free(r.input, &footer)
	if footer.count(layoutEncodings) != r.file.nodes {
		return damage("it does not have the columns of the file")
	}
	r.zoneName = string(footer.bytes(layoutZone))
	r.layouts = vec.Zeroed(r.layouts, r.file.nodes)
	for id, e := range footer.all(layoutEncodings) {
		encoding := e.bytes.number(encodingKind)
		if !e.bytes.valid() || encoding > 3 {
			return errMessage
		}
		r.layouts[id] = layout{
			runs: firstRuns + runEncoding(encoding/2), coded: encoding%2 == 1,
			dictionary: int(e.bytes.length(encodingDictionary)),
		}
	}
	for id, e := range r.stripe.statistics.all(elements) {
		if id < len(r.layouts) {
			r.layouts[id].statistics = e.bytes
		}
	}
	return r.locateStreams(footer)
}

func (r *reader) locateStreams(footer message) error {
	var wanted []columnar.Section
	at := section{to: r.stripe.streams.from}
	for _, e := range footer.all(layoutStreams) {
		kind, id := e.bytes.number(streamKind), e.bytes.number(streamNode)
		if !e.bytes.valid() || id >= uint64(len(r.layouts)) {
			return errMessage
		}
		if at = (section{at.to, at.to + e.bytes.length(streamLength)}); at.to > r.stripe.streams.to {
			return errLength
		}
		if kind >= streamKinds || at.size() == 0 {
			continue
		}
		if r.layouts[id].streams[kind].size() > 0 {
			return damage("it has the same stream twice")
		}
		r.layouts[id].streams[kind] = at
		if r.wanted[id] {
			wanted = append(wanted, columnar.Section{From: at.from, To: at.to})
		}
	}
	if at.to != r.stripe.streams.to {
		return errLength
	}
	r.plan(wanted)
	return nil
}

// textBytes returns the total length of the node's strings, or 0 if it is not known.
func (l *layout) textBytes() float64 {
	m := l.statistics
	return float64(max(0, m.bytes(statsStrings).signed(statsSum), m.bytes(statsBinaries).signed(statsBinarySum)))
}

// encodedBytes estimates the size of the node's streams after decompression.
func (l *layout) encodedBytes() (size float64) {
	for _, s := range l.streams[:indexStream] {
		size += float64(s.size())
	}
	if l.coded {
		return size
	}
	return max(size, l.textBytes())
}
