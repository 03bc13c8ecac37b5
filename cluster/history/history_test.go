package history

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"testing/synctest"
	"time"
)

func open(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, time.Hour, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func ids(t *testing.T, l *Log) (out []string) {
	t.Helper()
	all, err := l.All(0, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		out = append(out, s.ID)
	}
	return out
}

// TestLog: statements are there for other processes and after a kill in the middle of a line; those that are too old are not.
func TestLog(t *testing.T) {
	dir := t.TempDir()
	now := time.Now()
	add := func(l *Log, id string, started time.Time) {
		l.Add(func() *Statement { return &Statement{ID: id, Started: started} })
	}
	l := open(t, dir)
	add(l, "old", now.Add(-2*time.Hour))
	add(l, "a", now.Add(-time.Minute))
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	torn := filepath.Join(dir, "statements-torn.jsonl")
	if err := os.WriteFile(torn, []byte(`{"id":"c","started":"`+now.Format(time.RFC3339)+"\"}\n{\"id\":\"d\",\"star"), 0o600); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir)
	defer l.Close()
	add(l, "b", now.Add(-time.Second))
	if got := fmt.Sprint(ids(t, l)); got != "[b c a]" && got != "[c b a]" { // c has whole seconds
		t.Error(got)
	}
	past := now.Add(-3 * time.Hour)
	if err := os.Chtimes(torn, past, past); err != nil {
		t.Fatal(err)
	}
	open(t, dir)
	if _, err := os.Stat(torn); !os.IsNotExist(err) {
		t.Errorf("a file that is too old is still there: %v", err)
	}
}

// TestMemory: a log without a folder keeps the latest.
func TestMemory(t *testing.T) {
	l := New()
	for i := range 2*maxKept + 1 {
		l.Add(func() *Statement { return &Statement{ID: fmt.Sprint(i)} })
	}
	if got := ids(t, l); len(got) != maxKept || got[0] != fmt.Sprint(2*maxKept) {
		t.Errorf("%d statements, the last is %s", len(got), got[0])
	}
}

// TestParts: a reader gets the parts that it names and all small fields, whatever the texts contain.
func TestParts(t *testing.T) {
	l := open(t, t.TempDir())
	defer l.Close()
	const odd = `a\","plan":"],"tasks":[\`
	whole := Statement{
		ID: "a", User: odd, SQL: odd, Started: time.Now().UTC().Round(0), Warnings: []string{odd}, Plan: odd, Tasks: []Task{{Error: odd}, {}}, Trace: odd,
	}
	l.Add(func() *Statement { return &whole })
	for parts := range (SQL | Plan | Tasks) + 1 {
		want := whole
		if parts&SQL == 0 {
			want.SQL = ""
		}
		if parts&Plan == 0 {
			want.Plan = ""
		}
		if parts&Tasks == 0 {
			want.Tasks = nil
		}
		if all, err := l.All(parts, nil); err != nil || !reflect.DeepEqual(all, []*Statement{&want}) {
			t.Errorf("parts %03b: %v, %v", parts, all, err)
		}
	}
	for id, want := range map[string]*Statement{"a": &whole, "": nil, "b": nil} {
		if got, err := l.Find(id); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("statement %q: %v, %v", id, got, err)
		}
	}
}

// TestKilled: the statements of a process that has gone are failed ones, once. Those of a living process are left alone.
func TestKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		killed, other := open(t, dir), open(t, dir)
		states := func(l *Log) (out []string) {
			all, err := l.All(SQL, nil)
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range all {
				out = append(out, s.SQL+" "+s.State+string(s.Kind))
			}
			return out
		}
		statement := func(id, state string) func() *Statement {
			return func() *Statement { return &Statement{ID: id, SQL: id, State: state, Started: time.Now()} }
		}
		killed.Begin(statement("a", Running)).End(statement("a", Finished))
		if names, _ := os.ReadDir(dir); len(names) > 0 {
			t.Errorf("a short statement has made %v", names)
		}
		long := killed.Begin(statement("b", Running))
		killed.Begin(statement("c", Running))
		time.Sleep(noteAfter)
		synctest.Wait()
		long.End(statement("b", Finished))
		if got := fmt.Sprint(states(other)); got != "[b finished a finished]" {
			t.Errorf("while the process lives: %s", got)
		}
		killed.lock.Close()
		killed.file.Close()
		restarted := open(t, dir)
		for _, l := range []*Log{restarted, other} {
			if got := fmt.Sprint(states(l)); got != "[c failedUNAVAILABLE b finished a finished]" {
				t.Errorf("after its end: %s", got)
			}
			l.Close()
		}
		if left, _ := filepath.Glob(filepath.Join(dir, notePrefix+"*")); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
	})
}

// TestWriteAfterFailure checks that a line that was cut off, as on a full disk, does not take the next statement with it.
func TestWriteAfterFailure(t *testing.T) {
	l := open(t, t.TempDir())
	defer l.Close()
	store := func(id string) {
		l.Add(func() *Statement { return &Statement{ID: id, Started: time.Now()} })
		l.Flush()
	}
	store("a")
	file := l.file
	if _, err := file.WriteString(`{"id":"b","star`); err != nil {
		t.Fatal(err)
	}
	readOnly, err := os.Open(file.Name())
	if err != nil {
		t.Fatal(err)
	}
	defer readOnly.Close()
	l.file = readOnly
	store("b")
	l.file = file
	store("c")
	if got := ids(t, l); !reflect.DeepEqual(got, []string{"c", "a"}) {
		t.Errorf("the history has %q", got)
	}
}
