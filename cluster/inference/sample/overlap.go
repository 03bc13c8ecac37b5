package sample

import (
	"context"
	"crypto/sha256"
	"fmt"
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
) (found []string) {
	if len(logs) < 2 {
		return nil
	}
	var entry cacheEntry
	if version := c.versions(slices.Concat(logs...)...); version != 0 {
		sum := sha256.Sum256(fmt.Appendln(nil, "overlaps", location, version))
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
func (t *guessed) overlapAdvice(found []string) warning.Warning {
	subject, tables := t.path, map[string]string(nil)
	if t.opened != nil {
		subject, tables = t.bound.Name, t.opened.logTables
	}
	var sources []string
	for _, log := range found {
		if tables[log] != "" {
			sources = append(sources, ast.QuoteName(tables[log]))
		} else {
			sources = append(sources, ast.Quote(t.logs[log]))
		}
	}
	const text = "%s has some events more than once, because its logs share lines: to count them once, select from one of %s"
	return warning.OverlappingLogs.Newf(text, subject, strings.Join(sources, ", "))
}
