package shell

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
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
		dir, odd := t.TempDir(), "{"+field+`,"msg":"timeout"}`+"\n"
		text := strings.Repeat(usual, 500) + odd + match + strings.Repeat(usual, 30000)
		enginetest.Write(t, dir, txtar.File{Name: "t/a.json", Data: []byte(text)})
		var out, errs strings.Builder
		s, err := New(Options{
			Client: client.Embedded{Conn: enginetest.Connect(t, dir)}, Out: &out, Err: &errs, Quiet: true,
			Stores: &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(dir))}},
		})
		if err != nil {
			t.Fatal(err)
		}
		want := match + odd
		if isEarlier {
			want = odd + match
		}
		if err := s.grep(t.Context(), "timeout "+dir+"/t"); err != nil || out.String() != want {
			t.Errorf("%s: got %q, %v, %s; want %q", field, &out, err, &errs, want)
		}
	}
}
