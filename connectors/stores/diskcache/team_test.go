package diskcache

import (
	"bytes"
	"sync"
	"testing"
)

func TestTeamLosesNoMember(t *testing.T) {
	const writers = 12
	block := func(i uint64) []byte { return bytes.Repeat([]byte{byte(i)}, int(i)*bufferBytes/4) }
	aborts := func(i uint64) bool { return i%5 == 1 }
	c := newCache(t, t.TempDir(), 1<<30)
	var team Team
	for pack := range 10 {
		var all sync.WaitGroup
		for i := range uint64(writers) {
			w := team.Update(c, key(pack))
			all.Go(func() {
				w.Begin(Member{Name: i})
				w.Block(block(i))
				w.End()
				if !aborts(i) {
					w.Commit()
				}
				w.Abort()
			})
		}
		all.Wait()
		e := c.Entry(key(pack))
		for i := range uint64(writers) {
			got, ok, err := blocksOf(e, Member{Name: i})
			if err != nil || ok == aborts(i) || ok && !bytes.Equal(got[0], block(i)) {
				t.Errorf("member %d of pack %d: found %t, %v", i, pack, ok, err)
			}
		}
		e.Close()
	}
	if len(team.entries) > 0 {
		t.Errorf("%d entries are left", len(team.entries))
	}
}

func TestWriterContinuesEndedFile(t *testing.T) {
	c := newCache(t, t.TempDir(), 1<<30)
	var team Team
	last := team.Update(c, key(0))
	for i := range uint64(4) {
		w := team.Update(c, key(0))
		if continues := w.draft.size() > 0; continues != (i > 0) {
			t.Errorf("writer %d begins with %d bytes", i, w.draft.size())
		}
		w.Begin(Member{Name: i})
		w.Block(bytes.Repeat([]byte{byte(i)}, 2*bufferBytes))
		if w.End(); i == 2 {
			w.Abort()
		}
		w.Commit()
	}
	last.Commit()
	e := c.Entry(key(0))
	defer e.Close()
	for i := range uint64(4) {
		got, ok, err := blocksOf(e, Member{Name: i})
		if err != nil || ok == (i == 2) || (ok && got[0][0] != byte(i)) {
			t.Errorf("member %d: found %t, %v", i, ok, err)
		}
	}
}
