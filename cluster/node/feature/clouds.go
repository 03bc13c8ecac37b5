package feature

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func inCloud(location string) bool { return connectors.ReadOnlyCloud(location) != "" }

func namesCloud(part proto.Message) bool {
	switch part := part.(type) {
	case *winnowpb.ScanSource:
		return slices.ContainsFunc(part.Partitions, func(p *winnowpb.PartitionDir) bool { return inCloud(p.Location) })
	case *winnowpb.HandlerScan:
		return inCloud(part.Properties["location"])
	case *winnowpb.Call:
		if part.Name == "in_file" && len(part.Args) > 1 {
			path := part.Args[1].GetLiteral()
			return path == nil || inCloud(string(path.GetBytes()))
		}
	}
	return false
}

// readsCloud reports whether a split needs Clouds. Symlink tables and table formats can name files in any store.
func readsCloud(split *winnowpb.Split) bool {
	isThere := func(f *winnowpb.DeleteFile) bool { return inCloud(f.Path) }
	anyIsThere := func(d *winnowpb.EqualityDeletes) bool { return slices.ContainsFunc(d.Files, isThere) }
	return slices.ContainsFunc(split.Files, func(f *winnowpb.FileRange) bool {
		return inCloud(f.Path) || slices.ContainsFunc(f.Listed.GetDeletes(), isThere) ||
			slices.ContainsFunc(f.Listed.GetEqualityDeletes(), anyIsThere)
	})
}
