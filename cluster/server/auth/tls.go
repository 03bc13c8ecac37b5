package auth

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"slices"
	"time"

	"github.com/winnowdb/winnow/cluster/node/reload"
	"github.com/winnowdb/winnow/proto/diag"
)

// Certificates are the contents of a PEM file: a server's chain with its key, or certificate authorities.
type Certificates struct {
	Pair  *tls.Certificate // nil for authorities
	pool  *x509.CertPool
	ends  []time.Time // when each certificate expires, sorted
	start time.Time
}

// Start returns the time from which all the certificates are valid.
func (c *Certificates) Start() time.Time { return c.start }

// Expiry returns when the next certificate expires. It passes over expired authorities while a valid one is left,
// because bundles keep retired ones.
func (c *Certificates) Expiry() time.Time {
	if c.Pair != nil {
		return c.ends[0]
	}
	next, _ := slices.BinarySearchFunc(c.ends, time.Now(), time.Time.Compare)
	return c.ends[min(next, len(c.ends)-1)]
}

// OpenKeyPair reads a server's certificate and key from two PEM files.
func OpenKeyPair(cert, key string) (*reload.File[Certificates], error) {
	return reload.Open(func(previous *Certificates) (*Certificates, error) {
		if err := previous.refuseCut(cert); err != nil {
			return nil, err
		}
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "--tls-cert and --tls-key: %w", err).
				WithHint("both must be PEM files, and the key must belong to the certificate")
		}
		chain := parseCertificates(pair.Certificate)
		chain.Pair = &pair
		return chain, nil
	}, cert, key)
}

// OpenAuthorities reads CA certificates from a PEM file. The flag name is used in error messages.
func OpenAuthorities(flag, file string) (*reload.File[Certificates], error) {
	return reload.Open(func(previous *Certificates) (*Certificates, error) {
		if err := previous.refuseCut(file); err != nil {
			return nil, err
		}
		return authorities(flag, file)
	}, file)
}

// refuseCut returns an error if a half-written file would replace c, which is nil at the start of a server.
func (c *Certificates) refuseCut(file string) error {
	if c == nil {
		return nil
	}
	text, err := os.ReadFile(file)
	if bytes.LastIndex(text, []byte("-----BEGIN")) > bytes.LastIndex(text, []byte("-----END")) {
		return diag.Errorf(diag.Config, "%s ends within a certificate", file)
	}
	return err
}

// ServerTLS returns a server's TLS configuration, in which each connection uses the current contents of the files.
// If clientCA is not nil, clients can authenticate with a certificate that one of its authorities has signed.
func ServerTLS(own, clientCA *reload.File[Certificates]) *tls.Config {
	out := &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return own.Current().Pair, nil
	}}
	if clientCA == nil {
		return out
	}
	out.NextProtos = []string{"h2", "http/1.1"}                                    // servers add theirs to a copy, which the function below does not have
	out.ClientAuth, out.SessionTicketsDisabled = tls.VerifyClientCertIfGiven, true // a session would outlast its authority
	each := out.Clone()
	out.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := each.Clone()
		now.ClientCAs = clientCA.Current().pool
		return now, nil
	}
	return out
}

// trusts reports whether one of the authorities vouches for a client's chain as it was at the given time.
func (c *Certificates) trusts(chain []*x509.Certificate, at time.Time) bool {
	between := x509.NewCertPool()
	for _, cert := range chain[1:] {
		between.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: c.pool, Intermediates: between, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err == nil
}

func authorities(flag, file string) (*Certificates, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "%s: %w", flag, err)
	}
	var encoded [][]byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" && len(block.Headers) == 0 {
			encoded = append(encoded, block.Bytes)
		}
	}
	found := parseCertificates(encoded)
	if len(found.ends) == 0 {
		return nil, diag.Errorf(diag.Config, "%s: %s contains no PEM certificate", flag, file)
	}
	return found, nil
}

// parseCertificates skips the certificates that Go cannot parse, as x509.CertPool does: system bundles have some.
func parseCertificates(encoded [][]byte) *Certificates {
	c := &Certificates{pool: x509.NewCertPool()}
	for _, der := range encoded {
		if cert, err := x509.ParseCertificate(der); err == nil {
			c.pool.AddCert(cert)
			c.ends = append(c.ends, cert.NotAfter)
			if cert.NotBefore.After(c.start) {
				c.start = cert.NotBefore
			}
		}
	}
	slices.SortFunc(c.ends, time.Time.Compare)
	return c
}

// ClientTLS returns a client's TLS configuration. The client trusts the certificates in the PEM file ca, or the system's certificates if ca is "". If
// the files cert and key are given, it presents them as its client certificate.
func ClientTLS(ca, cert, key string) (*tls.Config, error) {
	out := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		trusted, err := authorities("--tls-ca", ca)
		if err != nil {
			return nil, err
		}
		out.RootCAs = trusted.pool
	}
	if cert != "" || key != "" {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "--tls-cert and --tls-key: %w", err)
		}
		out.Certificates = []tls.Certificate{pair}
	}
	return out, nil
}
