package parquet

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/cespare/xxhash/v2"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

const (
	bloomBlock = 32 // bytes, in which a value sets one bit of each word
	// mostProbes bounds the values that are looked up. Each costs a read, and adds to the chance of a false match.
	mostProbes = 32
)

// MayContain implements columnar.File. A filter that cannot be read excludes nothing.
func (f *File) MayContain(src columnar.Source, g int, c columnar.Column, values arrow.Array) bool {
	n := f.find(c.Name)
	if n == nil || n.kind != leafNode || values.Len() > mostProbes {
		return true
	}
	at := f.chunkMeta(g, n.leaf).bloomAt
	if at <= 0 || at >= f.size || !isStoredAs(n, c.Type) || !datatype.Equal(values.DataType(), c.Type) {
		return true
	}
	bits, ok := f.bloomBits(src, at)
	if !ok {
		return true
	}
	block := make([]byte, bloomBlock)
	for i := range values.Len() {
		hash, ok := bloomHash(values, i)
		index := int64((hash >> 32) * uint64(bits.Size()/bloomBlock) >> 32)
		if !ok || columnar.ReadAt(src, bits.From+index*bloomBlock, block) != nil || blockHas(block, uint32(hash)) {
			return true
		}
	}
	return false
}

// isStoredAs reports whether values of type t have the bytes that the writer of n has hashed.
func isStoredAs(n *node, t arrow.DataType) bool {
	var stored arrow.DataType
	switch n.col.PhysicalType() {
	case parquet.Types.Int32:
		stored = datatype.Int
	case parquet.Types.Int64:
		stored = datatype.BigInt
	case parquet.Types.ByteArray:
		stored = datatype.String
	default:
		return false
	}
	return datatype.Equal(t, stored) && datatype.Equal(t, naturalLeaf(n.col)) && !isUnsigned(n.col)
}

// bloomBits reads the header of a filter, and returns where its blocks are.
func (f *File) bloomBits(src columnar.Source, at int64) (bits columnar.Section, ok bool) {
	header := make([]byte, min(bloomBlock, f.size-at))
	if columnar.ReadAt(src, at, header) != nil {
		return bits, false
	}
	t, size, known := compact{b: header}, int64(0), 0
	t.fields(func(id int, kind byte) bool {
		switch {
		case id == 1 && kind == compactInt:
			size = int64(t.int())
		case id <= 4 && kind == compactStruct: // unions, whose first choices are blocks, xxHash and no compression
			t.fields(func(choice int, _ byte) bool {
				if choice == 1 {
					known++
				}
				return false
			})
		default:
			return false
		}
		return true
	})
	from := at + int64(len(header)-len(t.b))
	fits := size > 0 && size%bloomBlock == 0 && size <= f.size-from
	return columnar.Section{From: from, To: from + size}, !t.bad && known == 3 && fits
}

func bloomHash(values arrow.Array, i int) (hash uint64, ok bool) {
	switch a := values.(type) {
	case *array.Int32:
		return xxhash.Sum64(binary.LittleEndian.AppendUint32(nil, uint32(a.Value(i)))), true
	case *array.Int64:
		return xxhash.Sum64(binary.LittleEndian.AppendUint64(nil, uint64(a.Value(i)))), true
	case *array.String: // U+FFFD may stand for other bytes in the file
		return xxhash.Sum64String(a.Value(i)), !strings.ContainsRune(a.Value(i), utf8.RuneError)
	}
	return 0, false
}

func blockHas(block []byte, key uint32) bool {
	salts := [...]uint32{0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31}
	for i, salt := range salts {
		if binary.LittleEndian.Uint32(block[4*i:])>>(key*salt>>27)&1 == 0 {
			return false
		}
	}
	return true
}
