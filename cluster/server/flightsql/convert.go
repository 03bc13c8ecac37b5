package flightsql

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/server/metadata"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// clientSchema converts s to the schema that clients see. If raw is true, columns keep their storage types.
func clientSchema(s *arrow.Schema, raw bool) *arrow.Schema {
	if raw {
		return stdarrow.RawSchema(s)
	}
	return metadata.Schema(s)
}

// clientRecord converts rec to the given schema, which must come from clientSchema. The caller releases the result.
func clientRecord(rec arrow.Record, schema *arrow.Schema, raw bool) arrow.Record {
	if raw {
		return datatype.RelabelRecord(rec, schema)
	}
	return stdarrow.Record(rec, schema)
}

// maxBatch is the size limit of a batch in bytes, because some clients refuse messages above 16 MiB.
const maxBatch = 12 << 20

// splitRecord splits rec into batches that clients accept. A single row is never split. The caller releases the batches.
func splitRecord(rec arrow.Record) []arrow.Record {
	if vec.Size(rec) <= maxBatch || rec.NumRows() < 2 {
		rec.Retain()
		return []arrow.Record{rec}
	}
	half := rec.NumRows() / 2
	first, second := rec.NewSlice(0, half), rec.NewSlice(half, rec.NumRows())
	defer first.Release()
	defer second.Release()
	return append(splitRecord(first), splitRecord(second)...)
}
