// Package orc reads ORC files of the versions 0.11 and 0.12. It implements the interfaces of package columnar, whose
// row groups are ORC's stripes.
//
// A stripe stores each node of the schema in a few streams. A stream decompresses its bytes; integers and bits expand
// their runs; a decoder makes an array of the values that are not NULL; and a field adds the NULLs.
//
// Read file first, then reader and field.
package orc

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/columnar"
)

// Magic is how an ORC file begins.
const Magic = "ORC"

// file implements columnar.File.
type file struct {
	path    string
	size    int64
	tail    []byte // the end of the file, which is not requested again
	memory  int64
	rows    int64
	stripes []stripe
	columns []*node
	nodes   int // in the schema, with the root

	codec  codec
	block  int   // the most bytes of a chunk after decompression
	stride int64 // rows between the entries of an index; 0: there is none

	writer   uint64
	revision uint64 // of the writer: tells which of its bugs are fixed
	julian   bool   // days before 1582-10-15 are in the Julian calendar
}

// stripe is what the footer of the file says about a stripe.
type stripe struct {
	streams, footer section
	rows            int64
	statistics      message // nil if there are none
}

// section is a range of bytes in the file.
type section struct{ from, to int64 }

func (s section) size() int64 { return s.to - s.from }

// Writers, numbered as in the format.
const (
	javaWriter  = 0
	cppWriter   = 1
	trinoWriter = 4
)

func (f *file) Rows() int64                    { return f.rows }
func (f *file) GroupRows(g int) int64          { return f.stripes[g].rows }
func (f *file) Memory() int64                  { return f.memory }
func (f *file) Stored(i int) arrow.DataType    { return fieldsOf(f.columns[i : i+1])[0].Type }
func (f *file) Distinct(columnar.Column) int64 { return 0 }
func (f *file) Columns() []arrow.Field         { return fieldsOf(f.columns) }

func (f *file) Names() (names []string) {
	for _, n := range f.columns {
		names = append(names, n.name)
	}
	return names
}

// Nameless recognizes the names _col0, _col1 and so on, which Hive wrote before version 2.
func (f *file) Nameless() bool {
	isReal := func(n *node) bool {
		number, ok := strings.CutPrefix(n.name, "_col")
		_, err := strconv.Atoi(number)
		return !ok || err != nil
	}
	return len(f.columns) > 0 && !slices.ContainsFunc(f.columns, isReal)
}

func (f *file) Named(names []string) columnar.File {
	named := *f
	named.columns = make([]*node, min(len(names), len(f.columns)))
	for i := range named.columns {
		n := *f.columns[i]
		n.name = names[i]
		named.columns[i] = &n
	}
	return &named
}

func (f *file) Groups(from, to int64) (out []int) {
	for g, s := range f.stripes {
		if from <= s.streams.from && s.streams.from < to {
			out = append(out, g)
		}
	}
	return out
}

// damage is an error in the contents of a file, as opposed to one of the store or the memory budget.
type damage string

func (d damage) Error() string { return string(d) }

func damagef(format string, args ...any) error { return damage(fmt.Sprintf(format, args...)) }

const (
	errCut    = damage("its data ends early")
	errLength = damage("a length is out of range")
)

// explain turns damage in the named part of the file into the error that users see.
func (f *file) explain(part string, err error) error {
	if d, ok := errors.AsType[damage](err); ok {
		return columnar.Damaged(f.path, "%s: %s", part, d)
	}
	return err
}
