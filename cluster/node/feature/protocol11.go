package feature

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Version 0.2.0 corrected too many results to list them, so this file lists what workers of 0.1.0 do in the same way.

var (
	formatsOf11 = []string{"delimited", "multidelimit", "csv", "json", "openx", "cloudtrail", "logfmt", "lines"}

	propertiesOf11 = slices.Concat(property.OfLayout, settings.ListOf(
		property.Cache, property.Compression, property.WriteCompression, property.NullFormat, property.Header,
		property.LineDelimiter, property.SerializationFormat, property.FieldDelimiter, property.ItemDelimiter,
		property.MapKeyDelimiter, property.Escape, property.SeparatorChar, property.QuoteChar, property.EscapeChar,
		property.Mapping, property.AnyCase,
	))

	functionsOf11 = strings.Fields(`
		= <> < <= > >= <=> + - * / % and or not in between like isnull isnotnull if coalesce cast index getfield
		abs round floor ceil concat concat_ws length lower upper substr substring instr get_json_object size
		year month day hour minute second to_date
		count sum min max avg row_number rank dense_rank explode`)
)

// differsIn11 reports whether a worker of protocol 11 may compute something else for a part of a plan.
func differsIn11(part proto.Message) bool {
	switch part := part.(type) {
	case *winnowpb.Session:
		return dialect.Of(part.GetSettings()).Name == dialect.Athena.Name
	case *winnowpb.Write, *winnowpb.HandlerScan:
		return true
	case *winnowpb.Scan:
		return !isReadAlikeIn11(part)
	case *winnowpb.Field:
		return isZoned(part.Type)
	case *winnowpb.Expr:
		castsMap := part.GetCall().GetName() == expr.CastName && strings.Contains(part.Type, "map<")
		return castsMap || isZoned(part.Type)
	case *winnowpb.Aggregate: // it has no partial states of distinct values
		if part.Phase != winnowpb.Aggregate_COMPLETE {
			return slices.ContainsFunc(part.Calls, (*winnowpb.AggCall).GetDistinct)
		}
	}
	name := functionOf(part)
	return name != "" && !slices.Contains(functionsOf11, name)
}

func isZoned(typeName string) bool { return strings.Contains(typeName, " time zone") }

func isReadAlikeIn11(scan *winnowpb.Scan) bool {
	for key := range scan.Properties {
		if d := property.Tables.Find(key); d != nil && !slices.Contains(propertiesOf11, d) {
			return false
		}
	}
	readsPart := func(c *winnowpb.ScanColumn) bool { return len(c.Path) > 0 }
	if scan.Path != "" || hasTimesForPaths(scan) || slices.ContainsFunc(scan.Columns, readsPart) {
		return false
	}
	if !serde.HasRecords(scan.Format) { // it refuses those that it does not have
		return true
	}
	format, err := serde.Lookup(scan.Format)
	return err == nil && slices.Contains(formatsOf11, format.Name)
}
