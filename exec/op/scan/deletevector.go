package scan

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// deletionVector is the deleted positions of one data file, by their upper 32 bits.
type deletionVector struct {
	parts map[uint32]*roaring.Bitmap
	bytes int64
}

// Memory implements sized.
func (v *deletionVector) Memory() int64 { return v.bytes }

// mark implements positionDeletes.
func (v *deletionVector) mark(_ string, rows *deletedRows) {
	for upper := rows.first >> 32; upper <= rows.end>>32; upper++ {
		part, base := v.parts[uint32(upper)], upper<<32
		if part == nil {
			continue
		}
		lower := part.Iterator()
		lower.AdvanceIfNeeded(uint32(max(0, rows.first-base)))
		for lower.HasNext() && base+int64(lower.PeekNext()) < rows.end {
			rows.add(base + int64(lower.Next()))
		}
	}
}

// readVector reads one blob of a Puffin file. The metadata of the table locates it, so the footer is not needed.
func (p *columnarScan) readVector(ctx context.Context, file *winnowpb.DeleteFile) (*deletionVector, error) {
	if err := p.memory.Need("delete file", 2*file.VectorSize); err != nil {
		return nil, err
	}
	src, err := p.deleteInput(ctx, file)
	if err != nil {
		return nil, err
	}
	defer p.closeInput(src)
	blob := make([]byte, file.VectorSize)
	if err := columnar.ReadAt(src, file.VectorOffset, blob); err != nil {
		return nil, err
	}
	v, err := parseVector(blob, file.Rows)
	if err != nil {
		return nil, columnar.Damaged(file.Path, "the deletion vector at byte %d is damaged: %v", file.VectorOffset, err)
	}
	return v, nil
}

// bitmapOf returns the bitmap in a blob, which has a length and a magic number before it, and a checksum after it.
func bitmapOf(blob []byte) ([]byte, error) {
	const word, magic = 4, "\xd1\xd3\x39\x64"
	if len(blob) < 2*word || int(binary.BigEndian.Uint32(blob)) != len(blob)-2*word {
		return nil, errors.New("its length is not the one that the table's metadata states")
	}
	body, checksum := blob[word:len(blob)-word], blob[len(blob)-word:]
	bitmap, hasMagic := bytes.CutPrefix(body, []byte(magic))
	if !hasMagic || crc32.ChecksumIEEE(body) != binary.BigEndian.Uint32(checksum) {
		return nil, errors.New("its magic number or its checksum is wrong")
	}
	return bitmap, nil
}

func parseVector(blob []byte, rows int64) (*deletionVector, error) {
	bitmap, err := bitmapOf(blob)
	if err != nil {
		return nil, err
	}
	r := bytes.NewReader(bitmap)
	var parts, found uint64
	if err := binary.Read(r, binary.LittleEndian, &parts); err != nil {
		return nil, err
	}
	v := &deletionVector{parts: map[uint32]*roaring.Bitmap{}, bytes: entryOverhead + int64(len(blob))}
	for range parts { // one by one, so that a wrong number allocates nothing
		var upper uint32
		if err := binary.Read(r, binary.LittleEndian, &upper); err != nil {
			return nil, err
		}
		v.parts[upper] = roaring.New()
		if _, err := v.parts[upper].ReadFrom(r); err != nil {
			return nil, err
		}
	}
	for _, part := range v.parts {
		found += part.GetCardinality()
	}
	if found != uint64(rows) {
		return nil, fmt.Errorf("it has %d positions, but the table's metadata states %d", found, rows)
	}
	return v, nil
}
