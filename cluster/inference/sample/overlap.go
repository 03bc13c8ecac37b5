package sample

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file advises a statement that reads several logs with the same events, as rsyslog and Tomcat write them.

// checkOverlaps sets t.overlap by the files of each scan. A scan that only takes the first rows counts nothing.
func (g *Guesses) checkOverlaps(ctx context.Context, t *guessed) error {
	store, err := t.set.Store(t.Location)
	if err != nil {
		return err
	}
	scans := []ScanFiles{{}}
	if reads := g.reads(); reads != nil {
		scans = reads.scansOf(t)
	}
	for _, s := range scans {
		if s.Scan != nil && s.Limit > 0 && len(s.Filters) == 0 {
			continue
		}
		if !s.IsListed {
			if s.Files, _, err = t.searchable(ctx); err != nil {
				return err
			}
		}
		logs := groupsOf(filesource.ToSample(s.Files), logName)
		logs = slices.DeleteFunc(logs, func(files []connectors.Object) bool { return t.logs[logName(files[0].Path)] == "" })
		if found := g.Cache.overlapsOf(ctx, store, t.Location, logs); len(found) > 0 {
			t.overlap = warning.List{t.overlapAdvice(found)}
			break
		}
	}
	return nil
}

// overlapsOf is like findOverlaps, but uses the cache.
func (c Cache) overlapsOf(
	ctx context.Context, store connectors.Store, location string, logs [][]connectors.Object,
) (found map[string]string) {
	if len(logs) < 2 {
		return nil
	}
	var entry cacheEntry
	if version := c.versions(slices.Concat(logs...)...); version != 0 {
		sum := sha256.Sum256(fmt.Appendln(nil, "repeated logs", location, version))
		key := diskcache.Key{Table: redact.Text(location), Kind: diskcache.Statistics, Sum: sum}
		entry = cacheEntry{c.Disk, key, diskcache.Member{Version: version}}
	}
	if entry.read(&found) {
		return found
	}
	found, isSure := findOverlaps(ctx, store, logs)
	if isSure && entry.disk != nil {
		entry.write(found)
	}
	return found
}

// overlapAdvice names the logs that findOverlaps has found, and the table or else the path that reads each alone.
func (t *guessed) overlapAdvice(found map[string]string) warning.Warning {
	subject, tables := t.path, map[string]string(nil)
	if t.opened != nil {
		subject, tables = t.bound.Name, t.opened.logTables
	}
	sources := func(logs []string) string {
		names := slices.Compact(slices.Sorted(slices.Values(logs)))
		for i, log := range names {
			if names[i] = ast.Quote(t.logs[log]); tables[log] != "" {
				names[i] = ast.QuoteName(tables[log])
			}
		}
		return strings.Join(names, ", ")
	}
	kept := slices.DeleteFunc(slices.Collect(maps.Values(found)), func(log string) bool { return found[log] != "" })
	const text = "%s has some events more than once, because the lines of %s are also in %s: " +
		"to count them once, leave out only the former, for the time that both cover"
	return warning.OverlappingLogs.Newf(text, subject, sources(slices.Collect(maps.Keys(found))), sources(kept))
}
