package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestConfig: each wrong line of a configuration file is named with what would be right, and the rest of a file is taken
// as it is written.
func TestConfig(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "c.yaml")
	for text, want := range map[string]string{
		"":                                    "",
		"# nothing\n":                         "",
		"\ufeffrole: worker\r\njoin: a,b\r\n": "",
		"join: [a, 'b:1']\nslots: 3\nname: 007\n": "",
		"name: &n x\nadvertise: *n\nmemory:\n":    "",
		"jion: a":                                 `c.yaml:1: no setting "jion": did you mean "join"?`,
		"role: worker\nRole: x":                   `c.yaml:2: no setting "Role": did you mean "role"?`,
		"drain_timeout: 1s":                       `did you mean "drain-timeout"?`,
		"config: x":                               `no setting "config"`,
		"\nslots: two":                            `c.yaml:2: slots: "two" is not an integer`,
		"slots: [1, 2]":                           "c.yaml:1: slots: expected one value, not a list",
		"drain-timeout: 30":                       `"30" is not a duration`,
		"slots: 1\nslots: 2":                      "c.yaml:2: slots is given twice, first in line 1",
		"role: boss":                              "c.yaml:1: role: must be coordinator, worker or both",
		"rpc: http://x":                           "c.yaml:1: rpc: ",
		"memory: 5 bananas":                       `c.yaml:1: memory: "5 bananas" has the unknown unit`,
		"- role":                                  "c.yaml:1: expected lines of KEY: VALUE",
		"a: b: c":                                 "mapping values are not allowed",
		"\trole: x":                               "write spaces, not tabs",
		"role: both\n---\nx: 1":                   "more than one YAML document",
	} {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		cmd := checkCommand()
		cmd.SetArgs([]string{file})
		cmd.SetOut(&bytes.Buffer{})
		cmd.SilenceErrors, cmd.SilenceUsage = true, true
		err := cmd.Execute()
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want) || exitCode(err) != 2) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// TestPrintConfig: the command line goes before the environment, that before the file, and what is printed can be read
// again.
func TestPrintConfig(t *testing.T) {
	file := filepath.Join(t.TempDir(), "c.yaml")
	if err := os.WriteFile(file, []byte("slots: 1\nname: '007'\nhttp: h\njoin: [a, b]\nallow-transform: '*'\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("WINNOW_SLOTS", "2")
	t.Setenv("WINNOW_HTTP", "127.0.0.1:1")
	print := func(args ...string) string {
		cmd := serveCommand()
		var out bytes.Buffer
		cmd.SetOut(&out)
		cmd.SetArgs(append(args, "--print-config"))
		if err := cmd.Execute(); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	got := print("--config", file, "--http", "127.0.0.1:2")
	for _, want := range []string{"slots: 2 # WINNOW_SLOTS", "http: 127.0.0.1:2 # --http", `name: "007" # ` + file + ":2", "join: [a, b] # " + file + ":4", "rpc: 127.0.0.1:7947 # default"} {
		if !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
	if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
		t.Fatal(err)
	}
	values := func(text string) (out string) {
		for line := range strings.Lines(text) {
			value, _, _ := strings.Cut(line, " # ")
			out += strings.TrimSpace(value) + "\n"
		}
		return out
	}
	os.Unsetenv("WINNOW_SLOTS")
	os.Unsetenv("WINNOW_HTTP")
	if again := print("--config", file); values(again) != values(got) {
		t.Errorf("read again:\n%s", again)
	}
}

func TestCertificateBeforeEnvironment(t *testing.T) {
	t.Setenv("WINNOW_PASSWORD", "secret")
	for f, want := range map[*sqlFlags]string{{}: "secret", {cert: "a.crt"}: "", {cert: "a.crt", user: "ann"}: "secret"} {
		if got, err := f.credential(); got != want || err != nil {
			t.Errorf("certificate %q, user %q: %q, %v", f.cert, f.user, got, err)
		}
	}
}
