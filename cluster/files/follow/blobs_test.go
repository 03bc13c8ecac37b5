package follow

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors/stores/azure"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/connectors/stores/objectstore/cloudtest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TestAppendBlobs follows more blobs than are read at the start, in rounds that take a while.
func TestAppendBlobs(t *testing.T) {
	const blobs = mostHotRemote + 2
	server, w := cloudtest.Start(t), newWorld(t, "", nil)
	var requests atomic.Int64
	server.Before(func(http.ResponseWriter, *http.Request) bool {
		requests.Add(1)
		return false
	})
	w.table.now = func() time.Time { return w.now.Add(time.Duration(requests.Load()) * time.Second) }
	w.table.set.Stores["az"] = azure.New(objectstore.Config{}, sys.Host(""))
	w.src.Partitions[0].Location = "az://b/t"
	grow := func(text string) {
		for i := range blobs {
			server.Append(fmt.Sprintf("t/%c", 'a'+i), strings.ReplaceAll(text, "old", fmt.Sprint("old", i)))
		}
		w.list()
	}
	grow("old\n")
	w.must(w.table.Skip(t.Context()))
	for _, step := range []struct{ text, want string }{{"ha", ""}, {"lf\n", "half"}, {"{}", "{}"}, {"\nlast", ""}} {
		w.got = nil
		grow(step.text)
		w.poll(time.Second)
		if !slices.Equal(w.got, slices.Repeat(strings.Fields(step.want), blobs)) {
			t.Fatalf("after %q: got %q", step.text, w.got)
		}
	}
	w.list()
	w.poll(lineQuiet)
	if !slices.Equal(w.got, slices.Repeat([]string{"last"}, blobs)) {
		t.Errorf("at the end: got %q", w.got)
	}
}

// TestBatches runs steps of the form "verb text" on one file, in Azure and in a folder. want is the events that have come
// by then, followed by "!" for a warning.
func TestBatches(t *testing.T) {
	const a, b, c = `{"n":1}`, `{"n":2}`, `{"n":3}`
	put := func(events ...string) string { return `put {"records":[` + strings.Join(events, ",") + `]}` }
	want := func(events ...string) string { return "want " + strings.Join(events, "|") }
	indented := strings.NewReplacer("[", "[\n", "]", "\n]\n").Replace
	for name, steps := range map[string][]string{
		"grows":             {put(a), "skip", want(), put(a, b), want(b), put(a, b, c, c), want(c, c), want()},
		"is new":            {"skip", put(), want(), put(a), want(a), put(a, b), want(b)},
		"is written again":  {put(a), "skip", put(a), want()},
		"ends with newline": {put(a) + "\n", "skip", put(a, b) + "\n", want(b)},
		"is indented":       {indented(put(a)), "skip", indented(put(a, b)), want(b)},
		"is replaced":       {put(a), "skip", put(b, c), want(b, c, "!"), put(c), want(c, "!"), put(c, a), want(a)},
		"has other events":  {put(a), "skip", put(b), want(b, "!")},
		"gets a second line": {
			put(a) + "\n", "skip", put(a) + "\n" + put(b)[4:] + "\n", want(b),
		},
		"is cut": {
			put(a), "skip", `put {"records":[` + a + "," + b + `,{"n`, want(b, "(the end of a batch of events is missing)"),
			put(a, b, c), want(c),
		},
		"grows before it is read": {put(a), "list", put(a, b), "start", put(a, b, c), "old " + a + "|" + b, want(c)},
	} {
		for _, place := range []string{"Azure", "folder"} {
			t.Run(name+" in "+place, func(t *testing.T) { followBatches(t, place == "Azure", steps) })
		}
	}
}

func followBatches(t *testing.T, inAzure bool, steps []string) {
	w := newWorld(t, "", map[string]string{"envelope.format": "azure"})
	var shown warning.List
	w.table.warn = func(given warning.Warning) {
		if !slices.Contains(shown, given) { // TAIL shows equal warnings once
			shown, w.steps = append(shown, given), append(w.steps, "!")
		}
	}
	put := func(text string) {
		w.must(os.WriteFile(w.path("a"), nil, 0o666))
		w.append("a", []byte(text))
	}
	if inAzure {
		server := cloudtest.Start(t)
		w.table.set.Stores["az"] = azure.New(objectstore.Config{}, sys.Host(""))
		w.src.Partitions[0].Location = "az://b/t"
		put = func(text string) { server.Put("t/a", cloudtest.Object{Data: []byte(text)}) }
	}
	for i, step := range steps {
		verb, text, _ := strings.Cut(step, " ")
		w.got, w.steps = nil, nil
		switch verb {
		case "put":
			put(text)
			continue
		case "list":
			w.list()
		case "skip":
			w.list()
			fallthrough
		case "start":
			w.must(w.table.Skip(t.Context()))
		case "old":
			_, err := w.table.Old(t.Context(), func(r *winnowpb.FileRange) error {
				w.got = append(w.got, strings.Fields(string(r.Excerpt.Records))...)
				return nil
			}, func() bool { return false })
			w.must(err)
		case "want":
			for range 2 {
				w.list()
				w.poll(rotatedQuiet)
			}
		}
		if slices.Contains(w.steps, "!") {
			w.got = append(w.got, "!")
		}
		if got := strings.Join(w.got, "|"); got != text {
			t.Fatalf("step %d: got %q, want %q", i, got, text)
		}
	}
}

func TestBatchesFollowedAsLinesWarn(t *testing.T) {
	w := newWorld(t, "", nil)
	w.list()
	w.must(w.table.Skip(t.Context()))
	w.append("a", []byte(`{"records":[{"time":"2024-05-01T10:00:00Z","resourceId":"r"}]}`))
	w.list()
	w.poll(rotatedQuiet)
	if got := strings.Join(w.steps, "\n"); !strings.Contains(got, "events may repeat") {
		t.Errorf("no warning in %q", got)
	}
}

// TestManyBatches has more current blobs than are usually read at the start, and more than are read at most.
func TestManyBatches(t *testing.T) {
	server, w := cloudtest.Start(t), newWorld(t, "", map[string]string{"envelope.format": "azure"})
	w.table.set.Stores["az"] = azure.New(objectstore.Config{}, sys.Host(""))
	w.src.Partitions[0].Location, server.PageSize = "az://b/t", 1000
	put := func(records string) {
		for i := range mostHot + 1 {
			server.Put(fmt.Sprint("t/", i), cloudtest.Object{Data: []byte(`{"records":[` + records + `]}`)})
		}
		w.list()
	}
	put("{}")
	w.must(w.table.Skip(t.Context()))
	put("{},{}")
	w.poll(time.Second)
	if len(w.got) != mostHot+2 || len(w.steps) != 2 || !strings.Contains(w.steps[0], "t/0 was written again") {
		t.Errorf("got %d events after %q", len(w.got), w.steps)
	}
}
