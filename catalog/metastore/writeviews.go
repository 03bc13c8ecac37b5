package metastore

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// Trino recognizes its views by the property prestoFlag together with the comment prestoComment.
const (
	prestoFlag    = "presto_view"
	prestoComment = "Presto View"
)

// invokerFlag is the property of a view in Hive's form that has SECURITY INVOKER.
const invokerFlag = "winnow.view.invoker"

// createView creates a view, or replaces one in a single update, so that readers never miss it.
func (s *Source) createView(ctx context.Context, c catalog.CreateTable) (func(context.Context) error, error) {
	v := withComment(c.Table)
	if c.Replace {
		if err := s.alterTable(ctx, v, func(t *hmspb.Table) error { return s.replaceView(t, v) }); !isNone(err) {
			return nil, err
		}
	}
	db, _ := s.within(v.Database)
	t := &hmspb.Table{
		DbName: db, TableName: v.Name, Owner: &v.Owner, CreateTime: int32(v.Created.Unix()), TableType: string(catalog.View),
	}
	if err := s.replaceView(t, v); err != nil {
		return nil, err
	}
	err := s.service.CreateTable(ctx, t)
	s.changed(v.Database, v.Name)
	switch exists := diag.KindOf(err) == diag.Exists; {
	case isNone(err):
		return nil, diag.Errorf(diag.Unknown, "no database %q", v.Database).WithReason(diag.NoDatabase)
	case exists && c.IfNotExists:
		return nil, nil
	case exists && c.Replace:
		return nil, concurrentChange(v)
	case exists:
		return nil, diag.Errorf(diag.Exists, "%s already exists", v.FullName()).
			WithHint("choose another name, or add IF NOT EXISTS to leave it unchanged")
	}
	return func(ctx context.Context) error {
		return s.dropTable(ctx, catalog.DropTable{Database: v.Database, Name: v.Name, IfExists: true})
	}, err
}

// replaceView makes t define v. As in Hive, t keeps the properties that v does not set.
func (s *Source) replaceView(t *hmspb.Table, v *catalog.Table) error {
	if err := alterable(t, v); err != nil {
		return err
	}
	if t.TableType != string(catalog.View) {
		return diag.Errorf(diag.Exists, "table %s already exists", v.FullName()).
			WithHint("a view cannot replace a table: drop the table first")
	}
	t.Parameters = withChanges(t.Parameters, nil, v.Props)
	if err := s.setQuery(t, v); err != nil {
		return err
	}
	return s.fromTable(t).Damaged
}

// redefineView applies the changes to the query, comments and owner of a view to its stored definition t.
func (s *Source) redefineView(t *hmspb.Table, old, next *catalog.Table) error {
	if !reflect.DeepEqual(old.View, next.View) || !slices.EqualFunc(old.Columns, next.Columns, sameColumn) {
		return s.setQuery(t, next)
	}
	if next.Comment == old.Comment && next.Owner == old.Owner && identical(old.Columns, next.Columns) {
		return nil
	}
	text, isPresto := strings.CutPrefix(t.GetViewOriginalText(), prestoBegin)
	if listsColumns := !isPresto || s.cfg.Glue != ""; listsColumns && t.Sd != nil {
		t.Sd.Cols = withColumns(t.Sd.Cols, old.Columns, next.Columns)
	}
	if !isPresto {
		setOrDelete(t.Parameters, "comment", next.Comment)
		return setSparkSchema(t, old, next)
	}
	var view object
	if err := decodePresto(text, &view); err != nil {
		return err
	}
	if next.Comment != old.Comment {
		setMember(view, "comment", next.Comment)
		t.Parameters["comment"] = prestoComment
	}
	if next.Owner != old.Owner && !next.View.Invoker {
		view["owner"] = next.Owner
	}
	columns, _ := view["columns"].([]any)
	for i, column := range columns[:min(len(columns), len(next.Columns))] {
		if column, ok := column.(object); ok {
			setMember(column, "comment", next.Columns[i].Comment)
		}
	}
	return encodePresto(t, view)
}

// setQuery stores the query, columns and comment of v in t, in the form of the engines that speak its dialect.
func (s *Source) setQuery(t *hmspb.Table, v *catalog.Table) error {
	if len(t.PartitionKeys) > 0 {
		return cannotAlter(v, "it is a partitioned view").WithHint("alter it in Hive")
	}
	maps.DeleteFunc(t.Parameters, func(key, _ string) bool { return describesQuery(key) })
	if t.Sd == nil || t.Sd.SerdeInfo == nil {
		t.Sd = &hmspb.StorageDescriptor{NumBuckets: -1, SerdeInfo: &hmspb.SerDeInfo{Parameters: map[string]string{}}}
	}
	have := fieldsByName(t.Sd.Cols)
	t.Sd.Cols = toColumns(v.Columns)
	for _, c := range t.Sd.Cols {
		if old := have[c.Name]; old != nil {
			c.Unknown = old.Unknown
		}
	}
	if v.View.Dialect == prestoDialect {
		return s.setPrestoQuery(t, v)
	}
	t.ViewOriginalText, t.ViewExpandedText = &v.View.Original, &v.View.Text
	t.Sd.InputFormat = new("org.apache.hadoop.mapred.TextInputFormat") // Hive loads these classes even for a view
	t.Sd.OutputFormat = new("org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat")
	setOrDelete(t.Parameters, "comment", v.Comment)
	if v.View.Invoker {
		t.Parameters[invokerFlag] = "true"
	}
	return nil
}

// describesQuery reports whether an engine uses a property of a view to interpret its query.
func describesQuery(key string) bool {
	prefixes := []string{
		prestoFlag, invokerFlag, sparkSchema, "view.query.out.", "view.catalogAndNamespace.", "view.default.database",
		"view.sqlConfig.", "view.referredTemp", "view.schemaMode",
	}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

func (s *Source) setPrestoQuery(t *hmspb.Table, v *catalog.Table) error {
	view := prestoView{OriginalSQL: v.View.Text, Catalog: "awsdatacatalog", Comment: v.Comment, Invoker: v.View.Invoker}
	view.Schema, _ = s.within(v.View.Database)
	if !view.Invoker { // Trino rejects a view with both
		view.Owner = v.Owner
	}
	for _, c := range v.Columns {
		view.Columns = append(view.Columns, prestoColumn{Name: c.Name, Type: prestoType(c.Type), Comment: c.Comment})
	}
	if s.cfg.Glue == "" {
		view.Catalog = Catalog
		t.Sd.Cols = []*hmspb.FieldSchema{{Name: "dummy", Type: "string"}} // a metastore accepts only Hive's types
	}
	t.Parameters[prestoFlag] = "true"
	t.Parameters["comment"] = prestoComment
	t.ViewExpandedText = new("/* " + prestoComment + " */")
	return encodePresto(t, view)
}

func encodePresto(t *hmspb.Table, view any) error {
	text, err := json.Marshal(view)
	t.ViewOriginalText = new(prestoBegin + base64.StdEncoding.EncodeToString(text) + prestoEnd)
	return err
}

// prestoType is the inverse of Config.ViewType.
func prestoType(t arrow.DataType) string {
	scalar := func(t arrow.DataType) string {
		if t.ID() == arrow.NULL {
			t = datatype.String
		}
		return datatype.TrinoName(t)
	}
	return datatype.TrinoNameFunc(t, scalar, func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` })
}
