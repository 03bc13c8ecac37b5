package history

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/winnowdb/winnow/proto/budget"
)

// Parts is a bit set that selects among the large fields of a Statement. These fields make up most of the query history, so a reader requests only the
// fields that it needs.
type Parts uint8

// The large fields that a reader can request.
const (
	SQL Parts = 1 << iota
	Plan
	Tasks
)

// maxListed is the maximum number of statements that All returns.
const maxListed = 10_000

// readFactor estimates the memory of a statement in a system table from the length of its line.
const readFactor = 4

// All returns the latest statements, newest first. Large fields that are not in parts may be empty.
// What it reads from files is charged to held.
func (l *Log) All(parts Parts, held *budget.Budget) ([]*Statement, error) {
	if l.dir == "" {
		return l.inMemory(), nil
	}
	var out []*Statement
	var short []byte
	var tooLarge error
	err := l.eachLine(func() bool { return len(out) >= maxListed || tooLarge != nil }, func(line []byte) {
		short = keepParts(short[:0], line, parts)
		if tooLarge = cmp.Or(tooLarge, held.Take(readFactor*int64(len(short)))); tooLarge != nil {
			return
		}
		if s := l.decode(short); s != nil {
			out = append(out, s)
		}
	})
	if err = cmp.Or(err, tooLarge); err != nil {
		return nil, err
	}
	slices.SortStableFunc(out, func(a, b *Statement) int { return cmp.Or(b.Started.Compare(a.Started), cmp.Compare(b.ID, a.ID)) })
	return out[:min(len(out), maxListed)], nil
}

// Find returns the statement with this ID, or nil.
func (l *Log) Find(id string) (found *Statement, err error) {
	if l.dir == "" {
		all := l.inMemory()
		if i := slices.IndexFunc(all, func(s *Statement) bool { return s.ID == id }); i >= 0 {
			found = all[i]
		}
		return found, nil
	}
	quoted, err := json.Marshal(id)
	if err != nil {
		return nil, err
	}
	start := append([]byte(`{"id":`), quoted...)
	err = l.eachLine(func() bool { return found != nil }, func(line []byte) {
		if bytes.HasPrefix(line, start) {
			found = l.decode(line)
		}
	})
	return found, err
}

// inMemory returns the statements held in memory, newest first. It is used when the log has no folder.
func (l *Log) inMemory() []*Statement {
	l.Flush()
	l.mu.Lock()
	defer l.mu.Unlock()
	out := slices.Clone(l.recent)
	slices.Reverse(out)
	return out
}

// decode parses one line of a history file. It returns nil if the statement is older than the retention period, or if the line is truncated because its
// writer was killed.
func (l *Log) decode(line []byte) *Statement {
	s := &Statement{}
	if json.Unmarshal(line, s) != nil || time.Since(s.Started) >= l.keep {
		return nil
	}
	return s
}

// eachLine calls f for each line of the history files, starting with the newest file. Before each file it calls enough(), and stops if the result is
// true.
func (l *Log) eachLine(enough func() bool, f func(line []byte)) error {
	l.adoptOrphans()
	l.Flush()
	files, err := l.files()
	if err != nil {
		return err
	}
	buf := make([]byte, 64<<10)
	for _, file := range slices.Backward(files) {
		if enough() {
			break
		}
		if err := readLines(filepath.Join(l.dir, file.Name()), buf, f); err != nil {
			return fmt.Errorf("query history: %w", err)
		}
	}
	return nil
}

func readLines(name string, buf []byte, each func(line []byte)) error {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) { // another process has removed it
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(buf, maxBytes)
	for lines.Scan() {
		each(lines.Bytes())
	}
	return lines.Err()
}

// partKeys holds the JSON text that precedes the value of each large field, in the field order of Statement. This text cannot occur inside a JSON
// string, because quotes in strings are escaped.
var partKeys = []struct {
	part Parts
	key  []byte
}{{SQL, []byte(`,"sql":`)}, {Plan, []byte(`,"plan":`)}, {Tasks, []byte(`,"tasks":`)}}

// keepParts appends the JSON line to dst, omitting the large fields that are not in parts. That is many times faster than having the decoder skip them.
func keepParts(dst, line []byte, parts Parts) []byte {
	for _, p := range partKeys {
		if parts&p.part != 0 {
			continue
		}
		if before, value, ok := bytes.Cut(line, p.key); ok {
			dst, line = append(dst, before...), skipValue(value)
		}
	}
	return append(dst, line...)
}

// skipValue skips the JSON string or array at the start of b and returns the rest of b. It returns nil if the value is unterminated.
func skipValue(b []byte) []byte {
	depth, quoted := 0, false
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == '[' && !quoted:
			depth++
		case c == ']' && !quoted:
			depth--
		}
		if depth == 0 && !quoted {
			return b[min(i+1, len(b)):]
		}
	}
	return nil
}
