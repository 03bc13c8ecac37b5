package fragmentstore

import (
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// An output is cached if its size is at most 1/outputPart of the text that it summarizes. A larger one saves too
	// little work for the space that it takes.
	outputPart = 16
	// No output beyond this size is cached.
	largestOutput = 64 << 20
	// Plain local files are read so fast that the first query over them caches only outputs up to 1/firstOutputPart of
	// the input, or smallOutput bytes.
	firstOutputPart = 1024
	smallOutput     = 4 << 10
	// The requests for remote files are worth an output of this size, however little text they have.
	remoteOutput = 64 << 10
	// compressionRatio is assumed for a file whose name shows no compression, such as a columnar one.
	compressionRatio = 16
	// The size of a smaller batch may be mostly overhead, which would make the decision depend on the partitions.
	tinyBatch = 4 << 10
)

// IsWorthCaching reports whether f, the output for split, should be cached.
func (f *Fragment) IsWorthCaching(split *winnowpb.Split) bool {
	if f.Stats.FilesGrown > 0 { // its key names the listed versions
		return false
	}
	// Damage that a table tolerates shows only as a warning. The cause may have been a broken connection.
	if len(f.Stats.WarningList().WithCode(warning.DamagedFile, warning.Unclassified)) > 0 {
		return false
	}
	bytes, limit := f.Bytes(), most(split, max(f.Stats.BytesDecoded, storedBytes(split)))
	if hasTinyBatches := bytes < tinyBatch*int64(len(f.Batches)); bytes > limit && hasTinyBatches {
		all := f.concat()
		defer all.Release()
		bytes = vec.Size(all)
	}
	return bytes <= limit
}

// Ceiling returns, before a split is read, the size beyond which its output is unlikely to be worth caching.
func Ceiling(split *winnowpb.Split) int64 {
	if textfile.HasCompressedName(split.Files[0].Path) {
		return largestOutput
	}
	return most(split, storedBytes(split)*compressionRatio)
}

// most returns the largest output that is cached for a split with that many bytes of text.
func most(split *winnowpb.Split, text int64) int64 {
	most := min(text/outputPart, largestOutput)
	if IsFirstLocalRead(split) {
		most = min(most, max(text/firstOutputPart, smallOutput))
	}
	if scheme := connectors.Scheme(split.Files[0].Path); scheme != "" && scheme != "file" {
		most = max(most, remoteOutput)
	}
	return most
}

// IsFirstLocalRead reports whether split has plain local files, whose columns no earlier query has read.
func IsFirstLocalRead(split *winnowpb.Split) bool {
	return scan.IsPlainLocal(split.Files[0]) && !split.Caching.GetAgain()
}

func storedBytes(split *winnowpb.Split) (n int64) {
	for _, f := range split.Files {
		n += f.Length
	}
	return n
}
