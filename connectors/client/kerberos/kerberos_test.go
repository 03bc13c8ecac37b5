package kerberos

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/winnowdb/winnow/proto/diag"
)

// write makes a file in a folder of the test, and returns its path.
func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	file := filepath.Join(dir, name)
	err := os.MkdirAll(filepath.Dir(file), 0o700)
	if err == nil {
		err = os.WriteFile(file, []byte(text), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// TestConf reads krb5.conf as distributions write it: with includes, a section in several files, and the first of several values.
func TestConf(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "more.d/realm.conf", "[realms]\nONE.TEST = {\n kdc = 127.0.0.1:1088\n}\n[libdefaults]\ndefault_realm = ONE.TEST\n")
	write(t, dir, "more.d/notes.txt~", "[libdefaults]\ndefault_realm = WRONG.TEST\n")
	write(t, dir, "krb5.conf", `includedir `+dir+`/more.d
[logging]
default = FILE:/var/log/krb5libs.log
[libdefaults]
	default_realm = TWO.TEST
	default_ccache_name = FILE:`+dir+`/tickets_%{uid}
	TWO.TEST = {
		kdc = ignored
	}
[realms]
TWO.TEST = {
  kdc = kdc.two.test
  auth_to_local = DEFAULT
}
[domain_realm]
.two.test = TWO.TEST
`)
	t.Setenv("KRB5CCNAME", "")
	t.Setenv("KRB5_CONFIG", dir+"/none.conf:"+dir+"/krb5.conf")
	c, err := readConf()
	if err != nil {
		t.Fatal(err)
	}
	if c.LibDefaults.DefaultRealm != "ONE.TEST" || !c.LibDefaults.DNSLookupKDC || c.ResolveRealm("nn.two.test") != "TWO.TEST" {
		t.Errorf("%+v", c.LibDefaults)
	}
	for realm, want := range map[string]string{"ONE.TEST": "127.0.0.1:1088", "TWO.TEST": "kdc.two.test:88"} {
		if n, found, err := c.GetKDCs(realm, true); n != 1 || found[1] != want || err != nil {
			t.Errorf("%s: %v, %v", realm, found, err)
		}
	}
	if file, err := c.ticketFile(); err != nil || !strings.HasPrefix(file, dir+"/tickets_") || strings.Contains(file, "%") {
		t.Errorf("%q, %v", file, err)
	}
	write(t, dir, "tickets/primary", "tktann\n")
	for _, x := range []struct {
		named, want string
		kind        diag.Kind
	}{
		{"/a/b", "/a/b", ""},
		{"FILE:/a/b", "/a/b", ""},
		{"DIR:" + dir + "/tickets", dir + "/tickets/tktann", ""},
		{"DIR::/a/tktbob", "/a/tktbob", ""},
		{"KEYRING:persistent:0", "", diag.Auth},
		{"KCM:", "", diag.Auth},
	} {
		t.Setenv("KRB5CCNAME", x.named)
		if file, err := c.ticketFile(); file != x.want || diag.KindOf(err) != x.kind {
			t.Errorf("%s: %q, %v", x.named, file, err)
		}
	}
	for _, file := range []string{"none.conf", "bad.conf"} {
		write(t, dir, "bad.conf", "[libdefaults]\ndns_lookup_kdc = perhaps\n")
		t.Setenv("KRB5_CONFIG", filepath.Join(dir, file))
		if _, err := readConf(); diag.KindOf(err) != diag.Config || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v", file, err)
		}
	}
}

// TestNoTicket checks that authentication errors give the reason and never contain a key. No KDC is contacted.
func TestNoTicket(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("KRB5_CONFIG", write(t, dir, "krb5.conf", "[libdefaults]\ndefault_realm = ONE.TEST\ndns_lookup_kdc = false\n"))
	keys := keytab.New()
	for _, user := range []string{"ann", "etl/a.one.test", "etl/b.one.test"} {
		if err := keys.AddEntry(user, "ONE.TEST", "hush", time.Now(), 1, 17); err != nil {
			t.Fatal(err)
		}
	}
	b, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	good := write(t, dir, "good.keytab", string(b))
	cut := write(t, dir, "cut.keytab", string(b[:len(b)-20]))
	empty := write(t, dir, "empty.keytab", "\x05\x02\x00\x00\x00\x00")
	for _, c := range []struct {
		tickets string
		cfg     Config
		want    string
	}{
		{dir + "/none", Config{}, "none does not exist"},
		{write(t, dir, "empty", ""), Config{}, "damaged"},
		{write(t, dir, "text", "\x05\x04 some text that is no ticket"), Config{}, "damaged"},
		{"", Config{Keytab: dir + "/none.keytab"}, "no such file"},
		{"", Config{Keytab: cut}, "damaged"},
		{"", Config{Keytab: empty}, "contains no keys"},
		{"", Config{Keytab: good}, "keys for ann@ONE.TEST, etl/a.one.test@ONE.TEST"},
		{"", Config{Keytab: good, Principal: "bob"}, "no key for bob@ONE.TEST"},
		{"", Config{Keytab: good, Principal: "etl/_HOST@ONE.TEST"}, "--kerberos-principal"},
		{"", Config{Keytab: good, Principal: "ann"}, "cannot find the KDC of the realm ONE.TEST"},
	} {
		t.Setenv("KRB5CCNAME", c.tickets)
		_, err := New(c.cfg, time.Now).Session()
		var d *diag.Error
		if !errors.As(err, &d) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %+v: %v, want %q", c.tickets, c.cfg, err, c.want)
		}
		for _, e := range keys.Entries {
			if err != nil && strings.Contains(err.Error(), string(e.Key.KeyValue)) {
				t.Errorf("a key is in %q", err)
			}
		}
	}
}

// TestEnd: a ticket is used up to its end, and not after.
func TestEnd(t *testing.T) {
	t.Setenv("KRB5_CONFIG", write(t, t.TempDir(), "krb5.conf", "[libdefaults]\ndefault_realm = ONE.TEST\n"))
	end := time.Now().Add(time.Hour)
	now := end.Add(-time.Second)
	l := New(Config{Keytab: "none"}, func() time.Time { return now })
	l.tgt = &tgt{client: "ann@ONE.TEST", Credential: &credentials.Credential{AuthTime: end.Add(-time.Hour), EndTime: end}}
	conf, err := readConf()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := l.ticket(conf); got != l.tgt || err != nil {
		t.Errorf("before its end: %v, %v", got, err)
	}
	now = end
	if _, err := l.ticket(conf); err == nil {
		t.Error("the ticket is used after its end")
	}
}

// TestExplain: the texts of the library become errors that say what to do.
func TestExplain(t *testing.T) {
	for text, want := range map[string]string{
		"[Root cause: KDC_Error] KDC_Error: AS Exchange Error < KDC_Error: KRB Error: (6) KDC_ERR_C_PRINCIPAL_UNKNOWN Client not found": "does not know ann@ONE.TEST",
		"KRB Error: (7) KDC_ERR_S_PRINCIPAL_UNKNOWN Server not found in Kerberos database - LOOKING_UP_SERVER":                          "no service nn/a",
		"KRB Error: (37) KRB_AP_ERR_SKEW Clock skew too great":                                                                          "clocks",
		"clock skew with KDC too large. Greater than 300 seconds":                                                                       "clocks",
		"KRB Error: (24) KDC_ERR_PREAUTH_FAILED Pre-authentication information was invalid":                                             "do not match those of the KDC",
		"[Root cause: Networking_Error] failed to communicate with KDC. Attempts made with UDP (refused)":                               "no KDC of the realm ONE.TEST responds: kdc:88",
		"no KDCs defined in configuration for realm ONE.TEST":                                                                           "cannot find the KDC",
		"something else": "something else",
	} {
		err := explain(errors.New(text), "ann@ONE.TEST", "nn/a", []string{"kdc:88"})
		if d := (*diag.Error)(nil); !errors.As(err, &d) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
