package serde

import (
	"strings"

	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file tells caches which parts of a table's definition its values depend on.

// notOfReaders lists the properties that only say which files are read or kept, which definitions are valid, how strings
// are ordered, or how files are written and cached. So a new property costs a miss and cannot give a wrong hit.
var notOfReaders = settings.ListOf(property.Recursive, property.Partitions, property.PartitionFilter, property.Template,
	property.Exclude, property.Layout, property.Cache, property.Index, property.ReadRestored, property.Compression,
	property.WriteCompression, property.Export, property.RegexGroups, property.Order, property.Keep)

// ByKey follows the name of a column in the property.Shape that gives each key of its maps a shape. Scans ignore it.
const ByKey = ".$by_key"

// AffectsReading reports whether a property can change the values that are read, or the warnings about them.
func AffectsReading(key string) bool {
	onlyPrunes := strings.HasPrefix(key, property.TimePrefix) || strings.HasPrefix(key, "projection.")
	onlyBinds := strings.HasSuffix(key, ByKey) && property.Shape.Names(key)
	if onlyPrunes || onlyBinds || notOfReaders.Find(key) != nil {
		return false
	}
	return property.Tables.Find(key) != nil || strings.HasPrefix(key, property.ClosedShape(""))
}

// onlyOfValues lists properties that apply once the records are found.
var onlyOfValues = settings.ListOf(property.Mostly, property.Notation, property.Shape, property.OtherFormats,
	property.Mapping, property.JSONStrings, property.JSONRest, property.Payload, property.Regex, property.RegexFurther,
	property.RegexOthers, property.TimestampFormats, property.ColumnFormats, property.Stated, property.Currency)

// AffectsRecords is like AffectsReading for the text of records, in a format that has ByName.
func AffectsRecords(key string) bool {
	return AffectsReading(key) && onlyOfValues.Find(key) == nil && !strings.HasPrefix(key, property.ClosedShape(""))
}

// IgnoresLaterColumns reports whether the values of each column of a table stay the same if columns are added after
// it. has reports whether the table has a column.
func IgnoresLaterColumns(format string, properties map[string]string, has func(name string) bool) bool {
	f, err := Lookup(format)
	p := props(properties)
	if err != nil || property.Strict.Get(p) || property.BadRows.Get(p) == "error" {
		return false
	}
	mapping := property.Mapping.For("").Key
	for key, value := range p {
		column, isMapping := strings.CutPrefix(key, mapping)
		if isMapping && !strings.EqualFold(column, value) && has(value) { // two columns compete for a key
			return false
		}
	}
	switch f.Name {
	case "json", "openx", "cloudtrail", "logfmt":
		sharesKeys := p.has(property.JSONRest.Key) || property.DotsInKeys.Get(p) || p.detects(property.DetectPayload)
		return !sharesKeys && !has(TimeText)
	case "delimited", "csv":
		return !property.TakesRest.Get(p) && !p.hasForms(f.Name) && !f.reorders(p) && !csvSpark(p)
	}
	return false
}
