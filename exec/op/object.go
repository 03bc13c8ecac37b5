package op

import (
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// ObjectOf returns the listed version of the file of a range.
func ObjectOf(f *winnowpb.FileRange) connectors.Object {
	return connectors.Object{Path: f.Path, Size: f.Size, ETag: f.Etag, ModTime: time.Unix(0, f.ModTimeUnixNanos)}
}
