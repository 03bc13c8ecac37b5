package execution

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/estimator"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/versions"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// attempt is the state of one try to bind, plan and run a statement, or of one round of a TAIL.
type attempt struct {
	Warnings warning.List    // for the user
	Stats    *winnowpb.Stats // metrics of the plans that have run to their end, such as those of an INSERT
	Stores   bool            // it writes the rows of its queries, or explains such a statement
	// LocalOnly names an input that no other engine has: a file, or a table such as sys.queries. The binder sets it.
	LocalOnly string
	Gaps      []Gap        // in the periods that it asks for
	Counted   []InputCount // the amounts of data in those periods

	sharesGuess   bool // the branches of a union share a scan of an inferred table
	needsAllFiles bool // skipping a closed file is an error; see NeedAllFiles

	countedKeys []string // the keyOfPeriod of each period that it has tried to count

	snap   *catalog.Snapshot // nil before the first use
	reads  reads             // with snap
	pinned catalog.Warehouse // where plans find partitions, if the statement has several plans
	stores *connectors.Set   // caches the listings that were made for the last plan
	files  *estimator.Lister // of the last plan

	remoteOnly error                // why only another engine can read one of its tables; nil: winnow reads all
	remote     *offload.RemoteQuery // the remote query whose rows the plan reads, or nil

	analysis *skipping.Analysis // set if the plan runs only to build statistics
	watch    *timeWatch         // of the last run

	strayFiles  bool // see StrayFiles
	continues   bool // the statement goes on after its plan has run
	preliminary bool // the rows of the plan are needed to make another one
	isPart      bool // this is a copy of the statement that runs a part of its plan first, with the same listings
	isAside     bool // that part runs after the statement's own plan, which stays the one in its record

	ignoresStatistics bool // this is a copy that only finds the files of a query; see ReadsOf
}

func newAttempt(warnings warning.List) attempt {
	return attempt{Warnings: slices.Clone(warnings), Stats: &winnowpb.Stats{}}
}

// nextAttempt releases the snapshot of the current attempt, and begins one that has only the given warnings.
func (s *Statement) nextAttempt(warnings warning.List) {
	s.Release()
	s.attempt = newAttempt(warnings)
}

// fileFacts is what a statement has learnt about files. Its attempts share that until the files change, because an
// inferred table is corrected by the records that made the last attempt fail.
type fileFacts struct {
	Guesses sample.Guesses // the tables that were inferred for its paths

	versions versions.Pins                 // of the tables whose metadata lists their files
	times    map[string]*timecolumn.Column // those that were inferred, by the definitions of their tables
	attached []*catalog.Table              // the tables of a metastore that its plans have read
}

func (e *Executor) newFileFacts(set *connectors.Set) fileFacts {
	return fileFacts{versions: versions.Pins{Set: set, Attached: e.metastore}, times: map[string]*timecolumn.Column{}}
}
