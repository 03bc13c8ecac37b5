package lineedit

import (
	"context"
	"time"
)

// hintAfter is how long the input must be unchanged before its hint is computed.
const hintAfter = 150 * time.Millisecond

// ponder starts computing the hint for the current input by calling e.Hint in the background. It discards the hint for any earlier input.
func (e *Editor) ponder() {
	if e.Hint == nil || e.hinted == e.text {
		return
	}
	e.drop()
	e.hinted = e.text
	if e.text == "" || e.Done != nil && !e.Done(e.text) {
		return
	}
	ctx, forget := context.WithCancel(context.Background())
	e.forget = forget
	text := e.text
	e.hints.Add(1)
	go func() { // ends with the text, or with the hint
		defer e.hints.Done()
		select {
		case <-ctx.Done():
			return
		case <-time.After(hintAfter):
		}
		hint := e.Hint(ctx, text)
		e.mu.Lock()
		defer e.mu.Unlock()
		if ctx.Err() == nil && hint != "" {
			e.hint = hint
			e.draw(false)
		}
	}()
}

// drop cancels the hint that is being computed and clears the last hint.
func (e *Editor) drop() {
	if e.forget != nil {
		e.forget()
	}
	e.forget, e.hinted, e.hint = nil, "", ""
}

// Ask shows question and waits until the user types one of the characters in keys, which it returns. On Ctrl-C it returns keys[0]. It accepts only a
// keystroke that arrives on its own: text that was typed ahead or pasted is left for Read.
func (e *Editor) Ask(question, keys string) (byte, error) {
	restore, err := e.Raw()
	if err != nil {
		return 0, err
	}
	defer restore() // a closed terminal is detected by the next read
	if _, err := e.Out.Write([]byte(question)); err != nil {
		return 0, err
	}
	defer e.Out.Write([]byte("\r\n"))
	b := make([]byte, 4096)
	for {
		n, err := e.In.Read(b)
		if n == 1 && b[0] == 3 {
			return keys[0], nil
		}
		for _, k := range []byte(keys) {
			if n == 1 && b[0]|0x20 == k {
				return k, nil
			}
		}
		if n > 1 {
			e.pending = append(e.pending, b[:n]...)
		}
		if n == 0 && err != nil {
			return keys[0], err
		}
	}
}
