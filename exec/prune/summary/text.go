package summary

import (
	"github.com/winnowdb/winnow/exec/text/words"
)

// Text builds the Bloom filter of the terms in a file's text, for one range after another. The zero value is ready.
type Text struct {
	set        distinct
	hasher     words.Hasher
	supplement *Supplement // nil: it has none
}

// irregular is a term that stands for MarkIrregular.
const irregular = 0x9e3779b97f4a7c15

// textStep is the number of bytes whose hashes are collected at once, so that they stay in the CPU's cache.
const textStep = 8 << 10

// Add adds whole records.
func (t *Text) Add(text []byte) {
	for d := &t.set; len(text) > 0 && !d.isOverfull(); {
		n := words.EndOfRun(text, textStep)
		d.step = t.hasher.AppendTerms(d.step[:0], text[:n])
		t.supplement.see(d.step)
		d.addHashes(d.step)
		text = text[n:]
	}
}

// MarkIrregular notes that the text is not just JSON objects. See Lookups.OfText.
func (t *Text) MarkIrregular() { t.set.addHashes([]uint64{irregular}) }

// ListHashes makes Finish return a List.
func (t *Text) ListHashes() { t.set.lists = true }

// Finish returns the Bloom filter.
func (t *Text) Finish() []byte { return t.set.encode() }

// Reset discards what was added.
func (t *Text) Reset() { t.set.reset() }

// Memory returns about how many bytes t takes.
func (t *Text) Memory() int64 { return t.set.memory() }
