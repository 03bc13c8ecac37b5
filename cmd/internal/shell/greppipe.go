package shell

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// watchPipe lets the search go on without the engine if standard input turns out to be slow.
func (r *grepRun) watchPipe() {
	r.Stdin.impatient = r.silent || r.listsFiles() || r.search.Most > 0
	if needsEnd := r.count && !r.Stdin.impatient; needsEnd || r.showSQL {
		return
	}
	r.Stdin.cuts = func(head []byte) bool {
		head = head[:cmp.Or(bytes.LastIndexByte(head, '\n')+1, len(head))]
		isRewritten := textfile.NeedsValueLines(head) || infer.RewritingEnvelope(head) != nil
		const waits = "nothing is printed until standard input ends"
		switch {
		case (&textfile.Opener{Guess: true}).IsUndivided(head), bytes.HasPrefix(head, []byte("PAR1")): // a download
		case r.needsColumns():
			r.warn(warning.SearchOrder.New(waits + ", because of --where, --since or --until: winnow tail -f follows a file"))
		case isRewritten && !r.lineBuffered:
			r.warn(warning.SearchOrder.New(waits + ", because its records are not its lines: --line-buffered searches the lines"))
		default:
			return true
		}
		return false
	}
}

// pipeSearch selects the records of a pipe as they arrive. Its text is written to it.
type pipeSearch struct {
	*grepRun
	entries   *textfile.Entries // nil: each line is a record
	converter *textfile.Converter
	longest   int

	partial []byte   // a line that has not ended
	next    record   // the position of that line
	current record   // the record that may get further lines; Match and Text are set by settle
	text    []string // its lines that are not printed yet
	first   string   // its first line
	bytes   int      // of that record
	printed bool     // it has been selected, or is context
	before  []record // the last records that were not printed
	after   int      // records of context that are still due
	shownTo int64    // the line after the last one that was printed
}

// errEnough ends the search of a pipe when the rest cannot change the result.
var errEnough = errors.New("enough records were selected")

// searchPipe searches the part of standard input that the engine has copied, and then the rest.
func (r *grepRun) searchPipe(ctx context.Context) error {
	t := r.tables[0]
	p := &pipeSearch{
		grepRun: r, converter: textfile.NewConverter(textfile.Guessed), longest: int(property.MaxLine.Get(nil)),
		next: record{Source: t.Name, Path: connectors.Stdin, Line: 1},
	}
	if t.RecordStart() != "" {
		entries, err := textfile.NewEntries(t.RecordStart())
		if err != nil {
			return err
		}
		entries.Events = true
		entries.IgnoreColours()
		p.entries = &entries
	}
	err := r.shell.copyFile(ctx, p, connectors.Stdin, func(int64) int64 { return 0 })
	for err == nil {
		err = cmp.Or(r.shell.out.Flush(), p.receive(ctx))
	}
	if !errors.Is(err, io.EOF) && !errors.Is(err, errEnough) {
		return err
	}
	if !r.printsRecords() {
		r.writeCount(origin{t.Name, connectors.Stdin}, r.records)
	}
	return nil
}

// receive handles the next chunk or pause of the pipe.
func (p *pipeSearch) receive(ctx context.Context) (err error) {
	select {
	case <-ctx.Done():
		return errInterrupted
	case <-time.After(slowTime):
		if err = p.settle(); err == nil && p.isDone() {
			return errEnough
		}
	case chunk, open := <-p.Stdin.chunks:
		if !open && len(p.partial) > 0 {
			chunk = []byte("\n")
		}
		if _, err = p.Write(chunk); err == nil && !open {
			return cmp.Or(p.endRecord(), p.Stdin.err)
		}
	}
	return err
}

// Write implements io.Writer.
func (p *pipeSearch) Write(chunk []byte) (int, error) {
	for part := range bytes.Lines(chunk) {
		if p.partial = append(p.partial, part...); len(p.partial) > p.longest {
			return 0, diag.Errorf(diag.Limit, "line %d of standard input is too long to be searched", p.next.Line)
		}
		if part[len(part)-1] == '\n' {
			if err := p.addLine(p.partial[:len(p.partial)-1]); err != nil {
				return 0, err
			}
			p.partial = p.partial[:0]
		}
	}
	return len(chunk), nil
}

func (p *pipeSearch) addLine(line []byte) error {
	if p.entries != nil && (p.entries.Begins(line) || p.bytes > p.longest) {
		if err := cmp.Or(p.entries.Err(), p.endRecord()); err != nil {
			return err
		}
	}
	if len(p.text) == 0 {
		p.next.Match = p.printed && p.current.Match
		p.current = p.next
	}
	p.next.Line++
	p.next.Offset += int64(len(line)) + 1
	isFirst := p.bytes == 0
	p.bytes += len(line) + 1
	wasUTF8 := p.converter.Recoded == 0
	if line, _ = p.converter.UTF8(line); wasUTF8 && p.converter.Recoded > 0 {
		p.warn(warning.GuessedEncoding.New("standard input is not UTF-8 and is read as Windows-1252"))
	}
	p.text = append(p.text, string(line))
	if isFirst {
		p.first = p.text[0]
	}
	if p.entries == nil {
		return p.endRecord()
	}
	return nil
}

func (p *pipeSearch) isFull() bool { return p.search.Most > 0 && p.records >= p.search.Most }

func (p *pipeSearch) isDone() bool {
	return p.isFull() && p.after == 0 || p.records > 0 && (p.silent || p.listsFiles())
}

// settle prints the lines that the current record has so far, if it is selected or is context.
func (p *pipeSearch) settle() error {
	if len(p.text) == 0 {
		return nil
	}
	rec := &p.current
	if rec.Text = strings.Join(p.text, "\n"); !p.keepsCR {
		rec.Text = strings.TrimSuffix(rec.Text, "\r")
	}
	deciding, byLine := rec.Text, p.search.Pattern.Invert && p.entries != nil
	if byLine {
		deciding = p.first
	}
	found, err := p.matcher.Match(deciding)
	isSelected := found != p.search.Pattern.Invert && !p.isFull()
	switch {
	case err != nil:
		return err
	case isSelected && !rec.Match:
		rec.Match = true
		p.records++
		p.after = p.around.After
	case p.printed:
	case p.after > 0:
		p.after--
	default:
		return nil
	}
	for _, rec := range append(p.before, *rec) {
		rec.Gap = p.hasContext() && p.shownTo > 0 && p.shownTo != rec.Line
		p.shownTo = rec.Line + int64(strings.Count(rec.Text, "\n")) + 1
		switch {
		case !p.printsRecords():
		case byLine && rec.Match:
			err = cmp.Or(err, p.writeUnmatched(rec))
		default:
			err = cmp.Or(err, p.write(rec))
		}
	}
	p.before, p.text, p.printed = p.before[:0], p.text[:0], true
	return err
}

func (p *pipeSearch) endRecord() error {
	if err := p.settle(); err != nil {
		return err
	}
	if len(p.text) > 0 && p.around.Before > 0 {
		p.before = append(p.before[max(0, len(p.before)+1-p.around.Before):], p.current)
	}
	p.text, p.bytes, p.printed = p.text[:0], 0, false
	if p.isDone() {
		return errEnough
	}
	return nil
}
