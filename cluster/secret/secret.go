// Package secret has the key that the nodes of a cluster share. It encrypts gossip, and the private key of the nodes' certificates is derived from
// it. So nobody without it can join, read messages or call a node.
//
// Read Key first.
package secret

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Key is the secret of a cluster. Its file has one key per line. A node uses the first one, and accepts all of them from others, so that a new key
// can be introduced node by node. The file is read again when it changes.
type Key struct {
	path string // "": the key is this process's own

	mu    sync.Mutex
	stamp sys.Stamp
	keys  []derived
}

// derived has the keys that are derived from one line.
type derived struct {
	gossip []byte // 32 bytes: AES-256
	node   ed25519.PrivateKey
	cert   *tls.Certificate
	until  time.Time // when a new cert is made
}

// length of a key in bytes.
const length = 32

// New returns a new key as a line of a file.
func New() string {
	b := make([]byte, length)
	rand.Read(b) // never fails
	return base64.RawURLEncoding.EncodeToString(b) + "\n"
}

// Own returns a key that no other process has.
func Own() *Key {
	k := &Key{}
	d, err := derive(strings.TrimSpace(New()))
	if err != nil {
		panic(err) // a promise of New
	}
	k.keys = []derived{d}
	return k
}

// Open reads the file at path.
func Open(path string) (*Key, error) {
	k := &Key{path: path}
	return k, k.read()
}

// read reads the file if it has changed. On an error the old keys stay. The caller holds k.mu, or is the only one that uses k.
func (k *Key) read() error {
	if k.path == "" {
		return nil
	}
	stamp, changed, err := k.stamp.Next(k.path)
	if err != nil {
		return diag.Errorf(diag.Config, "--cluster-key-file: %w", err).WithHint("winnow key new %s makes it; every node gets a copy", k.path)
	}
	if !changed {
		return nil
	}
	text, err := os.ReadFile(k.path)
	if err != nil {
		return diag.Errorf(diag.Config, "--cluster-key-file: %w", err)
	}
	var keys []derived
	n := 0
	for line := range strings.Lines(string(text)) {
		n++
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		d, err := derive(line)
		if err != nil {
			return diag.Errorf(diag.Config, "--cluster-key-file %s:%d: %w", k.path, n, err).WithHint("each line must be a key that winnow key new made")
		}
		keys = append(keys, d)
	}
	if len(keys) == 0 {
		return diag.Errorf(diag.Config, "--cluster-key-file %s has no key", k.path).WithHint("winnow key new FILE makes one")
	}
	k.stamp, k.keys = stamp, keys
	return nil
}

func derive(line string) (d derived, err error) {
	b, err := base64.RawURLEncoding.DecodeString(line)
	if err != nil || len(b) != length {
		return d, errors.New("this is not a key")
	}
	part := func(use string) []byte {
		out, e := hkdf.Key(sha256.New, b, nil, use, length)
		err = errors.Join(err, e)
		return out
	}
	d.gossip = part("winnow gossip")
	seed := part("winnow node")
	if err == nil {
		d.node = ed25519.NewKeyFromSeed(seed)
	}
	return d, err
}

// Gossip returns the keys of gossip, that to encrypt with first.
func (k *Key) Gossip() [][]byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.read() // the keys stay as they were
	out := make([][]byte, len(k.keys))
	for i, d := range k.keys {
		out[i] = d.gossip
	}
	return out
}

// A node's certificate is made anew long before it ends. Clocks may differ by a day.
const (
	certLife  = 90 * 24 * time.Hour
	certSkew  = 24 * time.Hour
	certRenew = 30 * 24 * time.Hour
)

// own returns the certificate of the key in use.
func (k *Key) own() (*tls.Certificate, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.read() // the keys stay as they were
	d := &k.keys[0]
	now := time.Now()
	if d.cert != nil && now.Before(d.until) {
		return d.cert, nil
	}
	cert, err := certify(d.node, now.Add(-certSkew), now.Add(certLife))
	if err == nil {
		d.cert, d.until = cert, now.Add(certRenew)
	}
	return cert, err
}

// certify makes a self-signed certificate for key.
func certify(key ed25519.PrivateKey, from, to time.Time) (*tls.Certificate, error) {
	t := &x509.Certificate{
		SerialNumber: big.NewInt(from.UnixNano()), Subject: pkix.Name{CommonName: "winnow node"}, NotBefore: from, NotAfter: to,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, t, t, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("make a certificate: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

// TLS returns the configuration of both ends of a connection between nodes. Each sends a certificate, and accepts the other's only if its key is
// derived from one of the cluster's keys. Names and authorities in certificates are ignored.
func (k *Key) TLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true, SessionTicketsDisabled: true,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return k.own() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return k.own() },
		VerifyConnection:     k.verify,
	}
}

var errForeign = errors.New("the other end does not have the key of this cluster")

func (k *Key) verify(s tls.ConnectionState) error {
	if len(s.PeerCertificates) != 1 {
		return errForeign
	}
	cert := s.PeerCertificates[0]
	public, ok := cert.PublicKey.(ed25519.PublicKey)
	if now := time.Now(); !ok || now.Before(cert.NotBefore) || now.After(cert.NotAfter) {
		return errForeign
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.read() // the keys stay as they were
	for _, d := range k.keys {
		if bytes.Equal(d.node.Public().(ed25519.PublicKey), public) {
			return nil
		}
	}
	return errForeign
}
