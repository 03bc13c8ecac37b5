package fragment

import (
	"maps"

	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Writers says which tasks write the files of a plan whose rows come from several tasks.
type Writers int

const (
	// EveryTask writes the rows that it has.
	EveryTask Writers = iota
	// RootTask receives all rows while they are produced, and encodes them on the idle cores of its process.
	RootTask
	// TaskOfPartition sends all rows of a dynamic partition to one task.
	TaskOfPartition
)

func (c *cutter) write(n *logical.Write) (*stageBuilder, error) {
	in, err := c.cut(n.Input)
	if err != nil {
		return nil, err
	}
	w := &winnowpb.Write{
		Format: n.Format, Properties: map[string]string{}, Columns: catalogFields(n.Table.Columns),
		Staging: n.Staging, Location: n.Location, MaxPartitions: n.MaxPartitions, Name: n.Name, File: n.File,
		Concatenate: n.Concatenate,
	}
	maps.Copy(w.Properties, n.Properties)
	for _, col := range n.Table.Partition[len(n.Table.Partition)-n.Dynamic:] {
		w.PartitionColumns = append(w.PartitionColumns, col.Name)
	}
	if n.Table.Bucketing.Buckets == 1 {
		w.Properties["bucket_count"] = "1"
	}
	if n.Table.Handler != "" {
		w.Handler, w.HandlerProperties, w.Run, w.Replace = n.Table.Handler, handlerProperties(n.Table), n.Run, n.Replace
	}
	switch {
	case in.distribution == single:
	case NeedsOneWriter(n) || c.cfg.Writers == RootTask:
		in = c.gather(in, nil)
	case c.cfg.Writers == TaskOfPartition:
		in = c.hash(in, columns(in.fields)[len(in.fields)-n.Dynamic:])
	}
	p, node := c.on(in, n.Out)
	node.Op = &winnowpb.Node_Write{Write: w}
	return p, nil
}

// NeedsOneWriter reports whether one task must write all rows of n. One bucket is one file.
func NeedsOneWriter(n *logical.Write) bool {
	return n.File || n.Table.Handler != "" || n.Table.Bucketing.Buckets == 1
}
