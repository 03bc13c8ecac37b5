package follow

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// world is a folder with a log, a clock, and a follower.
type world struct {
	t     *testing.T
	dir   string
	now   time.Time
	table *Table
	src   *winnowpb.ScanSource
	spec  *winnowpb.Scan
	got   []string // records
	steps []string
}

func newWorld(t *testing.T, location string, properties map[string]string) *world {
	w := &world{t: t, dir: t.TempDir(), now: time.Unix(1.7e9, 0)}
	set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(t.TempDir()))}})
	w.table = New(set, func() time.Time { return w.now }, func(x warning.Warning) { w.steps = append(w.steps, x.String()) })
	t.Cleanup(w.table.Close)
	w.src = &winnowpb.ScanSource{Table: "t", Partitions: []*winnowpb.PartitionDir{{Location: filepath.Join(w.dir, location)}}}
	w.spec = &winnowpb.Scan{Format: "lines", Properties: properties, DataColumns: []*winnowpb.Field{{Name: "line", Type: "string"}}}
	if properties["envelope.format"] != "" {
		w.spec.Format, w.spec.DataColumns[0].Name = "envelope", "message"
	}
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) path(name string) string { return filepath.Join(w.dir, name) }

func (w *world) append(name string, text []byte) {
	f, err := os.OpenFile(w.path(name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
	w.must(err)
	_, err = f.Write(text)
	w.must(errors.Join(err, f.Close()))
	w.now = w.now.Add(time.Millisecond)
	w.must(os.Chtimes(w.path(name), w.now, w.now))
	w.steps = append(w.steps, fmt.Sprint("append ", len(text), " to ", name))
}

func (w *world) list() { w.must(w.table.List(w.t.Context(), w.src, w.spec, splits.DefaultConfig)) }

// poll lets some time pass, and reads what the last listing shows.
func (w *world) poll(after time.Duration) {
	w.now = w.now.Add(after)
	w.must(w.table.Poll(w.t.Context(), func(r *winnowpb.FileRange) error {
		for b := r.Excerpt.Records; len(b) > 0; {
			rec, n := w.table.format.Framing.Next(b, true)
			w.got, b = append(w.got, string(rec)), b[n:]
		}
		return nil
	}))
	w.steps = append(w.steps, fmt.Sprint("poll: ", len(w.got)))
}

func gzipped(text []byte) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.HuffmanOnly) // the level is valid, and a buffer takes all
	z.Write(text)
	z.Close()
	return b.Bytes()
}

// TestScripts runs steps of the form "verb name text". want is the records that have come by then.
func TestScripts(t *testing.T) {
	entries := map[string]string{"record.start": `\d`}
	merged := catalog.MergedMark + catalog.NewWrite("tag", 1, 1).Name + "-0"
	for name, c := range map[string]struct {
		properties map[string]string
		steps      []string
	}{
		"half a line":             {steps: []string{"add a old\nha", "skip", "wait 1h", "want", "add a lf\nne", "want half", "add a xt\r\n", "want next"}},
		"a file without its end":  {steps: []string{"skip", "add a 1\n2", "want 1", "wait 30s", "want", "wait 31s", "want 2", "add a \n3\n", "want 3"}},
		"half a line is rotated":  {steps: []string{"add a old\n", "skip", "add a ha", "want", "move a a.1", "want", "add a.1 lf\nrest", "want half", "wait 6s", "want rest"}},
		"half a line stays":       {steps: []string{"add a old\n", "skip", "add a half", "want", "wait 9s", "move a a.1", "want", "wait 6s", "want half"}},
		"half a line is lost":     {steps: []string{"add a old\n", "skip", "add a half", "want", "empty a", "add a new\n", "want new", "wait 6s", "want half"}},
		"the same line again":     {steps: []string{"add a x\n", "skip", "move a a.1", "add a x\nx\n", "want x|x", "copy a a.0", "empty a", "want", "add a x\nx\nx\n", "want x|x|x"}},
		"a copy is a new file":    {steps: []string{"add a x\n", "skip", "copy a b", "want x"}},
		"a longer version":        {steps: []string{"add a x\n", "skip", "add .a x\ny\n", "move .a a", "want y", "add .a z\n", "move .a a", "want z"}},
		"a first line is copied":  {steps: []string{"skip", "add a ha", "want", "add a lf\n", "copy a a.1", "empty a", "want half", "wait 6s", "want"}},
		"an empty file leaves":    {steps: []string{"add a ", "skip", "move a .a", "want", "add .a x\n", "want x"}},
		"UTF-16":                  {steps: []string{"add a \xff\xfe1\x00\n\x00", "skip", "add a 2\x00\n\x00", "move a a.1", "want 2"}},
		"a compressed file grows": {steps: []string{"gzip a.gz 1\n", "skip", "gzip a.gz 2\n", "want 2", "gzip a.gz 3\n", "want 3"}},
		"compressed when cold": {steps: []string{
			"add a 1\n", "add b 2\n", "skip", "cool", "gzip a.gz 1\n", "want", "gzip b.gz 2\n3\n", "want 3",
		}},
		"merged": {steps: []string{
			"add a 1\n", "skip", "add b 2\n", "want 2",
			"add " + merged + " 1\n2\n", "move a .a", "move b .b", "add c 3\n", "want 3",
		}},
		"merged during a stop": {steps: []string{
			"add b 2\n", "want 2", "wait 1h", "add " + merged + " 1\n2\n", "move b .b", "want 1|2",
		}},
		"merged elsewhere": {steps: []string{"add a 1\n", "want 1", "add " + merged + " 2\n3\n", "want 2|3"}},
		"a copy of a file that was never listed": {steps: []string{
			"add a.log 1\n2\n", "want 1|2",
			"add a-" + merged + ".log 1\n", "add ab-" + merged + ".log 3\n", "move a.log .a", "want 3",
		}},
		"copies of winnow's files": {steps: []string{
			"add part-1 1\n2\n", "want 1|2",
			"add part-" + merged + "-0 1\n", "add part-" + merged + "-1 3\n", "move part-1 .a", "want 3",
		}},
		"holes": {steps: []string{
			"add a \x00\x00\x00\x001\n", "skip", "add a 2\n", "want 2", "gzip a.1.gz \x00\x00\x00\x001\n2\n3\n", "empty a", "want 3",
		}},
		"renamed when complete": {steps: []string{"skip", "add a.tmp x\n", "want x", "add a.tmp y\n", "move a.tmp b", "want y"}},
		"parts of a line": {map[string]string{"envelope.format": "cri"}, []string{
			"add a 1 stdout P a\n", "skip", "add a 2 stdout P b\n3 stderr F x\n", "want 3 stderr F x",
			"add a 4 stdout F c\n5 stdout P d\n", "want 1 stdout P a|2 stdout P b|4 stdout F c",
			"move a a.1", "want", "wait 6s", "want 5 stdout P d",
		}},
		"renamed batches": {map[string]string{"envelope.format": "azure"}, []string{
			`add a {"records":[{"n":1}]}`, "skip", "move a b", "want", `add b {"records":[{"n":2}]}`, `want {"n":2}`,
		}},
		"entries": {entries, []string{
			"add a 0\n", "skip", "add a 1\n a\n", "want", "add a  b\n2\n", "want 1\n a\n b", "wait 1s", "want 2", "add a 3\n", "move a a.1", "want 3",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "", c.properties)
			for _, step := range c.steps {
				verb, rest, _ := strings.Cut(step, " ")
				name, text, _ := strings.Cut(rest, " ")
				switch verb {
				case "add":
					w.append(name, []byte(text))
				case "gzip":
					w.append(name, gzipped([]byte(text)))
				case "move":
					w.must(os.Rename(w.path(name), w.path(text)))
				case "copy":
					b, err := os.ReadFile(w.path(name))
					w.must(err)
					w.append(text, b)
				case "empty":
					w.must(os.Truncate(w.path(name), 0))
				case "skip":
					w.list()
					w.must(w.table.Skip(t.Context()))
				case "cool":
					for _, s := range w.table.hot {
						s.cool()
					}
					w.table.hot = nil
				case "wait":
					d, err := time.ParseDuration(name)
					w.must(err)
					w.now = w.now.Add(d)
				default:
					w.list()
					if w.poll(0); strings.Join(w.got, "|") != rest {
						t.Fatalf("got %q, want %q after\n%s", w.got, rest, strings.Join(w.steps, "\n"))
					}
					w.got = nil
				}
			}
		})
	}
}

// TestRandomRotations lists and reads between any two steps of a writer and a rotator, also with a listing that is out of date.
func TestRandomRotations(t *testing.T) {
	for seed := range scaletest.Count(t, uint64(20)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { followRandomRotations(t, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func followRandomRotations(t *testing.T, r *rand.Rand) {
	w := newWorld(t, []string{"", "app.log", "*.log"}[r.IntN(3)], nil)
	copies, compresses, often, longest := r.IntN(2) == 0, r.IntN(3), r.Float64(), []int{5, 100, 9000}[r.IntN(3)]
	keepsOffset := r.IntN(2) == 0
	var want []string
	started, listed := false, false
	maybe := func() {
		for started && r.Float64() < 0.7*often {
			if listed = !listed; listed {
				w.list()
			} else {
				w.poll(50 * time.Millisecond)
			}
		}
	}
	slowly := func(name string, text []byte) {
		at := r.IntN(len(text) + 1)
		w.append(name, text[:at])
		maybe()
		w.append(name, text[at:])
		maybe()
	}
	write := func(name string) {
		var text []byte
		for range 1 + r.IntN(12) {
			line := fmt.Sprintf("line %06d %s", r.IntN(1e6), strings.Repeat("x", r.IntN(longest)))
			if text = append(text, line+"\n"...); started {
				want = append(want, line)
			}
		}
		slowly(name, text)
	}
	read := func(name string) []byte {
		b, err := os.ReadFile(w.path(name))
		w.must(err)
		return b
	}
	move := func(from, to string) {
		if err := os.Rename(w.path(from), w.path(to)); !errors.Is(err, fs.ErrNotExist) {
			w.must(err)
			w.steps = append(w.steps, "move "+from+" to "+to)
			maybe()
		}
	}
	for rotation := range 6 {
		if write("app.log"); rotation == 2 {
			w.list()
			w.must(w.table.Skip(t.Context()))
			started = true
		}
		write("app.log")
		for n := rotation; n > 0; n-- {
			move(fmt.Sprint("app.log.", n), fmt.Sprint("app.log.", n+1))
			move(fmt.Sprint("app.log.", n, ".gz"), fmt.Sprint("app.log.", n+1, ".gz"))
		}
		if copies {
			slowly("app.log.1", read("app.log"))
			w.must(os.Truncate(w.path("app.log"), 0))
			w.steps = append(w.steps, "truncate")
			if keepsOffset {
				w.must(os.Truncate(w.path("app.log"), int64(len(read("app.log.1")))))
			}
		} else {
			move("app.log", "app.log.1")
			write("app.log.1")
		}
		if name := fmt.Sprint("app.log.", compresses); compresses > 0 && compresses <= rotation+1 {
			slowly(name+".gz", gzipped(read(name)))
			w.must(os.Remove(w.path(name)))
			w.steps = append(w.steps, "remove "+name)
		}
		maybe()
	}
	for range 3 {
		w.list()
		w.poll(time.Minute)
	}
	slices.Sort(want)
	if slices.Sort(w.got); !slices.Equal(w.got, want) {
		t.Errorf("%d records of %s, want %d:\n%s", len(w.got), w.src.Partitions[0].Location, len(want), strings.Join(w.steps, "\n"))
	}
}
