package coord

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// checkSetting returns an error for an unknown setting of winnow, and for a wrong value. The names of rules are checked here, because the
// declarations cannot know the optimiser.
func checkSetting(key, value string) *diag.Error {
	if err := settings.Check(key, value); err != nil || !settings.RulesOff.Names(key) {
		return err
	}
	var rules []string
	for _, r := range optimize.Rules() {
		rules = append(rules, r.Name)
	}
	for _, name := range settings.RulesOff.Get(map[string]string{key: value}) {
		if !slices.Contains(rules, name) {
			return diag.Errorf(diag.Config, "%s: no rule %q", key, name).WithHint("%s", cmp.Or(diag.DidYouMean(name, rules), "explain rules lists them"))
		}
	}
	return nil
}

// IsSetting reports whether a header or a parameter of a request is meant as a setting, of winnow or of another engine.
func IsSetting(key string) bool {
	return settings.Own(key) || settings.Find(key) != nil || unheeded(key) != ""
}

// unheeded returns the warning for a setting that has no effect, or "". Keys without a point are variables of a script.
func unheeded(key string) string {
	if settings.Find(key) == nil && strings.Contains(key, ".") && property.Tables.Find(key) != nil {
		return strings.ToLower(key) + " has no effect: it is a property of tables: alter table … set tblproperties"
	}
	return settings.Unheeded(key)
}

// assign gives a setting a value that has been checked. n.mu is held.
func (n *Conn) assign(key, value string) {
	for _, k := range settings.Spellings(key) {
		n.settings[k] = value
	}
	n.changed(key)
}

// restore gives a setting the value that it has in old, or none. n.mu is held.
func (n *Conn) restore(key string, old map[string]string) {
	for _, k := range settings.Spellings(key) {
		delete(n.settings, k)
		if v, ok := old[k]; ok {
			n.settings[k] = v
		}
	}
	n.changed(key)
}

// changed updates the state that follows from a setting. n.mu is held.
func (n *Conn) changed(key string) {
	switch {
	case settings.TimeZone.Names(key):
		n.zone = cmp.Or(settings.TimeZone.Get(n.settings), n.coord.cfg.Zone)
	case settings.RunID.Names(key):
		n.inserts = 0
	}
}

// resetAll gives all settings the values of the options. n.mu is held.
func (n *Conn) resetAll() {
	n.settings = maps.Clone(n.options)
	n.changed(settings.TimeZone.Key)
}

// Option sets a setting to a value that RESET restores. If the value is wrong, every statement returns that error. If the setting has no
// effect, the next statement has that warning.
func (n *Conn) Option(key, value string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := checkSetting(key, value); err != nil {
		n.refused = err
		return
	}
	n.warnNext(unheeded(key))
	n.assign(key, value)
	for _, k := range settings.Spellings(key) {
		n.options[k] = value
	}
}

// Overlay sets values until undo is called. It sets none if one is wrong.
func (n *Conn) Overlay(values map[string]string) (undo func(), err error) {
	keys := slices.Sorted(maps.Keys(values))
	for _, key := range keys {
		if err := checkSetting(key, values[key]); err != nil {
			return nil, withoutSecrets(redact.Known{}.WithSettings(values), err)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	before, zone := maps.Clone(n.settings), n.zone
	for _, key := range keys {
		n.warnNext(unheeded(key))
		n.assign(key, values[key])
	}
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, key := range keys {
			if n.restore(key, before); settings.TimeZone.Names(key) {
				n.zone = zone
			}
		}
	}, nil
}

// warnNext keeps warnings for the next statement, since they arose where the protocol has no place for them. n.mu is held.
func (n *Conn) warnNext(warnings ...string) {
	for _, text := range warnings {
		if text != "" && !slices.Contains(n.pending, text) {
			n.pending = append(n.pending, text)
		}
	}
}

// keepWarnings is warnNext for callers that do not hold n.mu.
func (n *Conn) keepWarnings(warnings []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.warnNext(warnings...)
}

// takeWarnings returns the warnings that were kept, and forgets them.
func (n *Conn) takeWarnings() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	kept := slices.Clip(n.pending)
	n.pending = nil
	return kept
}

// shownSettings returns the values of all settings that are declared or set.
func (n *Conn) shownSettings() map[string]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := settings.WithDefaults(n.settings)
	if zone := n.zone.String(); zone != n.coord.cfg.Zone.String() {
		all[settings.TimeZone.Key] = zone
	}
	return all
}

// set runs SET in all its forms. Settings of Hive and other engines that have no effect are stored with a warning; settings of winnow must exist.
func (r sessionRunner) set(st *ast.Set) (*Result, error) {
	if st.Key == "" {
		return r.listSettings(), nil
	}
	key := strings.ToLower(st.Key)
	if st.Value == nil {
		return r.showSetting(st, key)
	}
	if st.Space == "env" || st.Space == "system" {
		return nil, diag.At(st.Span(), diag.Denied, "%s:%s belongs to the process and cannot be set", st.Space, st.Key)
	}
	if st.Space == "hivevar" {
		r.conn.SetVar(st.Key, *st.Value)
		return r.c.done(), nil
	}
	if err := checkSetting(st.Key, *st.Value); err != nil {
		err.Span = st.Span()
		return nil, err
	}
	if w := unheeded(key); w != "" {
		r.warned = append(r.warned, w)
	}
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	r.conn.assign(key, *st.Value)
	return r.c.done(), nil
}

func (r sessionRunner) showSetting(st *ast.Set, key string) (*Result, error) {
	v, ok := r.conn.shownSettings()[key]
	r.conn.mu.Lock()
	if st.Space == "hivevar" {
		v, ok = r.conn.vars[st.Key]
	}
	r.conn.mu.Unlock()
	if !ok {
		return r.c.lines("set", message("%s is undefined", st.Key)), nil
	}
	return r.c.lines("set", message("%s=%s", st.Key, redact.Setting(st.Key, v))), nil
}

func (r sessionRunner) listSettings() *Result {
	all := r.conn.shownSettings()
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	all["time.zone"] = r.conn.zone.String()
	var lines []string
	for k, v := range all {
		lines = append(lines, k+"="+redact.Setting(k, v))
	}
	for k, v := range r.conn.vars {
		lines = append(lines, "hivevar:"+k+"="+redact.Setting(k, v))
	}
	slices.Sort(lines)
	return r.c.lines("set", lines)
}

func (r sessionRunner) setZone(name string, at ast.Node) (*Result, error) {
	zone, ok := settings.TimeZone.Lookup(map[string]string{settings.TimeZone.Key: name})
	if !ok {
		return nil, diag.At(at.Span(), diag.Config, "no time zone %q", name).WithHint("write a region such as Europe/Berlin, or UTC")
	}
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	if _, set := settings.TimeZone.Text(r.conn.settings); set {
		r.conn.assign(settings.TimeZone.Key, name)
	}
	r.conn.zone = cmp.Or(zone, r.c.cfg.Zone)
	return r.c.done(), nil
}

// reset runs RESET. Unknown settings of winnow are errors, as in SET.
func (r sessionRunner) reset(st *ast.Reset) (*Result, error) {
	if settings.Find(st.Key) == nil {
		if err := settings.Check(st.Key, ""); err != nil {
			err.Span = st.Span()
			return nil, err
		}
	}
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	if st.Key == "" {
		r.conn.resetAll()
	} else {
		r.conn.restore(st.Key, r.conn.options)
	}
	return r.c.done(), nil
}
