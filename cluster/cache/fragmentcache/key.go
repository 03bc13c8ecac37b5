package fragmentcache

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Cacheable reports whether the output of each task of s depends only on its files and on the rows of LookupStages,
// and is likely to be small.
func Cacheable(s *winnowpb.Stage) bool {
	if s.Tasks != 0 || s.Limited || slices.ContainsFunc(s.Scans, func(src *winnowpb.ScanSource) bool { return src.SampleBytes > 0 }) {
		return false
	}
	seemsSmall := reduces(s.Root) || isSharedSearch(s)
	return seemsSmall && onlyFiles(s.Root) && resultcache.Repeatable(s.Root)
}

// isSharedSearch reports whether s finds the rows for the branches of a union, whose aggregates are in later stages.
func isSharedSearch(s *winnowpb.Stage) bool {
	isShared := s.Output.GetKind() == winnowpb.Output_HASH && len(s.Output.GetKeys()) == 0
	return isShared && len(s.Root.GetScan().GetFilters()) > 0
}

// onlyFiles reports whether n reads its files completely and depends on no other input but broadcasts.
func onlyFiles(n *winnowpb.Node) bool {
	switch op := n.Op.(type) {
	case *winnowpb.Node_Scan:
		return op.Scan.Limit == 0
	case *winnowpb.Node_Join:
		return op.Join.BroadcastRight && onlyFiles(n.Inputs[0])
	case *winnowpb.Node_Aggregate:
		if len(op.Aggregate.Always) > 0 { // which task returns that group depends on its index
			return false
		}
	case *winnowpb.Node_Filter, *winnowpb.Node_Project, *winnowpb.Node_Generate, *winnowpb.Node_GroupingSets, *winnowpb.Node_Sort,
		*winnowpb.Node_Window, *winnowpb.Node_Union:
	default:
		return false
	}
	return !slices.ContainsFunc(n.Inputs, func(in *winnowpb.Node) bool { return !onlyFiles(in) })
}

// reduces reports whether n has an aggregate, or keeps only the top N rows.
func reduces(n *winnowpb.Node) bool {
	return n.GetAggregate() != nil || n.GetSort().GetLimit() > 0 || n.GetWindow().GetFirst() > 0 || slices.ContainsFunc(n.Inputs, reduces)
}

// source describes one table scan in a stage, for building cache keys.
type source struct {
	spec    *winnowpb.Scan
	ordinal int      // among the scans of the stage
	filters [][]byte // each filter of spec, encoded without names
}

// digest returns a hash of everything that determines the output of a task of s, with two exceptions: the task's files, and the comparison constants in
// scan filters. It also returns the scans, keyed by ID.
func digest(s *winnowpb.Stage, session *winnowpb.Session, lookups [][]byte) (sum [sha256.Size]byte, sources map[uint32]*source, err error) {
	relevant, err := relevantOf(session)
	if err != nil {
		return sum, nil, err
	}
	shape := &winnowpb.Stage{Root: proto.CloneOf(s.Root), Output: proto.CloneOf(s.Output)}
	var scans []*winnowpb.Scan
	wire.EachMessage(shape, func(m proto.Message) bool {
		switch m := m.(type) {
		case *winnowpb.Expr:
			if m.GetCall() == nil { // the name of a call identifies its doubts
				m.Name = ""
			}
		case *winnowpb.Output:
			m.Partitions = 0
		case *winnowpb.Exchange:
			m.Stage = 0
		case *winnowpb.Node:
			if m.Id = 0; m.GetScan() != nil { // the names of its columns are in warnings
				scans = append(scans, m.GetScan())
				break
			}
			for _, f := range m.Schema {
				f.Name = ""
			}
		}
		return true
	})
	h := sha256.New()
	for _, l := range lookups {
		h.Write(l)
	}
	sources = map[uint32]*source{}
	for i, spec := range scans {
		src := &source{spec: proto.CloneOf(spec), ordinal: i}
		sources[spec.ScanId] = src
		for _, f := range spec.Filters {
			b, err := encode(f)
			if err != nil {
				return sum, nil, err
			}
			src.filters = append(src.filters, b)
			removeBounds(f)
		}
		// The identity leaves out the properties that change with every write. The properties that map folders to times can cause warnings.
		identity := definitionOf(spec)
		h.Write(identity[:])
		maps.DeleteFunc(spec.Properties, func(key, _ string) bool {
			mayWarn := strings.HasPrefix(key, "winnow.") || strings.HasPrefix(key, "projection.")
			return !mayWarn || key == property.Index.Key
		})
		spec.ScanId, spec.DataColumns = 0, nil
	}
	b, err := encode(&winnowpb.Plan{Stages: []*winnowpb.Stage{shape}, Session: relevant})
	h.Write(b)
	h.Sum(sum[:0])
	return sum, sources, err
}

// definitionOf returns a digest of the parts of a table that the rows and warnings of a scan depend on.
func definitionOf(spec *winnowpb.Scan) [sha256.Size]byte {
	id := scan.IdentityOf(spec)
	warnsOfOtherColumns := !id.ByName() || property.Exact.Get(spec.Properties) || property.DetectsFormat(spec.Properties)
	if warnsOfOtherColumns || spec.Properties[property.Copied] != "" {
		return id.Whole()
	}
	return id.UpTo(scan.LastRead(spec, spec.Columns...))
}

// removeBounds removes the literal operands from the comparisons in e. The rest of a filter stays in the cache key even if the filter is true for all
// rows, because its functions may produce warnings.
func removeBounds(e *winnowpb.Expr) {
	call := e.GetCall()
	switch dialect.PlainName(call.GetName()) {
	case "=", "<>", "<", "<=", ">", ">=", "in":
		call.Args = slices.DeleteFunc(call.Args, func(a *winnowpb.Expr) bool { return a.GetLiteral() != nil })
	case "and", "or", "not":
		for _, a := range call.Args {
			removeBounds(a)
		}
	}
}

// relevantOf returns the parts of a session that can affect the output of a task in a cacheable stage. It omits the user and the database, because only
// functions without arguments read them, and those have already been folded to constants. The current time is reduced to the year and the zone offset;
// see funcs.Session.Period.
func relevantOf(session *winnowpb.Session) (*winnowpb.Session, error) {
	s, err := wire.Session(session)
	if err != nil {
		return nil, err
	}
	relevant := &winnowpb.Session{NowUnixNanos: s.Period(), TimeZone: session.TimeZone, Settings: maps.Clone(session.Settings)}
	for _, d := range settings.ListOf(settings.MaxScanBytes, settings.ResultCache, settings.RunID, settings.Attempts, settings.MaxPartitions) {
		delete(relevant.Settings, d.Key)
	}
	return relevant, nil
}

func encode(m proto.Message) ([]byte, error) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, diag.Errorf(diag.Internal, "write a plan: %w", err)
	}
	return b, nil
}

// placeFor returns the place of the fragment. holds says for each filter of the scan which rows it is known to keep.
func (t *Task) placeFor(holds []skipping.Coverage) fragmentstore.Place {
	le := binary.LittleEndian
	b := le.AppendUint32(append(make([]byte, 0, 256), t.stage.digest[:]...), uint32(t.source.ordinal))
	for i, filter := range t.source.filters {
		if holds[i] != skipping.Unknown {
			filter = nil
		}
		b = append(le.AppendUint32(append(b, byte(holds[i])), uint32(len(filter))), filter...)
	}
	at := t.place
	at.Entry.Sum = sha256.Sum256(b)
	return at
}
