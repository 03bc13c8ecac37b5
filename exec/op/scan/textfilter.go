package scan

import (
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// textFilter builds the word filter of the open file. It takes the chunks as they are read, so it does not depend on
// which records and columns the scan decodes.
type textFilter struct {
	on        bool
	lists     bool                // see Caching.lists_hashes
	verbatim  bool                // so far; see FileSummary.verbatim
	everyLine bool                // see FileSummary.every_line
	objects   bool                // so far; see serde.AreObjects
	converter *textfile.Converter // nil: the text is UTF-8
	builder   *summary.Text       // nil until a file needs it

	supplement *supplementer
}

func (w *textFilter) begin(t *serde.Table, f *openFile) {
	w.on = f.rng.FilterText
	if !w.on {
		return
	}
	isOfWholeFile := f.rng.Length == f.rng.Size || f.rng.Block.GetVerbatim()
	w.verbatim = isOfWholeFile && !f.found.Undivided && t.ShowsAllWords()
	w.everyLine = !t.SkipsText()
	w.objects = t.Inferred() == nil
	w.converter = t.NewConverter()
	if w.builder == nil {
		w.builder = &summary.Text{}
	}
	if w.lists {
		w.builder.ListHashes()
	}
	w.builder.Reset()
}

func (w *textFilter) add(c textfile.Chunk, framing textfile.Framing) {
	if !w.on {
		return
	}
	defer w.supplement.add(c)
	w.verbatim = w.verbatim && serde.IsVerbatim(c)
	w.objects = w.objects && serde.AreObjects(c)
	if w.verbatim {
		w.builder.Add(c.Data)
		return
	}
	for text := c.Data; len(text) > 0; { // the end of a record may be a letter
		rec, n := text, len(text)
		if !c.Single {
			rec, n = framing.Next(text, true)
		}
		if w.converter != nil {
			rec, _ = w.converter.UTF8(rec) // the decoder counts the bad bytes
		}
		w.builder.Add(rec)
		text = text[n:]
	}
}

// finish returns the summary of f, which was read to its end.
func (w *textFilter) finish(scanID uint32, f *winnowpb.FileRange) *winnowpb.FileSummary {
	if !w.objects {
		w.builder.MarkIrregular()
	}
	return &winnowpb.FileSummary{
		ScanId: scanID, Path: f.Path, Offset: f.Offset, Data: w.builder.Finish(), Verbatim: w.verbatim,
		Edition: uint32(words.Newest), EveryLine: w.everyLine,
	}
}

func (w *textFilter) memory() int64 {
	if w.builder == nil {
		return 0
	}
	return w.builder.Memory() + w.supplement.memory()
}
