package systables

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// InformationSchema is the name of the standard SQL metadata database.
const InformationSchema = "information_schema"

// standardTables returns the tables of InformationSchema that describe the catalog.
func standardTables() []definition {
	const names = "table_catalog table_schema table_name "
	return []definition{
		{"schemata", "catalog_name schema_name schema_owner", perSchema(func(out *batcher, in schema) {
			out.add(in.catalog, in.name, "")
		})},
		{"tables", names + "table_type view_definition", perTable((*scan).addTable)},
		{"views", names + "table_type view_definition", perTable((*scan).addView)},
		{"columns", names + `column_name data_type is_nullable column_comment comment extra_info column_default
			ordinal_position:int`, perTable((*scan).addColumns)},
		{"table_privileges", "grantor grantor_type grantee grantee_type " + names +
			"privilege_type is_grantable with_hierarchy", (*scan).openPrivileges},
	}
}

func (s *scan) addTable(out *batcher, t listed) {
	kind := "BASE TABLE"
	if t.Kind == catalog.View {
		kind = "VIEW"
	}
	out.add(t.in.catalog, t.in.name, t.Name, kind, redact.SQL(t.View.Text))
}

func (s *scan) addView(out *batcher, t listed) {
	if t.Kind == catalog.View {
		s.addTable(out, t)
	}
}

func (s *scan) addColumns(out *batcher, t listed) {
	typeName := s.typeNames(t.Table)
	for i, c := range t.AllColumns() {
		comment := s.comment(c.Comment)
		out.add(t.in.catalog, t.in.name, t.Name, c.Name, typeName(c.Type), "YES", comment, comment, extraInfo(t.Table, i),
			nil, int32(i+1))
	}
}

// comment returns the value of a column of comments. Trino's clients expect NULL if there is none.
func (s *scan) comment(text string) any {
	if text == "" && s.ForTrino {
		return nil
	}
	return redact.Text(text)
}

// typeNames returns the function that names the types of a table in the dialect of the session.
func (r Reader) typeNames(of *catalog.Table) func(arrow.DataType) string {
	if dialect.Of(r.Values.Settings).Literals { // as Trino's clients expect
		digits := bind.ShownDigits(of, r.Values.Settings)
		return func(t arrow.DataType) string { return datatype.TrinoName(datatype.WithDefaultDigits(t, digits)) }
	}
	return datatype.Name
}

func extraInfo(t *catalog.Table, column int) string {
	if column >= len(t.Columns) {
		return "partition key"
	}
	return ""
}

func (s *scan) openPrivileges(ctx context.Context) (supplied.Batches, error) {
	if s.who == nil {
		return noRows(s, ctx)
	}
	return atOnce((*scan).addPrivileges)(s, ctx)
}

// addPrivileges adds the grants on whole tables and views that SHOW GRANT would show to the user.
func (s *scan) addPrivileges(ctx context.Context, out *batcher) error {
	tables, err := s.tables(ctx)
	for _, t := range tables {
		for _, g := range s.who.Grants(t.Table) {
			if len(g.Columns) > 0 || !s.who.SeesGrant(g, s.who.Owns(t.Table)) {
				continue
			}
			kind, grantable := "USER", "NO"
			if g.To.Role {
				kind = "ROLE"
			}
			if g.Option {
				grantable = "YES"
			}
			out.add(g.By, "USER", g.To.Name, kind, t.in.catalog, t.in.name, t.Name, g.Right, grantable, "NO")
		}
	}
	return err
}
