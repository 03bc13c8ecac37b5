package coord

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/handover"
	"github.com/winnowdb/winnow/cluster/settings"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/redact"
)

// number returns the value of a setting that is a number, or def if it is not set.
func (n *Conn) number(key string, def int64) int64 {
	v, err := strconv.ParseInt(n.setting(key, ""), 10, 64)
	if err != nil {
		return def
	}
	return v
}

// turnedOff reports whether a setting that is true by default is false.
func (n *Conn) turnedOff(key string) bool { return strings.EqualFold(n.setting(key, "true"), "false") }

// engine returns where the session's queries run.
func (n *Conn) engine() string { return strings.ToLower(n.setting(settings.Engine, handover.Local)) }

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
	if st.Space != "hivevar" {
		if err := settings.Check(st.Key, *st.Value); err != nil {
			err.Span = st.Span()
			return nil, err
		}
		if w := settings.Unheeded(key); w != "" {
			r.warned = append(r.warned, w)
		}
	}
	if key == "hive.local.time.zone" && st.Space != "hivevar" {
		if _, err := r.setZone(*st.Value, st); err != nil {
			return nil, err
		}
	}
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	if st.Space == "hivevar" {
		r.conn.vars[st.Key] = *st.Value
	} else {
		r.conn.settings[key] = *st.Value
		if key == settings.RunID {
			r.conn.inserts = 0
		}
	}
	return r.c.done(), nil
}

func (r sessionRunner) showSetting(st *ast.Set, key string) (*Result, error) {
	r.conn.mu.Lock()
	v, ok := r.conn.settings[key]
	if st.Space == "hivevar" {
		v, ok = r.conn.vars[st.Key]
	}
	r.conn.mu.Unlock()
	if known := settings.Find(key); !ok && known != nil {
		v, ok = known.Default, true
	}
	if !ok {
		return r.c.lines("set", message("%s is undefined", st.Key)), nil
	}
	return r.c.lines("set", message("%s=%s", st.Key, redact.Setting(st.Key, v))), nil
}

func (r sessionRunner) listSettings() *Result {
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	all := map[string]string{}
	for _, known := range settings.All {
		all[known.Key] = known.Default
	}
	maps.Copy(all, r.conn.settings)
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
	zone := r.c.cfg.Zone
	if !strings.EqualFold(name, "local") {
		var err error
		if zone, err = time.LoadLocation(name); err != nil {
			return nil, diag.At(at.Span(), diag.Config, "no time zone %q", name).WithHint("write a region such as Europe/Berlin, or UTC")
		}
	}
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	r.conn.zone = zone
	return r.c.done(), nil
}

func (r sessionRunner) reset(st *ast.Reset) (*Result, error) {
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	if st.Key == "" {
		r.conn.settings = maps.Clone(r.conn.options)
		r.conn.zone = r.c.cfg.Zone
	}
	key := strings.ToLower(st.Key)
	delete(r.conn.settings, key)
	if v, ok := r.conn.options[key]; ok {
		r.conn.settings[key] = v
	}
	return r.c.done(), nil
}

// splitList splits a list at commas. It removes blanks and empty items.
func splitList(s string) []string {
	var out []string
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part != "" {
			out = append(out, part)
		}
	}
	return out
}
