package serde

import (
	"io"
	"strings"

	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/diag"
)

// Formats returns all formats.
func Formats() []*Format {
	return []*Format{
		{
			Name: "delimited",
			Classes: []string{
				"org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe",
				"org.apache.hadoop.hive.serde2.MetadataTypedColumnsetSerDe",
				"org.apache.hadoop.hive.serde2.DelimitedJSONSerDe",
			},
			keys:  []string{fieldKey, itemsKey, itemsTypoKey, mapKeysKey, escapeKey, EscapeLineEndsProperty, restKey, extendKey, extendMoreKey, extendedKey, booleansKey},
			check: checkDelimited, decoder: newDelimited, encoder: newDelimitedEncoder, where: true,
		},
		{
			Name:    "multidelimit",
			Classes: []string{"org.apache.hadoop.hive.serde2.MultiDelimitSerDe", "org.apache.hadoop.hive.contrib.serde2.MultiDelimitSerDe"},
			keys:    []string{fieldKey, itemsKey, itemsTypoKey, mapKeysKey, escapeKey},
			check:   checkMultiDelimit, decoder: newMultiDelimit, encoder: newMultiDelimitEncoder, where: true,
		},
		{
			Name:    "csv",
			Classes: []string{"org.apache.hadoop.hive.serde2.OpenCSVSerde", "com.bizo.hive.serde.csv.CSVSerde"},
			keys:    []string{"separatorChar", "quoteChar", "escapeChar", typedKey, multilineKey, invalidKey},
			check:   checkCSV, types: csvTypes, decoder: newCSV, encoder: newCSVEncoder, framing: csvFraming, where: true,
		},
		{
			Name:    "regex",
			Classes: []string{"org.apache.hadoop.hive.serde2.RegexSerDe", "org.apache.hadoop.hive.contrib.serde2.RegexSerDe"},
			keys:    []string{regexKey, regexCaseKey, regexGroupsKey},
			check:   checkRegex, decoder: newRegex, where: true,
		},
		{
			Name: "json",
			Classes: []string{
				"org.apache.hadoop.hive.serde2.JsonSerDe", "org.apache.hive.hcatalog.data.JsonSerDe",
				"org.apache.hadoop.hive.contrib.serde2.JsonSerde", "com.amazon.elasticmapreduce.JsonSerde", "com.amazon.emr.hive.serde.JsonSerde",
				"com.cloudera.hive.serde.JSONSerDe", "com.proofpoint.hive.serde.JsonSerde",
			},
			keys:  []string{"mapping."},
			check: checkJSON, decoder: newJSON, encoder: newJSONEncoder, where: true, fields: true, JSON: true, ByName: true,
		},
		{
			Name:    "openx",
			Classes: []string{"org.openx.data.jsonserde.JsonSerDe"},
			keys:    []string{"mapping.", "case.insensitive", "dots.in.keys", "ignore.malformed.json"},
			check:   checkJSON, decoder: newOpenX, encoder: newJSONEncoder, where: true, fields: true, JSON: true, ByName: true,
		},
		{
			Name:    "cloudtrail",
			Classes: []string{"com.amazon.emr.hive.serde.CloudTrailSerde"},
			check:   checkJSON, decoder: newJSON, where: true, fields: true, unwrap: cloudTrailEvents, ByName: true,
		},
		{
			Name:    "grok",
			Classes: []string{"com.amazonaws.glue.serde.GrokSerDe"},
			keys:    []string{"input.format", "input.grokCustomPatterns"},
			check:   checkGrok, decoder: newGrok, where: true, ByName: true,
		},
		{
			Name:    "xml",
			Classes: []string{"com.ibm.spss.hive.serde2.xml.XmlSerDe"},
			keys:    []string{xpathKey, xmlStartKey, xmlEndKey},
			check:   checkXML, decoder: newXML, where: true, unwrap: elements, ByName: true,
		},
		{
			Name:  "logfmt",
			check: checkLogfmt, decoder: newLogfmt, where: true, ByName: true,
		},
		{
			Name:  "lines",
			check: checkLines, decoder: newLines, encoder: newLinesEncoder,
		},
		{
			Name:    ParquetName,
			Classes: []string{"org.apache.hadoop.hive.ql.io.parquet.serde.ParquetHiveSerDe", "parquet.hive.serde.ParquetHiveSerDe"},
			keys:    []string{parquet.PositionKey},
			check:   checkParquet, ByName: true,
		},
	}
}

// cloudTrailEvents returns the events of a file of AWS CloudTrail, which is one object, as JSON lines.
func cloudTrailEvents(_ props, path string, text io.Reader) io.Reader {
	return textfile.ArrayLines(path, "Records", text)
}

// Lookup returns the format with a SerDe class or short name; "" is delimited. The error is of kind UNSUPPORTED and lists all formats.
func Lookup(name string) (*Format, error) {
	if name == "" {
		name = "delimited"
	}
	var known []string
	for _, f := range Formats() {
		if strings.EqualFold(name, f.Name) {
			return f, nil
		}
		for _, c := range f.Classes {
			if strings.EqualFold(name, c) {
				return f, nil
			}
		}
		known = append(known, f.Name)
		known = append(known, f.Classes...)
	}
	err := diag.Errorf(diag.Unsupported, "no SerDe %q", name)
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
