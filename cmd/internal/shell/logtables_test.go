package shell

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestGrepOrdersTimesThatABriefSampleMisses(t *testing.T) {
	const usual = `{"ts":"2024-05-01T11:00:00Z","msg":"a request was served without any trouble"}` + "\n"
	const match = `{"ts":"2024-05-01T11:00:00Z","msg":"timeout"}` + "\n"
	for field, isEarlier := range map[string]bool{
		`"time":"2024-05-01T10:00:00Z"`: true, `"ts":1714557600`: true, `"n":1`: false,
	} {
		odd := "{" + field + `,"msg":"timeout"}` + "\n"
		want := match + odd
		if isEarlier {
			want = odd + match
		}
		text := strings.Repeat(usual, 500) + odd + match + strings.Repeat(usual, 30000)
		if got := grepFile(t, "a.json", text, "timeout"); got != want {
			t.Errorf("%s: got %q, want %q", field, got, want)
		}
	}
}

func TestGrepCountsWhatItPrints(t *testing.T) {
	for usual, odd := range map[string]string{
		`{"ts":"2024-05-01T11:00:00Z","msg":"a request was served without any trouble"}`:         "# restarted\n",
		`ts=2024-05-01T11:00:00Z level=info msg="a request was served without any trouble"`:      "\n",
		`10.0.0.1 - - [01/May/2024:11:00:00 +0000] "GET /request HTTP/1.1" 200 5 "-" "curl/8.5"`: "\n",
	} {
		other := strings.Replace(usual, "request", "reply", 1) + "\n"
		text := strings.Repeat(usual+"\n", 5000) + odd + other + strings.Repeat(usual+"\n", 25000)
		printed, counted := grepFile(t, "a.log", text, "-v request"), grepFile(t, "a.log", text, "-vc request")
		if printed != odd+other || counted != "2\n" {
			t.Errorf("among %s: printed %q, but counted %q", usual, printed, counted)
		}
	}
}

// grepFile returns the output and the warnings of grep for a folder with one file.
func grepFile(t *testing.T, name, text, args string) string {
	t.Helper()
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/" + name, Data: []byte(text)})
	return grepFolder(t, dir, args)
}

func TestGrepDoesNotEnterExcludedFolders(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"t/old", "t/web/old/a.log"} {
		enginetest.Write(t, dir, txtar.File{Name: name, Data: []byte("timeout\n")})
	}
	if err := os.Symlink(t.TempDir(), dir+"/t/web/old/outside"); err != nil { // a listing of its folder fails
		t.Fatal(err)
	}
	if got := grepFolder(t, dir, "-rh --exclude-dir=ol? timeout"); got != "timeout\n" {
		t.Errorf("got %q", got)
	}
}

// grepFolder is like grepFile for the folder t in dir.
func grepFolder(t *testing.T, dir, args string) string {
	t.Helper()
	store := local.New(sys.Host(dir))
	store.Roots = []string{dir}
	var out strings.Builder
	s, err := New(Options{
		Client: client.Embedded{Conn: enginetest.Connect(t, dir)}, Out: &out, Err: &out, NoSummary: true,
		Stores: visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": store}}),
	})
	if err == nil {
		err = s.grep(t.Context(), args+" '"+dir+"/t'")
	}
	if err != nil {
		t.Fatal(err, &out)
	}
	return out.String()
}

func TestGrepOrderDoesNotDependOnTheSample(t *testing.T) {
	const match = `{"time":"2024-05-01T11:00:00Z","msg":"timeout"}` + "\n"
	const both = `{"time":"2024-05-01T12:00:00Z","ts":"2024-05-01T10:00:00Z","msg":"timeout"}` + "\n"
	usual := strings.Replace(match, "timeout", "a request was served without any trouble", 1)
	text := strings.Repeat(usual, 500) + both + match + strings.Repeat(usual, 30000)
	for _, flags := range []string{"", "--since 2024-01-01"} {
		if got := grepFile(t, "a.json", text, flags+" timeout"); got != match+both {
			t.Errorf("%s: got %q", flags, got)
		}
	}
}
