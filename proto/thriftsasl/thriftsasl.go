// Package thriftsasl implements the SASL negotiation by which Thrift clients and servers authenticate before their first call, and the framing of the
// data that they send afterwards.
//
// Start with the function Read.
package thriftsasl

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io"

	"github.com/winnowdb/winnow/proto/diag"
)

// Step is the type of a negotiation message.
type Step byte

// The steps of a negotiation. Start carries the name of a mechanism.
const (
	Start    Step = 1
	OK       Step = 2
	Bad      Step = 3 // a refusal with its reason, as Error
	Error    Step = 4
	Complete Step = 5
)

// maxText is the maximum size of a message in bytes.
const maxText = 64 << 10

// Read reads a message: its step, the length of its text in four bytes, and the text.
func Read(in io.Reader) (Step, []byte, error) {
	var head [5]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return 0, nil, err
	}
	n := binary.BigEndian.Uint32(head[1:])
	if n > maxText {
		return 0, nil, diag.Errorf(diag.Limit, "a message of %d bytes was received before authentication; the limit is %d", n, maxText)
	}
	text := make([]byte, n)
	_, err := io.ReadFull(in, text)
	return Step(head[0]), text, err
}

// Write writes a message.
func Write(out io.Writer, step Step, text string) error {
	b := binary.BigEndian.AppendUint32([]byte{byte(step)}, uint32(len(text)))
	_, err := out.Write(append(b, text...))
	return err
}

// Mechanism is a SASL mechanism: a way to authenticate, and to protect the data sent afterwards.
type Mechanism interface {
	Name() string
	// Step responds to a server challenge. The first challenge is nil. done reports that authentication is complete, provided that the server agrees.
	Step(challenge []byte) (response []byte, done bool, err error)
	Wrap(text []byte) ([]byte, error)
	Unwrap(message []byte) ([]byte, error)
}

// Login authenticates with the PLAIN mechanism. refused is the server's message if it rejects the credentials. A response that is not part of a SASL
// negotiation is an error with the code Protocol.
func Login(in io.Reader, out io.Writer, user, password string) (refused string, err error) {
	return Negotiate(in, out, Plain(user, password))
}

// Negotiate is like Login, but works with any mechanism.
func Negotiate(in io.Reader, out io.Writer, m Mechanism) (refused string, err error) {
	if err := Write(out, Start, m.Name()); err != nil {
		return "", err
	}
	var challenge []byte
	for done := false; ; {
		if !done {
			var response []byte
			if response, done, err = m.Step(challenge); err != nil {
				return "", err
			}
			step := OK
			if done {
				step = Complete
			}
			if err := Write(out, step, string(response)); err != nil {
				return "", err
			}
		}
		var step Step
		step, challenge, err = Read(in)
		switch {
		case diag.KindOf(err) == diag.Limit || err == nil && (step <= Start || step > Complete || step == OK && done || step == Complete && !done):
			return "", diag.Errorf(diag.Protocol, "the server does not respond to the authentication request")
		case err != nil || step == Complete:
			return "", err
		case step != OK:
			return cmp.Or(string(challenge), "the server gave no reason"), nil
		}
	}
}

// plain implements the SASL mechanism PLAIN. Its value is the single message that the client sends.
type plain string

// Plain returns the SASL mechanism PLAIN, which neither encrypts nor signs the data.
func Plain(user, password string) Mechanism { return plain("\x00" + user + "\x00" + password) }

func (p plain) Name() string                       { return "PLAIN" }
func (p plain) Step([]byte) ([]byte, bool, error)  { return []byte(p), true, nil }
func (p plain) Wrap(text []byte) ([]byte, error)   { return text, nil }
func (p plain) Unwrap(text []byte) ([]byte, error) { return text, nil }

const (
	// maxWrapped is the maximum payload of a message sent after authentication. Java servers accept 64 KiB, including the protection overhead.
	maxWrapped = 32 << 10
	maxFrame   = 1 << 30
)

// Conn is an authenticated connection that exchanges length-prefixed messages.
type Conn struct {
	Conn      io.ReadWriter
	Mechanism Mechanism
	left      []byte // of the last message
}

// Read reads the remaining data of the current message into p. If none is left, it waits for the next message.
func (c *Conn) Read(p []byte) (int, error) {
	for len(c.left) == 0 {
		var head [4]byte
		if _, err := io.ReadFull(c.Conn, head[:]); err != nil {
			return 0, err
		}
		n := binary.BigEndian.Uint32(head[:])
		if n > maxFrame {
			return 0, diag.Errorf(diag.Protocol, "a Thrift message of %d bytes was received; the limit is %d", n, maxFrame)
		}
		var b bytes.Buffer // grows with the data received, not with the announced length
		if _, err := io.CopyN(&b, c.Conn, int64(n)); err != nil {
			return 0, cmp.Or(err, io.ErrUnexpectedEOF)
		}
		var err error
		if c.left, err = c.Mechanism.Unwrap(b.Bytes()); err != nil {
			return 0, err
		}
	}
	n := copy(p, c.left)
	c.left = c.left[n:]
	return n, nil
}

// Write sends p, in several messages if it is long.
func (c *Conn) Write(p []byte) (int, error) {
	for i := 0; i < len(p); i += maxWrapped {
		b, err := c.Mechanism.Wrap(p[i:min(i+maxWrapped, len(p))])
		if err != nil {
			return i, err
		}
		if _, err := c.Conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)); err != nil {
			return i, err
		}
	}
	return len(p), nil
}
