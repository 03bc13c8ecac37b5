package fragmentcache

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/arrowipc"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// The output of a task is stored as these blocks:
//
//	counters  a Stats message
//	layout    for each batch its partition and its number of rows, 4 bytes each
//	rows      the rows of all batches, as Arrow streams
//
// The batches are concatenated because a task often has a few rows for each of many partitions, and each stream has a fixed cost.
const layoutBytes = 8

// Batch is a part of the output of a task.
type Batch struct {
	Partition uint32
	Rows      arrow.Record
}

// toBlocks encodes the output of a task.
func toBlocks(batches []Batch, stats *winnowpb.Stats) ([][]byte, error) {
	counters, err := proto.Marshal(stats)
	if err != nil {
		return nil, err
	}
	var layout []byte
	var records []arrow.Record
	for _, b := range batches {
		if n := b.Rows.NumRows(); n > 0 {
			layout = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(layout, b.Partition), uint32(n))
			records = append(records, b.Rows)
		}
	}
	blocks := [][]byte{counters, layout}
	if len(records) == 0 {
		return blocks, nil
	}
	all := vec.ConcatRecords(memory.DefaultAllocator, records)
	defer all.Release()
	err = wire.Encode(all, 0, func(m *winnowpb.Batch) error {
		blocks = append(blocks, m.Ipc)
		return nil
	})
	return blocks, err
}

// fromBlocks is the inverse of toBlocks. The caller releases the batches, also after an error.
func fromBlocks(blocks *diskcache.Blocks) (batches []Batch, stats *winnowpb.Stats, err error) {
	stats = &winnowpb.Stats{}
	if err := readMessage(blocks, stats); err != nil {
		return nil, nil, err
	}
	layout, err := blocks.Next()
	if err != nil || len(layout) == 0 {
		return nil, stats, err
	}
	layout = append([]byte(nil), layout...) // the next block takes its place
	all, err := readRows(blocks)
	if err != nil {
		return nil, nil, err
	}
	defer all.Release()
	for from := int64(0); len(layout) >= layoutBytes; layout = layout[layoutBytes:] {
		to := from + int64(binary.LittleEndian.Uint32(layout[4:]))
		if to > all.NumRows() {
			return batches, nil, diskcache.ErrDamaged
		}
		batches, from = append(batches, Batch{binary.LittleEndian.Uint32(layout), all.NewSlice(from, to)}), to
	}
	return batches, stats, nil
}

// readRows returns the rows of the remaining blocks, of which there is at least one.
func readRows(blocks *diskcache.Blocks) (arrow.Record, error) {
	var records []arrow.Record
	for {
		stream, err := blocks.Next()
		if errors.Is(err, io.EOF) && len(records) > 0 {
			return vec.ConcatRecords(memory.DefaultAllocator, records), nil
		}
		if err != nil {
			return nil, err
		}
		rec, err := arrowipc.ReadRecord(stream)
		if err != nil {
			return nil, err
		}
		defer rec.Release()
		records = append(records, rec)
	}
}

func readMessage(blocks *diskcache.Blocks, m proto.Message) error {
	data, err := blocks.Next()
	if err != nil {
		return err
	}
	return proto.Unmarshal(data, m)
}
