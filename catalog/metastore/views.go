package metastore

import (
	"encoding/base64"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// Presto and Trino store the definition of a view as Base64-encoded JSON inside an SQL comment.
const (
	prestoBegin = "/* Presto View: "
	prestoEnd   = " */"
)

// prestoView is the JSON definition of a Presto or Trino view.
type prestoView struct {
	OriginalSQL string         `json:"originalSql"`
	Catalog     string         `json:"catalog"`
	Schema      string         `json:"schema"`
	Invoker     bool           `json:"runAsInvoker"`
	Owner       string         `json:"owner,omitempty"`
	Comment     string         `json:"comment,omitempty"`
	Columns     []prestoColumn `json:"columns"`
}

type prestoColumn struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Comment string `json:"comment,omitempty"`
}

// prestoDialect is the dialect of the query in a prestoView.
const prestoDialect = "athena"

// fromView reads the query and the columns of a view from its metastore definition t, and stores them in out. The query's default database is named as
// in the metastore, without the catalog prefix; "" means the database of the view.
func (s *Source) fromView(out *catalog.Table, t *hmspb.Table) (err error) {
	out.View = catalog.ViewDef{Original: t.GetViewOriginalText(), Text: t.GetViewExpandedText(), Level: compat.Default}
	if text, ok := strings.CutPrefix(out.View.Original, prestoBegin); ok {
		return s.fromPresto(out, text)
	}
	out.View.Invoker = out.Props[invokerFlag] == "true"
	if out.View.Text == "" {
		out.View.Text = out.View.Original
	}
	if out.View.Text == "" {
		return diag.Errorf(diag.Protocol, "the view has no query")
	}
	if t.Sd == nil { // only that has the names of its columns
		return errIncomplete
	}
	if out.Columns, err = fromColumns(t.Sd.Cols); err != nil {
		return err
	}
	if out.Partition, err = fromColumns(t.PartitionKeys); err != nil {
		return err
	}
	return sparkView(out)
}

// sparkView adds the information that Spark stores in a view's properties. Unlike Hive, Spark stores the query as it was typed. The query may therefore
// contain *, and names that depend on the current database at the time the view was created.
func sparkView(out *catalog.Table) error {
	db := out.Props["view.default.database"] // before Spark 3
	if current := numbered(out.Props, "view.catalogAndNamespace.part."); len(current) == 2 {
		out.View.Catalog, db = strings.ToLower(current[0]), current[1]
	}
	out.View.Database = strings.ToLower(db)
	out.View.Outputs = lower(numbered(out.Props, "view.query.out.col."))
	return sparkColumns(out)
}

// decodePresto decodes the text that follows prestoBegin.
func decodePresto(text string, into any) error {
	b, err := base64.StdEncoding.DecodeString(strings.TrimSuffix(text, prestoEnd))
	if err == nil {
		err = decode(string(b), into)
	}
	if err != nil {
		return diag.Errorf(diag.Protocol, "its text is not a valid Presto or Trino view: %w", err)
	}
	return nil
}

func (s *Source) fromPresto(out *catalog.Table, text string) error {
	var v prestoView
	if err := decodePresto(text, &v); err != nil {
		return err
	}
	if out.Comment == prestoComment || v.Comment != "" {
		out.Comment = v.Comment
	}
	out.View = catalog.ViewDef{Original: v.OriginalSQL, Text: v.OriginalSQL, Database: strings.ToLower(v.Schema), Dialect: prestoDialect, Level: compat.Default,
		Catalog: strings.ToLower(v.Catalog), Invoker: v.Invoker}
	for _, c := range v.Columns {
		typ, err := s.cfg.ViewType(c.Type)
		if err != nil {
			return diag.Errorf(diag.KindOf(err), "column %s: %s", c.Name, messageOf(err))
		}
		out.Columns = append(out.Columns, catalog.Column{Name: strings.ToLower(c.Name), Type: typ, Comment: c.Comment})
	}
	return nil
}
