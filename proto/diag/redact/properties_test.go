package redact_test

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestFormatsAreShown: SHOW CREATE TABLE and dumps must keep the properties that say how files are read, whatever the columns are called.
func TestFormatsAreShown(t *testing.T) {
	for _, d := range append(property.OfText[:len(property.OfText):len(property.OfText)], property.OfSerDes...) {
		if key := strings.Replace(d.Key, "*", "due", 1); redact.Property(key, "longer_value") != "longer_value" {
			t.Errorf("the value of %s is hidden", key)
		}
	}
}
