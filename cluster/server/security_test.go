package server

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/secret"
	"github.com/winnowdb/winnow/cluster/server/auth"
)

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func fileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	mustSucceed(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func textOf(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	mustSucceed(t, err)
	return string(text)
}

// withUsers returns the configuration of a node with the users root and ann, whose passwords are their names.
func withUsers(t *testing.T) Config {
	cfg := Loopback(enginetest.Config(t.TempDir()))
	cfg.Security.UsersFile = fileWith(t, "")
	for _, name := range []string{"root", "ann"} {
		_, err := auth.Add(cfg.Security.UsersFile, name, name)
		mustSucceed(t, err)
	}
	return cfg
}

func certificateFor(t *testing.T, life time.Duration) string {
	base := filepath.Join(t.TempDir(), "server")
	mustSucceed(t, auth.NewCertificate(base+".crt", base+".key", []string{"server"}, life))
	return base + ".crt"
}

func TestFailedReloadsAreReported(t *testing.T) {
	t.Parallel()
	cfg := withUsers(t)
	log, err := os.Create(fileWith(t, ""))
	mustSucceed(t, err)
	defer log.Close()
	cfg.Log = slog.New(slog.NewTextHandler(log, nil))
	s := &cfg.Security
	s.RulesFile, s.ClusterKeyFile = fileWith(t, "{}"), fileWith(t, secret.New())
	s.TLSCert, s.TLSClientCA = certificateFor(t, time.Hour), certificateFor(t, time.Hour)
	s.JWT = auth.IssuerConfig{Name: "issuer", Keys: certificateFor(t, time.Hour)}
	s.LDAP = auth.LDAPConfig{
		Servers: []string{"ldaps://127.0.0.1:0"}, Base: "dc=x", UserFilter: auth.DefaultUserFilter, CA: certificateFor(t, time.Hour),
	}
	n, err := Start(cfg)
	mustSucceed(t, err)
	defer n.Close()
	files := []string{s.UsersFile, s.RulesFile, s.ClusterKeyFile, s.TLSCert, s.TLSClientCA, s.JWT.Keys, s.LDAP.CA}
	awaitMetrics := func(pattern string, count int) {
		for ; ; time.Sleep(50 * time.Millisecond) {
			r, w := httptest.NewRequest("GET", "https://127.0.0.1/metrics", nil), httptest.NewRecorder()
			r.SetBasicAuth("ann", "ann")
			n.http.Handler.ServeHTTP(w, r)
			if len(regexp.MustCompile(pattern).FindAllString(w.Body.String(), -1)) == count {
				return
			}
		}
	}
	awaitMetrics(`winnow_certificate_expiry_timestamp_seconds\{.*e\+09`, 3)
	for _, file := range files {
		damaged := "damaged"
		if file == s.TLSCert || file == s.TLSClientCA { // a bundle that is cut in its second certificate
			damaged = textOf(t, file) + textOf(t, file)[:100]
		}
		mustSucceed(t, os.Link(file, file+".good"), os.Rename(fileWith(t, damaged), file))
	}
	awaitMetrics(`winnow_reload_failed\{.* 1`, len(files))
	for _, file := range files {
		mustSucceed(t, os.Rename(file+".good", file))
	}
	awaitMetrics(`winnow_reload_failed\{.* 0`, len(files))
	if text := textOf(t, log.Name()); strings.Count(text, "cannot reload") != len(files) {
		t.Errorf("want one line for each file:\n%s", text)
	}
}

func TestStoredRulesNeedTheirFile(t *testing.T) {
	t.Parallel()
	cfg := withUsers(t)
	users := cfg.Security.UsersFile
	masks := fileWith(t, `{"tables": [{"columns": [{"name": "card", "mask": "'*'"}]}]}`)
	for step, c := range []struct {
		role, users, rules string
		refused            bool
	}{
		{member.RoleBoth, users, masks, false},
		{member.RoleBoth, users, "", true},
		{member.RoleWorker, users, "", false},
		{member.RoleCoordinator, "", "", true},
		{member.RoleBoth, users, fileWith(t, `{"tables": []}`), false},
		{member.RoleBoth, "", "", false},
	} {
		cfg.Role, cfg.Security = c.role, Security{UsersFile: c.users, RulesFile: c.rules}
		_, foreseen := cfg.Inspect()
		n, err := Start(cfg)
		if err == nil {
			n.Close()
		}
		if (err != nil) != c.refused || fmt.Sprint(foreseen) != fmt.Sprint(err) {
			t.Errorf("step %d: the check says %v, and the start %v", step, foreseen, err)
		}
	}
}

func TestCoordinatorsWithAndWithoutRules(t *testing.T) {
	t.Parallel()
	const masks = `{"tables": [{"columns": [{"name": "card", "mask": "'*'"}]}]}`
	cfg := withUsers(t)
	start := func(rulesFile string) *Node {
		cfg.Security.RulesFile = rulesFile
		n, err := Start(cfg)
		mustSucceed(t, err)
		t.Cleanup(n.Close)
		return n
	}
	file := fileWith(t, masks)
	without, with := start(""), start(file)
	for _, text := range []string{masks, "{}", masks} {
		mustSucceed(t, os.Rename(fileWith(t, text), file))
		with.policy.record()
		without.policy.record()
		follows := reflect.DeepEqual(without.policy.current().Rules, with.policy.current().Rules)
		if failure := without.reloads.Failures()["rules-file"]; !follows || (failure != nil) != (text == masks) {
			t.Errorf("%s: the node without a rules file follows: %t, and reports %v", text, follows, failure)
		}
	}
	start(fileWith(t, "{}"))
	with.policy.record()
	if stored, err := with.engine.Catalog.Rules(); err != nil || stored.Text != masks {
		t.Errorf("while a node applies masks, the catalog has %v, %v", stored, err)
	}
}

func TestRestartRemembersWhoIsGone(t *testing.T) {
	t.Parallel()
	cfg, scheduled := withUsers(t), time.Now()
	both := textOf(t, cfg.Security.UsersFile)
	onlyRoot, _, _ := strings.Cut(both, "ann:")
	cfg.Security.JWT = auth.IssuerConfig{Name: "issuer", Keys: certificateFor(t, time.Hour)}
	for step, text := range []string{both, onlyRoot, onlyRoot, both} {
		cfg.Security.UsersFile = fileWith(t, text)
		mustSucceed(t, os.Chtimes(cfg.Security.UsersFile, time.Time{}, scheduled.Add(-time.Hour)))
		n, err := Start(cfg)
		mustSucceed(t, err)
		removed := n.engine.Reports.Removed
		if removed("ann", scheduled) != (text == onlyRoot) {
			t.Errorf("step %d: wrong for the user of the file", step)
		}
		if removed("oidc", scheduled) || removed("ann", time.Now().Add(time.Second)) {
			t.Errorf("step %d: a user of the identity provider counts as removed", step)
		}
		n.Close()
	}
}

func TestCheckKnowsExpiry(t *testing.T) {
	cfg := Loopback(enginetest.Config(t.TempDir()))
	for life, want := range map[time.Duration]string{
		-time.Minute: `expired on .*\] <nil>`, time.Hour: `expires on .*\] <nil>`, 2 * expiryNotice: `^\[\] <nil>`,
	} {
		cfg.Security.TLSCert = certificateFor(t, life)
		if got := fmt.Sprint(cfg.Inspect()); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: %s", life, got)
		}
	}
}

func TestCheckKnowsCertificatesOfTheFuture(t *testing.T) {
	cfg := Loopback(enginetest.Config(t.TempDir()))
	file := certificateFor(t, 2*expiryNotice)
	pair, err := tls.LoadX509KeyPair(file, strings.TrimSuffix(file, ".crt")+".key")
	mustSucceed(t, err)
	pair.Leaf.NotBefore = time.Now().Add(time.Hour)
	encoded, err := x509.CreateCertificate(rand.Reader, pair.Leaf, pair.Leaf, pair.Leaf.PublicKey, pair.PrivateKey)
	mustSucceed(t, err)
	mustSucceed(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: encoded}), 0o600))
	cfg.Security.TLSCert = file
	if got := fmt.Sprint(cfg.Inspect()); !regexp.MustCompile(`is not valid before .*\] <nil>`).MatchString(got) {
		t.Error(got)
	}
}
