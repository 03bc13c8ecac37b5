package sample

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// This file lets a statement repeat the searches and corrections of earlier ones without reading files. It then arrives
// at the definition to which the cached statistics and columns belong.
//
// A step is repeated only by a statement that would take it without a cache: one with the same definition so far, from
// the same sample, which asks the same question of the same files. Its evidence stays in the cache until the table has
// to be inferred again; see resample.

// step is a search or a correction that was made from some definition of a table.
type step struct {
	Origin   uint64 // Table.origin
	Question uint64 // a digest of the search, or of what a plan reads
	Files    uint64 // a digest of the versions of the files that have answered it
}

// stepResult is the table after a step.
type stepResult struct {
	Guess                           json.RawMessage `json:",omitempty"` // nil: the step has added nothing to the samples
	Partial, Final, AllFields, Keys bool
	Outcome                         searchOutcome
}

// repeatedStep is a step that a statement has taken from the cache.
type repeatedStep struct {
	evidence cacheEntry
	in       searchScope // the files whose footers it stands for, if the table is columnar
}

// keptSteps is the number of steps that are kept from one definition.
const keptSteps = 1000

func digest(facts ...any) uint64 { return xxh3.Hash(fmt.Appendln(nil, facts...)) }

// stepsFrom returns the entry with the steps from the present definition of t. It is zero if none can be kept.
func (c Cache) stepsFrom(t *guessed) cacheEntry {
	if c.Disk == nil || t.bound == nil || !t.bound.Guessed {
		return cacheEntry{}
	}
	encoded, err := t.Encode()
	if err != nil {
		return cacheEntry{}
	}
	sum := sha256.Sum256(fmt.Appendln(encoded, "steps", t.identity(), t.Table == t.opened))
	return cacheEntry{disk: c.Disk, key: diskcache.Key{Table: redact.Text(t.Location), Kind: diskcache.Statistics, Sum: sum}}
}

// part returns the entry that belongs to c under a name.
func (c cacheEntry) part(name any) cacheEntry {
	c.key.Sum = sha256.Sum256(fmt.Appendln(c.key.Sum[:], name))
	return c
}

const evidencePart = "evidence"

// remember stores the step that has led to t, as the answer to each of the questions.
func (t *guessed) remember(from cacheEntry, o searchOutcome, files uint64, questions ...uint64) {
	if from.disk == nil || t.origin == 0 || files == 0 {
		return
	}
	result := stepResult{Partial: t.partial, Final: t.final, Outcome: o}
	result.AllFields, result.Keys = t.Table.options.AllFields, t.Table.options.Keys
	if t.added != nil || o.Changed {
		var err error
		if result.Guess, err = t.Encode(); err != nil {
			return
		}
	}
	var steps []step
	from.read(&steps)
	for _, question := range questions {
		s := step{t.origin, question, files}
		from.part(s).part(evidencePart).write(t.added)
		from.part(s).write(result)
		steps = append(slices.DeleteFunc(steps, func(old step) bool { return old == s || old.Origin != s.Origin }), s)
	}
	from.write(steps[max(0, len(steps)-keptSteps):])
}

// repeat takes the step s over the files of in, and reports whether the cache has it.
func (t *guessed) repeat(from cacheEntry, s step, in searchScope) (_ searchOutcome, ok bool) {
	var result stepResult
	if t.isRebuilt || !from.part(s).read(&result) {
		return searchOutcome{}, false
	}
	if result.Guess != nil {
		guess, err := infer.Decode(result.Guess)
		if err != nil {
			return searchOutcome{}, false
		}
		table := *t.Table
		table.Guess, table.partial, table.origin = guess, result.Partial, s.Origin
		table.options.AllFields, table.options.Keys = result.AllFields, result.Keys
		t.Table, t.final = &table, result.Final
		t.repeated = append(t.repeated, repeatedStep{from.part(s).part(evidencePart), in})
	}
	return result.Outcome, true
}

// repeatCorrections makes the next correction that the latest plan has caused before, and reports whether there is one.
func (g *Guesses) repeatCorrections(ctx context.Context) (changed bool, err error) {
	for _, t := range g.list {
		var steps []step
		from := g.Cache.stepsFrom(t)
		if !from.read(&steps) {
			continue
		}
		reads := g.reads()
		files, isPruned, isKnown := reads.filesOf(t)
		if !isKnown {
			continue
		}
		origin := t.origin
		if t.Table == t.opened { // its sample is yet to be taken
			found, err := survey(ctx, t.set, filesource.Selection{Location: t.Location, Exclude: t.options.Exclude})
			if err != nil {
				return false, err
			}
			origin = g.Cache.originOf(found)
		}
		isRead := map[uint64]bool{g.Cache.versions(files...): true}
		for _, o := range files {
			isRead[g.Cache.versions(o)] = true
		}
		questions := g.questions(reads, t)
		if reads.HasLimit { // it may end before the file
			questions = questions[:min(1, len(questions))]
		}
		for _, s := range steps {
			if s.Origin != origin || !isRead[s.Files] || !slices.Contains(questions, s.Question) {
				continue
			}
			if _, ok := t.repeat(from, s, searchScope{files: files, isComplete: !isPruned}); ok {
				return true, nil
			}
		}
	}
	return false, nil
}

// questions returns the digests under which the corrections of a plan are kept. The first is for this plan only. A
// second is for all plans that read the same columns of a single table, whatever their filters.
func (g *Guesses) questions(r *Reads, t *guessed) (questions []uint64) {
	others := []any{r.Plan} // the rows of other tables decide which rows of t a join wants
	for _, s := range r.Scans {
		if !s.IsListed {
			return nil
		}
		if s.Table.Location != t.bound.Location {
			others = append(others, g.Cache.versions(s.Files...))
		}
	}
	questions = []uint64{digest(others...)}
	if len(r.Scans) != 1 || r.Scans[0].Sample != nil {
		return questions
	}
	scan := r.Scans[0]
	columns := []any{scan.Table.Properties(), scan.Table.Columns, scan.Table.Named, scan.Copied}
	for _, c := range scan.Columns {
		if c.Source == logical.Data {
			columns = append(columns, c.Index, c.Path)
		}
	}
	return append(questions, digest(columns...))
}

// rememberCorrection stores the step that the misfit m has caused.
func (g *Guesses) rememberCorrection(t *guessed, from cacheEntry, m *diag.Misfit) {
	if from.disk == nil {
		return
	}
	reads := g.reads()
	files, _, isKnown := reads.filesOf(t)
	at := slices.IndexFunc(files, func(o connectors.Object) bool { return o.Path == m.File })
	if !isKnown || at < 0 {
		return
	}
	questions := g.questions(reads, t)
	if t.footers != nil { // another filter may keep the scan from opening the file
		questions = questions[:min(1, len(questions))]
	} else if isOfHeader := len(m.Records) == 0; !isOfHeader { // else the other headers have been searched too
		files = files[at : at+1]
		if len(questions) > 1 && !hasNewKey(reads.Scans[0].Scan, m.Records) {
			questions = questions[:1]
		}
	}
	t.remember(from, searchOutcome{Changed: true}, g.Cache.versions(files...), questions...)
}

// hasNewKey reports whether scan stops at a key in records. Unlike a value, a key counts in rejected records too.
func hasNewKey(scan *logical.Scan, records []byte) bool {
	table, err := openTable(scan.Table)
	if err != nil || len(scan.Copied) > 0 {
		return false
	}
	need := everyColumn(table)
	need.Named = scan.Table.Named
	need.Columns = slices.DeleteFunc(need.Columns, func(i int) bool {
		return !slices.ContainsFunc(scan.Columns, func(c logical.ScanColumn) bool {
			return c.Source == logical.Data && c.Index == i && len(c.Path) == 0
		})
	})
	decoder, err := table.NewDecoder(need)
	if err != nil {
		return false
	}
	cols := table.NewColumns(need)
	return decodeChunk(table, decoder, textfile.Chunk{Data: records}, cols) == nil && cols.Counts.UnknownKeys > 0
}
