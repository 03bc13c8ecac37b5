package offload

import (
	"errors"
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/deparse"
	"github.com/winnowdb/winnow/planner/export"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Trino wraps e, a Trino or PrestoSQL server that uses the Hive connector, as an Engine to which queries can be offloaded.
func Trino(e remote.Engine) *Engine {
	name := func(t *catalog.Table) string {
		return ast.StandardName(t.DatabaseThere()) + "." + ast.StandardName(t.Name)
	}
	return &Engine{Engine: e, Target: deparse.Trino, Tables: Tables{
		Name:     name,
		Define:   func(t *catalog.Table) string { return "SHOW CREATE TABLE " + name(t) },
		Describe: func(t *catalog.Table) string { return "DESCRIBE " + name(t) },
		From:     withoutZones,
		Read:     readTrino,
		Shown:    shownByTrino,
		Texts: func(t *catalog.Table) []catalog.Column {
			if t.Catalog != "" { // Trino gets the delimiters from the metastore
				return nil
			}
			return export.TrinoTexts(t)
		},
		File: func(t *catalog.Table) string { return `SELECT "$path" FROM ` + name(t) + " LIMIT 1" }, // of a managed table
		Partitions: func(t *catalog.Table) string {
			return "SELECT * FROM " + ast.StandardName(t.DatabaseThere()) + "." + ast.StandardName(t.Name+"$partitions")
		},
		Sync: func(t *catalog.Table) string {
			return fmt.Sprintf("run this in the remote engine: CALL system.sync_partition_metadata(%s, %s, 'FULL')", ast.StandardText(t.DatabaseThere()), ast.StandardText(t.Name))
		},
	}}
}

// trinoOtherFormats lists the format names that Trino shows for certain metastore tables: those with a SerDe class that winnow never uses in definitions
// exported for Trino (see export.Table). PrestoSQL 350 shows no format for these tables.
var trinoOtherFormats = []string{"", "REGEX", "OPENX_JSON"}

func shownByTrino(t *catalog.Table) {
	if strings.HasSuffix(t.Format.SerDe, ".RegexSerDe") {
		t.Format.SerDe = "delimited"
	}
	for name := range strings.FieldsSeq(`collection.delim colelction.delim mapkey.delim serialization.last.column.takes.rest input.regex
		input.regex.case.insensitive`) {
		delete(t.Props, name)
		delete(t.Format.Props, name)
	}
}

// trinoDefaults lists the Trino table properties that affect how rows are read, with the values that apply if the engine does not show them.
var trinoDefaults = map[string]string{
	"format": "", "partitioned_by": "", "csv_separator": ",", "csv_quote": `"`, "csv_escape": `\`, "textfile_field_separator": "\x01",
	"textfile_field_separator_escape": "", "skip_header_line_count": "0", "skip_footer_line_count": "0", "null_format": `\N`,
}

// timePrecision matches the precision of a timestamp, which comes from a setting of the engine and not from the table.
var timePrecision = lazyregexp.New(`timestamp\(\d+\)`)

// readTrino reads CREATE TABLE name (columns) WITH (properties).
func readTrino(text string) (*Definition, error) {
	w, err := parse.Tokens(dialect.Athena, text)
	if err != nil {
		return nil, err
	}
	columns, rest := group(w)
	with, _ := group(rest)
	if len(columns) == 0 || len(with) == 0 {
		return nil, errors.New("it is not a CREATE TABLE statement")
	}
	d := &Definition{Format: map[string]string{}}
	for _, c := range columns {
		for i, w := range c {
			if i > 1 && strings.EqualFold(w.Text, "comment") {
				c = c[:i]
				break
			}
		}
		line := ""
		for i, w := range c {
			if i == 1 || i > 1 && !strings.Contains("(),", w.Text) && !strings.HasSuffix(line, "(") {
				line += " "
			}
			line += strings.ToLower(w.Text)
		}
		line = timePrecision().ReplaceAllString(line, "timestamp")
		d.Columns = append(d.Columns, line)
	}
	for name, value := range trinoDefaults {
		d.Format[name] = value
	}
	for _, p := range with {
		if len(p) < 3 {
			return nil, errors.New("a property has no value")
		}
		value := ""
		for _, w := range p[2:] {
			value += w.Text
		}
		name := strings.ToLower(p[0].Text)
		if _, decides := trinoDefaults[name]; decides {
			d.Format[name] = value
		} else if name == "external_location" {
			d.Location = value
		}
	}
	if d.Format["format"] != "CSV" { // the others have no such properties, and some versions show them
		for _, name := range []string{"csv_separator", "csv_quote", "csv_escape"} {
			delete(d.Format, name)
		}
	}
	return d, nil
}

// group returns the comma-separated elements of the first parenthesized list, and the tokens that follow the list.
func group(w []parse.Token) (parts [][]parse.Token, rest []parse.Token) {
	depth, from := 0, 0
	for i, x := range w {
		if x.Quoted {
			continue
		}
		switch x.Text {
		case "(", "[":
			if depth++; depth == 1 {
				from = i + 1
			}
		case ")", "]":
			if depth--; depth == 0 {
				return append(parts, w[from:i]), w[i+1:]
			}
		case ",":
			if depth == 1 {
				parts, from = append(parts, w[from:i]), i+1
			}
		}
	}
	return nil, nil
}
