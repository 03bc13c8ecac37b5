package parse

import (
	"slices"
	"testing"

	"github.com/winnowdb/winnow/exec/dialect"
)

func TestTokensOfOtherEngines(t *testing.T) {
	got, err := Tokens(dialect.Athena, `WITH ("A" = U&'\0009\\', /* note */ b = 'it''s\')`)
	want := []Token{{"WITH", false}, {"(", false}, {"a", true}, {"=", false}, {"\t\\", true}, {",", false}, {"b", false}, {"=", false}, {`it's\`, true}, {")", false}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	for _, bad := range []string{`a = 'b`, `U&'\00'`} {
		if _, err := Tokens(dialect.Athena, bad); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
