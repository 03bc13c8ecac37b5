package diskcache

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

// put stores an entry with one block of n bytes.
func put(c *Cache, k Key, n int) {
	w := c.Update(k)
	w.Begin(Member{})
	w.Block(make([]byte, n))
	w.End()
	w.Commit()
}

func has(c *Cache, k Key) bool {
	e := c.Entry(k)
	defer e.Close()
	_, ok, err := blocksOf(e, Member{})
	return ok && err == nil
}

// clock is a time that tests move.
type clock struct{ at time.Time }

func (c *clock) now() time.Time       { return c.at }
func (c *clock) pass(d time.Duration) { c.at = c.at.Add(d) }

// defaultCache returns a cache like the default one, on a disk with much free space.
func defaultCache(t *testing.T, maxBytes int64) (*Cache, *clock) {
	at := &clock{time.Now()}
	c := NewDefault(filepath.Join(t.TempDir(), "cache", "winnow"), maxBytes, at.now)
	c.free = func(string) (int64, error) { return 1 << 40, nil }
	return c, at
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func checkLedger(t *testing.T, c *Cache) {
	t.Helper()
	if noted, counted := c.Size(), folderSize(t, c.dir); noted != counted || counted > c.Limit() {
		t.Errorf("the ledger has %d bytes, the folder %d, the bound is %d", noted, counted, c.Limit())
	}
}

func TestDefaultFolder(t *testing.T) {
	c, at := defaultCache(t, 1<<30)
	w := c.Update(key(0))
	if w.Commit(); has(c, key(0)) || c.Limit() != 1<<30 || exists(filepath.Dir(c.dir)) {
		t.Fatal("the folder was created without an entry")
	}
	put(c, key(0), 10)
	if info, err := os.Stat(c.dir); err != nil || !has(c, key(0)) || !exists(c.path(tagName)) || runtime.GOOS != "windows" && info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info, err)
	}
	c.free = func(string) (int64, error) { return 1_000_000 - 2*diskBlock, nil }
	if at.pass(time.Minute); c.Limit() != 100_000 {
		t.Errorf("the bound is %d", c.Limit())
	}
	other := NewDefault(c.dir, 1<<30, time.Now)
	if !has(other, key(0)) {
		t.Error("the same build does not find the entry")
	}
	if other.build[0]++; has(other, key(0)) {
		t.Error("another build finds the entry")
	}
	first, second := Key{Revision: "1"}, Key{Revision: "2"}
	if other.name(first) != c.name(first) || c.name(first) == c.name(second) {
		t.Error("the name of an entry with a revision must depend on that, and not on the build")
	}
	if runtime.GOOS == "windows" {
		return
	}
	must(t, os.Chmod(c.dir, 0o777))
	other = NewDefault(c.dir, 1<<30, time.Now)
	put(other, key(1), 10)
	if _, err := other.Usage(); err == nil || has(other, key(0)) || exists(c.path(c.name(key(1)))) || other.Update(key(1)) != nil {
		t.Error("a folder that others may write to is used")
	}
}

// TestRecovery breaks the folder while an entry is written. The next entry must be stored, and the ledger must be right again.
func TestRecovery(t *testing.T) {
	replace := func(path string) error { os.RemoveAll(path); return os.WriteFile(path, []byte("not a folder"), 0o600) }
	for name, harm := range map[string]func(c *Cache) error{
		"deleted":         func(c *Cache) error { return os.RemoveAll(filepath.Dir(c.dir)) },
		"drafts deleted":  func(c *Cache) error { return os.RemoveAll(c.path(draftsFolder)) },
		"entry deleted":   func(c *Cache) error { return os.Remove(c.path(c.name(key(0)))) },
		"ledger deleted":  func(c *Cache) error { return os.Remove(c.path(ledgerName)) },
		"ledger empty":    func(c *Cache) error { return os.Truncate(c.path(ledgerName), 0) },
		"ledger damaged":  func(c *Cache) error { return os.WriteFile(c.path(ledgerName), make([]byte, 100), 0o600) },
		"ledger a folder": func(c *Cache) error { os.Remove(c.path(ledgerName)); return os.Mkdir(c.path(ledgerName), 0o700) },
		"drafts a file":   func(c *Cache) error { return replace(c.path(draftsFolder)) },
		"unwritable for a while": func(c *Cache) error {
			err := replace(c.dir)
			if put(c, key(3), 10); c.Update(key(3)) != nil {
				t.Error("writes go on after a failure")
			}
			os.Remove(c.dir)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, at := defaultCache(t, 4<<20)
			put(c, key(0), 10)
			w := c.Update(key(1))
			w.Begin(Member{})
			w.Block(make([]byte, 2*bufferBytes))
			must(t, os.Chtimes(c.dir, at.now(), at.now().Add(-time.Hour))) // the harm may come within one tick of the file system's clock
			must(t, harm(c))
			w.Block(make([]byte, 2*bufferBytes))
			w.End()
			w.Commit()
			if _, _, err := blocksOf(c.Entry(key(1)), Member{}); err != nil {
				t.Error(err)
			}
			at.pass(time.Minute)
			if put(c, key(2), 10); !has(c, key(2)) {
				t.Error("nothing is stored afterwards")
			}
			checkLedger(t, c)
		})
	}
}

// TestEviction has files of an older release and of the user in the folder.
func TestEviction(t *testing.T) {
	c, at := defaultCache(t, 20*diskBlock)
	put(c, key(0), 10)
	older := []string{objectName(object(1), 0, 1), "new-123"}
	foreign := []string{"notes.part", "new-report", strings.Repeat("g", 40) + ".columns", draftsFolder + "/notes"}
	for _, name := range append(older, foreign...) {
		must(t, os.WriteFile(c.path(name), make([]byte, 3*diskBlock), 0o600))
	}
	must(t, os.Chtimes(c.dir, at.now(), at.now().Add(time.Second)))
	at.pass(time.Minute)
	if put(c, key(1), 10); c.Size() != 9*diskBlock {
		t.Errorf("with the files of an older release, the size is %d", c.Size())
	}
	for i := 2; i < 40; i++ {
		at.pass(2 * time.Hour)
		if put(c, key(i), 10); !has(c, key(0)) || !has(c, key(i)) {
			t.Fatalf("after entry %d, what was just used is gone", i)
		}
	}
	for _, name := range older {
		if exists(c.path(name)) {
			t.Errorf("%s was not evicted", name)
		}
	}
	if put(c, key(50), 10*diskBlock); has(c, key(50)) || has(c, key(1)) || !has(c, key(39)) {
		t.Error("the wrong entries are there")
	}
	_, err := c.Clear()
	for _, name := range foreign {
		must(t, os.Remove(c.path(name)))
	}
	if err != nil || c.Size() != diskBlock {
		t.Errorf("%d bytes after Clear, %v", c.Size(), err)
	}
}

// TestShortProcesses writes each entry with a new Cache, as a process does that runs one query. None but the first walks the folder.
func TestShortProcesses(t *testing.T) {
	dir := t.TempDir()
	put(newCache(t, dir, 1<<20), key(0), 10)
	walked := func() (at int64) {
		must(t, newCache(t, dir, 1<<20).withLedger(func(l *ledger) error { at = l.walked; return nil }))
		return at
	}
	first := walked()
	later, err := New(dir, 1<<20, func() time.Time { return time.Now().Add(48 * time.Hour) })
	must(t, err)
	if put(later, key(1), 10); walked() != first {
		t.Error("a write has walked the folder")
	}
	var wg sync.WaitGroup
	for seed := range uint64(20) {
		wg.Go(func() {
			r := rand.New(rand.NewPCG(seed, 0))
			for range 8 {
				c := newCache(t, dir, 1<<20)
				put(c, key(r.IntN(50)), r.IntN(1<<r.IntN(20)))
				c.withLedger(func(l *ledger) error { // if the machine is too busy for the lock, the check at the end remains
					if size := folderSize(t, dir); size > l.size || l.size > 1<<20 {
						t.Errorf("the ledger has %d bytes, the folder %d", l.size, size)
					}
					return nil
				})
			}
		})
	}
	wg.Wait()
	if size := folderSize(t, dir); size > 1<<20 || size < 1<<18 {
		t.Errorf("%d bytes", size)
	}
}

// TestKilledWriter starts this test as a process that is killed while it writes.
func TestKilledWriter(t *testing.T) {
	const variable = "WINNOW_TEST_CACHE_WRITER"
	if dir := os.Getenv(variable); dir != "" {
		w := newCache(t, dir, 4<<20).Update(key(0))
		w.Begin(Member{})
		w.Block(make([]byte, 1<<20))
		w.End()
		fmt.Println("written")
		os.Stdin.Read(make([]byte, 1))
		w.Abort()
		return
	}
	dir := t.TempDir()
	writer := exec.Command(os.Args[0], "-test.run=^TestKilledWriter$")
	writer.Env = append(os.Environ(), variable+"="+dir)
	_, err := writer.StdinPipe()
	must(t, err)
	out, err := writer.StdoutPipe()
	must(t, err)
	must(t, writer.Start())
	line, _ := bufio.NewReader(out).ReadString('\n')
	c := newCache(t, dir, 4<<20)
	put(c, key(1), 10)
	running := c.Size()
	must(t, writer.Process.Kill())
	if err := writer.Wait(); err == nil || line != "written\n" || running < 1<<20 || has(c, key(0)) {
		t.Errorf("%q, %v; %d bytes while it ran", line, err, running)
	}
	checkLedger(t, c)
	c = newCache(t, dir, 4<<20)
	if put(c, key(2), 10); c.Size() != 3*diskBlock {
		t.Errorf("the next process leaves %d bytes", c.Size())
	}
	checkLedger(t, c)
}

func TestUsage(t *testing.T) {
	c, _ := defaultCache(t, 1<<20)
	put(c, Key{Table: "db.b", Kind: Statistics}, 10)
	put(c, Key{Table: "db.a", Kind: Columns}, diskBlock)
	c.build[0]++
	put(c, Key{Table: "db.a", Kind: Fragments}, 10)
	read(t, c, object(0))
	want := []Usage{
		{"", map[Kind]int64{Objects: diskBlock}},
		{"db.a", map[Kind]int64{Columns: 2 * diskBlock, Fragments: diskBlock}},
		{"db.b", map[Kind]int64{Statistics: diskBlock}},
	}
	if got, err := c.Usage(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	freed, err := c.Clear("db.a")
	if got, _ := c.Usage(); err != nil || freed != 3*diskBlock || !reflect.DeepEqual(got, []Usage{want[0], want[2]}) {
		t.Errorf("%d bytes freed, %v, %v", freed, got, err)
	}
	checkLedger(t, c)
}

func TestBuildID(t *testing.T) {
	id := "aaaaaaaaaaaaaaaaaaaa/bbbbbbbbbbbbbbbbbbbb/cccccccccccccccccccc/dddddddddddddddddddd"
	for head, want := range map[string]string{
		"..\x04\x00\x00\x00Go\x00\x00" + id + "\x00":                 id,
		"..\xff Go build ID: \"" + id + "\"\n":                       id,
		"..\xff Go build ID: \"redacted\"" + strings.Repeat(".", 90): "",
	} {
		if got := goBuildID([]byte(head)); string(got) != want {
			t.Errorf("%q: %q", head, got)
		}
	}
	self, err := os.Open(os.Args[0])
	must(t, err)
	defer self.Close()
	head := make([]byte, buildIDWithin)
	if _, err := self.ReadAt(head, 0); err != nil || goBuildID(head) == nil {
		t.Errorf("this program has no build ID: %v", err)
	}
}
