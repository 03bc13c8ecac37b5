package enginetest_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// sale is a row of the model. In a file, its fields have this order.
type sale struct {
	id   int
	shop string
	n    int
	day  string
	text []string // the fields as they are printed, if they are not those above
}

// keepWords notes the fields of a line that is read by path. There a word makes its column a string, and is shown.
func (v *sale) keepWords(line string) {
	if fields := strings.Split(strings.TrimSpace(line), ","); len(fields) == 4 {
		v.text = fields
	}
}

// saleFormat is a way to store sales.
type saleFormat struct {
	name, clause string // without a clause, the files are read by path
	header, line string
}

var saleFormats = []saleFormat{
	{"tsv", `row format delimited fields terminated by '\t'`, "", "%s\t%s\t%s\t%s\n"},
	{"csv", "row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde' with serdeproperties ('typed'='true')",
		"", "%s,\"%s\",%s,%s\n"},
	{"txt", "row format serde 'org.apache.hadoop.hive.serde2.MultiDelimitSerDe' with serdeproperties ('field.delim'='::')",
		"", "%s::%s::%s::%s\n"},
	{"json", "stored as jsonfile", "", `{"id":%s,"shop":"%s","n":%s,"day":"%s"}` + "\n"},
	{"log", `row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe'
		with serdeproperties ('input.regex'='(\\S+) <(\\S+)> (\\S+) (\\S+)')`, "", "%s <%s> %s %s\n"},
	{"csv", "", "id,shop,n,day\n", "%s,%s,%s,%s\n"},
}

// harm damages the fields of a record, its line, or a compressed file. Damage that leaves valid data, such as another
// digit, cannot be noticed and is not done.
type harm struct {
	name   string
	fields func(f []string)
	line   func(r *rand.Rand, line string) string
	packed func(r *rand.Rand, b []byte) []byte
}

var harms = []harm{
	{name: "word", fields: func(f []string) { f[2] = "timeout" }},
	{name: "overflow", fields: func(f []string) { f[2] = "3000000000" }},
	{name: "fraction", fields: func(f []string) { f[2] = "1006.7" }},
	{name: "no such day", fields: func(f []string) { f[3] = "2024-02-30" }},
	{name: "text after a day", fields: func(f []string) { f[3] = "2031-01-07junk" }},
	{name: "not UTF-8", fields: func(f []string) { f[1] += "\xe9" }},
	{name: "cut line", line: func(r *rand.Rand, l string) string {
		kept := 1 + r.IntN(len(l)-5)
		if leavesValidNull := kept == len(l)-len("2024-03-10\n"); leavesValidNull {
			kept--
		}
		return l[:kept] + "\n"
	}},
	{name: "lost line end", line: func(_ *rand.Rand, l string) string { return l[:len(l)-1] }},
	{name: "other text", line: func(*rand.Rand, string) string { return "Segmentation fault\n" }},
	{name: "lost block", line: func(*rand.Rand, string) string { return strings.Repeat("\x00", 1024) + "\n" }},
	{name: "cut file", packed: func(r *rand.Rand, b []byte) []byte { return b[:r.IntN(len(b))] }},
	{name: "empty file", packed: func(*rand.Rand, []byte) []byte { return nil }},
	{name: "flipped bit", packed: func(r *rand.Rand, b []byte) []byte {
		b[r.IntN(len(b))] ^= 1 << r.IntN(8)
		return b
	}},
}

// TestDamageIsReported checks that a result equals that of the undamaged rows, or has a warning, or is an error.
func TestDamageIsReported(t *testing.T) {
	dir := filepath.ToSlash(t.TempDir())
	conn, outcomes := enginetest.Connect(t, dir), map[string]int{}
	for seed := range scaletest.AtLeast(t, 30) {
		for _, damaged := range []bool{false, true} {
			s := &saleTable{T: t, conn: conn, r: rand.New(rand.NewPCG(uint64(seed), 54))}
			name := fmt.Sprintf("t%d_%t", seed, damaged)
			s.create(dir, name, damaged)
			s.check(outcomes)
			enginetest.SortedRows(t, conn, "drop table if exists "+name)
		}
	}
	t.Log(outcomes)
	if len(outcomes) != 4 {
		t.Errorf("not every outcome occurred: %v", outcomes)
	}
}

type saleTable struct {
	*testing.T
	conn   *coord.Conn
	r      *rand.Rand
	format saleFormat
	harm   harm // without a name, there is no damage
	from   string
	sales  []sale
}

func (s *saleTable) create(dir, name string, damaged bool) {
	s.format = saleFormats[s.r.IntN(len(saleFormats))]
	byPath, possible := s.format.clause == "", harms
	if byPath { // nothing declares the types and the encoding, so that other values are not damage
		possible = slices.DeleteFunc(slices.Clone(harms), func(h harm) bool { return h.fields != nil && h.name != "word" })
	}
	if h := possible[s.r.IntN(len(possible))]; damaged {
		s.harm = h
	}
	files := 1 + s.r.IntN(4)
	victim := s.r.IntN(files)
	for i := range files {
		h := harm{}
		if i == victim {
			h = s.harm
		}
		enginetest.Write(s, dir, s.file(fmt.Sprintf("%s/part%d.%s", name, i, s.format.name), h))
	}
	onBadFile := []string{"error", "skip", "salvage"}[s.r.IntN(3)]
	enginetest.SortedRows(s, s.conn, "set winnow.on_bad_file="+onBadFile)
	s.from = "'" + dir + "/" + name + "'"
	if !byPath {
		const create = "create temporary external table %s (id int, shop string, n int, day date) %s location %s"
		enginetest.SortedRows(s, s.conn, fmt.Sprintf(create, name, s.format.clause, s.from))
		s.from = name
	}
}

func (s *saleTable) file(name string, h harm) txtar.File {
	rows := []int{30, 300, 4000}[s.r.IntN(3)]
	text, victim := []byte(s.format.header), s.r.IntN(rows)
	for i := range rows {
		v := sale{
			id: len(s.sales) + 1, shop: fmt.Sprint("shop", s.r.IntN(3)), n: s.r.IntN(500),
			day: fmt.Sprint("2024-03-", 10+s.r.IntN(20)),
		}
		if i == victim {
			v.n += 500 // so that the damage can make the statistics of its file miss a condition
		}
		f := []string{strconv.Itoa(v.id), v.shop, strconv.Itoa(v.n), v.day}
		if i == victim && h.fields != nil {
			h.fields(f)
		}
		line := fmt.Sprintf(s.format.line, f[0], f[1], f[2], f[3])
		if i == victim && h.line != nil {
			line = h.line(s.r, line)
		}
		if byPath := s.format.clause == ""; byPath && i == victim {
			v.keepWords(line)
		}
		s.sales = append(s.sales, v)
		text = append(text, line...)
	}
	if h.packed == nil && s.r.IntN(2) == 0 {
		return txtar.File{Name: name, Data: text}
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(text)
	if err = errors.Join(err, z.Close()); err != nil {
		s.Fatal(err)
	}
	text = packed.Bytes()
	if h.packed != nil {
		text = h.packed(s.r, text)
	}
	return txtar.File{Name: name + ".gz", Data: text}
}

// answers returns queries and their results on the undamaged rows.
func (s *saleTable) answers() [][2]string {
	var all, large, byShop strings.Builder
	sum, ids, last, top, shops := 0, 0, "", 0, map[string]int{}
	for _, v := range s.sales {
		if v.text != nil {
			fmt.Fprintln(&all, strings.Join(v.text, " | "))
		} else {
			fmt.Fprintf(&all, "%d | %s | %d | %s\n", v.id, v.shop, v.n, v.day)
		}
		if sortsLast := slices.Contains(v.text, "timeout"); !sortsLast {
			top = max(top, v.n)
		}
		if v.n >= 500 {
			fmt.Fprintln(&large, v.id)
		}
		sum, ids, last = sum+v.n, ids+v.id, max(last, v.day)
		shops[v.shop]++
	}
	for shop, n := range shops {
		fmt.Fprintf(&byShop, "%s | %d\n", shop, n)
	}
	return [][2]string{
		{"select id, shop, n, day from %s", all.String()},
		{"select sum(n) from %s", fmt.Sprintln(sum)},
		{"select sum(id) from %s", fmt.Sprintln(ids)},
		{"select max(day), count(day) from %s", fmt.Sprintln(last, "|", len(s.sales))},
		{"select id from %s where n >= 500", large.String()},
		{"select id from %s where n > 499", large.String()},
		{"select n from %s order by n desc nulls last limit 1", fmt.Sprintln(top)},
		{"select shop, count(*) from %s group by shop", byShop.String()},
	}
}

// check runs random queries, with repetitions, so that the caches answer some of them.
func (s *saleTable) check(outcomes map[string]int) {
	answers := s.answers()
	for range 8 {
		a := answers[s.r.IntN(len(answers))]
		sql := fmt.Sprintf(a[0], s.from)
		rows, sum, err := enginetest.Rows(s.conn, sql)
		warnings := sum.Stats.WarningList().Grouped()
		equal, damaged := err == nil && enginetest.Sort(rows) == enginetest.Sort(a[1]), s.harm.name != ""
		switch {
		case !damaged && equal && len(warnings) == 0:
			outcomes["clean"]++
		case damaged && equal:
			outcomes["equal"]++
		case damaged && warnings.AffectsResult():
			outcomes["warned"]++
		case damaged && err != nil && diag.KindOf(err) != diag.Internal:
			outcomes["failed"]++
		default:
			s.Errorf("%s, %q: %s: %.40q, want %.40q; %v, %v", s.format.name, s.harm.name, sql, rows, a[1], warnings, err)
		}
	}
}
