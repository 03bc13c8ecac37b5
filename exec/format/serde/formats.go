package serde

import (
	"io"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

var formats struct {
	sync.Once
	all []*Format
}

// Formats returns all formats, which callers share: a listing looks one up for each file.
func Formats() []*Format {
	formats.Do(func() { formats.all = newFormats() })
	return formats.all
}

func newFormats() []*Format {
	all := []*Format{
		{
			Name: "delimited",
			Classes: []string{
				"org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe",
				"org.apache.hadoop.hive.serde2.MetadataTypedColumnsetSerDe",
				"org.apache.hadoop.hive.serde2.DelimitedJSONSerDe",
			},
			keys: []string{property.FieldDelimiter.Key, property.ItemDelimiter.Key, property.ItemDelimiter.Older, property.MapKeyDelimiter.Key, property.Escape.Key,
				EscapeLineEndsProperty, property.TakesRest.Key, property.ExtendNesting.Key, property.ExtendNestingMore.Key, property.ExtendedBooleans.Key,
				property.LogFields.Key, property.Mapping.Key},
			check: checkDelimited, decoder: newDelimited, encoder: newDelimitedEncoder, where: true,
		},
		{
			Name:    "multidelimit",
			Classes: []string{"org.apache.hadoop.hive.serde2.MultiDelimitSerDe", "org.apache.hadoop.hive.contrib.serde2.MultiDelimitSerDe"},
			keys:    []string{property.FieldDelimiter.Key, property.ItemDelimiter.Key, property.ItemDelimiter.Older, property.MapKeyDelimiter.Key, property.Escape.Key},
			check:   checkMultiDelimit, decoder: newMultiDelimit, encoder: newMultiDelimitEncoder, where: true,
		},
		{
			Name:    "csv",
			Classes: []string{"org.apache.hadoop.hive.serde2.OpenCSVSerde", "com.bizo.hive.serde.csv.CSVSerde"},
			keys: []string{"separatorChar", "quoteChar", "escapeChar", property.Typed.Key, property.Multiline.Key, property.NullForInvalid.Key,
				property.Padded.Key, property.Mapping.Key, property.Compatibility.Key},
			check: checkCSV, types: csvTypes, decoder: newCSV, encoder: newCSVEncoder, framing: csvFraming, where: true,
		},
		{
			Name:    "regex",
			Classes: []string{"org.apache.hadoop.hive.serde2.RegexSerDe", "org.apache.hadoop.hive.contrib.serde2.RegexSerDe"},
			keys: []string{property.Regex.Key, property.RegexAnyCase.Key, property.RegexGroups.Key, property.RegexFurther.Key,
				property.RegexOthers.Key, property.Payload.Key, property.Mapping.Key, property.JSONRest.Key,
				property.JSONStrings.Key},
			check: checkRegex, decoder: newRegexWithObjects, where: true,
		},
		{
			Name: "json",
			Classes: []string{
				"org.apache.hadoop.hive.serde2.JsonSerDe", "org.apache.hive.hcatalog.data.JsonSerDe",
				"org.apache.hadoop.hive.contrib.serde2.JsonSerde", "com.amazon.elasticmapreduce.JsonSerde", "com.amazon.emr.hive.serde.JsonSerde",
				"com.cloudera.hive.serde.JSONSerDe", "com.proofpoint.hive.serde.JsonSerde",
			},
			keys:  []string{property.Mapping.Key, property.JSONRecords.Key, property.JSONRest.Key, property.JSONStrings.Key},
			check: checkJSON, decoder: newJSON, encoder: newJSONEncoder, where: true, fields: true, JSON: true, ByName: true,
		},
		{
			Name:    "openx",
			Classes: []string{"org.openx.data.jsonserde.JsonSerDe"},
			keys:    []string{property.Mapping.Key, property.AnyCase.Key, property.DotsInKeys.Key, ignoreMalformed, property.JSONRecords.Key, property.JSONRest.Key, property.JSONStrings.Key},
			check:   checkJSON, decoder: newOpenX, encoder: newJSONEncoder, where: true, fields: true, JSON: true, ByName: true,
		},
		{
			Name:    "cloudtrail",
			Classes: []string{"com.amazon.emr.hive.serde.CloudTrailSerde"},
			keys:    []string{property.Mapping.Key, property.JSONRest.Key, property.JSONStrings.Key},
			check:   checkJSON, decoder: newJSON, where: true, fields: true, unwrap: cloudTrailEvents, ByName: true,
		},
		{
			Name:    "grok",
			Classes: []string{"com.amazonaws.glue.serde.GrokSerDe"},
			keys:    []string{property.Grok.Key, property.GrokPatterns.Key},
			check:   checkGrok, decoder: newGrok, where: true, ByName: true,
		},
		{
			Name:    "xml",
			Classes: []string{"com.ibm.spss.hive.serde2.xml.XmlSerDe"},
			keys:    []string{property.XPath.Key, property.XMLStart.Key, property.XMLEnd.Key},
			check:   checkXML, decoder: newXML, where: true, unwrap: elements, ByName: true,
		},
		{
			Name:  "logfmt",
			check: checkLogfmt, decoder: newLogfmt, where: true, ByName: true,
		},
		{
			Name: EnvelopeName,
			keys: []string{property.Envelope.Key, property.Payload.Key, property.Mapping.Key, property.JSONRest.Key,
				property.JSONStrings.Key, property.Regex.Key, property.RegexAnyCase.Key, property.RegexGroups.Key,
				property.RegexFurther.Key, property.RegexOthers.Key},
			check: checkEnvelope, decoder: newEnveloped, framing: envelopeFraming, where: true, fields: true, ByName: true,
		},
		{
			Name:  "lines",
			check: checkLines, decoder: newLines, encoder: newLinesEncoder,
		},
	}
	for _, f := range Columnars() {
		all = append(all, ofColumnar(f))
	}
	return all
}

// cloudTrailEvents returns the events of a file of AWS CloudTrail, which is one object, as JSON lines.
func cloudTrailEvents(_ props, path string, text io.Reader) io.Reader {
	return textfile.ArrayLines(path, "Records", text)
}

// Lookup returns the format with the given SerDe class name or short name. The empty name selects the delimited format. For an unknown name, the error
// has code UNSUPPORTED and lists all formats.
func Lookup(name string) (*Format, error) {
	name = strings.TrimSuffix(name, entriesSuffix)
	if name = strings.TrimSuffix(name, eventsSuffix); name == "" {
		name = "delimited"
	}
	for _, f := range Formats() {
		if strings.EqualFold(name, f.Name) {
			return f, nil
		}
		for _, c := range f.Classes {
			if strings.EqualFold(name, c) {
				return f, nil
			}
		}
	}
	var known []string
	for _, f := range Formats() {
		known = append(known, f.Name)
		known = append(known, f.Classes...)
	}
	err := diag.Errorf(diag.Unsupported, "unsupported SerDe %q", name)
	if hint := diag.DidYouMean(name, known); hint != "" {
		return nil, err.WithHint("%s; supported: %s", hint, strings.Join(known, ", "))
	}
	return nil, err.WithHint("supported: %s", strings.Join(known, ", "))
}

func writable() (names []string) {
	for _, f := range Formats() {
		if f.encoder != nil {
			names = append(names, f.Name)
		}
	}
	return names
}
