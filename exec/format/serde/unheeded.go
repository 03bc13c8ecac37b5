package serde

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// ofAll lists the properties that affect the decoded rows in every text format.
var ofAll = slices.DeleteFunc(property.OfText.Keys(), func(key string) bool { return slices.Contains(neutral, key) })

// neutral lists the properties that do not affect the decoded rows. Some control which errors fail a query; the others are metadata that Hive and Glue
// add to table definitions.
var neutral = []string{
	property.OnBadFile.Key, property.Strict.Key, property.BadRows.Key,
	"serialization.lib", "serialization.ddl", "columns", "columns.types", "columns.comments", "paths",
}

// ignoreMalformed is the property that makes OpenX's SerDe tolerate malformed JSON, which winnow always does.
const ignoreMalformed = "ignore.malformed.json"

// ReadingProperties returns the subset of properties that affect the rows read from files of the named format. Keys are in lower case.
func ReadingProperties(name string, properties map[string]string) map[string]string {
	if f := Columnar(name); f != nil {
		if f.ByPosition(properties) {
			return map[string]string{f.Positional.Key: "true"}
		}
		if f.DetectsRenames(properties) {
			return map[string]string{f.Renames.Key: "true"}
		}
		return map[string]string{}
	}
	out := newProps(properties)
	readsJSON := property.DetectsFormat(out)
	maps.DeleteFunc(out, func(key, value string) bool {
		off := value == "" && key != property.NullFormat.Key || value == "0" && (key == property.Header.Key || key == property.Footer.Key)
		isHeeded := Heeds(name, key) || (readsJSON && Heeds("json", key))
		return off || slices.Contains(neutral, key) || key == EscapeLineEndsProperty || !isHeeded
	})
	return out
}

// Heeds reports whether the named format honours the property key, or the property is neutral and needs no handling.
func Heeds(name, key string) bool {
	f, err := Lookup(name)
	return err != nil || f.heeds(key)
}

// IgnoresNullMarker reports whether a table is CSV that, as in Hive, reads its marker of NULL like any other text.
func IgnoresNullMarker(name string, properties map[string]string) bool {
	f, err := Lookup(name)
	p := newProps(properties)
	return err == nil && f.Name == "csv" && !csvSpark(p) && !p.hasForms(f.Name)
}

// Splits reports whether the property key affects how the named format splits a file into records and columns.
func Splits(name, key string) bool {
	key = strings.ToLower(key)
	framing := settings.ListOf(property.SerializationFormat, property.LineDelimiter, property.RecordDelimiter, property.RecordStart, property.Encoding,
		property.Exact, property.Detect)
	return framing.Find(key) != nil || Heeds(name, key) && property.OfText.Find(key) == nil
}

func (f *Format) heeds(key string) bool {
	key = strings.ToLower(key)
	return slices.Contains(neutral, key) || slices.ContainsFunc(slices.Concat(ofAll, f.keys), func(k string) bool {
		prefix, named := strings.CutSuffix(k, "*")
		return strings.ToLower(k) == key || named && strings.HasPrefix(key, prefix)
	})
}

// Unheeded returns a message for each SerDe property that has no effect on the format called name.
func Unheeded(name string, properties map[string]string) []string {
	f, err := Lookup(name)
	if err != nil {
		return nil
	}
	var out []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if f.heeds(key) {
			if strings.EqualFold(key, ignoreMalformed) && strings.EqualFold(properties[key], "false") {
				out = append(out, fmt.Sprintf("the SerDe property %q has no effect: '%s'='error' fails the query at a malformed record", key, property.BadRows.Key))
			}
			continue
		}
		text := fmt.Sprintf("the SerDe property %q has no effect", key)
		if near := diag.DidYouMean(key, f.keys); near != "" {
			text += ": " + near
		} else if len(f.keys) > 0 {
			text += ": format " + f.Name + " takes " + strings.Join(f.keys, ", ")
		}
		out = append(out, text)
	}
	return out
}
