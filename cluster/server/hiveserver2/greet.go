package hiveserver2

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/thriftsasl"
)

// What the first byte of a connection tells of it.
const (
	firstTLS    = 0x16
	firstSASL   = byte(thriftsasl.Start)
	firstThrift = 0x80 // of a message without SASL
)

// greet finds out what a client speaks and answers it to its end. It is true if the HTTP server has taken over c.
func (s *Server) greet(c net.Conn) (taken bool) {
	c.SetDeadline(time.Now().Add(loginTimeout))
	in := bufio.NewReader(c)
	first, err := in.Peek(1)
	if err != nil {
		return false
	}
	var over *tls.ConnectionState
	if s.cfg.TLS != nil {
		if first[0] != firstTLS {
			refuse(c, first[0], "this port wants TLS: add ssl=true to the URL")
			return false
		}
		secure := tls.Server(&peeked{Conn: c, in: in}, s.cfg.TLS)
		defer func() {
			if !taken {
				secure.Close()
			}
		}()
		if secure.Handshake() != nil {
			return false
		}
		state := secure.ConnectionState()
		c, in, over = secure, bufio.NewReader(secure), &state
		if first, err = in.Peek(1); err != nil {
			return false
		}
	}
	who := &client{server: s, sessions: map[*session]bool{}}
	framing := framing{read: readFrame, write: writeFrame}
	switch {
	case first[0] >= 'A' && first[0] <= 'Z':
		c.SetDeadline(time.Time{})
		select {
		case s.web.conns <- &peeked{c, in, over}:
			return true
		case <-s.stop:
		}
		return false
	case first[0] == firstSASL:
		if who.user, err = s.negotiate(in, c); err != nil {
			return false
		}
	case first[0] == firstThrift:
		framing.read, framing.write = readMessage, func(w io.Writer, b []byte) error { _, err := w.Write(b); return err }
	default:
		return false
	}
	c.SetDeadline(time.Time{})
	who.converse(c, in, framing)
	return false
}

// refuse tells a client why its connection ends, if it speaks SASL.
func refuse(w io.Writer, first byte, why string) {
	if first == firstSASL {
		thriftsasl.Write(w, thriftsasl.Error, why) // the connection ends anyway
	}
}

// framing is how messages follow each other on a connection.
type framing struct {
	read  func(*bufio.Reader) ([]byte, error)
	write func(io.Writer, []byte) error
}

// converse answers the calls of a connection, one after the other. Its sessions end with it.
func (c *client) converse(conn net.Conn, in *bufio.Reader, f framing) {
	ctx, gone := context.WithCancelCause(context.Background())
	defer gone(errGone)
	defer c.leave()
	for {
		if _, err := in.Peek(1); err != nil {
			return
		}
		conn.SetReadDeadline(time.Now().Add(c.server.rest))
		message, err := f.read(in)
		conn.SetReadDeadline(time.Time{})
		if err != nil {
			if diag.KindOf(err) == diag.Limit {
				f.write(conn, exception("", 0, thrift.PROTOCOL_ERROR, err.Error())) // the connection ends anyway
			}
			return
		}
		next := make(chan struct{})
		go func() { // ends with the next call, or when the client has gone
			defer close(next)
			if _, err := in.Peek(1); err != nil {
				gone(errGone)
			}
		}()
		answer, err := c.answer(ctx, message)
		if err != nil || f.write(conn, answer) != nil {
			conn.Close()
			<-next
			return
		}
		<-next
		if ctx.Err() != nil {
			return
		}
	}
}

// readFrame reads a message behind its length. It takes no more memory than bytes have come.
func readFrame(in *bufio.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return nil, err
	}
	return readBytes(in, binary.BigEndian.Uint32(head[:]), maxMessage)
}

func readBytes(in io.Reader, n, most uint32) ([]byte, error) {
	if n > most {
		return nil, diag.Errorf(diag.Limit, "a message of %d bytes; at most %d are taken", n, most)
	}
	b, err := io.ReadAll(io.LimitReader(in, int64(n)))
	if err == nil && len(b) < int(n) {
		err = io.ErrUnexpectedEOF
	}
	return b, err
}

func writeFrame(w io.Writer, b []byte) error {
	head := binary.BigEndian.AppendUint32(make([]byte, 0, 4), uint32(len(b)))
	buffers := net.Buffers{head, b}
	_, err := buffers.WriteTo(w)
	return err
}

// readMessage reads a message that has no length in front: Thrift's own structure tells where it ends.
func readMessage(in *bufio.Reader) ([]byte, error) {
	var message bytes.Buffer
	limited := &io.LimitedReader{R: in, N: maxMessage}
	p := thrift.NewTBinaryProtocolConf(&thrift.StreamTransport{Reader: io.TeeReader(limited, &message)}, protocolLimits)
	ctx := context.Background()
	_, _, _, err := p.ReadMessageBegin(ctx)
	if err == nil {
		err = p.Skip(ctx, thrift.STRUCT)
	}
	if err != nil && limited.N == 0 {
		err = diag.Errorf(diag.Limit, "a message of more than %d bytes", maxMessage)
	}
	return message.Bytes(), err
}
