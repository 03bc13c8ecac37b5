// Package lineedit reads multi-line input from a terminal, with history, completion and colours.
//
// It never sends queries to the terminal, so responses of the terminal cannot be mixed with typed text. Text that arrives faster than it is drawn,
// or while the program is busy, is buffered and read in order.
//
// Read Editor first.
package lineedit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// ErrInterrupt is returned when the user presses Ctrl-C.
var ErrInterrupt = errors.New("interrupt")

// Editor reads input from a terminal. Function fields that are nil are not called.
type Editor struct {
	In        io.Reader
	Out       io.Writer
	Size      func() (columns, rows int)
	Raw       func() (restore func() error, err error) // lets In give each key as it is typed
	Done      func(text string) bool                   // reports whether Enter ends text; else it begins a line
	Highlight func(text string) string                 // text with SGR sequences added, nothing else
	Complete  func(text string, cursor int) Completion
	More      string                                        // prompt of the lines after the first
	Hint      func(ctx context.Context, text string) string // a line shown below complete input; called concurrently with typing
	History   *History

	mu      sync.Mutex // guards all fields below; unlocked while waiting for a key
	hints   sync.WaitGroup
	hinted  string // the input that hint was computed for
	hint    string
	forget  context.CancelFunc // cancels the hint being computed
	pending []byte             // read from In, not yet used
	prompt  string
	buffer
	killed string // for Ctrl-Y
	past   int    // the entry of History that is shown; its length: none
	draft  string // the input before the user began browsing the history
	recall string // text as the history gave it
	menu   menu
	row    int // of the cursor, from the first row drawn
}

// New returns an editor on a terminal.
func New(in, out *os.File) *Editor {
	return &Editor{
		In: in, Out: out,
		Size: func() (int, int) {
			columns, rows, err := term.GetSize(int(out.Fd()))
			if err != nil || columns < 1 || rows < 1 {
				return 80, 24
			}
			return columns, rows
		},
		Raw: func() (func() error, error) {
			before, err := term.MakeRaw(int(in.Fd()))
			if err != nil {
				return nil, fmt.Errorf("configure the terminal: %w", err)
			}
			return func() error { return term.Restore(int(in.Fd()), before) }, nil
		},
	}
}

// Read shows prompt followed by text, lets the user edit the text, and returns the result. It returns io.EOF if the user presses Ctrl-D on empty input.
// On Ctrl-C it returns the discarded text and ErrInterrupt.
func (e *Editor) Read(prompt, text string) (_ string, err error) {
	restore, err := e.Raw()
	if err != nil {
		return "", err
	}
	defer func() {
		io.WriteString(e.Out, "\x1b[?2004l") // a closed terminal is detected by the next read
		err = errors.Join(err, restore())
	}()
	io.WriteString(e.Out, "\x1b[?2004h") // pasted text comes in brackets
	defer e.hints.Wait()                 // drop has ended them
	e.mu.Lock()
	defer e.mu.Unlock()
	defer e.drop()
	e.prompt, e.buffer, e.menu, e.row = prompt, buffer{text: text, at: len(text)}, menu{}, 0
	e.past, e.draft, e.recall = e.History.Len(), "", ""
	for {
		if len(e.pending) == 0 {
			e.ponder()
			e.draw(false) // only what somebody can see before the next key
		}
		k, err := e.key()
		if err != nil {
			return e.text, err
		}
		switch ended, err := e.press(k); {
		case err != nil:
			e.finish(map[bool]string{true: "^C"}[errors.Is(err, ErrInterrupt)])
			return e.text, err
		case ended:
			e.finish("")
			return e.text, e.History.Add(e.text)
		}
	}
}

// finish leaves the complete text on the screen, and the cursor below it.
func (e *Editor) finish(mark string) {
	e.at, e.menu = len(e.text), menu{}
	e.drop()
	e.draw(true)
	io.WriteString(e.Out, mark+"\r\n")
}

// more reads more input from the terminal and appends it to e.pending.
func (e *Editor) more() error {
	b := make([]byte, 4096)
	e.mu.Unlock()
	n, err := e.In.Read(b)
	e.mu.Lock()
	e.pending = append(e.pending, b[:n]...)
	if n > 0 {
		return nil
	}
	return err
}

// key returns the next key: a character, or the sequence that the terminal sends for it.
func (e *Editor) key() (string, error) {
	for {
		if n := keyLength(e.pending); n > 0 {
			k := string(e.pending[:n])
			e.pending = e.pending[n:]
			return k, nil
		}
		if err := e.more(); err != nil {
			return "", err
		}
	}
}

// keyLength returns the length in bytes of the first keystroke in b, or 0 if the keystroke is incomplete. An Esc byte counts as part of the keystroke
// that follows it.
func keyLength(b []byte) int {
	if len(b) == 0 {
		return 0
	}
	if b[0] != 0x1b {
		if !utf8.FullRune(b) {
			return 0
		}
		_, n := utf8.DecodeRune(b)
		return n
	}
	switch {
	case len(b) == 1:
		return 0
	case b[1] == 0x1b:
		return 1
	case b[1] == '[':
		for i, c := range b[2:] {
			if c >= 0x40 && c <= 0x7e {
				return i + 3
			}
		}
		return 0
	case b[1] == 'O':
		if len(b) < 3 {
			return 0
		}
		return 3
	}
	if n := keyLength(b[1:]); n > 0 {
		return 1 + n
	}
	return 0
}

var endOfPaste = []byte("\x1b[201~")

// pasted reads the rest of a bracketed paste, after its start sequence.
func (e *Editor) pasted() (string, error) {
	for from := 0; ; {
		if i := bytes.Index(e.pending[from:], endOfPaste); i >= 0 {
			text := string(e.pending[:from+i])
			e.pending = e.pending[from+i+len(endOfPaste):]
			return printable(text), nil
		}
		from = max(0, len(e.pending)-len(endOfPaste))
		if err := e.more(); err != nil {
			return "", err
		}
	}
}

// printable changes all line breaks in text to newlines and removes control characters.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n"))
}

// press handles a key and reports whether the input is complete.
func (e *Editor) press(k string) (ended bool, err error) {
	if e.menu.press(e, k) {
		return false, nil
	}
	switch k {
	case "\r", "\n":
		if e.Done == nil || e.Done(e.text) {
			return true, nil
		}
		e.insert("\n")
	case "\x1b\r", "\x1b\n":
		e.insert("\n")
	case "\x03":
		return false, ErrInterrupt
	case "\x04":
		if e.text == "" {
			return false, io.EOF
		}
		e.cut(e.at, e.next())
	case "\t":
		e.complete()
	case "\x12":
		return e.search()
	case "\x0c":
		io.WriteString(e.Out, "\x1b[H\x1b[2J")
		e.row = 0
	case "\x1b[200~":
		text, err := e.pasted()
		if err != nil {
			return false, err
		}
		e.insert(text)
	case "\x1b[A", "\x1bOA", "\x10":
		if e.text == e.recall || !e.up() {
			e.step(-1)
		}
	case "\x1b[B", "\x1bOB", "\x0e":
		if e.text == e.recall || !e.down() {
			e.step(1)
		}
	case "\x0b":
		e.kill(e.at, max(e.lineEnd(), min(e.next(), e.lineEnd()+1)))
	case "\x15":
		e.kill(e.lineStart(), e.at)
	case "\x17", "\x1b\x7f", "\x1b\b":
		e.kill(e.wordLeft(), e.at)
	case "\x1bd", "\x1b[3;5~":
		e.kill(e.at, e.wordRight())
	case "\x19":
		e.insert(e.killed)
	default:
		if !e.move(k) && !strings.HasPrefix(k, "\x1b") && k != "\x00" {
			e.insert(printable(k))
		}
	}
	return false, nil
}

func (e *Editor) kill(from, to int) {
	if from < to {
		e.killed = e.text[from:to]
		e.cut(from, to)
	}
}

// step replaces the input with another history entry. A negative argument selects an older entry, and a positive one a newer entry.
func (e *Editor) step(by int) {
	to := e.past + by
	if to < 0 || to > e.History.Len() {
		return
	}
	if e.past == e.History.Len() {
		e.draft = e.text
	}
	e.past = to
	text := e.draft
	if to < e.History.Len() {
		text = e.History.entries[to]
	}
	e.replace(0, len(e.text), text)
	e.recall = text
}

// search finds the latest entry of the history that contains the typed text.
func (e *Editor) search() (ended bool, err error) {
	prompt, before, word := e.prompt, e.buffer, ""
	defer func() { e.prompt = prompt }()
	find := func(from int) {
		for i := min(from, e.History.Len()-1); i >= 0; i-- {
			if at := strings.Index(strings.ToLower(e.History.entries[i]), strings.ToLower(word)); at >= 0 && word != "" {
				e.past = i
				e.buffer = buffer{text: e.History.entries[i], at: at}
				e.recall = e.text
				return
			}
		}
	}
	for {
		e.prompt = "(search: " + word + ") "
		if len(e.pending) == 0 {
			e.draw(false)
		}
		k, err := e.key()
		if err != nil {
			return false, err
		}
		switch {
		case k == "\x12":
			find(e.past - 1)
		case k == "\x7f" || k == "\b":
			_, n := utf8.DecodeLastRuneInString(word)
			word = word[:len(word)-n]
			find(e.History.Len())
		case k == "\x07" || k == "\x03":
			e.buffer = before
			return false, nil
		case k[0] >= ' ':
			word += k
			find(e.past)
		default: // the key is for the text that was found
			e.prompt = prompt
			return e.press(k)
		}
	}
}
