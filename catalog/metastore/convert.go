package metastore

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

func lower(names []string) []string {
	out := slices.Clone(names)
	for i, n := range names {
		out[i] = strings.ToLower(n)
	}
	return out
}

func sortedNames(names []string) []string {
	out := lower(names)
	slices.Sort(out)
	return slices.Compact(out)
}

// fromDatabase converts a metastore database to a catalog.Database, and prepends prefix to its name.
func fromDatabase(prefix string, db *hmspb.Database) *catalog.Database {
	return &catalog.Database{
		Name: prefix + strings.ToLower(db.Name), Catalog: Catalog, Comment: db.GetDescription(),
		Location: fromLocation(db.GetLocationUri()), Props: db.Parameters,
	}
}

// fromLocation converts a metastore location to winnow's form, in which a local location is a plain path.
func fromLocation(l string) string {
	if connectors.Scheme(l) == "file" {
		l = "/" + strings.TrimLeft(l[len("file:"):], "/")
	}
	return strings.TrimSuffix(l, "/")
}

// toLocation is the inverse of fromLocation. It adds the file: scheme to a local path, because other engines would otherwise look for the path in their
// own default file system.
func toLocation(l string) string {
	if strings.HasPrefix(l, "/") {
		return "file:" + l
	}
	return l
}

// valueOf converts a partition value from the metastore to a catalog.Value. The name of the default partition becomes NULL.
func valueOf(text string) catalog.Value {
	if text == datatype.DefaultPartition {
		return catalog.Value{Null: true}
	}
	return catalog.Value{Text: text}
}

func valuesOf(texts []string) []catalog.Value {
	out := make([]catalog.Value, len(texts))
	for i, text := range texts {
		out[i] = valueOf(text)
	}
	return out
}

// fromTable converts the metastore definition of a table or view to a catalog.Table.
//
// If winnow cannot read the table's files, the result records the reason. If the definition cannot be parsed, only the names, the location, the properties
// and the error are set.
func (s *Source) fromTable(t *hmspb.Table) *catalog.Table {
	out := &catalog.Table{
		Database: s.prefix() + strings.ToLower(t.DbName), Catalog: Catalog, Name: strings.ToLower(t.TableName), Kind: catalog.Kind(t.TableType),
		Owner: t.GetOwner(), Created: time.Unix(int64(t.CreateTime), 0), Props: maps.Clone(t.Parameters), Comment: t.Parameters["comment"],
	}
	delete(out.Props, "comment")
	if err := s.fromEntry(out, t); err != nil {
		if out.Kind != catalog.View {
			out.Kind = catalog.External
		}
		return &catalog.Table{
			Database: out.Database, Catalog: Catalog, Name: out.Name, Kind: out.Kind, Location: out.Location,
			Props:   out.Props, // they can name a table format, which DROP must know
			Damaged: diag.Errorf(diag.KindOf(err), "the metastore's definition of %s: %s", out.FullName(), messageOf(err)),
		}
	}
	return out
}

// messageOf returns the text of err without its error code.
func messageOf(err error) string {
	if d := (*diag.Error)(nil); errors.As(err, &d) {
		return d.Msg
	}
	return err.Error()
}

// LakeFormation is the table parameter with which a Service sets catalog.Table.LakeFormation.
const LakeFormation = "winnow:lake_formation"

var errIncomplete = diag.Errorf(diag.Protocol, "it is incomplete")

// fromEntry finds out what kind of entry t is, and demands only the parts that this kind needs.
func (s *Source) fromEntry(out *catalog.Table, t *hmspb.Table) error {
	out.LakeFormation = t.Parameters[LakeFormation] != ""
	delete(out.Props, LakeFormation)
	if out.Kind == catalog.View || strings.HasPrefix(t.GetViewOriginalText(), prestoBegin) {
		out.Kind = catalog.View
		err := s.fromView(out, t)
		out.View.Database = s.prefix() + cmp.Or(out.View.Database, strings.ToLower(t.DbName))
		return err
	}
	if out.Kind != catalog.Managed {
		out.Kind = catalog.External
	}
	sd := cmp.Or(t.Sd, &hmspb.StorageDescriptor{})
	out.Location, out.Format = fromLocation(sd.GetLocation()), fromFormat(sd)
	switch f := tableformat.Of(out); {
	case f.Readable():
		readFlags(out, t)
		fromListed(out, sd)
		return nil
	case sd.SerdeInfo != nil:
		return s.fromStorage(out, t)
	case f != tableformat.Plain:
		out.Refused, out.Foreign = f.Unread(out.FullName()), true
		return nil
	}
	return errIncomplete
}

// fromListed completes a table whose own metadata has its files and columns. Queries use that, and only listings of the
// catalog use the copy in sd, which can be missing or have types that Hive lacks.
func fromListed(out *catalog.Table, sd *hmspb.StorageDescriptor) {
	if file := fromLocation(out.Props[tableformat.MetadataProperty]); out.Location == "" && file != "" {
		out.Location = strings.TrimSuffix(connectors.Parent(file), "/metadata")
	}
	for i := range sd.Cols {
		if column, err := fromColumns(sd.Cols[i : i+1]); err == nil {
			out.Columns = append(out.Columns, column...)
		}
	}
	out.LacksColumns = len(out.Columns) == 0 || len(out.Columns) < len(sd.Cols)
}

// fromStorage completes a table that its storage descriptor defines.
func (s *Source) fromStorage(out *catalog.Table, t *hmspb.Table) (err error) {
	if out.Columns, err = fromColumns(t.Sd.Cols); err != nil {
		return err
	}
	if out.Partition, err = fromColumns(t.PartitionKeys); err != nil {
		return err
	}
	readFlags(out, t)
	out.Bucketing = catalog.Bucketing{Columns: t.Sd.BucketCols, Buckets: int(max(0, t.Sd.NumBuckets))}
	for _, o := range t.Sd.SortCols {
		if o != nil && o.Order == 0 {
			out.Bucketing.Sorted = append(out.Bucketing.Sorted, o.Col+" DESC")
		} else if o != nil {
			out.Bucketing.Sorted = append(out.Bucketing.Sorted, o.Col)
		}
	}
	spark := out.SparkProvider() != ""
	if spark {
		if err := fromSpark(out); err != nil {
			return err
		}
	}
	if f := tableformat.Of(out); f != tableformat.Plain {
		out.Refused, out.Foreign = f.Unread(out.FullName()), true
		return nil
	}
	if handler := t.Parameters["storage_handler"]; handler != "" {
		out.Refused = diag.Errorf(diag.Unsupported, "%s is stored by %s, which winnow does not read", out.FullName(), handler).
			WithHint("query it in Hive")
		return nil
	}
	if out.Location == "" && !out.IsPartitioned() {
		out.Refused = diag.Errorf(diag.Config, "%s has no location in the metastore", out.FullName()).WithHint("set its location in the metastore")
		return nil
	}
	if spark {
		out.Refused = sparkFiles(out)
	}
	if out.Refused == nil {
		out.Refused = s.cfg.Check(out)
	}
	out.Foreign = out.Refused != nil
	return nil
}

func fromColumns(cols []*hmspb.FieldSchema) ([]catalog.Column, error) {
	out := make([]catalog.Column, 0, len(cols))
	for _, c := range cols {
		if c == nil {
			return nil, diag.Errorf(diag.Protocol, "a column is missing")
		}
		typ, err := datatype.ParseStored(c.Type)
		if err != nil {
			return nil, diag.Errorf(diag.KindOf(err), "column %s: %s", c.Name, messageOf(err))
		}
		out = append(out, catalog.Column{Name: strings.ToLower(c.Name), Type: typ, Comment: c.GetComment()})
	}
	return out, nil
}

func fromFormat(sd *hmspb.StorageDescriptor) catalog.Format {
	serde := cmp.Or(sd.SerdeInfo, &hmspb.SerDeInfo{})
	f := catalog.Format{SerDe: serde.SerializationLib, InputFormat: sd.GetInputFormat(), OutputFormat: sd.GetOutputFormat(), Props: map[string]string{}}
	for k, v := range serde.Parameters {
		f.Props[strings.ToLower(k)] = v
	}
	return f
}
