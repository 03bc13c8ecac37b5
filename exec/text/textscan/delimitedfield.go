package textscan

import "encoding/binary"

const (
	// MaxDelimiter is the length of the longest delimiter of a DelimitedField.
	MaxDelimiter = 8
	// FieldSlack is the capacity that DelimitedField.Skip needs after the end of each record.
	FieldSlack = 72
)

// DelimitedField is a run of bytes of one class, followed by a fixed delimiter.
type DelimitedField struct {
	stops       *Classes // class 0 has the bytes that end the run
	least, most int      // bounds of the length of the run
	delimiter   uint64   // little-endian
	mask        uint64   // the bits of delimiter that are in use
	size        int      // bytes of the delimiter
}

// NewDelimitedField returns a field that takes as many bytes of a class as it can, but no more than most, which must be
// below 1 GiB. The class has all non-ASCII bytes or none. The delimiter may be empty.
func NewDelimitedField(class *[256]bool, least, most int, delimiter string) *DelimitedField {
	var padded [MaxDelimiter]byte
	copy(padded[:], delimiter)
	return &DelimitedField{
		stops: NewClasses(func(c byte) bool { return !class[c] }), least: least, most: most,
		delimiter: binary.LittleEndian.Uint64(padded[:]), mask: 1<<(8*len(delimiter)) - 1, size: len(delimiter),
	}
}

// Skip moves each position at[i] in b past the field and its delimiter, within a record that ends at ends[i]. If the
// field does not fit there, the position becomes ends[i]+1, where no further field fits either.
//
// The records do not depend on each other, so the processor works on several at a time.
func (f *DelimitedField) Skip(at, ends []int32, b []byte) { f.skip(at, ends[:len(at)], b[:cap(b)]) }

func (f *DelimitedField) skipPortable(at, ends []int32, b []byte) {
	stops := &f.stops.of
	for i, end := range ends {
		from := int(at[i])
		p, run := from, b[:min(int(end), from+f.most)]
		for p < len(run) && stops[run[p]] == 0 {
			p++
		}
		at[i] = end + 1
		if p-from >= f.least && p+f.size <= int(end) && binary.LittleEndian.Uint64(b[p:])&f.mask == f.delimiter {
			at[i] = int32(p + f.size)
		}
	}
}
