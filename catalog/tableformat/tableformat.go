// Package tableformat recognizes table formats such as Delta Lake, by a definition or by the markers in a folder. The
// folder of such a table also holds files whose rows were replaced or never committed, and only its metadata tells them
// apart. It must therefore not be read like a plain table, and winnow must not add, move or delete files in it.
//
// Read Format first, then Judge.
package tableformat

import (
	"regexp"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Format is the name of a table format, for messages.
type Format string

// The formats.
const (
	Plain       Format = ""
	Iceberg     Format = "Iceberg"
	Delta       Format = "Delta Lake"
	Hudi        Format = "Hudi"
	Paimon      Format = "Paimon"
	ACID        Format = "Hive ACID"
	SparkStream Format = "Spark streaming"
)

// Readable reports whether f is a table format whose metadata winnow reads.
func (f Format) Readable() bool { return f == Iceberg }

// MayBeText reports whether the data files of f can be text.
func (f Format) MayBeText() bool { return f == SparkStream || f == ACID }

// ATable returns a phrase such as "a Hudi table".
func (f Format) ATable() string {
	switch f {
	case Iceberg:
		return "an Iceberg table"
	case ACID:
		return "a transactional table (Hive ACID)"
	}
	return "a " + string(f) + " table"
}

// engines names the engines that read f.
func (f Format) engines() string {
	switch f {
	case ACID:
		return "Hive or Trino"
	case Paimon:
		return "Spark or Hive"
	case SparkStream:
		return "Spark"
	}
	return "Athena, Trino or Spark"
}

// Named returns the format that a word of DDL or a Java class names, such as DELTA or io.delta.hive.DeltaInputFormat.
func Named(name string) Format {
	name = strings.ToLower(strings.TrimSpace(name))
	inPackage := strings.HasPrefix(name, "io.delta.") || strings.Contains(name, ".sql.delta.")
	if inPackage || name == "delta" || name == "delta_lake" || name == "delta lake" {
		return Delta // the word alone is too common in the names of other classes
	}
	for word := range strings.SplitSeq(name, ".") {
		switch word {
		case "iceberg":
			return Iceberg
		case "hudi", "hoodie":
			return Hudi
		case "paimon":
			return Paimon
		}
	}
	return Plain
}

// OfOption returns the format that an option in Trino's CREATE TABLE … WITH (…) implies.
func OfOption(key, value string) Format {
	switch key {
	case TypeProperty, "type":
		return Named(value)
	case "format_version", "object_store_layout_enabled", "max_commit_retry":
		return Iceberg
	case "checkpoint_interval", "column_mapping_mode", "change_data_feed_enabled", "deletion_vectors_enabled":
		return Delta
	}
	return Plain
}

// TypeProperty is the table property with which Athena and Hive name a table format.
const TypeProperty = "table_type"

// MetadataProperty is the table property in which an attached catalog names the current metadata file.
const MetadataProperty = "metadata_location"

// Declared returns the format that the classes or properties of t name.
func Declared(t *catalog.Table) Format {
	if t.Kind == catalog.View || t.Format.Links() { // manifests list the current files, whichever format wrote them
		return Plain
	}
	props := t.Properties()
	names := []string{
		props[TypeProperty], props["spark.sql.sources.provider"], props["storage_handler"], t.Format.InputFormat, t.Format.SerDe,
	}
	for _, name := range names {
		if f := Named(name); f != Plain {
			return f
		}
	}
	// In the warehouse the property has no effect, so that Hive's scripts can create their tables there.
	if t.Catalog != "" && strings.EqualFold(strings.TrimSpace(props["transactional"]), "true") {
		return ACID
	}
	return Plain
}

// Of returns the format of a table in a catalog.
//
// Earlier releases ignored the properties that name a format, and wrote plain files into such tables. In the warehouse
// only the class that Declare sets counts, and other tables are judged by their folders.
func Of(t *catalog.Table) Format {
	switch {
	case t.Catalog != "":
		return Declared(t)
	case t.Format.InputFormat == icebergInput:
		return Iceberg
	}
	return Plain
}

const icebergInput = "org.apache.iceberg.mr.hive.HiveIcebergInputFormat"

// Declare makes t the definition of an existing table of the Readable format.
func Declare(t *catalog.Table) {
	t.Kind = catalog.External
	t.Format = catalog.Format{
		SerDe: "org.apache.iceberg.mr.hive.HiveIcebergSerDe", InputFormat: icebergInput,
		OutputFormat: "org.apache.iceberg.mr.hive.HiveIcebergOutputFormat", Props: map[string]string{},
	}
	if t.Props == nil {
		t.Props = map[string]string{}
	}
	t.Props[TypeProperty] = "ICEBERG"
}

// marker is a folder in the root of a table that shows its format.
type marker struct {
	format Format
	folder string
	proof  func() *regexp.Regexp // matches the name of a file in the folder; nil: any file
	second *marker               // must exist too; may be nil

	others []string              // further folders with metadata
	data   string                // the folder above the partitions; "": the root
	file   func() *regexp.Regexp // matches the typical names of data files; may be nil
}

// markers has Iceberg after the formats that can keep a copy of their metadata in its form, because that copy may lag.
var markers = []marker{
	{format: Hudi, folder: ".hoodie", file: lazyregexp.New(`_\d+-\d+-\d+_\d{14,17}\.`)},
	{format: Delta, folder: "_delta_log", others: []string{"_change_data", "_symlink_format_manifest"}},
	{format: SparkStream, folder: "_spark_metadata"},
	{
		format: Paimon, folder: "snapshot", proof: lazyregexp.New(`^snapshot-\d+$`),
		second: &marker{folder: "schema", proof: lazyregexp.New(`^schema-\d+$`)}, others: []string{"schema", "manifest"},
	},
	{
		format: Iceberg, folder: "metadata", data: "data",
		file: lazyregexp.New(`^(\d{5}-\d+|\d{8}_\d{6}_\d{5}_\w{5})-` + uuid), // by Spark; by Athena and Trino
		proof: lazyregexp.New(`^((v\d+|\d{5}-[^/]+|\d+-` + uuid + `)(\.gz)?\.metadata\.json(\.gz)?|version-hint\.text|` +
			`(snap-\d+-\d+-` + uuid + `|` + uuid + `-m\d+)\.avro)$`),
	},
}

const uuid = `[0-9a-f]{8}-[0-9a-f-]{27}`
