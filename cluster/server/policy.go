package server

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// policy holds the privileges of all users. It reloads its files when they have changed.
type policy struct {
	users *auth.Users
	rules string // the file, or ""
	log   *slog.Logger

	mu     sync.Mutex
	stamp  sys.Stamp // of the rules file
	loaded *privileges.Policy
	text   string // of the loaded rules

	engine    *instance.Engine // whose catalog records the rules; nil: none
	recording sync.Mutex
	recorded  *string // the text that was recorded last
	failed    bool    // the last attempt to record it has failed
}

func openPolicy(rulesFile string, users *auth.Users, log *slog.Logger) (*policy, error) {
	p := &policy{users: users, rules: rulesFile, log: log, loaded: &privileges.Policy{Admins: users.Admins(), Replaced: users.Replaced()}}
	if rulesFile == "" {
		return p, nil
	}
	return p, p.read()
}

func readRules(file string) (*privileges.Rules, string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, "", diag.Errorf(diag.Config, "--rules-file: %w", err)
	}
	rules, err := privileges.ParseRules(text)
	if err != nil {
		var d *diag.Error
		if errors.As(err, &d) {
			named := *d
			named.Msg = fmt.Sprintf("--rules-file %s: %s", file, d.Msg)
			return nil, "", &named
		}
	}
	return rules, string(text), err
}

// read reloads the rules if the file has changed. The caller holds p.mu, or has exclusive access to p.
func (p *policy) read() error {
	stamp, changed, err := p.stamp.Next(p.rules)
	if err != nil {
		return diag.Errorf(diag.Config, "--rules-file: %w", err)
	}
	if !changed {
		return nil
	}
	p.stamp = stamp // an invalid file is reported only once
	rules, text, err := readRules(p.rules)
	if err != nil {
		return err
	}
	p.text = text
	p.loaded = &privileges.Policy{Rules: rules, Admins: p.loaded.Admins, Replaced: p.loaded.Replaced}
	return nil
}

// current returns the policy according to the current contents of the files. If the rules file is invalid, the previous rules stay in effect.
func (p *policy) current() *privileges.Policy {
	loaded, changed := p.reload()
	if changed {
		p.record()
	}
	return loaded
}

// reload implements current, and reports whether the rules have changed.
func (p *policy) reload() (_ *privileges.Policy, changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.loaded.Rules
	if p.rules != "" {
		if err := p.read(); err != nil {
			p.log.Error("cannot reload the rules file; the previous rules remain in use", "err", err)
		}
	}
	if admins, replaced := p.users.Admins(), p.users.Replaced(); admins[0] != p.loaded.Admins[0] || !maps.EqualFunc(replaced, p.loaded.Replaced, time.Time.Equal) {
		p.loaded = &privileges.Policy{Rules: p.loaded.Rules, Admins: admins, Replaced: replaced}
	}
	return p.loaded, p.loaded.Rules != before
}
