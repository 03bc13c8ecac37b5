package parquet

import (
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/parquet"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// leaf reads the pages of one leaf column in a row group. A leaf column is a primitive column of the Parquet schema.
type leaf struct {
	node   *node
	values values
	change *columnar.Conversion // nil: values has the type of the table
	told   bool                 // Options.Unfit knows of a value that change has lost
	pages  pages
	flat   bool // a top-level column, whose levels only mark NULLs and are held as a bitmap
	known  int  // the number of values in the dictionary

	// State of the open page.
	left    int     // entries
	valid   []byte  // of a flat column: which of all entries have a value; nil: all
	at      int     // the entry that is next in valid
	defs    []int16 // their definition levels; nil: all values are there
	reps    []int16 // their repetition levels; nil: each entry is a row
	data    []byte  // values in PLAIN
	places  hybrid  // or places in the dictionary
	indexed bool

	// State of the current batch, for a leaf of a nested column.
	rows    int
	entries int
	there   int     // entries with a value
	def     []int16 // empty for a column without NULL
	rep     []int16

	codes    []uint32   // memory for places in the dictionary
	levels   [2][]int16 // memory of defs and reps
	joined   []byte     // memory of data, for delta-encoded strings
	pageBits bitmap     // memory of valid
}

// nextHeader returns the header of the next data page, or nil if there is none. If it encounters a dictionary page first, it loads the dictionary.
func (l *leaf) nextHeader() (*page, error) {
	for {
		p, err := l.pages.peek()
		switch {
		case errors.Is(err, io.EOF):
			return nil, nil
		case err != nil:
			return nil, err
		case p.kind == dataPage || p.kind == dataPageV2:
			return p, nil
		case p.kind != dictionaryPage:
			err = l.pages.skip()
		case l.known > 0:
			err = errors.New("it has two dictionaries in one row group")
		case p.encoding != parquet.Encodings.Plain && !p.indexed():
			err = unknownEncoding(p.encoding)
		default:
			err = l.readDictionary(p)
		}
		if err != nil {
			return nil, err
		}
	}
}

func (l *leaf) readDictionary(p *page) error {
	if err := l.pages.holdDictionary(); err != nil {
		return err
	}
	read := l.pages.read
	if _, isText := l.values.(*texts); isText && l.pages.suitsWindow() {
		read = l.pages.openWindow
	}
	if err := read(); err != nil {
		return err
	}
	l.known = int(p.entries)
	return l.values.dictionary(p.data, l.known)
}

// readPage reads a data page, or at least its levels.
func (l *leaf) readPage(p *page) error {
	hasLevels := l.node.col.MaxDefinitionLevel() > 0
	isSequential := l.flat && p.encoding == parquet.Encodings.Plain && (!hasLevels || p.defEncoding == parquet.Encodings.RLE)
	if !isSequential || !l.values.takesParts() || !l.pages.suitsWindow() {
		return l.pages.read()
	}
	err := l.pages.openWindow()
	if err == nil && hasLevels {
		p.data, err = l.pages.wholeText(p.data)
	}
	return err
}

// openPage opens the page that nextHeader has returned.
func (l *leaf) openPage(p *page) error {
	if err := l.readPage(p); err != nil {
		return err
	}
	l.left = int(p.entries)
	if err := l.holdLevels(); err != nil {
		return err
	}
	if p.kind == dataPage {
		return l.openV1(p)
	}
	defs := p.repBytes + p.defBytes
	return l.open(p, p.data[:p.repBytes], p.data[p.repBytes:defs], p.data[defs:])
}

func (l *leaf) openV1(p *page) error {
	reps, b, err := cutLevels(p.data, p.repEncoding, l.left, l.node.col.MaxRepetitionLevel())
	if err != nil {
		return err
	}
	defs, b, err := cutLevels(b, p.defEncoding, l.left, l.node.col.MaxDefinitionLevel())
	if err != nil {
		return err
	}
	return l.open(p, reps, defs, b)
}

// open prepares a page for reading. It decodes the repetition and definition levels in reps and defs, and sets up the decoding of the values in data.
func (l *leaf) open(p *page, reps, defs, data []byte) (err error) {
	l.beginPage(data)
	if most := l.node.col.MaxRepetitionLevel(); most > 0 {
		if l.reps, err = l.readLevels(0, reps, most); err != nil {
			return err
		}
	}
	if most := l.node.col.MaxDefinitionLevel(); most > 0 {
		h := newHybrid(defs, bitsOf(most))
		all, ok, err := h.run(l.left)
		if err != nil && l.left > 0 {
			return err
		}
		if !ok || int16(all) != most {
			if l.flat {
				err = l.pageBits.readLevels(defs, l.left)
				l.valid = l.pageBits.b
			} else {
				l.defs, err = l.readLevels(1, defs, most)
			}
			if err != nil {
				return err
			}
		}
	}
	switch l.indexed = p.indexed(); {
	case p.encoding == parquet.Encodings.Plain:
	case !l.indexed:
		l.data, err = l.decoded(p.encoding, data)
	case len(data) == 0: // the page has no values
		l.places = hybrid{}
	case data[0] > 32:
		err = errPlace
	default:
		l.places = newHybrid(data[1:], int(data[0]))
	}
	return err
}

func (l *leaf) beginPage(data []byte) {
	l.defs, l.reps, l.data, l.indexed, l.valid, l.at = nil, nil, data, false, nil, 0
	if b, ok := l.values.(*booleans); ok {
		b.at = 0
	}
}

func (l *leaf) readLevels(which int, b []byte, most int16) ([]int16, error) {
	l.levels[which] = vec.Sized(l.levels[which], l.left)
	h := newHybrid(b, bitsOf(most))
	for out := l.levels[which]; len(out) > 0; out = out[len(l.codes):] {
		l.codes = vec.Sized(l.codes, min(len(out), 4096))
		if err := h.fill(l.codes); err != nil {
			return nil, err
		}
		for i, c := range l.codes {
			if c-1 > uint32(most) {
				return nil, errPlace
			}
			out[i] = int16(c - 1)
		}
	}
	return l.levels[which], nil
}
