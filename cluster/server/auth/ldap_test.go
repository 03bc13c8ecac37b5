package auth

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/winnowdb/winnow/proto/diag"
)

// fakeLDAP responds to binds and searches as an LDAP server without TLS does. Like a real one it accepts a bind without a password.
type fakeLDAP struct {
	net.Listener
	passwords map[string]string   // by distinguished name
	found     map[string][]string // cn of the entries by filter; their distinguished name is cn=NAME

	mu    sync.Mutex
	binds []string

	busy, locked atomic.Bool // searches fail; binds are refused
}

func newDirectory(t *testing.T) *fakeLDAP {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &fakeLDAP{Listener: l, passwords: map[string]string{}, found: map[string][]string{}}
	var served sync.WaitGroup
	served.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			served.Go(func() { f.serve(conn) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		served.Wait()
	})
	return f
}

func (f *fakeLDAP) serve(conn net.Conn) {
	defer conn.Close()
	for {
		p, err := ber.ReadPacket(conn)
		if err != nil || len(p.Children) < 2 {
			return
		}
		op := p.Children[1]
		answer := func(tag ber.Tag, code int64, parts ...*ber.Packet) {
			out := ber.Encode(ber.ClassUniversal, ber.TypeConstructed, ber.TagSequence, nil, "")
			out.AppendChild(ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagInteger, p.Children[0].Value, ""))
			body := ber.Encode(ber.ClassApplication, ber.TypeConstructed, tag, nil, "")
			if parts == nil {
				parts = []*ber.Packet{ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text("")}
			}
			for _, part := range parts {
				body.AppendChild(part)
			}
			out.AppendChild(body)
			conn.Write(out.Bytes()) // the client reports it if it gets nothing
		}
		switch op.Tag {
		case ldap.ApplicationBindRequest:
			dn, password := op.Children[1].Value.(string), op.Children[2].Data.String()
			f.mu.Lock()
			f.binds = append(f.binds, dn)
			f.mu.Unlock()
			code := int64(ldap.LDAPResultInvalidCredentials)
			if password == "" || f.passwords[dn] == password && !f.locked.Load() {
				code = ldap.LDAPResultSuccess
			}
			answer(ldap.ApplicationBindResponse, code)
		case ldap.ApplicationSearchRequest:
			filter, err := ldap.DecompileFilter(op.Children[6])
			if err != nil {
				return
			}
			if f.busy.Load() {
				answer(ldap.ApplicationSearchResultDone, ldap.LDAPResultBusy)
				continue
			}
			for _, cn := range f.found[filter] {
				values := ber.Encode(ber.ClassUniversal, ber.TypeConstructed, ber.TagSet, nil, "")
				values.AppendChild(text(cn))
				pair, list := ber.NewSequence(""), ber.NewSequence("")
				pair.AppendChild(text("cn"))
				pair.AppendChild(values)
				list.AppendChild(pair)
				answer(ldap.ApplicationSearchResultEntry, 0, text("cn="+cn), list)
			}
			answer(ldap.ApplicationSearchResultDone, ldap.LDAPResultSuccess)
		case ldap.ApplicationExtendedRequest:
			answer(ldap.ApplicationExtendedResponse, ldap.LDAPResultProtocolError)
		default:
			return
		}
	}
}

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

// TestLDAP: LDAP users log in by their LDAP passwords, unless the file has their name.
func TestLDAP(t *testing.T) {
	f := newDirectory(t)
	f.passwords = map[string]string{`uid=cid,ou=people`: "c", `uid=a\+b,ou=people`: "ab", `uid=root,ou=people`: "other"}
	f.found = map[string][]string{"(member=uid=cid,ou=people)": {"Buyers", "Sellers"}}
	u := open(t, file(t))
	u.LDAP = &LDAP{Log: slog.New(slog.DiscardHandler), LDAPConfig: LDAPConfig{
		Servers: []string{"ldap://127.0.0.1:1", "ldap://" + f.Addr().String()}, UserDN: "uid={user},ou=people", Base: "dc=corp",
		UserFilter: DefaultUserFilter, GroupFilter: "(member={dn})",
	}}
	if err := u.LDAP.Check(); err != nil {
		t.Fatal(err)
	}
	groups := map[string][]string{}
	u.StoreGroups = func(_ context.Context, user string, names []string, _ time.Time) error {
		groups[user] = names
		return nil
	}
	for _, c := range []struct {
		name, password string
		want           bool
	}{
		{"Cid", "c", true}, {"cid", "c", true}, {"cid", "x", false}, {"cid", "x", false}, {"cid", "", false}, {"a+b", "ab", true}, {"nobody", "x", false},
		{"root", "other", false}, {"cid,ou=people", "c", false}, {"ｃｉｄ", "c", false},
	} {
		as, err := u.Check(c.name, c.password)
		if (err == nil) != c.want || c.want && (as.User != strings.ToLower(c.name) || !as.Password) || !c.want && !errors.Is(err, ErrRefused) {
			t.Errorf("%s, %q: %v, %v", c.name, c.password, as, err)
		}
	}
	if want := []string{"uid=cid,ou=people", "uid=cid,ou=people", `uid=a\+b,ou=people`, "uid=nobody,ou=people"}; !slices.Equal(f.binds, want) {
		t.Errorf("the directory was asked for %q", f.binds)
	}
	if !slices.Equal(groups["cid"], []string{"buyers", "sellers"}) {
		t.Errorf("groups: %v", groups)
	}
	now := time.Now()
	proof := u.Sign("cid", "text")
	if !signed(u, "cid", "text", proof, now) || signed(u, "cid", "text", proof, now.Add(-2*ldapSessionLife)) || signed(u, "a+b", "text", proof, now) {
		t.Error("the proof of a session is wrong")
	}
	f.Close()
	if _, err := u.Check("cid", "new"); diag.KindOf(err) != diag.Unavailable {
		t.Errorf("without a directory: %v", err)
	}
}

// TestLDAPSearch: a service account finds the entry of a user, of whom there must be one.
func TestLDAPSearch(t *testing.T) {
	f := newDirectory(t)
	f.passwords = map[string]string{"cn=reader": "r", "cn=Cid C": "c", "cn=one": "x"}
	f.found = map[string][]string{"(mail=cid@corp.example)": {"Cid C"}, "(mail=two)": {"one", "other"}}
	d := &LDAP{Log: slog.New(slog.DiscardHandler), LDAPConfig: LDAPConfig{
		Servers: []string{"ldap://" + f.Addr().String()}, Base: "dc=corp", UserFilter: "(mail={user})", Account: "cn=reader", Password: "r",
	}}
	if err := d.Check(); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		name, password string
		want           diag.Kind
	}{{"cid@corp.example", "c", ""}, {"cid@corp.example", "x", diag.Auth}, {"two", "x", diag.Auth}, {"nobody", "x", diag.Auth}} {
		if _, err := d.check(c.name, c.password, [32]byte{byte(i)}); diag.KindOf(err) != c.want {
			t.Errorf("%s, %s: %v", c.name, c.password, err)
		}
	}
	d.Password = "wrong"
	if _, err := d.check("cid@corp.example", "c", [32]byte{9}); diag.KindOf(err) != diag.Unavailable {
		t.Errorf("with a wrong service account: %v", err)
	}
}

func TestLDAPCheck(t *testing.T) {
	right := LDAPConfig{Servers: []string{"ldaps://dc1.corp.example"}, Base: "dc=corp", UserFilter: DefaultUserFilter, GroupFilter: DefaultGroupFilter}
	for what, change := range map[string]func(*LDAPConfig){
		"":                                 func(*LDAPConfig) {},
		"--ldap-url":                       func(d *LDAPConfig) { d.Servers = []string{"dc1.corp.example"} },
		"to find users":                    func(d *LDAPConfig) { d.Base = "" },
		"not a distinguished name":         func(d *LDAPConfig) { d.UserDN = "{user}" },
		"--ldap-user-filter":               func(d *LDAPConfig) { d.UserFilter = "uid={user}" },
		"--ldap-group-filter":              func(d *LDAPConfig) { d.GroupFilter = "(member={dn}" },
		"--ldap-account":                   func(d *LDAPConfig) { d.Account = "cn=reader" },
		"--ldap-ca":                        func(d *LDAPConfig) { d.CA = "none.pem" },
		"is not a distinguished name with": func(d *LDAPConfig) { d.UserDN = "uid=user,dc=corp" },
	} {
		d := LDAPConfig{Servers: right.Servers, Base: right.Base, UserFilter: right.UserFilter, GroupFilter: right.GroupFilter}
		change(&d)
		if err := d.Check(); (err == nil) != (what == "") || err != nil && !strings.Contains(err.Error(), what) {
			t.Errorf("want %q: %v", what, err)
		}
	}
}
