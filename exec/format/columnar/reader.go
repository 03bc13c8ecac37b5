package columnar

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
)

// Reader reads the row groups of a file in batches, and decodes only the columns and rows that are requested. It is
// not safe for concurrent use. Columns are numbered as in the call of NewReader.
//
// Methods that take rows expect a non-empty, ascending list of positions in the batch. If a column is requested again
// in the same batch, the rows must be a subset of those of the first request, whose slice must be unchanged.
type Reader interface {
	// Begin goes to the start of row group g.
	Begin(g int) error
	// Next advances to the next batch of the row group and returns its number of rows, or 0 at the end.
	Next() int
	// Left returns the number of rows of the row group after the current batch.
	Left() int64
	// Values returns the values of column i in the given rows. The caller releases the array.
	Values(i int, rows []int32) (arrow.Array, error)
	// Width returns the average uncompressed bytes per row of column i in the current row group.
	Width(i int) float64

	Dictionaries

	// BytesDecoded returns the number of bytes that have been opened, after decompression.
	BytesDecoded() int64
	// CheckTexts returns an error if a column holds strings in the file but not in the table. It can be read, but all
	// its values may become NULL.
	CheckTexts() error
	// IsLossless reports whether no value can be unfit or changed, so that unread rows hide no warning.
	IsLossless() bool
	// Changed returns a warning for each column in which values have been changed to fit the table's type.
	Changed() warning.List
	// Close releases the reader's memory and requests.
	Close() error
}

// Dictionaries is the part of a Reader that lets a scan work on dictionary-encoded columns without decoding them.
type Dictionaries interface {
	// Codes returns the codes of column i in the given rows. They are valid until Next.
	Codes(i int, rows []int32) (Coded, error)
	// Dictionary returns the values of column i by code, or nil if they are too large. Element 0 is NULL. The column
	// must have codes in the current batch. The caller releases the array.
	Dictionary(i int) (arrow.Array, error)
	// SkipCoded makes Next skip the following rows for as long as column i has the dictionary of the current batch.
	// Nothing more can be read from that batch.
	SkipCoded(i int) error
	// Selected returns the given rows of string column i as positions in source. source is the same for many batches,
	// but only valid until Next, and positions until the next call. Both are nil if Values is the better choice.
	Selected(i int, rows []int32) (source arrow.Array, positions []int32, err error)
}

// Coded holds rows of a dictionary-encoded column as codes, so that a condition can be tested once per dictionary value.
type Coded struct {
	// Codes holds the code of each requested row, at the row's position in the batch. A code is an index into the array that Dictionary returns, unless
	// the file is damaged. Codes is nil if the rows have no codes.
	Codes []uint32
	Size  int // of the dictionary, which is the same for the whole row group
}

// Options configure how a file is read.
type Options struct {
	Rows  int   // most of a batch
	Bytes int   // aimed at for a batch, which may have twice as many; 0 and larger numbers mean 32 MiB
	Piece int64 // bytes of a column per request
	// Planned says that the Source has requested the Sections, so the reader need not join small requests.
	Planned bool
	// Mem allocates the arrays and the intermediate page buffers. Its memory need not be zeroed. If Mem is nil, the Go allocator is used.
	Mem memory.Allocator
	// Memory is charged for pages, dictionaries and batches. It may be nil.
	Memory *budget.Buffers
	// Cast is needed to read a column whose type differs from the wanted one.
	Cast Cast
	// Unfit is called for the first value of a column that the table's type cannot hold. Such values are NULL, unless it returns an error. It may be
	// nil.
	Unfit func(warning.Warning) error
}

// ErrTooLong is the error for a batch whose strings are too long. No data is lost: Next returns the same rows again in smaller batches.
var ErrTooLong = errors.New("the strings of a batch are too long")
