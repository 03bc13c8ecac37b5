package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/secret"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/connectors/client/egress"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// securityFlags say who may use a server, and which parts of it.
type securityFlags struct {
	users, rules    string
	paths           []string
	endpoints       []string
	tlsCert, tlsKey string
	clientCA        string
	clusterKey      string
	audit           string
	jwt             auth.Issuer
	ldap            auth.Directory
	ldapPassword    string // file
	quota           coord.Quota
	quotaBytes      string
}

func (f *securityFlags) register(fs *pflag.FlagSet) {
	fs.StringVar(&f.users, "users-file", "", "file of users who may log in, made by winnow user add; without it nobody logs in and everybody may do everything")
	fs.StringVar(&f.rules, "rules-file", "", "rules in the form of Trino's file-based access control: rights, row filters and masks")
	fs.StringSliceVar(&f.paths, "allow-path", nil, "folder or URL below which statements may read and write files by their path; may be repeated")
	fs.StringSliceVar(&f.endpoints, "allow-endpoint", nil, "host, address or range, with or without :PORT, that locations and webhooks of users may lead to though it is not public; may be repeated")
	fs.StringVar(&f.audit, "audit-log", "", "file that gets a line of JSON for each login and statement, before it runs")
	fs.StringVar(&f.tlsCert, "tls-cert", "", "PEM file with the certificate for Flight SQL, HTTP and --hive-port; read again when it changes")
	fs.StringVar(&f.tlsKey, "tls-key", "", "PEM file with its key (default: beside the certificate, with the ending .key)")
	fs.StringVar(&f.clientCA, "tls-client-ca", "", "PEM file with authorities: clients whose certificate one of them has signed log in by its common name")
	fs.StringVar(&f.jwt.Keys, "jwt-keys", "", "file or https:// address of the issuer's keys, JWKS or PEM (default: where its discovery document says)")
	fs.StringVar(&f.jwt.Name, "jwt-issuer", "", "identity provider whose tokens log in too, such as https://id.example/realms/corp")
	fs.StringVar(&f.jwt.Audience, "jwt-audience", "", "the client that these tokens are for (aud) or were given to (azp); without it also those for other programs get in")
	fs.StringVar(&f.jwt.Claim, "jwt-user", "preferred_username", "the claim of these tokens that has the user's name, such as email or sub")
	fs.IntVar(&f.quota.Queries, "user-max-running", 0, "queries that each user may run at once; 0: any number; administrators are free")
	fs.StringVar(&f.quotaBytes, "user-max-bytes", "", "bytes that the queries of each user may read a day, such as 1TiB (default: any number)")
	fs.StringVar(&f.jwt.Groups, "jwt-groups", "", "the claim of these tokens that has the user's groups, such as groups or realm_access.roles; they are roles, but for admin")
	fs.StringSliceVar(&f.ldap.Servers, "ldap-url", nil, "directory whose users log in too: ldaps://HOST, or ldap://HOST for StartTLS; others are asked if the first does not answer")
	fs.StringVar(&f.ldap.UserDN, "ldap-user-dn", "", "distinguished name of a user there, such as uid={user},ou=people,dc=corp,dc=example (default: searched)")
	fs.StringVar(&f.ldap.Base, "ldap-base", "", "where users and groups are searched there, such as dc=corp,dc=example")
	fs.StringVar(&f.ldap.UserFilter, "ldap-user-filter", auth.DirectoryUsers, "filter of the search for a user; (sAMAccountName={user}) for Active Directory")
	fs.StringVar(&f.ldap.GroupFilter, "ldap-group-filter", auth.DirectoryGroups, "filter of the search for a user's groups, which are roles by their cn, but for admin; empty: none")
	fs.StringVar(&f.ldap.Account, "ldap-account", "", "distinguished name of an account that searches there")
	fs.StringVar(&f.ldapPassword, "ldap-password-file", "", "file with its password in the first line (default: WINNOW_LDAP_PASSWORD)")
	fs.StringVar(&f.ldap.CA, "ldap-ca", "", "PEM file with the authorities of the directory's certificate (default: the system's)")
	fs.StringSliceVar(&f.ldap.Clear, "ldap-clear", nil, "host of a directory that gets passwords in clear if it knows no StartTLS; may be repeated")
	fs.StringVar(&f.clusterKey, "cluster-key-file", "", "file with the secret of the cluster, made by winnow key new; a node without it can neither join nor read messages")
}

// check reports flags that cannot be combined.
func (f *securityFlags) check(join []string, bad func(flag string, err error)) {
	if f.rules != "" && f.users == "" {
		bad("rules-file", errors.New("rules are for users who log in: --users-file is missing"))
	}
	if f.tlsCert == "" && f.tlsKey != "" {
		bad("tls-cert", errors.New("--tls-cert and --tls-key go together"))
	}
	if f.clientCA != "" && f.tlsCert == "" {
		bad("tls-client-ca", errors.New("clients show certificates by TLS: --tls-cert and --tls-key are missing"))
	}
	for _, x := range []struct {
		flag string
		set  bool
	}{{"jwt-issuer", f.jwt.Name != ""}, {"ldap-url", len(f.ldap.Servers) > 0}, {"tls-client-ca", f.clientCA != ""}, {"user-max-running", f.quota.Queries != 0}, {"user-max-bytes", f.quotaBytes != ""}} {
		if x.set && f.users == "" {
			bad(x.flag, errors.New("this is for users who log in: --users-file is missing, whose first user is the administrator"))
		}
	}
	if f.jwt.Name != "" || f.jwt.Keys != "" || f.jwt.Audience != "" {
		bad("jwt-issuer", f.jwt.Check())
	}
	if len(f.ldap.Servers) > 0 {
		_, err := f.directory()
		bad("ldap-url", err)
	} else if f.ldap.UserDN != "" || f.ldap.Base != "" {
		bad("ldap-url", errors.New("--ldap-url is missing: it names the directory"))
	}
	_, err := f.quotas()
	bad("user-max-bytes", err)
	if f.quota.Queries < 0 {
		bad("user-max-running", fmt.Errorf("want a number from 0 on, not %d", f.quota.Queries))
	}
	if f.users != "" {
		_, err := auth.Open(f.users)
		bad("users-file", err)
		if len(join) > 0 && f.clusterKey == "" {
			bad("join", errors.New("nodes with users know each other by a key: --cluster-key-file is missing"))
		}
	}
	if f.clusterKey != "" {
		_, err := secret.Open(f.clusterKey)
		bad("cluster-key-file", err)
	}
	_, err = egress.New(f.endpoints, nil)
	bad("allow-endpoint", err)
	if f.rules != "" {
		_, err := readRules(f.rules)
		bad("rules-file", err)
	}
	if f.tlsCert != "" {
		_, err := f.tls()
		bad("tls-cert", err)
	}
}

// guards returns the rules for the hosts that webhooks and locations may use. Without users on loopback they go anywhere; locations do so
// without users, since anybody may name any place then.
func (f *securityFlags) guards(beyond []string) (receivers, locations *egress.Guard, err error) {
	if f.users == "" && len(beyond) == 0 {
		return nil, nil, nil
	}
	allow := append(egress.Proxies(), f.endpoints...)
	for _, place := range f.paths {
		if u, err := url.Parse(place); err == nil && strings.EqualFold(u.Scheme, "hdfs") && u.Host != "" {
			allow = append(allow, u.Host)
		}
	}
	if receivers, err = egress.New(allow, nil); err != nil || f.users == "" {
		return receivers, nil, err
	}
	return receivers, receivers, nil
}

// quotas returns the limits of each user.
func (f *securityFlags) quotas() (coord.Quota, error) {
	out := f.quota
	var err error
	if f.quotaBytes != "" {
		out.Bytes, err = instance.ParseSize(f.quotaBytes)
	}
	return out, err
}

// directory returns the directory that checks passwords; nil if there is none.
func (f *securityFlags) directory() (*auth.Directory, error) {
	if len(f.ldap.Servers) == 0 {
		return nil, nil
	}
	var err error
	if f.ldap.Account != "" {
		if f.ldap.Password, err = engineflags.Password("--ldap-password-file", f.ldapPassword, "WINNOW_LDAP_PASSWORD"); err != nil {
			return nil, err
		}
	}
	return &f.ldap, f.ldap.Check()
}

// logins returns the users who may log in.
func (f *securityFlags) logins(log *slog.Logger) (*auth.Users, error) {
	users, err := auth.Open(f.users)
	if err != nil {
		return nil, err
	}
	users.Log = log
	if f.jwt.Name != "" {
		users.Issuer = &f.jwt
		users.Issuer.Log = log
	}
	f.ldap.Log = log
	users.Directory, err = f.directory()
	return users, err
}

// key returns the secret that this node shares with others, or nil if there is none. A node with users but without such a file gets a random
// secret. Otherwise anybody could read all data through its ports for other nodes.
func (f *securityFlags) key() (*secret.Key, error) {
	switch {
	case f.clusterKey != "":
		return secret.Open(f.clusterKey)
	case f.users != "":
		return secret.Own(), nil
	}
	return nil, nil
}

// tls returns the certificate's configuration, nil without one.
func (f *securityFlags) tls() (*tls.Config, error) {
	if f.tlsCert == "" {
		return nil, nil
	}
	key := f.tlsKey
	if key == "" {
		key = strings.TrimSuffix(f.tlsCert, filepath.Ext(f.tlsCert)) + ".key"
	}
	return auth.ServerTLS(f.tlsCert, key, f.clientCA)
}

// policy has the rights of all users. It reads its files again when they have changed.
type policy struct {
	users *auth.Users
	rules string // the file, or ""
	log   *slog.Logger

	mu    sync.Mutex
	stamp sys.Stamp // of the file of rules
	now   *privileges.Policy
}

func (f *securityFlags) policy(users *auth.Users, log *slog.Logger) (*policy, error) {
	p := &policy{users: users, rules: f.rules, log: log, now: &privileges.Policy{Admins: users.Admins(), Replaced: users.Replaced()}}
	if f.rules == "" {
		return p, nil
	}
	return p, p.read()
}

func readRules(file string) (*privileges.Rules, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "--rules-file: %w", err)
	}
	rules, err := privileges.ParseRules(text)
	if err != nil {
		var d *diag.Error
		if errors.As(err, &d) {
			named := *d
			named.Msg = fmt.Sprintf("--rules-file %s: %s", file, d.Msg)
			return nil, &named
		}
	}
	return rules, err
}

// read reads the rules if the file has changed. The caller holds p.mu, or is the only one that uses p.
func (p *policy) read() error {
	stamp, changed, err := p.stamp.Next(p.rules)
	if err != nil {
		return diag.Errorf(diag.Config, "--rules-file: %w", err)
	}
	if !changed {
		return nil
	}
	p.stamp = stamp // one that is wrong is told of once
	rules, err := readRules(p.rules)
	if err != nil {
		return err
	}
	p.now = &privileges.Policy{Rules: rules, Admins: p.now.Admins, Replaced: p.now.Replaced}
	return nil
}

// current returns the policy as the files are now. Rules that are wrong leave the old ones in force.
func (p *policy) current() *privileges.Policy {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rules != "" {
		if err := p.read(); err != nil {
			p.log.Error("the rules stay as they were", "err", err)
		}
	}
	if admins, replaced := p.users.Admins(), p.users.Replaced(); admins[0] != p.now.Admins[0] || !maps.EqualFunc(replaced, p.now.Replaced, time.Time.Equal) {
		p.now = &privileges.Policy{Rules: p.now.Rules, Admins: admins, Replaced: replaced}
	}
	return p.now
}

// open describes what anybody on the network could do with a node, and the flags that prevent it. It returns "" if there is nothing. beyond are the
// flags of the ports that are not on loopback.
func (f *securityFlags) open(beyond []string) string {
	var what, flags []string
	add := func(ports []string, missing bool, text, flag string) {
		for _, p := range ports {
			if missing && slices.Contains(beyond, p) {
				what, flags = append(what, text), append(flags, flag)
				return
			}
		}
	}
	clients, nodes := []string{"flight", "http", "hive-port"}, []string{"gossip", "rpc"}
	add(clients, f.users == "", "anybody who reaches it may read and write everything", "--users-file")
	add(clients, f.tlsCert == "", "passwords and rows travel in clear", "--tls-cert and --tls-key")
	add(nodes, f.clusterKey == "" && f.users == "", "any machine may join the cluster", "--cluster-key-file")
	if len(what) == 0 {
		return ""
	}
	return strings.Join(what, "; ") + ": set " + strings.Join(flags, ", ")
}

// beyond returns the flags of the ports that listen beyond loopback.
func (f *serveFlags) beyond() []string {
	var out []string
	for _, a := range []struct{ flag, text, def string }{
		{"flight", f.flight, defaultFlight}, {"http", f.http, defaultHTTP}, {"hive-port", f.hive, f.defaultHive()}, {"gossip", f.gossip, defaultGossip}, {"rpc", f.rpc, defaultRPC},
	} {
		// HTTP of a worker has health and figures only.
		ofCoordinators := a.flag == "flight" || a.flag == "hive-port" || a.flag == "http"
		if ofCoordinators && f.role == member.RoleWorker || a.flag == "hive-port" && a.text == "" {
			continue
		}
		if at, err := listenAt(a.flag, a.text, a.def); err == nil && !at.Addr().IsLoopback() {
			out = append(out, a.flag)
		}
	}
	return out
}
