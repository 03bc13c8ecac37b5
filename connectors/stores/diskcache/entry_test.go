package diskcache

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"
)

func newCache(t testing.TB, dir string, maxBytes int64) *Cache {
	t.Helper()
	c, err := New(dir, maxBytes, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func key(pack int) Key { return Key{Table: "db.t", Kind: Columns, Pack: uint64(pack)} }

// blocksOf returns copies of the blocks of a member, and whether the entry has it.
func blocksOf(e *Entry, m Member) (blocks [][]byte, ok bool, err error) {
	r := e.Blocks(m)
	for r != nil {
		b, err := r.Next()
		if err == io.EOF {
			return blocks, true, nil
		} else if err != nil {
			return blocks, true, err
		}
		blocks = append(blocks, bytes.Clone(b))
	}
	return nil, false, nil
}

// TestMembers compares an entry with a map, over random writers.
func TestMembers(t *testing.T) {
	type member struct {
		version uint64
		blocks  [][]byte
	}
	r := rand.New(rand.NewPCG(1, 2))
	noise := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{}).Read(noise)
	sizes := []int{0, 1, 100, 100, 3000, directBytes - 1, directBytes, readAhead, bufferBytes + 1}
	c := newCache(t, t.TempDir(), 1<<30)
	for pack := range 8 {
		want := map[uint64]member{}
		for range 6 {
			w, written := c.Update(key(pack)), map[uint64]member{}
			for range r.IntN(6) {
				name, m := r.Uint64N(10), member{version: r.Uint64N(3)}
				w.Begin(Member{name, m.version})
				for range r.IntN(4) {
					b := noise[r.IntN(1000):][:sizes[r.IntN(len(sizes))]]
					w.Block(b)
					m.blocks = append(m.blocks, b)
				}
				if n := r.IntN(6); n == 0 {
					w.Drop()
				} else if n > 1 { // otherwise it is left open
					w.End()
					written[name] = m
				}
			}
			if r.IntN(5) > 0 {
				w.Commit()
				for name, m := range written {
					want[name] = m
				}
			}
			w.Abort()
			e := c.Entry(key(pack))
			for i := range uint64(30) {
				m := Member{i / 3, i % 3}
				got, ok, err := blocksOf(e, m)
				w, has := want[m.Name]
				if has = has && w.version == m.Version; err != nil || ok != has || e.Has(m) != has || has && !slices.EqualFunc(got, w.blocks, bytes.Equal) {
					t.Fatalf("pack %d, member %v: %d blocks, %t, %v; want %d, %t", pack, m, len(got), ok, err, len(w.blocks), has)
				}
			}
			e.Close()
		}
	}
	if noted, counted := c.Size(), folderSize(t, c.dir); noted != counted {
		t.Errorf("the ledger has %d bytes, the folder %d", noted, counted)
	}
}

// folderSize returns what the files in dir count towards the bound.
func folderSize(t testing.TB, dir string) int64 {
	size := int64(diskBlock)
	for _, dir := range []string{dir, dir + "/" + draftsFolder} {
		wanted := func(name string) bool { return name != ledgerName && name != tagName }
		if err := eachFile(dir, wanted, func(f os.FileInfo) { size += onDisk(f.Size()) }); err != nil {
			t.Error(err)
		}
	}
	return size
}

// TestDamagedEntries changes each byte of an entry, and cuts it at each length.
func TestDamagedEntries(t *testing.T) {
	c := newCache(t, t.TempDir(), 1<<20)
	want := [][]byte{[]byte("first"), {}, []byte("third")}
	m := Member{1, 2}
	w := c.Update(key(0))
	w.Begin(m)
	for _, b := range want {
		w.Block(b)
	}
	w.End()
	w.Commit()
	path := c.path(c.name(key(0)))
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	swapped := slices.Concat(whole[21:34], whole[13:21], whole[:13], whole[34:])
	cases := [][]byte{swapped, append(bytes.Clone(whole), 0), make([]byte, len(whole))}
	for i := range whole {
		changed := bytes.Clone(whole)
		changed[i] ^= 1 << (i % 8)
		cases = append(cases, changed, whole[:i])
	}
	for _, damaged := range cases {
		if err := os.WriteFile(path, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		e := c.Entry(key(0))
		got, ok, err := blocksOf(e, m)
		e.Close()
		if ok && !errors.Is(err, ErrDamaged) || !slices.EqualFunc(got, want[:len(got)], bytes.Equal) {
			t.Errorf("%q: %q, %v", damaged, got, err)
		}
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%q was not removed", damaged)
		}
	}
	if err := os.WriteFile(c.path(c.name(key(1))), whole, 0o600); err != nil || c.Entry(key(1)) != nil {
		t.Errorf("an entry was found under another key: %v", err)
	}
}

func TestNil(t *testing.T) {
	var c *Cache
	w := c.Update(key(0))
	w.Begin(Member{})
	w.Block([]byte("a"))
	w.End()
	w.Drop()
	w.Commit()
	w.Abort()
	e := c.Entry(key(0))
	defer e.Close()
	if w.Active() || e.Has(Member{}) || e.Blocks(Member{}) != nil || c.Limit() != 0 || c.Size() != 0 || read(t, c, object(0)) {
		t.Error("a nil cache has something")
	}
}

// TestBlocksByOffset reads a small and a large member backwards. Only the block with a changed byte is refused.
func TestBlocksByOffset(t *testing.T) {
	c, m := newCache(t, t.TempDir(), 1<<30), Member{1, 2}
	for pack, size := range []int{10, 11, readAhead, readAhead + 1} {
		w, offsets := c.Update(key(pack)), []int64{0}
		block := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, size) }
		w.Begin(m)
		for i := range 4 {
			w.Block(block(i))
			offsets = append(offsets, w.Offset())
		}
		w.End()
		w.Commit()
		path := c.path(c.name(key(pack)))
		stored, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		stored[offsets[1]-1]++
		if err := os.WriteFile(path, stored, 0o600); err != nil {
			t.Fatal(err)
		}
		b := c.Entry(key(pack)).Blocks(m)
		if got, at, err := b.Last(size); err != nil || at != offsets[3] || !bytes.Equal(got, block(3)) {
			t.Fatalf("size %d: the last block is at %d, error %v", size, at, err)
		}
		read := b.Between
		if size%2 == 1 {
			read = func(from, to int64) ([]byte, error) { return b.ReadInto(make([]byte, to-from), from) }
		}
		for i := 2; i > 0; i-- {
			if got, err := read(offsets[i], offsets[i+1]); err != nil || !bytes.Equal(got, block(i)) {
				t.Fatalf("size %d: block %d differs, error %v", size, i, err)
			}
		}
		if _, err := read(0, offsets[1]); !errors.Is(err, ErrDamaged) || c.Entry(key(pack)) != nil {
			t.Errorf("size %d: the damaged entry gave %v, or is still there", size, err)
		}
	}
}
