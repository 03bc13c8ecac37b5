package kerberos

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/winnowdb/winnow/proto/diag"
)

const (
	defaultConf     = "/etc/krb5.conf"
	maxIncludeDepth = 10 // how deeply files of a configuration can include each other
)

// conf is a parsed Kerberos configuration (krb5.conf).
type conf struct {
	*config.Config
	file    string
	tickets string // default_ccache_name
}

// readConf reads the files that KRB5_CONFIG names, or /etc/krb5.conf.
func readConf() (conf, error) {
	named := os.Getenv("KRB5_CONFIG")
	if named == "" {
		named = defaultConf
	}
	s := sections{}
	read := 0
	for _, file := range filepath.SplitList(named) {
		err := s.read(file, 0)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return conf{}, diag.Errorf(diag.Config, "Kerberos: %w", err)
		}
		if err == nil {
			read++
		}
	}
	if read == 0 {
		return conf{}, diag.Errorf(diag.Config, "Kerberos: cannot find %s, which defines the realm and its KDC", named).
			WithHint("copy the file from the cluster, or set KRB5_CONFIG to its path")
	}
	parsed, err := config.NewFromString(s.text())
	if unsupported := (config.UnsupportedDirective{}); err != nil && !errors.As(err, &unsupported) {
		return conf{}, diag.Errorf(diag.Config, "Kerberos: %s: %w", named, err)
	}
	return conf{Config: parsed, file: named, tickets: s.value("libdefaults", "default_ccache_name")}, nil
}

// sections holds the lines of a krb5.conf by section. It is needed because the Kerberos library supports neither includes nor repeated sections.
type sections map[string][]string

// read adds the lines of a configuration file, and of the files that it includes, to s.
func (s sections) read(file string, depth int) error {
	if depth > maxIncludeDepth {
		return errors.New(file + ": includes are nested too deeply")
	}
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	section := ""
	for line := range strings.Lines(string(b)) {
		line = strings.TrimSpace(line)
		word, rest, _ := strings.Cut(line, " ")
		rest = strings.TrimSpace(rest)
		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
		case line[0] == '[':
			section, _, _ = strings.Cut(line[1:], "]")
		case word == "include":
			if err := s.read(rest, depth+1); err != nil {
				return errors.New("include: " + err.Error()) // not wrapped, or the including file would seem to be missing
			}
		case word == "includedir":
			if err := s.readDir(rest, depth+1); err != nil {
				return errors.New("includedir: " + err.Error())
			}
		default:
			s[section] = append(s[section], line)
		}
	}
	return nil
}

// readDir adds the files of a folder that MIT's library would read: those whose names consist of letters, digits, - and _, or end in .conf.
func (s sections) readDir(dir string, depth int) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		odd := strings.IndexFunc(f.Name(), func(r rune) bool {
			return !(r == '-' || r == '_' || '0' <= r && r <= '9' || 'a' <= r|0x20 && r|0x20 <= 'z')
		})
		if f.IsDir() || f.Name()[0] == '.' || odd >= 0 && !strings.HasSuffix(f.Name(), ".conf") {
			continue
		}
		if err := s.read(filepath.Join(dir, f.Name()), depth); err != nil {
			return err
		}
	}
	return nil
}

// text returns the configuration as text for the Kerberos library to parse. The settings of libdefaults are written in reverse order, because the
// library uses the last value of a repeated key while Kerberos uses the first. DNS lookup of KDCs is turned on, because the library has it off by
// default.
func (s sections) text() string {
	var b strings.Builder
	b.WriteString("[libdefaults]\ndns_lookup_kdc = true\n")
	flat := s.flat("libdefaults")
	slices.Reverse(flat)
	b.WriteString(strings.Join(flat, "\n"))
	b.WriteString("\n[realms]\n" + strings.Join(s["realms"], "\n"))
	b.WriteString("\n[domain_realm]\n" + strings.Join(s.flat("domain_realm"), "\n") + "\n")
	return b.String()
}

// flat returns the lines of a section without its nested blocks.
func (s sections) flat(section string) []string {
	var out []string
	depth := 0
	for _, line := range s[section] {
		switch {
		case strings.HasSuffix(line, "{"):
			depth++
		case line[0] == '}':
			depth--
		case depth == 0:
			out = append(out, line)
		}
	}
	return out
}

// value returns the first value of key in a section, or "".
func (s sections) value(section, key string) string {
	for _, line := range s.flat(section) {
		if name, v, _ := strings.Cut(line, "="); strings.TrimSpace(name) == key {
			return strings.TrimSpace(v)
		}
	}
	return ""
}

// ticketFile returns the path of this user's credential cache.
func (c conf) ticketFile() (string, error) {
	uid := strconv.Itoa(os.Getuid())
	named := os.Getenv("KRB5CCNAME")
	if named == "" {
		named = strings.NewReplacer("%{uid}", uid, "%{euid}", strconv.Itoa(os.Geteuid()), "%{TEMP}", os.TempDir()).Replace(c.tickets)
	}
	if named == "" {
		return "/tmp/krb5cc_" + uid, nil
	}
	kind, file, typed := strings.Cut(named, ":")
	switch {
	case !typed:
		return named, nil
	case kind == "FILE":
		return file, nil
	case kind == "DIR" && strings.HasPrefix(file, ":"):
		return file[1:], nil
	case kind == "DIR":
		b, err := os.ReadFile(filepath.Join(file, "primary")) // names the file of the chosen user
		if errors.Is(err, fs.ErrNotExist) {
			return filepath.Join(file, "tkt"), nil
		}
		if err != nil {
			return "", diag.Errorf(diag.Auth, "Kerberos: the tickets cannot be read: %w", err)
		}
		return filepath.Join(file, strings.TrimSpace(string(b))), nil
	}
	return "", diag.Errorf(diag.Auth, "Kerberos: the tickets are stored in %s, a type of credential cache that winnow cannot read", named).
		WithHint("store them in a file: export KRB5CCNAME=FILE:/tmp/krb5cc_%s; kinit", uid)
}

// kdcs returns the addresses of the KDCs that the configuration names for a realm.
func kdcs(c *config.Config, realm string) []string {
	for _, r := range c.Realms {
		if r.Realm == realm {
			return r.KDC
		}
	}
	return nil
}
