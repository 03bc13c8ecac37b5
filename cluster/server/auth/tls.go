package auth

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"sync"
	"time"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// certificate is a TLS certificate loaded from a certificate file and a key file. It is reloaded when either file changes.
type certificate struct {
	cert, key string

	mu     sync.Mutex
	stamps [2]sys.Stamp
	read   *tls.Certificate
}

// ServerTLS returns a server's TLS configuration, with the certificate and key from two PEM files. If the files change, later connections use the new
// contents, provided that certificate and key match. If clientCA is not "", clients can authenticate with a certificate signed by an authority in that
// file.
func ServerTLS(cert, key, clientCA string) (*tls.Config, error) {
	c := &certificate{cert: cert, key: key}
	if err := c.load(); err != nil {
		return nil, err
	}
	out := &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.load() // after an error the previous certificate stays in force
		return c.read, nil
	}}
	if clientCA == "" {
		return out, nil
	}
	ca := &clientAuthorities{file: clientCA}
	if err := ca.load(); err != nil {
		return nil, err
	}
	out.NextProtos = []string{"h2", "http/1.1"}                                    // servers add theirs to a copy, which the function below does not have
	out.ClientAuth, out.SessionTicketsDisabled = tls.VerifyClientCertIfGiven, true // a session would outlast its authority
	each := out.Clone()
	out.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := each.Clone()
		now.ClientCAs = ca.current()
		return now, nil
	}
	return out, nil
}

// clientAuthorities are the certificate authorities for client certificates. Their file is read again when it has changed.
type clientAuthorities struct {
	file string

	mu    sync.Mutex
	stamp sys.Stamp
	read  *x509.CertPool
}

func (a *clientAuthorities) load() error {
	stamp, changed, err := a.stamp.Next(a.file)
	if err != nil {
		return diag.Errorf(diag.Config, "--tls-client-ca: %w", err)
	}
	if !changed {
		return nil
	}
	pool, err := authorities("--tls-client-ca", a.file)
	if err == nil {
		a.read, a.stamp = pool, stamp
	}
	return err
}

func (a *clientAuthorities) current() *x509.CertPool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.load() // after an error the previous authorities stay in force
	return a.read
}

// trusts reports whether one of the current authorities vouches for a client's chain as it was at the given time.
func (a *clientAuthorities) trusts(chain []*x509.Certificate, at time.Time) bool {
	between := x509.NewCertPool()
	for _, cert := range chain[1:] {
		between.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: a.current(), Intermediates: between, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err == nil
}

// WatchAuthorities makes logins by certificate end when their authority is removed from the file. It must be called
// before the first authentication.
func (u *Users) WatchAuthorities(file string) error {
	u.clientCA = &clientAuthorities{file: file}
	return u.clientCA.load()
}

// authorities reads CA certificates from a PEM file. The flag name is used in error messages.
func authorities(flag, file string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "%s: %w", flag, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, diag.Errorf(diag.Config, "%s: %s contains no PEM certificate", flag, file)
	}
	return pool, nil
}

func (c *certificate) load() error {
	stamps, either := c.stamps, false
	for i, name := range []string{c.cert, c.key} {
		stamp, changed, err := c.stamps[i].Next(name)
		if err != nil {
			return diag.Errorf(diag.Config, "--tls-cert and --tls-key: %w", err)
		}
		stamps[i], either = stamp, either || changed
	}
	if !either {
		return nil
	}
	pair, err := tls.LoadX509KeyPair(c.cert, c.key)
	if err != nil {
		return diag.Errorf(diag.Config, "--tls-cert and --tls-key: %w", err).WithHint("both must be PEM files, and the key must belong to the certificate")
	}
	c.read, c.stamps = &pair, stamps
	return nil
}

// ClientTLS returns a client's TLS configuration. The client trusts the certificates in the PEM file ca, or the system's certificates if ca is "". If
// the files cert and key are given, it presents them as its client certificate.
func ClientTLS(ca, cert, key string) (*tls.Config, error) {
	out := &tls.Config{MinVersion: tls.VersionTLS12}
	var err error
	if ca != "" {
		if out.RootCAs, err = authorities("--tls-ca", ca); err != nil {
			return nil, err
		}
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
