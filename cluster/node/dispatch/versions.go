package dispatch

import (
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// versions ensures that all scans of a table within one query read the same versions of its files. The check is needed because each scan lists the files
// separately, and a file can be replaced between two listings.
//
// Beyond listing.KeptFiles, it compares only runs of files. Their names decide where runs end, so that all scans have
// the same ones. Runs with different files cannot be compared, so a fresh file in such a run causes a warning.
type versions struct {
	shared map[string]bool // tables that more than one scan reads

	mu          sync.Mutex
	files, runs map[uint64]uint64 // hashes of versions, by hashes of paths
	open        map[string]int    // the scans that are still listing, by table
	readers     map[tablePart]int // the scans that have listed a partition
	doubts      map[uint64]doubt  // like runs, for those that only one scan has
}

type tablePart struct{ table, partition string }

// doubt is a file that may have changed during the query, and was not compared by itself.
type doubt struct {
	tablePart
	path string
}

// runFiles is the average length of a run.
const runFiles = 128

func newVersions(plan *winnowpb.Plan) *versions {
	v := &versions{shared: map[string]bool{}, files: map[uint64]uint64{}, runs: map[uint64]uint64{}}
	v.open, v.readers, v.doubts = map[string]int{}, map[tablePart]int{}, map[uint64]doubt{}
	for _, s := range plan.Stages {
		for _, src := range s.Scans {
			v.shared[src.Table] = v.open[src.Table] > 0
			v.open[src.Table]++
		}
	}
	return v
}

// scanVersions checks the files of one scan. It is nil if no other scan reads the table.
type scanVersions struct {
	all   *versions
	table string
	// These describe the open run.
	last            *winnowpb.FileRange
	paths, versions uint64
	fresh           string // the path for its doubt, or ""
}

func (v *versions) ofScan(table string) *scanVersions {
	if !v.shared[table] {
		return nil
	}
	return &scanVersions{all: v, table: table}
}

// pin records the versions of the files in the next split. It fails with error CHANGED if another scan has seen a
// different version of one of them.
func (s *scanVersions) pin(split *winnowpb.Split) error {
	if s == nil {
		return nil
	}
	for _, f := range split.Files {
		if f.Offset > 0 {
			continue
		}
		path, version := xxh3.HashString(f.Path), timeindex.Version(f.Path, f.Size, f.ModTimeUnixNanos, f.Etag)
		same, kept := s.all.record(path, version)
		if !same {
			return changedBetweenListings(f.Path)
		}
		enters := s.last == nil || f.Partition != s.last.Partition
		if enters {
			s.all.mu.Lock()
			s.all.readers[tablePart{s.table, f.Partition}]++
			s.all.mu.Unlock()
		}
		if enters || path%runFiles == 0 {
			if err := s.endRun(); err != nil {
				return err
			}
		}
		if isSettled := f.Pack != 0; !kept && !isSettled {
			s.fresh = f.Path
		}
		s.last, s.paths, s.versions = f, s.paths+path, s.versions+version*(path|1)
	}
	return nil
}

// endRun is like pin for the open run.
func (s *scanVersions) endRun() error {
	if s.last == nil {
		return nil
	}
	v := s.all
	v.mu.Lock()
	defer v.mu.Unlock()
	switch before, known := v.runs[s.paths]; {
	case known && before != s.versions:
		return changedBetweenListings(s.last.Path + " or a file shortly before it")
	case known:
		delete(v.doubts, s.paths)
	case s.fresh != "":
		v.doubts[s.paths] = doubt{tablePart{s.table, s.last.Partition}, s.fresh}
	}
	v.runs[s.paths] = s.versions
	*s = scanVersions{all: v, table: s.table}
	return nil
}

// end must be called after the last split.
func (s *scanVersions) end(warn warning.Func) error {
	if s == nil {
		return nil
	}
	if err := s.endRun(); err != nil {
		return err
	}
	if path := s.all.leave(s.table); path != "" {
		warn(warning.SharedFolder.Newf("%s was written during the query, whose scans of %s may have read different "+
			"versions of it: run the query again", path, s.table).OnTable(s.table).InFile(path))
	}
	return nil
}

// leave ends a scan. After the last one of the table, it returns a file in which they may differ, if there is one.
func (v *versions) leave(table string) (path string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.open[table]--
	if v.open[table] > 0 {
		return ""
	}
	for _, d := range v.doubts {
		if d.table == table && v.readers[d.tablePart] > 1 {
			path = max(path, d.path)
		}
	}
	return path
}

// record keeps the version of a file if there is room. same is false if another one was kept.
func (v *versions) record(path, version uint64) (same, kept bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if before, ok := v.files[path]; ok {
		return before == version, true
	}
	if len(v.files) >= listing.KeptFiles {
		return true, false
	}
	v.files[path] = version
	return true, true
}

func changedBetweenListings(what string) error {
	return diag.Errorf(diag.Changed, "%s changed between two listings of the same query", what).WithHint("run the statement again")
}
