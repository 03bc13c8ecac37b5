package sample

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestLogName(t *testing.T) {
	for file, want := range map[string]string{
		"syslog.2.gz": "syslog", "mail.log.1": "mail", "mail.err": "mail_err", "maillog-20250301": "maillog",
		"catalina.2025-03-18.log": "catalina", "catalina.out": "catalina_out", "fail2ban.log": "fail2ban",
		"host-manager.2025-03-18.log": "host_manager", "feed.log": "feed", "2025031810_0.log": "",
	} {
		if got := logName("/var/log/" + file); got != want {
			t.Errorf("%s is of the log %q, want %q", file, got, want)
		}
	}
}

func TestFindOverlaps(t *testing.T) {
	// lines returns every step-th event from one number up to another. Later events are further apart.
	lines := func(layout, source string, from, to, step int) string {
		var b strings.Builder
		for i := from; i < to; i += step {
			at := time.Date(2025, 3, 1, 0, 0, i+i*i/5000, 0, time.UTC)
			fmt.Fprintf(&b, "%s %s: event %d\n", at.Format(layout), source, i)
		}
		return b.String()
	}
	const old, iso, many = time.Stamp, time.RFC3339, 60000
	const start = "2025-03-01T00:00:00Z starting\n\tat a.frame(Of.java:1)\n"
	// server returns a log in which every other line is a check that all servers get.
	server := func(name string, seconds int) (log string) {
		for i := range 40 {
			log += lines(iso, []string{"check", name}[i%2], i*seconds, i*seconds+1, 1)
		}
		return log
	}
	type files = map[string]string
	for _, c := range []struct {
		name, want string
		files      files
	}{
		{"in the middle", "ufw:syslog", files{
			"syslog": lines(old, "a", 0, many, 1), "ufw.log": lines(old, "a", 21000, 21100, 10),
			"auth.log": lines(old, "b", 0, many, 9)}},
		{"one line in a rotated file of the second largest log", "mail_err:syslog", files{
			"syslog": lines(iso, "a", many, many+9, 1), "syslog.1": lines(iso, "a", 0, many, 1),
			"mail.err": lines(iso, "a", 47000, 47001, 1), "auth.log": lines(iso, "b", 0, 2*many, 1)}},
		{"at the end", "kern:syslog", files{
			"syslog": lines(iso, "a", 0, many, 1), "kern.log": lines(iso, "a", many-1, many, 1)}},
		{"kept for longer", "kern:syslog", files{
			"syslog": lines(iso, "a", 300, 400, 1), "kern.log": lines(iso, "a", 0, 400, 3)}},
		{"copies", "b:a", files{"a.log": lines(iso, "a", 0, 9, 1), "b.log": lines(iso, "a", 0, 9, 1)}},
		{"health checks", "", files{"a.log": server("a", 1), "b.log": server("b", 1)}},
		{"health checks in one second", "", files{"a.log": server("a", 0), "b.log": server("b", 0)}},
		{"hosts", "", files{"web.log": lines(old, "web", 0, many, 1), "db.log": lines(old, "db", 9000, many, 7)}},
		{"programs that start together", "", files{
			"a.log": start + lines(iso, "a", 1, 90, 1), "b.log": start + lines(iso, "b", 1, 50, 1)}},
		{"folders side by side", "", files{"x/a.log": lines(iso, "a", 0, 9, 1), "y/b.log": lines(iso, "a", 0, 9, 1)}},
		{"replicas", "", files{"web1.log": lines(iso, "a", 0, 9, 1), "web2.log": lines(iso, "a", 0, 9, 1)}},
		{"no times", "", files{"a.log": "one\ntwo\n", "b.log": "one\n"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			store := local.New(sys.Host(dir))
			for name, text := range c.files {
				if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			var listed []connectors.Object
			for o, err := range store.List(t.Context(), dir) {
				if err != nil {
					t.Fatal(err)
				}
				listed = append(listed, o)
			}
			found, isSure := findOverlaps(t.Context(), store, groupsOf(listed, logName))
			if got := strings.Trim(strings.TrimPrefix(fmt.Sprint(found), "map"), "[]"); got != c.want || !isSure {
				t.Errorf("got %q (sure: %t), want %q", got, isSure, c.want)
			}
		})
	}
}
