package serde

import (
	"slices"
	"testing"
)

func TestUnheeded(t *testing.T) {
	for _, tt := range []struct {
		format string
		props  map[string]string
		want   []string
	}{
		{"delimited", map[string]string{"field.delim": ",", "serialization.format": ",", "serialization.null.format": "-", "escape.delim": `\`}, nil},
		{"openx", map[string]string{"mapping.a": "b", "Case.Insensitive": "false", "paths": "a,b"}, nil},
		{"org.apache.hadoop.hive.serde2.OpenCSVSerde", map[string]string{"seperatorChar": ";", "quotechar": "'"},
			[]string{`the SerDe property "seperatorChar" has no effect: did you mean "separatorChar"?`}},
		{"regex", map[string]string{"output.format.string": "%1$s"}, []string{`the SerDe property "output.format.string" has no effect: format regex takes input.regex, input.regex.case.insensitive, input.regex.groups, input.regex.further, input.regex.others, envelope.payload, mapping.*, json.rest.column, json.only.strings`}},
		{"lines", map[string]string{"q": ""}, []string{`the SerDe property "q" has no effect`}},
	} {
		if got := Unheeded(tt.format, tt.props); !slices.Equal(got, tt.want) {
			t.Errorf("%s %v: got %q, want %q", tt.format, tt.props, got, tt.want)
		}
	}
}
