package model

import (
	"fmt"
	"slices"
	"strings"
)

var (
	// awkwardTexts are unusual strings that every format can store.
	awkwardTexts = []string{"", " ", "a,b", "tab\there", "it's", `"quoted"`, "ORC", "PAR1", "NULL", "größe 語", "semi;colon", "p=x/y"}
	// harshTexts are strings that need escapes in text files.
	harshTexts = []string{`\N`, "a\x01b", `back\slash`, "two\nlines", "return\r"}
)

func literal(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", `\'`, "\n", `\n`, "\r", `\r`, "\t", `\t`, "\x01", `\001`).Replace(text) + "'"
}

// holds returns the required outcome of storing rows in the format f. In plain text, a string with a line break is rejected, and the other strings in
// harshTexts are altered with a warning.
func (f format) holds(rows []row) (v verdict) {
	for _, r := range rows {
		if f == plainText && slices.Contains(harshTexts, r.text) {
			v = max(v, fails, when(!strings.ContainsAny(r.text, "\n\r"), unspecified))
		}
	}
	return v
}

// name returns the name of f in SQL.
func (f format) name() string {
	if f == columnar {
		return "parquet"
	}
	return "textfile"
}

func (f format) clause() string { return " stored as " + f.name() }

// newRows generates random rows with unique ids.
func (d *draft) newRows(texts []string) []row {
	rows := make([]row, 1+d.rnd.IntN(3))
	for i := range rows {
		d.ids++
		rows[i] = row{d.ids, pick(d, texts...), d.rnd.IntN(partitionCount)}
	}
	return rows
}

// source is a query that supplies the rows for a write. Its columns are id, s and p.
type source struct {
	values []row  // if it reads no table
	table  string // "": none
	shape  shape
	shift  int  // is added to the ids of the table
	even   bool // it leaves out odd ids
}

// idRange is an upper bound on the number of new rows in a history.
const idRange = 10000

func (d *draft) source() source {
	src := source{even: d.oneIn(6)}
	if d.oneIn(3) {
		if name, t := d.table(anyTable); name != "" {
			d.ids++
			src.table, src.shape, src.shift = name, t.shape, d.ids*idRange
			return src
		}
	}
	texts := awkwardTexts
	if d.oneIn(4) {
		texts = harshTexts
	}
	src.values = d.newRows(texts)
	return src
}

// from returns the FROM clause.
func (src source) from() string {
	where := ""
	if src.even {
		where = " where id % 2 = 0"
	}
	if src.table != "" {
		text, p := "s", "p"
		if src.shape.renamed {
			text = "note"
		}
		if !src.shape.partitioned {
			p = literal(partitionValues[:1])
		}
		return fmt.Sprintf("from (select cast(id + %d as int) as id, %s as s, %s as p from %s%s) v", src.shift, text, p, Qualified(src.table), where)
	}
	var values []string
	for _, r := range src.values {
		values = append(values, fmt.Sprintf("(%d, %s, '%c')", r.id, literal(r.text), partitionValues[r.p]))
	}
	return fmt.Sprintf("from (select * from (values %s) w (id, s, p)%s) v", strings.Join(values, ", "), where)
}

// read returns the rows of src.
func (e *effect) read(src source) (rows []row, v verdict) {
	rows = slices.Clone(src.values)
	if src.table != "" {
		t, ok := e.tables[src.table]
		if !ok || !e.may(t, selecting) || e.stranded(t) || t.renamed != src.shape.renamed {
			return nil, fails
		}
		rows, e.divided = e.rows(src.table, t), true
		v = max(when(len(rows) == 0, mayFail), when(t.partitioned != src.shape.partitioned, unspecified)) // its folder may be missing
	}
	rows = slices.DeleteFunc(rows, func(r row) bool { return src.even && r.id%2 != 0 })
	for i := range rows {
		rows[i].id += src.shift
	}
	return rows, v
}

func rowsOf(rows []row, p int) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.p != p })
}

// add records that the step writes a file with the given rows to folder.
func (e *effect) add(folder string, f format, rows []row) {
	e.written = append(e.written, folder)
	files := slices.Clip(e.files(folder))
	if len(rows) > 0 {
		files = append(files, file{
			rows: rows, format: f, tag: e.tag, write: e.number, exporter: e.exporter, output: e.output, divided: e.divided,
		})
		e.known[e.number] = true
	}
	e.setFiles(folder, files)
}

// addAgain is like add for the rows of a file that is loaded or moved. A copy from a DELETE can keep its protection.
func (e *effect) addAgain(folder string, as format, f file) {
	e.add(folder, as, f.rows)
	files := e.files(folder)
	added := &files[len(files)-1]
	added.divided, added.protection = f.divided, min(f.protection, mayFail)
}

// ofEarlierRun reports whether another warehouse wrote f for the same output.
func (s scope) ofEarlierRun(f file, output string) bool {
	return f.tag != s.tag && f.output != "" && f.output == output
}

// clear removes the files of a folder that is being overwritten. The argument owned says whether the table owns the folder. In a folder that the table
// does not own, files written by another catalog or program can be removed only if force is set.
func (e *effect) clear(folder string, owned, force bool) (v verdict) {
	for _, f := range e.files(folder) {
		v = max(v, e.replaces(f, folder, owned, force))
	}
	if e.reading { // the files stay for a while, and an older catalog would read them
		e.moveFiles()
	}
	e.setFiles(folder, nil)
	return v
}

// replaces returns the required outcome of removing the file f from folder. See clear for the other arguments.
func (e *effect) replaces(f file, folder string, owned, force bool) verdict {
	if force {
		return succeeds
	}
	exported := e.exporter != "" || f.exporter != "" // no privileges protect exports, so users may be kept to their own
	v := when(exported && e.user != Admin && f.exporter != e.user, mayFail)
	v = max(v, when(e.derived && !inWarehouse(folder), mayFail)) // a managed table of the original may have had the folder
	return max(v, when(!owned, e.protection(f)))
}

// protection returns the required outcome of replacing f without force, in a folder that the table does not own.
func (e *effect) protection(f file) verdict {
	foreign := f.tag != e.tag && !e.known[f.write] && !e.ofEarlierRun(f, e.output)
	return max(f.protection, when(foreign, fails), when(f.tag != e.tag || e.unknown(f), mayFail))
}
