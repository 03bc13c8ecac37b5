package life

import (
	"fmt"
	"slices"
	"strings"
)

// format is a format of files.
type format int

const (
	delimited format = iota
	csv
	jsonLines
	regex
	formats
)

// column is a table column with the types that it can be declared as. The first type is the one that matches its values.
type column struct {
	name  string
	types []string
}

// columnsOf returns the columns in the files of a format.
func columnsOf(f format) []column {
	columns := []column{
		{"ts", []string{"timestamp", "string", "date", "timestamp with local time zone"}},
		{"id", []string{"string", "varchar(4)", "char(8)", "binary"}},
		{"n", []string{"bigint", "int", "tinyint", "double", "decimal(12,2)", "string"}},
		{"status", []string{"int", "smallint", "bigint", "float", "string"}},
		{"f", []string{"double", "float", "decimal(6,1)", "int"}},
		{"price", []string{"decimal(8,2)", "decimal(8,1)", "decimal(30,4)", "decimal(3,2)", "double"}},
		{"ok", []string{"boolean", "string"}},
		{"epoch", []string{"bigint", "int", "double"}},
		{"msg", []string{"string", "varchar(12)"}},
	}
	if f.nests() {
		columns = append(columns,
			column{"req", []string{"struct<host:string,size:int>", "struct<size:int,host:string>", "struct<host:string,size:double,more:int>"}},
			column{"tags", []string{"array<string>", "array<int>"}},
			column{"attrs", []string{"map<string,string>", "map<string,int>"}})
	}
	return columns
}

func (f format) nests() bool { return f == delimited || f == jsonLines }

// table is a table with its files.
type table struct {
	name    string
	format  format
	hourly  bool   // it has partitions dt and hr; else its files are in one folder
	folder  string // of its files
	packed  int    // how many of four files are compressed
	dirt    int    // about one value in so many is dirty; 0: none
	files   []*file
	made    int      // files so far
	columns []column // as declared at present, each with one type
	recipes []recipe // of its recent queries
}

// newTable generates a random table. Consecutive values of variant cycle through all file formats, both on local disk and in S3.
func (g *Generator) newTable(name string, variant uint64) *table {
	t := &table{name: name, format: format(variant % uint64(formats)), hourly: !g.oneIn(3), folder: Root + "/" + name}
	t.packed, t.dirt = pick(g.dice, 0, 2, 4), pick(g.dice, 0, 300, 40, 12)
	if variant%3 == 0 {
		t.folder = Bucket + "/" + name
	}
	for hour := range hours {
		for range pick(g.dice, 0, 1, 1, 1, 1, 2) {
			t.files = append(t.files, g.newFile(t, hour))
		}
	}
	t.files = append(t.files, g.newFile(t, hours-1))
	return t
}

func (t *table) declaration() string {
	var parts []string
	for _, c := range t.columns {
		parts = append(parts, c.name+" "+c.types[0])
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

func (g *Generator) recreate() Step {
	t := g.table
	t.columns = columnsOf(t.format)
	partitions := ""
	if t.hourly {
		partitions = " partitioned by (dt string, hr int)"
	}
	rowFormat := [formats]string{
		delimited: `row format delimited fields terminated by '\t' collection items terminated by ',' map keys terminated by '='`,
		csv:       `row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde' with serdeproperties ('typed'='true')`,
		jsonLines: `row format serde '` + pick(g.dice, "org.apache.hive.hcatalog.data.JsonSerDe", "org.openx.data.jsonserde.JsonSerDe") + `'`,
		regex:     `row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe' with serdeproperties ('input.regex'='` + linePattern + `')`,
	}[t.format]
	properties := ""
	if t.format == csv {
		properties = " tblproperties ('skip.header.line.count'='1')"
	}
	return execute("drop table if exists %s; create external table %[1]s %s%s %s location '%s'%s", t.name, t.declaration(), partitions, rowFormat, t.folder, properties)
}

// linePattern is the regular expression that parses the lines of files in the regex format.
const linePattern = `<(.*?)> ([^ ]*) ([^ ]*) ([^ ]*) ([^ ]*) ([^ ]*) ([^ ]*) ([^ ]*) "(.*)"`

func execute(text string, args ...any) Step {
	return Step{Action: Execute, Text: fmt.Sprintf(text, args...)}
}

func (g *Generator) replaceColumns() Step {
	return execute("alter table %s replace columns %s", g.table.name, g.table.declaration())
}

func (t *table) column(name string) *column {
	return &t.columns[slices.IndexFunc(t.columns, func(c column) bool { return c.name == name })]
}

// changeType returns a step that changes the type of a column. It prefers a column that a recent query has read.
func (g *Generator) changeType() Step {
	t, recent := g.table, g.query().SQL
	c := pick(g.dice, columnsOf(t.format)...)
	for tries := 0; tries < 5 && !strings.Contains(recent, " "+c.name+" "); tries++ {
		c = pick(g.dice, columnsOf(t.format)...)
	}
	to := pick(g.dice, c.types...)
	t.column(c.name).types = []string{to}
	return execute("alter table %s change column %s %[2]s %s", t.name, c.name, to)
}

func (g *Generator) swapNames() Step {
	pair := pick(g.dice, [2]string{"n", "status"}, [2]string{"id", "msg"}, [2]string{"n", "epoch"}, [2]string{"f", "price"})
	a, b := g.table.column(pair[0]), g.table.column(pair[1])
	a.name, b.name = b.name, a.name
	return g.replaceColumns()
}

func (g *Generator) moveColumn() Step {
	t := g.table
	i := 1 + g.IntN(len(t.columns)-1)
	t.columns[i-1], t.columns[i] = t.columns[i], t.columns[i-1]
	return g.replaceColumns()
}

// property is a property of a table or its SerDe.
type property struct {
	serde  bool
	key    string
	values []string
	usual  string // if set, the other values hide most rows, so this one is soon set again
}

func (g *Generator) setProperty() Step {
	t := g.table
	all := []property{
		{key: "skip.header.line.count", values: []string{"0", "1", "2"}},
		{key: "skip.footer.line.count", values: []string{"0", "1"}},
		{key: "skip.blank.lines", values: []string{"true", "false"}},
		{key: "comment.prefix", values: []string{"#", "2024-03-31 01"}},
		{key: "max_line_bytes", values: []string{"110", "240"}, usual: "1000000"},
		{key: "on_bad_file", values: []string{"skip", "salvage"}},
		{key: "strict", values: []string{"true"}, usual: "false"},
		{key: "winnow.cache", values: []string{"false"}, usual: "true"},
		{serde: true, key: "serialization.encoding", values: []string{"ISO-8859-1", "UTF-8"}},
		{serde: true, key: "timestamp.formats", values: []string{"dd.MM.yyyy HH:mm", "millis"}},
	}
	if t.hourly {
		all = append(all, property{key: "winnow.time.column", values: []string{"ts", "ts", "epoch"}}, property{key: "winnow.time.column", values: []string{"ts"}},
			property{key: "winnow.time.zone", values: []string{"UTC", "Europe/Berlin"}})
	}
	own := [formats][]property{
		delimited: {
			{serde: true, key: "field.delim", values: []string{" "}, usual: `\t`},
			{serde: true, key: "serialization.null.format", values: []string{"200", "", `\\N`}},
			{serde: true, key: "serialization.last.column.takes.rest", values: []string{"true", "false"}},
			{serde: true, key: "collection.delim", values: []string{",", "="}},
			{serde: true, key: "escape.delim", values: []string{`\\`, "r"}},
		},
		csv: {
			{serde: true, key: "separatorChar", values: []string{" "}, usual: ","},
			{serde: true, key: "quoteChar", values: []string{`"`, "r"}},
			{serde: true, key: "typed", values: []string{"true", "spark", "false"}},
		},
		jsonLines: {
			{serde: true, key: "mapping.n", values: []string{"status", "n"}},
			{serde: true, key: "mapping.id", values: []string{"msg", "id"}},
		},
		regex: {
			{serde: true, key: "input.regex", values: []string{linePattern, strings.Replace(linePattern, "> (", "> r?(", 1), strings.Replace(linePattern, `"(.*)"`, `"([a-z ]*)"`, 1)}},
			{serde: true, key: "input.regex.case.insensitive", values: []string{"true", "false"}},
		},
	}[t.format]
	p := pick(g.dice, slices.Concat(all, own, own)...)
	set := func(value string) Step {
		which := "tblproperties"
		if p.serde {
			which = "serdeproperties"
		}
		s := execute("alter table %s set %s ('%s'='%s')", t.name, which, p.key, value)
		s.Kind = "set property"
		return s
	}
	if p.usual != "" {
		g.follow(5, set(p.usual))
	}
	return set(pick(g.dice, p.values...))
}

// setLocation points the table at another table's files for the next few queries.
func (g *Generator) setLocation() Step {
	set := func(folder string) Step {
		s := execute("alter table %s set location '%s'", g.table.name, folder)
		s.Kind = "set location"
		return s
	}
	g.follow(4, set(g.table.folder))
	return set(pick(g.dice, g.tables...).folder)
}

func (g *Generator) insert() Step { return g.writeRows("into") }

func (g *Generator) overwrite() Step { return g.writeRows("overwrite") }

// writeRows copies some rows of the table to one of its partitions.
func (g *Generator) writeRows(mode string) Step {
	t := g.table
	var names []string
	for _, c := range t.columns {
		names = append(names, c.name)
	}
	partition, keep := "", "n % 2 = 0"
	if t.hourly {
		partition, keep = " partition "+partitionOf(g.IntN(hours)), "n % 7 = 0"
	}
	return execute("set winnow.force.overwrite=true; set hive.exec.compress.output=%t; insert %s table %s%s select %s from %[3]s where %[6]s",
		g.oneIn(2), mode, t.name, partition, strings.Join(names, ", "), keep)
}

func partitionOf(hour int) string {
	return fmt.Sprintf("(dt='%s', hr=%d)", timeOf(hour).Format("2006-01-02"), timeOf(hour).Hour())
}

func (g *Generator) analyze() Step {
	partition := ""
	if g.table.hourly && g.oneIn(4) {
		partition = " partition " + partitionOf(g.IntN(hours))
	}
	return execute("analyze table %s%s compute statistics for columns %s", g.table.name, partition,
		pick(g.dice, "", "msg", "`$raw`", "msg, id, `$raw`", "ts, n, status, f, price"))
}
