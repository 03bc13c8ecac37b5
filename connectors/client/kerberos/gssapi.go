package kerberos

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/crypto/etype"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/winnowdb/winnow/proto/diag"
)

// The security layers of SASL. The server offers some, and the client chooses one (RFC 4752, 3.1).
const (
	unprotected byte = 1 << iota
	signed
	sealed
)

// maxMessage is the size of the largest message that this client accepts. The protocol encodes the size in three bytes.
const maxMessage = 1<<24 - 1

var errDamaged = errors.New("a message from the server failed its integrity check")

// GSSAPI authenticates to a service with the SASL mechanism of that name, and then protects the messages. One goroutine may use Wrap while another
// uses Unwrap.
type GSSAPI struct {
	first []byte // the first message of the authentication
	key   types.EncryptionKey
	etype etype.EType
	layer byte

	sent     uint64 // the sequence number of the next message, from 0
	received uint64 // the next expected sequence number; the server's first message sets it
	greeted  bool
}

// GSSAPI returns a SASL client that authenticates to a service. service and host have the same meaning as for Ticket.
func (s *Session) GSSAPI(service, host string) (*GSSAPI, error) {
	name, err := s.Ticket(service, host)
	if err != nil {
		return nil, err
	}
	ticket, key, err := s.GetServiceTicket(name)
	if err != nil {
		return nil, explain(err, s.User, name, kdcs(s.conf, s.Credentials.Domain()))
	}
	kind, err := crypto.GetEtype(key.KeyType)
	if err != nil {
		return nil, diag.Errorf(diag.Unsupported, "Kerberos: the ticket for %s uses an unsupported encryption type: %w", name, err)
	}
	// The server proves who it is by its first signature, for which it needs the key in the ticket.
	token, err := spnego.NewKRB5TokenAPREQ(s.Client, ticket, key, []int{gssapi.ContextFlagInteg, gssapi.ContextFlagConf}, nil)
	if err != nil {
		return nil, err
	}
	first, err := token.Marshal()
	return &GSSAPI{first: first, key: key, etype: kind, layer: signed}, err
}

// Name returns the mechanism's name.
func (g *GSSAPI) Name() string { return "GSSAPI" }

// Step returns the response to a server challenge. The first challenge is nil.
func (g *GSSAPI) Step(challenge []byte) (response []byte, done bool, err error) {
	if challenge == nil {
		return g.first, false, nil
	}
	if len(challenge) == 0 { // the server has accepted the ticket
		return []byte{}, false, nil
	}
	offer, err := g.Unwrap(challenge)
	if err != nil || len(offer) != 4 {
		return nil, false, errors.Join(errDamaged, err)
	}
	layer := sealed
	for layer != 0 && offer[0]&layer == 0 {
		layer >>= 1
	}
	if layer == 0 {
		return nil, false, diag.Errorf(diag.Protocol, "the server offers no security layer that winnow supports")
	}
	reply := binary.BigEndian.AppendUint32(nil, maxMessage)
	if layer == unprotected {
		reply = make([]byte, 4)
	}
	reply[0] = layer
	response, err = g.Wrap(reply)
	g.layer = layer
	return response, true, err
}

// Constants of the message format in RFC 4121, 4.2.6.2. A message begins with a header. It is followed either by the payload and a checksum, or by the
// payload and a copy of the header, encrypted together.
const (
	headerSize = 16
	flagServer = 1
	flagSealed = 2
)

// Wrap returns p signed or encrypted, according to the negotiated security layer.
func (g *GSSAPI) Wrap(p []byte) ([]byte, error) {
	if g.layer == unprotected {
		return p, nil
	}
	header := []byte{5, 4, 0, 0xff, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}
	binary.BigEndian.PutUint64(header[8:], g.sent)
	g.sent++
	if g.layer == sealed {
		header[2] |= flagSealed
		_, text, err := g.etype.EncryptMessage(g.key.KeyValue, slices.Concat(p, header), keyusage.GSSAPI_INITIATOR_SEAL)
		return append(header, text...), err
	}
	sum, err := g.etype.GetChecksumHash(g.key.KeyValue, slices.Concat(p, header), keyusage.GSSAPI_INITIATOR_SEAL)
	binary.BigEndian.PutUint16(header[4:], uint16(len(sum)))
	return slices.Concat(header, p, sum), err
}

// Unwrap verifies a message from the server and returns its payload.
func (g *GSSAPI) Unwrap(b []byte) ([]byte, error) {
	if g.layer == unprotected {
		return b, nil
	}
	if len(b) < headerSize || b[0] != 5 || b[1] != 4 || b[2]&flagServer == 0 || g.layer == sealed && b[2]&flagSealed == 0 {
		return nil, errDamaged
	}
	header, text := bytes.Clone(b[:headerSize]), b[headerSize:]
	extra, rotated := int(binary.BigEndian.Uint16(header[4:])), int(binary.BigEndian.Uint16(header[6:]))
	if number := binary.BigEndian.Uint64(header[8:]); !g.greeted {
		g.greeted, g.received = true, number
	} else if number != g.received {
		return nil, errDamaged
	}
	g.received++
	if rotated > 0 && len(text) > 0 {
		n := rotated % len(text)
		text = slices.Concat(text[n:], text[:n])
	}
	clear(header[6:8])
	if header[2]&flagSealed != 0 {
		if len(text) < g.etype.GetConfounderByteSize()+headerSize+g.etype.GetHMACBitLength()/8 {
			return nil, errDamaged // the library would panic
		}
		text, err := g.etype.DecryptMessage(g.key.KeyValue, text, keyusage.GSSAPI_ACCEPTOR_SEAL)
		end := len(text) - headerSize
		if err != nil || end < extra || !bytes.Equal(text[end:], header) {
			return nil, errDamaged
		}
		return text[:end-extra], nil
	}
	end := len(text) - extra
	if end < 0 {
		return nil, errDamaged
	}
	clear(header[4:6])
	if !g.etype.VerifyChecksum(g.key.KeyValue, slices.Concat(text[:end], header), text[end:], keyusage.GSSAPI_ACCEPTOR_SEAL) {
		return nil, errDamaged
	}
	return text[:end], nil
}
