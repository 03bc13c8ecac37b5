package shell

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// The keys that name the metastore, before and since Hive 3.
const (
	MetastoreKey    = "hive.metastore.uris"
	NewMetastoreKey = "metastore.thrift.uris"
)

func newHiveState(job Hive) *hiveState {
	h := &hiveState{Hive: job, system: map[string]string{}}
	maps.Copy(h.system, job.Settings)
	h.Settings = map[string]string{
		settings.Dialect.Key: dialect.Hive.Name, settings.DropMissing.Key: "true", settings.QualifiedNames.Key: "true",
	}
	for _, d := range settings.CommandLine {
		h.Settings[d.Key] = d.Default
	}
	maps.Copy(h.Settings, job.Settings)
	ownsProcess := func(context.Context) (bool, error) { return true, nil }
	h.session = sessions.New(sessions.Config{Zone: time.UTC, Now: time.Now, Admin: ownsProcess})
	return h
}

// StartHive gives the session the settings and variables of Options.Hive, if that is set. A returned error has been
// shown.
func (s *Shell) StartHive(ctx context.Context) error {
	if s.hive == nil {
		return nil
	}
	for name, value := range s.hive.Vars {
		s.hive.session.SetVar(name, value)
		s.opts.Client.SetVar(name, value) // so that it hides those that are secrets
	}
	return s.restoreSettings(ctx, "")
}

// restoreSettings sets key to the value with which the job started, if it had one. "" stands for all keys.
func (s *Shell) restoreSettings(ctx context.Context, key string) error {
	for _, k := range slices.Sorted(maps.Keys(s.hive.Settings)) {
		if key != "" && !strings.EqualFold(k, key) {
			continue
		}
		value := s.hive.Settings[k]
		if settings.Compatibility.Names(k) && s.opts.Client.State().IsRelease(compat.Level(value)) {
			continue
		}
		sql := "set " + k + "=" + strings.ReplaceAll(value, ";", `\;`)
		if err := s.assign(ctx, sql, &ast.Set{Key: k, Value: &value}); err != nil {
			return err
		}
	}
	return nil
}

// substitute replaces the variables of sql that the job has defined, and those of its environment.
func (h *hiveState) substitute(sql string) (string, error) {
	sql, err := parse.Substitute(sql, func(space, name string) (string, bool) {
		value, ok := h.system[strings.ToLower(name)]
		return value, ok && space == "system"
	})
	if err != nil {
		return "", err
	}
	return h.session.Substitute(sql)
}

// hiveSetting runs a statement that begins with SET or RESET.
func (s *Shell) hiveSetting(ctx context.Context, sql string) error {
	_, st, _ := s.hive.session.Parse(sql) // running it reports the error
	switch st := st.(type) {
	case *ast.Set:
		if st.Value != nil {
			return s.assign(ctx, sql, st)
		}
		return s.showSetting(ctx, sql, st)
	case *ast.Reset:
		if err := s.follow(ctx, sql, st); err != nil {
			return err
		}
		return s.restoreSettings(ctx, st.Key)
	}
	return s.Statement(ctx, sql)
}

// assign runs SET key=value.
func (s *Shell) assign(ctx context.Context, sql string, st *ast.Set) error {
	key, isSetting := strings.ToLower(st.Key), st.Space == "" || st.Space == "hiveconf"
	switch own := settings.CommandLine.Find(key); {
	case st.Space == "system":
		s.hive.system[key] = *st.Value
		return nil
	case isSetting && own != nil:
		if err := own.Check(key, *st.Value); err != nil {
			s.warning(warning.Ignored(err).Text)
		}
	case isSetting && (key == MetastoreKey || key == NewMetastoreKey):
		if *st.Value != s.hive.Metastore && *st.Value != "" {
			return s.fail(diag.Errorf(diag.Unsupported, "the metastore cannot be changed during a session").
				WithHint("pass -hiveconf %s=… or set WINNOW_METASTORE", MetastoreKey))
		}
	case isSetting && (key == FileSystemKey || key == oldFileSystemKey): // the engine gets whole URLs
	default:
		return s.follow(ctx, sql, st)
	}
	return s.record(st)
}

// follow runs sql in the engine, and then st, which is its parsed form, in the job's part of the session.
func (s *Shell) follow(ctx context.Context, sql string, st ast.Statement) error {
	if err := s.Statement(ctx, sql); err != nil {
		return err
	}
	return s.record(st)
}

func (s *Shell) record(st ast.Statement) error {
	_, err := s.hive.session.Run(st, nil) // the engine gives the warnings
	return s.failIf(err)
}

// showSetting runs SET without a value. The engine answers for what the job has not defined.
func (s *Shell) showSetting(ctx context.Context, sql string, st *ast.Set) error {
	name := strings.TrimPrefix(st.Space+":"+st.Key, ":")
	variable := "${" + name + "}"
	value, err := s.hive.substitute(variable)
	switch {
	case err != nil:
		return s.fail(err)
	case value != variable:
		return s.println(name + "=" + redact.Setting(st.Key, value))
	case cmp.Or(st.Space, "hiveconf") != "hiveconf":
		return s.fail(fmt.Errorf("%s is undefined", name))
	}
	return s.Statement(ctx, sql)
}
