package iceberg

import (
	"fmt"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// pathFieldID is the ID of the column of a position delete file that names the data file.
const pathFieldID = 2147483546

// deleteFile is a file of position deletes.
type deleteFile struct {
	*winnowpb.DeleteFile
	scope          scope
	sequence       int64
	least, largest string // bounds of the paths in it; "": not known
}

// scope is the one data file to which deletes refer, or else their partition.
type scope struct{ file, partition string }

func deleteFileOf(e *entry, path string) deleteFile {
	f := &e.File
	d := deleteFile{
		DeleteFile: &winnowpb.DeleteFile{Path: path, Size: f.Size, Format: f.Format, Rows: f.Rows, Commit: e.commit()},
		sequence:   e.sequence(), least: string(f.Lower.of(pathFieldID)), largest: string(f.Upper.of(pathFieldID)),
	}
	switch {
	case f.Referenced != "":
		d.scope.file = f.Referenced
	case d.least != "" && d.least == d.largest:
		d.scope.file = d.least
	default:
		d.scope.partition = e.partitionKey()
	}
	return d
}

// partitionKey is equal for the files of a partition. It may be for others too, because each delete names its file.
func (e *entry) partitionKey() string { return fmt.Sprint(e.manifest.Spec, e.tuple) }

// deleteIndex holds the position deletes of a snapshot.
type deleteIndex map[scope][]deleteFile

// of returns the delete files that apply to a data file. A commit can delete rows that it adds, but no later ones.
func (index deleteIndex) of(e *entry) (files []*winnowpb.DeleteFile) {
	if len(index) == 0 {
		return nil
	}
	path := e.File.Path
	for _, s := range []scope{{file: path}, {partition: e.partitionKey()}} {
		for _, d := range index[s] {
			inBounds := d.least <= path && (d.largest == "" || path <= d.largest)
			if inBounds && e.sequence() <= d.sequence {
				files = append(files, d.DeleteFile)
			}
		}
	}
	return files
}
