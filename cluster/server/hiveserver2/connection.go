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

// The first byte of a connection identifies its protocol.
const (
	firstTLS    = 0x16
	firstSASL   = byte(thriftsasl.Start)
	firstThrift = 0x80 // of a message without SASL
)

// serveConn detects the protocol of a connection and serves it until it closes. It returns true if it has passed c to the HTTP server instead.
func (s *Server) serveConn(c net.Conn) (taken bool) {
	c.SetDeadline(time.Now().Add(loginTimeout))
	in := bufio.NewReader(c)
	first, err := in.Peek(1)
	if err != nil {
		return false
	}
	var over *tls.ConnectionState
	if s.cfg.TLS != nil {
		if first[0] != firstTLS {
			refuse(c, first[0], "this port requires TLS: add ssl=true to the URL")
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
		case s.httpConns.conns <- &peeked{c, in, over}:
			return true
		case <-s.stop:
		}
		return false
	case first[0] == firstSASL:
		if who.login, err = s.negotiate(in, c); err != nil {
			return false
		}
	case first[0] == firstThrift:
		framing.read, framing.write = readMessage, func(w io.Writer, b []byte) error { _, err := w.Write(b); return err }
	default:
		return false
	}
	c.SetDeadline(time.Time{})
	who.serveCalls(c, in, framing)
	return false
}

// refuse sends a SASL client the reason why its connection ends.
func refuse(w io.Writer, first byte, why string) {
	if first == firstSASL {
		thriftsasl.Write(w, thriftsasl.Error, why) // the connection ends anyway
	}
}

// framing describes how messages are delimited on a connection.
type framing struct {
	read  func(*bufio.Reader) ([]byte, error)
	write func(io.Writer, []byte) error
}

// serveCalls serves the calls on a connection sequentially. When the connection ends, it closes the sessions that were opened on it.
func (c *client) serveCalls(conn net.Conn, in *bufio.Reader, f framing) {
	ctx, gone := context.WithCancelCause(context.Background())
	defer gone(errGone)
	defer c.closeSessions()
	for {
		if _, err := in.Peek(1); err != nil {
			return
		}
		conn.SetReadDeadline(time.Now().Add(c.server.readTimeout))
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
		response, err := c.handleMessage(ctx, message)
		conn.SetWriteDeadline(time.Now().Add(idleSession))
		if err != nil || f.write(conn, response) != nil {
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

// readFrame reads a message with a length prefix. It allocates memory only for the bytes that arrive.
func readFrame(in *bufio.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return nil, err
	}
	return readBytes(in, binary.BigEndian.Uint32(head[:]), maxMessage)
}

func readBytes(in io.Reader, n, limit uint32) ([]byte, error) {
	if n > limit {
		return nil, diag.Errorf(diag.Limit, "a message of %d bytes is refused: the limit is %d", n, limit)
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

// readMessage reads a message that has no length prefix. It finds the end by parsing the Thrift structure.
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
		err = diag.Errorf(diag.Limit, "a message of more than %d bytes is refused", maxMessage)
	}
	return message.Bytes(), err
}
