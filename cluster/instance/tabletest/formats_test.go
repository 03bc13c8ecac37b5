package tabletest_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestChangingArchives: in an archive whose fields, types and formats change, a strict query by path returns the
// fields that were written. Each archive is stored in two orders, so that other files are sampled.
func TestChangingArchives(t *testing.T) {
	for seed := range scaletest.Count(t, 10) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 2))
			dir := filepath.ToSlash(t.TempDir())
			config := enginetest.Config(dir)
			config.TimeZone, config.Cache.DefaultDir = "UTC", dir+"/cache"
			conn := enginetest.ConnectTo(t, enginetest.Open(t, config, instance.Cluster{}))
			enginetest.SortedRows(t, conn, "set winnow.strict=true")
			enginetest.SortedRows(t, conn, fmt.Sprint("set winnow.split.bytes=", oneOf(r, 64<<20, 1500)))
			files := randomLogs(r)
			for _, folder := range []string{dir + "/ordered", dir + "/shuffled"} {
				events := storeChanging(t, r, folder, files)
				for range 4 {
					sql, want := askOfFields(r, folder, events)
					got, _, err := enginetest.Rows(conn, sql)
					if got = enginetest.Sort(got); err != nil || got != want {
						t.Fatalf("%s: %v\n%s\nfiles: %v", sql, err, firstDifference(got, want), files)
					}
				}
				r.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
			}
		})
	}
}

func firstDifference(got, want string) string {
	a, b := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("got %q, want %q", a[i], b[i])
		}
	}
	return ""
}

// storeChanging writes the files, and returns all their events.
func storeChanging(t *testing.T, r *rand.Rand, folder string, files []changingFile) (events []fieldValues) {
	pattern := oneOf(r, "2025/01/%02d/app.log", "app.log.%d", "pod-%d/0.log", "part-%05d")
	for i, f := range files {
		name, data := fmt.Sprintf(pattern, i+1), []byte(f.text)
		if r.IntN(3) == 0 {
			var packed bytes.Buffer
			zip := gzip.NewWriter(&packed)
			if _, err := zip.Write(data); errors.Join(err, zip.Close()) != nil {
				t.Fatal("cannot compress")
			}
			name, data = name+".gz", packed.Bytes()
		}
		enginetest.Write(t, folder, txtar.File{Name: name, Data: data})
		written := firstDay.AddDate(0, 2, r.IntN(30))
		if err := os.Chtimes(folder+"/"+name, written, written); err != nil {
			t.Fatal(err)
		}
		events = append(events, f.events...)
	}
	return events
}

// askOfFields returns a query of some fields that the events have, and its sorted rows.
func askOfFields(r *rand.Rand, folder string, events []fieldValues) (sql, rows string) {
	var names []string
	for range 1 + r.IntN(4) {
		names = append(names, oneOf(r, events...).anyName(r))
	}
	sql = fmt.Sprintf("select %s from '%s'", strings.Join(names, ", "), folder)
	if r.IntN(2) == 0 {
		example := oneOf(r, events...)
		name := example.anyName(r)
		sql += fmt.Sprintf(" where %s = '%s'", name, example[name])
		events = slices.DeleteFunc(slices.Clone(events), func(e fieldValues) bool { return e[name] != example[name] })
	}
	switch r.IntN(6) {
	case 0:
		return "select count(*) from (" + sql + ") t", fmt.Sprintln(len(events))
	case 1:
		sql = strings.Replace(sql, "'"+folder+"'", "(select *, `$time` from '"+folder+"') t", 1)
	}
	var b strings.Builder
	for _, e := range events {
		var values []string
		for _, name := range names {
			values = append(values, cmp.Or(e[name], "NULL"))
		}
		b.WriteString(strings.Join(values, " | ") + "\n")
	}
	return sql, enginetest.Sort(b.String())
}

var firstDay = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
