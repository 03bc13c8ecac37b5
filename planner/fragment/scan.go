package fragment

import (
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// scan plans a scan. Files are read in splits; a storage handler is read by a single task.
func (c *cutter) scan(n *logical.Scan) (*stageBuilder, error) {
	if n.Job != nil {
		return c.fileJob(n)
	}
	if n.Table.Handler != "" {
		return c.handlerScan(n)
	}
	fields := n.Fields()
	filters, err := c.toProtos(n.Filters, logical.SchemaOf(fields))
	if err != nil {
		return nil, err
	}
	s := &winnowpb.Scan{
		ScanId: n.ID, Format: n.Table.Format.Reader(), Properties: n.Table.Properties(), Table: n.Table.FullName(),
		DataColumns: catalogFields(n.Table.Columns), PartitionColumns: catalogFields(n.Table.Partition),
		Filters: filters, Limit: n.Limit, Strict: n.Strict, Guessed: n.Table.Guessed, Named: n.Table.Named,
		ForDelete: n.ForDelete,
	}
	s.Format = serde.TaskFormat(s.Format, s.Properties)
	if copied := copiedColumns(n); copied != "" {
		s.Properties[property.Copied] = copied
	}
	if n.Table.Version != nil {
		n.Table.Version.Prepare(s)
	}
	if n.Table.ByPath {
		s.Path = redact.Text(n.Table.Location)
	}
	for _, col := range n.Columns {
		s.Columns = append(s.Columns, &winnowpb.ScanColumn{
			Source: winnowpb.ScanColumn_Source(col.Source), Index: uint32(col.Index), Path: col.Path,
		})
	}
	if err := c.addTimes(n, s); err != nil {
		return nil, err
	}
	node := c.node(fields)
	node.Op = &winnowpb.Node_Scan{Scan: s}
	p := &stageBuilder{root: node, fields: fields, distribution: splits, scans: []*winnowpb.ScanSource{Source(n)}}
	for _, id := range n.ColocateBy {
		p.partitioning = append(p.partitioning, []uint32{id})
	}
	if n.Sample != nil && n.Sample.Bytes == 0 { // the sample is taken when the splits are made
		return c.sample(p, n.Sample)
	}
	return p, nil
}

// copiedColumns returns the value of property.Copied, or "" if n need not look for keys without a column.
func copiedColumns(n *logical.Scan) string {
	t := n.Table
	isDeclared := !t.Guessed && !t.ByPath
	if len(n.Copied) == 0 || !isDeclared || !serde.ReadsJSON(t.Format.Reader()) {
		return ""
	}
	var indexes []string
	for i, c := range t.Columns {
		if slices.Contains(n.Copied, c.Name) {
			indexes = append(indexes, strconv.Itoa(i))
		}
	}
	return strings.Join(indexes, ",")
}

// Source returns the partitions of n as a message.
func Source(n *logical.Scan) *winnowpb.ScanSource {
	src := &winnowpb.ScanSource{
		ScanId: n.ID, Table: n.Table.FullName(), Splittable: true,
		Recursive: n.Recursive, Links: n.Table.Format.Links(),
	}
	if n.Sample != nil {
		src.SampleBytes = n.Sample.Bytes
	}
	if n.Pruned == nil {
		return src
	}
	src.PartitionsTotal = uint64(max(0, n.Pruned.Total))
	values := map[catalog.Value]*winnowpb.PartitionValue{} // most values are shared by many partitions
	src.Partitions = slices.Grow(src.Partitions, len(n.Pruned.Partitions))
	for _, part := range n.Pruned.Partitions {
		dir := &winnowpb.PartitionDir{Location: part.Location, Name: part.Name, Group: uint32(part.Group)}
		dir.Values = slices.Grow(dir.Values, len(part.Values))
		for _, v := range part.Values {
			value := values[v]
			if value == nil {
				value = &winnowpb.PartitionValue{Text: v.Text, Null: v.Null}
				values[v] = value
			}
			dir.Values = append(dir.Values, value)
		}
		src.Partitions = append(src.Partitions, dir)
	}
	return src
}

func (c *cutter) handlerScan(n *logical.Scan) (*stageBuilder, error) {
	fields := n.Fields()
	node := c.node(fields)
	h := &winnowpb.HandlerScan{Handler: n.Table.Handler, Properties: HandlerProperties(n.Table)}
	for _, col := range n.Columns {
		h.Columns = append(h.Columns, uint32(col.Index))
	}
	node.Op = &winnowpb.Node_HandlerScan{HandlerScan: h}
	return c.filtered(&stageBuilder{root: node, fields: fields, distribution: single}, n.Filters)
}

func (c *cutter) fileJob(n *logical.Scan) (*stageBuilder, error) {
	t, src := n.Job.Files.Table, Source(n.Job.Files)
	src.ScanId = n.ID
	files := c.node(nil)
	files.Op = &winnowpb.Node_Scan{Scan: &winnowpb.Scan{
		ScanId: n.ID, Format: t.Format.Reader(), Properties: t.Properties(), Table: t.FullName(), ForJob: true,
		DataColumns: catalogFields(t.Columns), PartitionColumns: catalogFields(t.Partition),
	}}
	job := &winnowpb.FileJob{Kind: n.Job.Kind, CopyPrefix: n.Job.CopyPrefix}
	for _, col := range n.Columns {
		job.Columns = append(job.Columns, uint32(col.Index))
	}
	p, node := c.on(&stageBuilder{root: files, distribution: splits, scans: []*winnowpb.ScanSource{src}}, n.Fields())
	node.Op = &winnowpb.Node_FileJob{FileJob: job}
	return c.filtered(p, n.Filters)
}

// filtered adds a filter to p, if there are conditions.
func (c *cutter) filtered(p *stageBuilder, conds []expr.Expr) (*stageBuilder, error) {
	cond, err := and(conds)
	if err != nil || cond == nil {
		return p, err
	}
	e, err := c.toProto(cond, p.columns())
	if err != nil {
		return nil, err
	}
	p, node := c.on(p, p.fields)
	node.Op = &winnowpb.Node_Filter{Filter: &winnowpb.Filter{Predicate: e}}
	return p, nil
}

// HandlerProperties returns the properties of t for its storage handler, with the location and the columns added. The columns are in Hive's form: names
// separated by commas, types by colons.
func HandlerProperties(t *catalog.Table) map[string]string {
	out := t.Properties()
	out["location"] = t.Location
	var names, types []string
	for _, col := range t.Columns {
		names = append(names, col.Name)
		types = append(types, datatype.Name(col.Type))
	}
	out["columns"], out["columns.types"] = strings.Join(names, ","), strings.Join(types, ":")
	return out
}

func catalogFields(cols []catalog.Column) []*winnowpb.Field {
	out := make([]*winnowpb.Field, len(cols))
	for i, col := range cols {
		out[i] = &winnowpb.Field{Name: col.Name, Type: datatype.Name(col.Type)}
	}
	return out
}
