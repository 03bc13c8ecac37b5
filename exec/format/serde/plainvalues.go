package serde

import "github.com/winnowdb/winnow/proto/settings/property"

// ReadsPlainIntegers reports whether a table reads only the spellings of integers that package words knows, and none
// with thousands separators or a currency.
func ReadsPlainIntegers(format string, properties map[string]string) bool {
	f, err := Lookup(format)
	p := props(properties)
	return err == nil && !p.has(property.DecimalSeparator.Key) && !p.hasForms(f.Name)
}

// MayPrintJSON reports whether the strings of a format may be JSON that was printed anew, with other escapes.
func MayPrintJSON(format string) bool {
	f, err := Lookup(format)
	return err != nil || (f.Name != "delimited" && f.Name != "multidelimit" && f.Name != "csv")
}
