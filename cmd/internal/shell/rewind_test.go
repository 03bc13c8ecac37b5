package shell

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestOutputFileRestarts: a late key fails a query only if its rows cannot be taken back. Earlier results stay.
func TestOutputFileRestarts(t *testing.T) {
	const files, odd = 48, 45
	dir := t.TempDir()
	for i := range files {
		text := `{"s":"a"}`
		if i == odd {
			text = `{"s":"a","stack":"main"}`
		}
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("t/%02d.json", i), Data: []byte(text + "\n")})
	}
	cfg := enginetest.Config(dir)
	cfg.Slots, cfg.Cache.Off = 1, true
	conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{HeldBytes: 1}))
	enginetest.SortedRows(t, conn, "set winnow.split.bytes=10")
	export := func(out io.Writer, own io.Closer) error {
		s, err := New(Options{Client: client.Embedded{Conn: conn}, Out: out, CloseOut: own, Err: io.Discard})
		if err != nil {
			t.Fatal(err)
		}
		wide := "select *, repeat(s, 100000) from '" + dir + "/t'" // more than the buffers hold
		return errors.Join(s.Statement(t.Context(), "select 'first'"), s.Statement(t.Context(), wide), s.Close())
	}
	if err := export(io.Discard, nil); err == nil || !strings.Contains(err.Error(), "stack") {
		t.Fatalf("without a file, the query ends with %v", err)
	}
	file, err := os.Create(dir + "/out")
	if err == nil {
		err = export(file, file)
	}
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(file.Name())
	got := string(b)
	if !strings.HasPrefix(got, "first\na\t\t") || strings.Count(got, "\n") != 1+files {
		t.Errorf("the file has %d lines, and begins with %.20q (%v)", strings.Count(got, "\n"), got, err)
	}
}
