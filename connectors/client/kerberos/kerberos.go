// Package kerberos authenticates to a Kerberos realm, with the tickets of kinit or with a keytab, and gets tickets for the services of a Hadoop
// cluster. It does not connect to those services.
//
// Read Login first.
package kerberos

import (
	"net"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"

	"github.com/winnowdb/winnow/proto/diag"
)

// exchangeTime is the total time that the KDCs of a realm may take to respond to one request. The Kerberos library waits 10 s for each KDC.
const exchangeTime = 15 * time.Second

// Config selects the principal to authenticate as. The zero value uses the tickets that kinit has obtained.
type Config struct {
	Principal string // such as etl@EXAMPLE.COM; "" is the only principal in Keytab; _HOST matches any host
	Keytab    string // a file with keys of Principal; "" for the tickets of kinit
}

// Login holds the Kerberos credentials of one user. It renews the ticket as long as that is possible, and obtains a new ticket if it has a keytab. It is
// safe for concurrent use.
type Login struct {
	cfg Config
	now func() time.Time

	mu   sync.Mutex
	tgt  *tgt // nil: not logged in yet
	wake *time.Timer
}

// tgt is a ticket-granting ticket, the result of a login.
type tgt struct {
	client string // user@REALM
	cache  *credentials.CCache
	*credentials.Credential
}

// New returns a Login. It does not authenticate until its first use.
func New(cfg Config, now func() time.Time) *Login { return &Login{cfg: cfg, now: now} }

// Session obtains service tickets using one ticket-granting ticket. It continues to use that ticket even if the Login renews it.
type Session struct {
	*client.Client
	User string // such as etl@EXAMPLE.COM
	conf *config.Config
}

// Session returns a new session. Any error is a *diag.Error that tells the user how to fix the problem.
func (l *Login) Session() (*Session, error) {
	// Each session has its own configuration, because the library changes it while it is in use.
	conf, err := readConf()
	if err != nil {
		return nil, err
	}
	t, err := l.ticket(conf)
	if err != nil {
		return nil, err
	}
	c, err := client.NewFromCCache(t.cache, conf.Config)
	if err != nil {
		return nil, diag.Errorf(diag.Auth, "Kerberos: the ticket of %s cannot be read: %w", t.client, err).WithHint("run kinit")
	}
	return &Session{Client: c, User: t.client, conf: conf.Config}, nil
}

// Ticket gets a ticket for a service and returns the name under which the Kerberos library caches it. service is a principal name as in a Hadoop
// configuration, such as nn/_HOST@EXAMPLE.COM. _HOST is replaced by host, or by the name that reverse DNS gives for host.
func (s *Session) Ticket(service, host string) (name string, err error) {
	name, realm, _ := strings.Cut(service, "@")
	names := []string{name}
	if kind, ok := strings.CutSuffix(name, "/_HOST"); ok {
		names = nil
		for _, h := range hostNames(host) {
			names = append(names, kind+"/"+h)
		}
	}
	var first error
	for _, name := range names {
		if realm != "" {
			s.conf.DomainRealm[name[strings.LastIndexByte(name, '/')+1:]] = realm
		}
		err := exchange(func() error {
			_, _, err := s.GetServiceTicket(name)
			return err
		})
		if err == nil {
			return name, nil
		}
		err = explain(err, s.User, name, kdcs(s.conf, s.Credentials.Domain()))
		if first == nil {
			first = err
		}
		if !isUnknownService(err) {
			return "", err
		}
	}
	return "", first
}

// hostNames returns the names under which a KDC may know a host: the given name, and the reverse DNS names of its addresses. Hadoop does the same.
func hostNames(host string) []string {
	var names []string
	add := func(name string) {
		name = strings.ToLower(strings.TrimSuffix(name, "."))
		for _, n := range names {
			if n == name {
				return
			}
		}
		names = append(names, name)
	}
	addresses := []string{host}
	if net.ParseIP(host) == nil {
		add(host)
		addresses, _ = net.LookupHost(host) // an unknown host is reported when it is dialled
	}
	for _, a := range addresses {
		found, _ := net.LookupAddr(a) // many addresses have no name
		for _, n := range found {
			add(n)
		}
	}
	if len(names) == 0 {
		add(host)
	}
	return names
}

// exchange runs f, which calls a KDC, and waits for it for at most exchangeTime. After the timeout, f keeps running in the background until it returns.
func exchange(f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-time.After(exchangeTime):
		return errSilent
	}
}
