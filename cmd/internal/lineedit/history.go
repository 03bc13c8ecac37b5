package lineedit

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// History holds previously entered input, oldest first. A nil History stores nothing.
type History struct {
	file    string
	entries []string
}

// entry is one line of the history file.
type entry struct {
	Time time.Time `json:"datetime"`
	Text string    `json:"block"`
}

// maxEntry is the maximum length in bytes of a line in the history file.
const maxEntry = 16 << 20

// OpenHistory reads the history from a file, skipping malformed lines. If the file does not exist, it is created when the first entry is added.
func OpenHistory(file string) (*History, error) {
	h := &History{file: file}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return h, fmt.Errorf("history: %w", err)
	}
	f, err := os.Open(file)
	if os.IsNotExist(err) {
		return h, nil
	}
	if err != nil {
		return h, fmt.Errorf("history: %w", err)
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, maxEntry)
	for lines.Scan() {
		var e entry
		if json.Unmarshal(lines.Bytes(), &e) == nil && e.Text != "" {
			h.remember(e.Text)
		}
	}
	if err := lines.Err(); err != nil {
		return h, fmt.Errorf("history: %w", err)
	}
	return h, nil
}

// Len returns the number of entries.
func (h *History) Len() int {
	if h == nil {
		return 0
	}
	return len(h.entries)
}

// remember adds text to the in-memory history. It returns false, and adds nothing, if text repeats the last entry.
func (h *History) remember(text string) bool {
	if n := len(h.entries); n > 0 && h.entries[n-1] == text {
		return false
	}
	h.entries = append(h.entries, text)
	return true
}

// Add stores text, and writes it to the file with secrets removed. It ignores text that is empty or all whitespace, begins with a space, or repeats the
// last entry.
func (h *History) Add(text string) error {
	if h == nil || strings.TrimSpace(text) == "" || text[0] == ' ' || !h.remember(strings.TrimSpace(text)) || h.file == "" {
		return nil
	}
	line, err := json.Marshal(entry{time.Now(), withoutSecrets(strings.TrimSpace(text))})
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	f, err := os.OpenFile(h.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		h.file = "" // report the error only once
		return fmt.Errorf("history: %w", err)
	}
	_, err = f.Write(append(line, '\n'))
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}

// withoutSecrets returns text with secrets removed, so that it is safe to store. Text that cannot be parsed is redacted more strictly. The history knows
// neither the session's dialect nor its variables, so withoutSecrets tries each dialect and substitutes a placeholder for variables.
func withoutSecrets(text string) string {
	if plain, err := parse.Substitute(text, func(_, _ string) (string, bool) { return "x", true }); err == nil {
		for _, d := range []dialect.Dialect{dialect.Hive, dialect.Athena} {
			if _, err := parse.Parse(d, plain); err == nil {
				return redact.SQL(text)
			}
		}
	}
	return redact.SQL(redact.Unparsed(text))
}
