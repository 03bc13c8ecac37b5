package serde

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// randomJSON returns a value with few different keys, in the spellings that decoders treat specially.
func randomJSON(r *rand.Rand, depth int) string {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	blank := func() string { return pick("", "", "", "", " ", "\t ") }
	var parts []string
	switch kind := r.IntN(2 + 2*depth); {
	case kind < 2 && depth < 4:
		keys := []string{"a", "b", "k", "a_rather_long_name", "b_rather_long_name", "x.y"}
		for _, i := range r.Perm(len(keys))[:r.IntN(5)] {
			key := pick(keys[i], keys[i], strings.ToUpper(keys[i]))
			if r.IntN(100) == 0 {
				key = pick("a", "\u212a", `\u0061`, `\"a`, "É", "")
			}
			parts = append(parts, blank()+`"`+key+`"`+blank()+":"+blank()+randomJSON(r, depth+1)+blank())
		}
		return "{" + strings.Join(parts, ",") + "}"
	case kind == 2 && depth < 4:
		for range r.IntN(4) {
			parts = append(parts, blank()+randomJSON(r, depth+r.IntN(2))+blank())
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	text := `"` + strings.Repeat(pick("Some text ", `\"q\"`, `\/`, `\\u`, `\u00e9`, `\r\n`, "}]"), r.IntN(9)) + `"`
	return pick(text, text, text, "12", "1.50", "1e2", "01", "true", "null")
}

func TestJSONChunkOfRandomRecords(t *testing.T) {
	columns := []string{"a string", "b array<struct<a:string,b:int,k:array<string>>>", "k map<string,string>",
		"a_rather_long_name struct<a:string,k:map<string,int>>"}
	needs := [][]int{{0}, {1}, {3, 2}}
	all := prepare(t, formTable{"json", nil, columns, needs}, formTable{"openx", nil, columns, needs},
		formTable{"json", map[string]string{"winnow.exact": "true"}, columns, needs},
		formTable{"openx", map[string]string{"case.insensitive": "false"}, columns, needs})
	// Chunks do not count the unknown keys in the arrays of rejected records.
	all = slices.DeleteFunc(all, func(f *forms) bool { return strings.Contains(f.name, "exact") && f.need.Where != nil })
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		text := randomJSON(r, 0) + "\n" + randomJSON(r, 0)
		if at := r.IntN(3 * len(text)); at < len(text) {
			text = text[:at] + string(`{}[],:"\ `[r.IntN(9)]) + text[at+r.IntN(2):]
		}
		all[r.IntN(len(all))].same(t, []byte(text+"\n"))
	}
}

// Few fields of the items of an array are found by their colons, also among repeated keys and deeper ones of that name.
func TestJSONChunkOfRandomItems(t *testing.T) {
	columns := []string{"l array<struct<a:string,b:array<struct<a:int,k:string>>,a_rather_long_name:struct<b:string>>>"}
	all := prepare(t, formTable{"json", nil, columns, nil}, formTable{"openx", nil, columns, nil},
		formTable{"openx", map[string]string{"case.insensitive": "false"}, columns, nil},
		formTable{"json", map[string]string{"winnow.exact": "true", property.Stated.Key: "l"}, columns, nil})
	for _, f := range all {
		if chunks, ok := f.chunks.(*jsonChunk); ok {
			for _, shape := range chunks.records.items {
				chunks.records.locate(shape)
			}
		}
	}
	r := rand.New(rand.NewPCG(3, 4))
	for range scaletest.Count(t, 1000) {
		items := randomJSON(r, 0) + "," + randomJSON(r, 1) + `, {"b":[` + randomJSON(r, 0) + "]}," + randomJSON(r, 0)
		if r.IntN(3) == 0 {
			items = strings.ReplaceAll(items, `"k"`, `"a"`)
		}
		all[r.IntN(len(all))].same(t, []byte(`{"a":1,"l":[`+items+`],"b":2}`+"\n"))
	}
}

func TestJSONLocatesFieldsOnlyInWideItems(t *testing.T) {
	for item, want := range map[string]bool{`{"a":1}`: false, `{"x":0,"a":1}`: false, `{"x":0,"a":1,"y":2}`: true} {
		f := prepare(t, formTable{"json", nil, []string{"l array<struct<a:int>>"}, nil})[0]
		f.same(t, []byte(strings.Repeat(`{"l":[`+item+"]}\n", pieceBytes/8)))
		if got := f.chunks.(*jsonChunk).records.items[0].byName != nil; got != want {
			t.Errorf("%s: located is %t", item, got)
		}
	}
}

func TestJSONMapKeepsLastOfManyKeys(t *testing.T) {
	var entries string
	for i := range 40 {
		entries += `"` + strings.Repeat("k", i) + `":1,`
	}
	table, _ := tableOf(t, "json", nil, "m map<string,int>")
	got := firstRow(t, table, allColumns(1), `{"m":{"x":1,"x":2,`+entries+`"x":3}}`)
	if want := "{" + entries + `"x":3}`; got[0] != want {
		t.Errorf("got %s, want %s", got[0], want)
	}
}

// A long chunk is decoded in turns by tokens and by records.
func TestJSONChunkWalks(t *testing.T) {
	for _, f := range prepare(t, formTable{"json", nil, []string{"id int", "tags array<string>"}, nil}) {
		for _, line := range []string{`{"id":1,"tags":["a","b"]}`, tweet} {
			f.chunks.(*jsonChunk).tokenized = piecesBetweenTrials - 1
			f.same(t, []byte(strings.Repeat(line+"\r\n", 3*pieceBytes/len(line))))
		}
	}
}

func TestJSONLeavesOutMembers(t *testing.T) {
	const record = `{"s":{"x":1,"A":{"b":[1, 2],"c":3}},"t":{"m":{"x":1,"a.b":2}},"l":[{"a":1,"b":2}]}`
	table, _ := tableOf(t, "openx", nil, "s string", "t struct<m:map<string,int>>", "l array<struct<a:int,b:int>>")
	need := Need{Columns: []int{0, 1, 2}, Fields: [][]string{{"a.b", "z"}, {"m.a%2Eb"}, {"b"}}}
	got := firstRow(t, table, need, record)
	if want := []string{`{"a":{"b":[1,2]}}`, `{"m":{"a.b":2}}`, `[{"a":null,"b":2}]`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func firstRow(t *testing.T, table *Table, need Need, record string) (row []string) {
	d, err := table.NewDecoder(need)
	if err != nil {
		t.Fatal(err)
	}
	out := table.NewColumns(need)
	if err := d.(ChunkDecoder).DecodeChunk([]byte(record+"\n"), out); err != nil {
		t.Fatal(err)
	}
	for _, a := range out.Finish() {
		row = append(row, datatype.Text(a, 0))
	}
	return row
}

// The wanted members of the items of an array in a string are the same, whether they are located or walked to.
func TestJSONCopiesLocatedItems(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for _, format := range []string{"json", "openx"} {
		for _, step := range []string{datatype.ItemStep, datatype.IndexStep} {
			table, _ := tableOf(t, format, map[string]string{"winnow.exact": "true"}, "s string")
			need := Need{Columns: []int{0}, Fields: [][]string{{"l." + step + ".a", "l." + step + ".b.k", "l." + step + ".k." + step + ".a"}}}
			var rows [2][]string
			var text []byte
			for range 500 {
				items := randomJSON(r, 0) + "," + randomJSON(r, 1) + `, {"k":[` + randomJSON(r, 0) + "]}," + randomJSON(r, 0)
				text = append(text, `{"s":{"a":1,"l":[`+strings.ReplaceAll(items, "01", "1")+`],"b":2}}`+"\n"...)
			}
			for located := range rows {
				for line := range bytes.Lines(text) {
					d, err := table.NewDecoder(need)
					if err != nil {
						t.Fatal(err)
					}
					chunks, out := d.(*jsonChunk), table.NewColumns(need)
					for i := 0; located == 1 && i < len(chunks.records.items); i++ {
						chunks.records.locate(chunks.records.items[i])
					}
					if err := chunks.DecodeChunk(line, out); err != nil || len(chunks.records.items) == 0 {
						t.Fatal(err, chunks.records.items)
					}
					rows[located] = append(rows[located], datatype.Text(out.Finish()[0], 0))
				}
			}
			for i, want := range rows[0] {
				if got := rows[1][i]; got != want {
					t.Fatalf("%s, %s: got\n%s, want\n%s", format, step, got, want)
				}
			}
		}
	}
}
