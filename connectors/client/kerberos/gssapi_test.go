package kerberos

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"
)

// loggedIn returns a client that has agreed on a protection, and expects the server's message number 0.
func loggedIn(layer byte) *GSSAPI {
	kind := crypto.Aes256CtsHmacSha96{}
	key := types.EncryptionKey{KeyType: kind.GetETypeID(), KeyValue: bytes.Repeat([]byte{7}, kind.GetKeyByteSize())}
	return &GSSAPI{key: key, etype: kind, layer: layer, greeted: true}
}

// fromServer returns the message number 0 that the server of g makes of text.
func fromServer(g *GSSAPI, text []byte) ([]byte, error) {
	if g.layer == sealed {
		header := append([]byte{5, 4, flagServer | flagSealed, 0xff}, make([]byte, headerSize-4)...)
		_, encrypted, err := g.etype.EncryptMessage(g.key.KeyValue, slices.Concat(text, header), keyusage.GSSAPI_ACCEPTOR_SEAL)
		return append(header, encrypted...), err
	}
	token := gssapi.WrapToken{Flags: flagServer, EC: uint16(g.etype.GetHMACBitLength() / 8), Payload: text}
	if err := token.SetCheckSum(g.key, keyusage.GSSAPI_ACCEPTOR_SEAL); err != nil {
		return nil, err
	}
	return token.Marshal()
}

// TestUnwrap takes a server's message once and whole, and refuses it when it is repeated, cut or changed.
func TestUnwrap(t *testing.T) {
	text := []byte("the answer of a metastore")
	for _, layer := range []byte{signed, sealed} {
		g := loggedIn(layer)
		message, err := fromServer(g, text)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := g.Unwrap(message); err != nil || !bytes.Equal(got, text) {
			t.Errorf("protection %d: %q, %v", layer, got, err)
		}
		if _, err := g.Unwrap(message); !errors.Is(err, errDamaged) {
			t.Errorf("protection %d, repeated: %v", layer, err)
		}
		for i := range message {
			changed := bytes.Clone(message)
			changed[i] ^= 1
			for how, damaged := range map[string][]byte{"cut": message[:i], "changed": changed} {
				if _, err := loggedIn(layer).Unwrap(damaged); !errors.Is(err, errDamaged) {
					t.Errorf("protection %d, %s at byte %d: %v", layer, how, i, err)
				}
			}
		}
	}
}
