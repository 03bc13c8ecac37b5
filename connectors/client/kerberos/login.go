package kerberos

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/winnowdb/winnow/proto/diag"
)

// ticket returns a ticket-granting ticket that is currently valid. It tries to replace a ticket that will expire soon. If that fails, it continues to
// use the old ticket until it expires.
func (l *Login) ticket(conf conf) (*tgt, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var fresh *tgt
	var err error
	switch {
	case l.tgt != nil && l.cfg.Keytab != "" && !l.nearEnd(l.tgt):
		return l.tgt, nil
	case l.cfg.Keytab != "":
		fresh, err = l.logIn(conf)
	default:
		// The file is read each time: the user may have called kinit again, possibly as another user.
		fresh, err = readTickets(conf)
		if err == nil && l.tgt != nil && l.tgt.client == fresh.client && l.tgt.EndTime.After(fresh.EndTime) {
			fresh = l.tgt // it was renewed here
		}
	}
	if err != nil {
		if l.tgt != nil && l.cfg.Keytab != "" && l.now().Before(l.tgt.EndTime) {
			return l.tgt, nil
		}
		return nil, err
	}
	if !l.now().Before(fresh.EndTime) {
		return nil, diag.Errorf(diag.Auth, "Kerberos: the ticket of %s expired at %s", fresh.client, fresh.EndTime.UTC().Format("2006-01-02 15:04:05 MST")).
			WithHint("run kinit; a server can renew its own tickets with --kerberos-keytab")
	}
	l.tgt = fresh
	if l.cfg.Keytab == "" {
		l.renewLater()
	}
	return fresh, nil
}

// nearEnd reports whether less than a fifth of the lifetime of t is left.
func (l *Login) nearEnd(t *tgt) bool {
	return t.EndTime.Sub(l.now()) < t.EndTime.Sub(t.AuthTime)/5
}

// renewLater schedules the renewal of a ticket that was obtained by kinit, to happen before the ticket expires. It does nothing if the KDC does not
// allow a renewal. The caller holds l.mu.
func (l *Login) renewLater() {
	if l.wake != nil {
		l.wake.Stop()
	}
	if left := l.tgt.EndTime.Sub(l.now()); l.tgt.RenewTill.After(l.tgt.EndTime) {
		l.wake = time.AfterFunc(max(left*4/5, time.Second), l.renew)
	}
}

// renew replaces the ticket by one that expires later. After an error it retries as long as the ticket is valid.
func (l *Login) renew() {
	l.mu.Lock()
	old := l.tgt
	l.mu.Unlock()
	t, err := old.renewed()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tgt != old || !l.now().Before(old.EndTime) {
		return // kinit was called, or the next session will report the expiry
	}
	if err == nil {
		l.tgt = t
	}
	l.renewLater()
}

// renewed asks the KDC to renew t and returns the new ticket, which expires later.
func (t *tgt) renewed() (*tgt, error) {
	conf, err := readConf()
	if err != nil {
		return nil, err
	}
	c, err := client.NewFromCCache(t.cache, conf.Config)
	if err != nil {
		return nil, err
	}
	var old messages.Ticket
	if err := old.Unmarshal(t.Ticket); err != nil {
		return nil, err
	}
	realm := c.Credentials.Domain()
	_, got, err := c.TGSREQGenerateAndExchange(grantor(realm), realm, old, t.Key, true)
	if err != nil {
		return nil, err
	}
	return newTGT(c.Credentials, got.Ticket, got.DecryptedEncPart)
}

func grantor(realm string) types.PrincipalName {
	return types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: []string{"krbtgt", realm}}
}

// newTGT converts the ticket in a KDC's response to the form that tickets from kinit have.
func newTGT(user *credentials.Credentials, ticket messages.Ticket, more messages.EncKDCRepPart) (*tgt, error) {
	text, err := ticket.Marshal()
	if err != nil {
		return nil, err
	}
	c := &credentials.Credential{
		Key: more.Key, AuthTime: more.AuthTime, StartTime: more.StartTime, EndTime: more.EndTime, RenewTill: more.RenewTill, Ticket: text,
	}
	c.Server.Realm, c.Server.PrincipalName = user.Domain(), grantor(user.Domain())
	cache := &credentials.CCache{Credentials: []*credentials.Credential{c}}
	cache.DefaultPrincipal.Realm, cache.DefaultPrincipal.PrincipalName = user.Domain(), user.CName()
	return &tgt{client: user.CName().PrincipalNameString() + "@" + user.Domain(), cache: cache, Credential: c}, nil
}

// readTickets returns the ticket-granting ticket that kinit has stored in the credential cache.
func readTickets(conf conf) (*tgt, error) {
	file, err := conf.ticketFile()
	if err != nil {
		return nil, err
	}
	b, err := os.ReadFile(file)
	if os.IsNotExist(err) {
		return nil, diag.Errorf(diag.Auth, "Kerberos: there is no ticket: %s does not exist", file).
			WithHint("run kinit, or set KRB5CCNAME to your ticket cache; a server can get its own tickets with --kerberos-keytab")
	}
	if err != nil {
		return nil, diag.Errorf(diag.Auth, "Kerberos: the tickets cannot be read: %w", err)
	}
	cache, ok := parseTickets(b)
	if !ok {
		return nil, diag.Errorf(diag.Auth, "Kerberos: %s is not a ticket cache, or is damaged", file).WithHint("run kinit")
	}
	user := cache.GetClientCredentials()
	c, ok := cache.GetEntry(grantor(user.Domain()))
	if !ok {
		return nil, diag.Errorf(diag.Auth, "Kerberos: %s contains no ticket-granting ticket for %s", file, name(user)).WithHint("run kinit")
	}
	cache.Credentials = []*credentials.Credential{c} // service tickets are requested again
	return &tgt{client: name(user), cache: cache, Credential: c}, nil
}

func name(user *credentials.Credentials) string {
	return user.CName().PrincipalNameString() + "@" + user.Domain()
}

// parseTickets parses the contents of a credential cache. It returns false for a corrupt cache, on which the library panics.
func parseTickets(b []byte) (c *credentials.CCache, ok bool) {
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	c = &credentials.CCache{}
	return c, c.Unmarshal(b) == nil
}

// logIn gets a ticket with the keytab.
func (l *Login) logIn(conf conf) (*tgt, error) {
	file := strings.TrimPrefix(l.cfg.Keytab, "FILE:")
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "--kerberos-keytab: %w", err)
	}
	keys := keytab.New()
	if keys.Unmarshal(b) != nil { // the library's error can have keys in it
		return nil, diag.Errorf(diag.Config, "--kerberos-keytab: %s is not a keytab, or is damaged", file).WithHint("klist -k %s shows what is in it", file)
	}
	user, realm, err := l.principal(keys, conf.LibDefaults.DefaultRealm)
	if err != nil {
		return nil, err
	}
	// The KDC chooses one of the requested encryption types, so only the types of the keys are requested.
	var types []int32
	for _, e := range keys.Entries {
		if strings.Join(e.Principal.Components, "/") == user && e.Principal.Realm == realm && !slices.Contains(types, e.Key.KeyType) {
			types = append(types, e.Key.KeyType)
		}
	}
	slices.SortFunc(types, func(a, b int32) int { return int(b - a) })
	conf.LibDefaults.DefaultTktEnctypeIDs = types
	c := client.NewWithKeytab(user, realm, keys, conf.Config, client.DisablePAFXFAST(true)) // Active Directory does not know FAST
	var got messages.ASRep
	err = exchange(func() error {
		request, err := messages.NewASReqForTGT(realm, conf.Config, c.Credentials.CName())
		if err != nil {
			return err
		}
		reply, err := c.ASExchange(realm, request, 0)
		if err == nil {
			got = reply
		}
		return err
	})
	if err != nil {
		return nil, explain(err, user+"@"+realm, "", kdcs(conf.Config, realm))
	}
	return newTGT(c.Credentials, got.Ticket, got.DecryptedEncPart)
}

// principal returns the user and realm of the principal in the keytab that matches the configured principal.
func (l *Login) principal(keys *keytab.Keytab, defaultRealm string) (user, realm string, err error) {
	var found []string
	for _, e := range keys.Entries {
		if p := e.Principal.String(); !slices.Contains(found, p) {
			found = append(found, p)
		}
	}
	want := l.cfg.Principal
	if want != "" && !strings.Contains(want, "@") {
		want += "@" + defaultRealm
	}
	var fit []string
	before, after, pattern := strings.Cut(want, "/_HOST@")
	for _, p := range found {
		if want == "" || p == want || pattern && strings.HasPrefix(p, before+"/") && strings.HasSuffix(p, "@"+after) {
			fit = append(fit, p)
		}
	}
	in := fmt.Sprintf("%s contains keys for %s", l.cfg.Keytab, strings.Join(found, ", "))
	switch {
	case len(found) == 0:
		return "", "", diag.Errorf(diag.Config, "--kerberos-keytab: %s contains no keys", l.cfg.Keytab)
	case len(fit) == 0:
		return "", "", diag.Errorf(diag.Config, "--kerberos-principal: there is no key for %s: %s", want, in)
	case len(fit) > 1:
		return "", "", diag.Errorf(diag.Config, "--kerberos-keytab: %s", in).WithHint("choose one with --kerberos-principal")
	}
	at := strings.LastIndexByte(fit[0], '@')
	return fit[0][:at], fit[0][at+1:], nil
}
