// Package feature lists what workers do differently from one protocol on, and finds the protocol that a plan needs.
// An older worker may cost speed, but never changes an answer: plans do not depend on the versions of the workers, and
// package dispatch runs a plan only where its features exist.
//
// New functions, types, fields of messages and winnow.* settings need no entry, because an older worker refuses them,
// and the task then runs on a newer node. The list is for what it would accept and get wrong: corrected functions and
// readers, and new table properties.
//
// Read all first, then Needed.
package feature

import (
	"bytes"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Newest is the last protocol whose features this version has. It is one more than worker.Protocol until that is
// raised, which ends the support for the oldest workers.
const Newest = 13

// Revision counts the changes of the messages and features, so that two builds with the same Newest can tell which is
// older.
const Revision = 16

// Next is the protocol of the features that were added while Newest could not be raised. Only workers with this
// Revision have them; see member.Release.Has.
const Next = Newest + 1

// Feature is a behaviour of tasks.
type Feature struct {
	Name     string
	Protocol int // the first that has it

	usedBy func(part proto.Message) bool // part is the session of a plan, or any message in a stage
}

// The features that other packages ask for.
var (
	// Warnings have codes, cover all that strict mode promises, and are part of the statistics of files.
	Warnings = Feature{"complete warnings", 12, isStrict}
	// RecordedTimes are the ranges of event times in files, which overrule the dates in their paths.
	RecordedTimes = Feature{"recorded event times", 13, recordsTimes}
	// Clouds are the stores that winnow only reads. A plan does not name all files, so see also NeededFor.
	Clouds = Feature{"Google Cloud Storage and Azure", Next, namesCloud}
	// WholeFiles are read past their first stream or archive, and bytes after the last one are no damage. An older
	// worker fails on those bytes, unless the table tolerates bad files. See also NeededFor.
	WholeFiles = Feature{"joined streams and trailing bytes", Next, readsProperty(property.OnBadFile.Key)}
	// Faults are what ANALYZE lists for a shared index, with the values of columnar files. Splits ask for them, not plans.
	Faults = Feature{Name: "lists of faults", Protocol: Next}
)

var all = []Feature{
	Warnings,
	{"the corrected results of 0.2.0", 12, differsIn11},
	RecordedTimes,
	{"long lists in regular expressions", 13, mayHaveLongPattern},
	{"partial states of DISTINCT calls", 13, sendsDistinct},
	{"numbers and times in the text cells of workbooks", 13, parsesCells},
	{"leading NUL bytes are skipped", 13, skipsHoles},
	{"times under keys that the sample lacked", 13, readsOwnTime},
	{"key columns, the data region and the missing results of sheets", Next, usesSheet},
	{"a reader for each file, also for a damaged Docker log", Next, detectsFormats},
	{"payloads that are not parsed", 13, readsProperty(property.PayloadSkip.Key)},
	{"INSERT converts as CAST does", 13, calls(funcs.Assign)},
	{"a warning of words in a sum", 13, sumsStrings},
	{"strict mode refuses shifted fields", 13, isStrictAboutFields},
	{"a warning of lost digits", 13, readsWrittenDoubles},
	{"tables with a compatibility level", 13, readsProperty(settings.Compatibility.Key)},
	{"renamed columns of ORC", 13, readsProperty(property.ORCRenames.Key)},
	{"checks of inferred strings and footers", 13, checksGuesses},
	{"a warning of values in a column that was empty", Next, watchesEmptyFields},
	{"scalars in the place of inferred structs", 13, readsInferredFields},
	{"paths and NaN in inferred JSON text", Next, calls(funcs.JSONAs, funcs.JSONDeclared, funcs.JSONAt)},
	{"CONCATENATE", 13, concatenates},
	{"times with numbers that are padded with spaces", 13, parsesPadding},
	{"encoded user agents", Next, calls("parse_user_agent")},
	{"empty JSON arrays, and arrays after a byte order mark", Next, mayReadArrays},
	{"a NULL marker that is a date", Next, hasDateMarker},
	{"a warning of calls that are of no use in any row", Next, isWatchedCall},
	{"a warning of the last row of a partition", Next, calls("matchpath")},
	{"a warning of keys that a write leaves behind", Next, readsProperty(property.Copied)},
	{"logs with colour codes", Next, readsProperty(property.IgnoreColors.Key)},
	{"lists among the extra fields of a log", Next, mayJoinLists},
	{"advice on a bound without an offset", Next, calls(funcs.OrderAgainst)},
	{"records with more than the usual fields", Next, readsProperty(property.UsualFields.Key)},
	{"JSON objects after a prefix", Next, readsObjects},
	{"paths into the arrays of JSON text", Next, readsIndexedItems},
	{"a single address as a network", Next, mayHaveSingleAddress},
	{"all elements of syslog's structured data", Next, calls("parse_syslog")},
	{"groups by a computed string", Next, groupsByComputedString},
	Clouds,
	WholeFiles,
}

// Needed returns the first protocol that has all features of the tasks of a plan, or 0 if they use none.
func Needed(plan *winnowpb.Plan) (protocol int) {
	visit := func(part proto.Message) bool {
		for _, f := range all {
			if f.Protocol > protocol && f.usedBy(part) {
				protocol = f.Protocol
			}
		}
		return protocol < Next
	}
	visit(plan.Session)
	for _, stage := range plan.Stages[:len(plan.Stages)-1] { // the last runs on the coordinator
		wire.EachMessage(&winnowpb.Stage{Root: stage.Root, Output: stage.Output}, visit)
		for _, source := range stage.Scans {
			visit(source)
		}
	}
	return protocol
}

// NeededFor is like Needed for the files of a split.
func NeededFor(split *winnowpb.Split) (protocol int) {
	if readsCloud(split) {
		protocol = Clouds.Protocol
	}
	if slices.ContainsFunc(split.Files, mayBeReadInPart) {
		protocol = max(protocol, WholeFiles.Protocol)
	}
	return protocol
}

// mayBeReadInPart reports whether an older worker could stop early in f, or overlook that its xz data is cut.
func mayBeReadInPart(f *winnowpb.FileRange) bool {
	return textfile.Revision(f.Path) > 0 || strings.HasSuffix(f.Path, ".xz")
}

func calls(functions ...string) func(proto.Message) bool {
	return func(part proto.Message) bool { return slices.Contains(functions, functionOf(part)) }
}

func concatenates(part proto.Message) bool {
	write, _ := part.(*winnowpb.Write)
	return write.GetConcatenate()
}

// paddingParsers has the syntax of the patterns of each function that accepts padded numbers.
var paddingParsers = map[string]func(string) (*javatime.Format, error){
	"unix_timestamp": javatime.New, "to_unix_timestamp": javatime.New, "parse_datetime": javatime.New,
	"to_timestamp": javatime.NewSpark, "to_date": javatime.NewSpark, "try_strptime": javatime.NewPercent,
}

func parsesPadding(part proto.Message) bool {
	call, _ := part.(*winnowpb.Call)
	compile := paddingParsers[call.GetName()]
	if compile == nil || len(call.Args) < 2 {
		return false
	}
	return slices.ContainsFunc(call.Args[1:], func(pattern *winnowpb.Expr) bool {
		if pattern.GetLiteral() == nil {
			return true
		}
		f, err := compile(string(pattern.GetLiteral().GetBytes()))
		return err == nil && f.AcceptsPadding()
	})
}

func mayHaveSingleAddress(part proto.Message) bool {
	call, _ := part.(*winnowpb.Call)
	if call.GetName() != "ip_in_cidr" || len(call.Args) != 2 {
		return false
	}
	return !bytes.Contains(call.Args[1].GetLiteral().GetBytes(), []byte("/"))
}

func sendsDistinct(part proto.Message) bool {
	agg, _ := part.(*winnowpb.Aggregate)
	isPartial := agg.GetPhase() == winnowpb.Aggregate_PARTIAL
	return isPartial && slices.ContainsFunc(agg.Calls, (*winnowpb.AggCall).GetDistinct)
}

func groupsByComputedString(part proto.Message) bool {
	agg, _ := part.(*winnowpb.Aggregate)
	return slices.ContainsFunc(agg.GetKeys(), func(key *winnowpb.Expr) bool {
		isComputed := key.GetCall() != nil || key.GetCase() != nil
		return isComputed && isText(key)
	})
}

func isText(e *winnowpb.Expr) bool {
	t, err := datatype.Parse(e.Type)
	return err == nil && datatype.IsText(t)
}

// mayHaveLongPattern finds the constants that an older worker would refuse as patterns with LIMIT, which is not retried.
func mayHaveLongPattern(part proto.Message) bool {
	call, _ := part.(*winnowpb.Call)
	return len(call.GetArgs()) > 1 && len(call.Args[1].GetLiteral().GetBytes()) > 64<<10
}

func sumsStrings(part proto.Message) bool {
	call, ok := part.(interface{ GetArgs() []*winnowpb.Expr })
	if !ok || functionOf(part) != "sum" || len(call.GetArgs()) == 0 {
		return false
	}
	return isText(call.GetArgs()[0])
}

// isStrictAboutFields reports whether shifted fields are an error. For the warning alone, older workers would have to
// leave nearly all tables of text to others.
func isStrictAboutFields(part proto.Message) bool {
	scan, isScan := part.(*winnowpb.Scan)
	return isStrict(part) && (!isScan || scan.Format == "delimited" || scan.Format == "csv")
}

func parsesCells(part proto.Message) bool {
	scan, _ := part.(*winnowpb.HandlerScan)
	for key := range scan.GetProperties() {
		if strings.HasPrefix(key, strings.TrimSuffix(property.Notation.Key, "*")) {
			return true
		}
	}
	return false
}

// usesSheet reports whether an older worker could read a total as a row, or append a row that it should update.
func usesSheet(part proto.Message) bool {
	write, _ := part.(*winnowpb.Write)
	scan, _ := part.(*winnowpb.HandlerScan)
	withRegion := []string{"xlsx", "gsheet", "sheets", "com.bizo.hive.gdata.gdatastoragehandler"}
	hasRegion := slices.Contains(withRegion, strings.ToLower(write.GetHandler()+scan.GetHandler()))
	return hasRegion || len(property.KeyColumns.Get(write.GetHandlerProperties())) > 0
}

func readsWrittenDoubles(part proto.Message) bool {
	e, ok := part.(*winnowpb.Expr)
	return ok && e.Type == "double" && e.GetCall().GetName() == funcs.WrittenValue
}

func skipsHoles(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	return ok && serde.SkipsHoles(scan.Format, scan.Properties)
}

func mayReadArrays(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	if !ok || property.JSONRecords.Get(scan.Properties) == property.RecordsAreLines {
		return false
	}
	format, err := serde.Lookup(scan.Format) // it fails for the columnar formats
	return err == nil && format.JSON
}

func hasDateMarker(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	return ok && serde.NullMarkerIsDate(scan.Properties[property.NullFormat.Key])
}

func mayJoinLists(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	return ok && serde.JoinsLists(scan.Properties, scan.DataColumns)
}

// isWatchedCall finds the calls that only newer workers judge. With both kinds of workers, a row that refutes the
// warning could go unnoticed.
func isWatchedCall(part proto.Message) bool {
	e, ok := part.(*winnowpb.Expr)
	return ok && e.GetCall() != nil && e.Name != ""
}

func readsOwnTime(part proto.Message) bool {
	c, ok := part.(*winnowpb.ScanColumn)
	return ok && c.Source == winnowpb.ScanColumn_OWN_TIME
}

func detectsFormats(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	return ok && property.DetectsFormat(scan.Properties)
}

func readsObjects(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	return ok && serde.ReadsObjects(scan.Properties)
}

func readsProperty(key string) func(proto.Message) bool {
	return func(part proto.Message) bool {
		scan, ok := part.(*winnowpb.Scan)
		if !ok {
			return false
		}
		for stated := range scan.Properties {
			if strings.EqualFold(stated, key) {
				return true
			}
		}
		return false
	}
}

// checksGuesses reports whether a scan must find misfits that its decoder does not.
func checksGuesses(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	if !ok || !scan.Guessed {
		return false
	}
	for key, value := range scan.Properties {
		if property.IsAnyType(key, value) || strings.HasPrefix(key, property.Shape.For("").Key) {
			return true
		}
	}
	return !serde.HasRecords(scan.Format)
}

func watchesEmptyFields(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	isWatched := func(c *winnowpb.Field) bool { return scan.Properties[property.ClosedShape(c.Name)] != "" }
	return ok && !scan.Guessed && slices.ContainsFunc(scan.DataColumns, isWatched)
}

func readsInferredFields(part proto.Message) bool {
	scan, ok := part.(*winnowpb.Scan)
	hasFields := func(c *winnowpb.ScanColumn) bool { return len(c.Path) > 0 }
	return ok && property.Exact.Get(scan.Properties) && slices.ContainsFunc(scan.Columns, hasFields)
}

// readsIndexedItems finds the paths for which an older worker would empty an object in the place of an array.
func readsIndexedItems(part proto.Message) bool {
	c, _ := part.(*winnowpb.ScanColumn)
	return slices.ContainsFunc(c.GetPath(), func(path string) bool { return strings.Contains(path, datatype.IndexStep) })
}

// functionOf returns the name of the function of any kind that part calls, or "".
func functionOf(part proto.Message) string {
	switch part := part.(type) {
	case *winnowpb.Call:
		return part.Name
	case *winnowpb.AggCall:
		return part.Name
	case *winnowpb.WindowCall:
		return part.Name
	case *winnowpb.Generate:
		return part.Function
	}
	return ""
}

func isStrict(part proto.Message) bool {
	switch part := part.(type) {
	case *winnowpb.Session:
		return settings.Strict.Get(part.GetSettings())
	case *winnowpb.Scan:
		return part.Strict
	}
	return false
}

// recordsTimes reports whether the times that scans record can add late rows to the answers of later queries.
// Older workers record only the plain fields of text files, and give other warnings in a pruned scan.
func recordsTimes(part proto.Message) bool {
	if session, ok := part.(*winnowpb.Session); ok {
		trustsAllPaths, _ := settings.InferTime.Lookup(session.GetSettings())
		return trustsAllPaths
	}
	scan, ok := part.(*winnowpb.Scan)
	if !ok {
		return false
	}
	if scan.Time != nil {
		return true
	}
	if !hasTimesForPaths(scan) {
		return false
	}
	isComputed := func(time expr.Expr) bool {
		_, isField := scantimes.FieldOf(time)
		return !isField
	}
	times, err := scantimes.Of(scan) // only a newer worker would report the error
	return err != nil || !serde.HasRecords(scan.Format) || slices.ContainsFunc(times, isComputed)
}

// hasTimesForPaths reports whether a scan records times of a table that the dates in its paths may prune.
func hasTimesForPaths(scan *winnowpb.Scan) bool {
	isInferred := scan.Path != "" || property.Exact.Get(scan.Properties)
	isDeclared := property.TimeColumn.Get(scan.Properties) != ""
	return scantimes.Has(scan) && (isInferred || isDeclared)
}
