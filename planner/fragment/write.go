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
	// TaskOfPartition sends all rows of a dynamic partition to one task, or to several if they turn out to be many.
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
		Concatenate: n.Concatenate, KeepProtection: n.Concatenate, Cut: n.Cut,
	}
	maps.Copy(w.Properties, n.Properties)
	for _, col := range n.Table.Partition[len(n.Table.Partition)-n.Dynamic:] {
		w.PartitionColumns = append(w.PartitionColumns, col.Name)
	}
	if n.Table.Bucketing.Buckets == 1 {
		w.Properties["bucket_count"] = "1"
	}
	if n.Table.Handler != "" {
		w.Handler, w.HandlerProperties, w.Run, w.Replace = n.Table.Handler, HandlerProperties(n.Table), n.Run, n.Replace
	}
	// The tasks of an aggregation follow its input, which says little about the size of its result.
	scattered := in.distribution == hashed && c.cfg.Partitions > mostSmallFiles && returnsGroups(in.root)
	pooled := false
	switch {
	case in.distribution == single:
	case NeedsOneWriter(n) || c.cfg.Writers == RootTask:
		in = c.gather(in, nil)
	case c.cfg.Writers == TaskOfPartition, scattered && n.Dynamic > 0:
		in = c.hash(in, columns(in.fields)[len(in.fields)-n.Dynamic:])
	case scattered:
		in = c.exchange(in, &winnowpb.Output{Kind: winnowpb.Output_HASH, Partitions: 1}, nil, hashed)
		in.distribution, pooled = single, true
	}
	p, node := c.on(in, n.Out)
	node.Op = &winnowpb.Node_Write{Write: w}
	if pooled { // not in the root, so that the coordinator can add writers when it knows the size
		p = c.gather(p, nil)
	}
	return p, nil
}

// mostSmallFiles is the number of tasks up to which each may write a file, however few rows it has.
const mostSmallFiles = 64

func returnsGroups(n *winnowpb.Node) bool {
	for n.GetProject() != nil || n.GetFilter() != nil {
		n = n.Inputs[0]
	}
	return n.GetAggregate() != nil
}

// NeedsOneWriter reports whether one task must write all rows of n. One bucket is one file.
func NeedsOneWriter(n *logical.Write) bool {
	return n.File || n.Table.Handler != "" || n.Table.Bucketing.Buckets == 1
}
