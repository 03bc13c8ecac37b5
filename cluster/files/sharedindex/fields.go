package sharedindex

import (
	"encoding/binary"

	"github.com/klauspost/compress/s2"
)

// fields decodes the contents of a section. Once it is invalid, the values are useless but within their limits.
type fields struct {
	rest    []byte
	invalid bool
}

// compressedFields returns the fields that s2.Encode has compressed.
func compressedFields(encoded []byte) *fields {
	if n, err := s2.DecodedLen(encoded); err != nil || n > mostSectionBytes {
		return &fields{invalid: true}
	}
	b, err := s2.Decode(nil, encoded)
	return &fields{rest: b, invalid: err != nil}
}

func (f *fields) hasMore() bool { return len(f.rest) > 0 && !f.invalid }

func (f *fields) number() uint64 {
	n, size := binary.Uvarint(f.rest)
	f.invalid = f.invalid || size <= 0
	f.rest = f.rest[max(0, size):]
	return n
}

func (f *fields) upTo(most int) int {
	n := f.number()
	f.invalid = f.invalid || n > uint64(most)
	return int(min(n, uint64(most)))
}

// bytes is the inverse of appendBytes.
func (f *fields) bytes() []byte {
	length := f.number()
	if length > uint64(len(f.rest)) {
		f.invalid = true
		return nil
	}
	b := f.rest[:length]
	f.rest = f.rest[length:]
	return b
}

// err tells whether all contents were decoded and valid.
func (f *fields) err() error {
	if f.invalid || len(f.rest) > 0 {
		return errDamaged
	}
	return nil
}

func appendNumbers[N int | uint64](b []byte, numbers ...N) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func appendBytes(b, data []byte) []byte { return append(appendNumbers(b, len(data)), data...) }
