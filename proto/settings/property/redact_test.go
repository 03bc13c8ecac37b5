package property_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestFormatsAreShown: SHOW CREATE TABLE and dumps must keep the properties that say how files are read, whatever the columns are called.
func TestFormatsAreShown(t *testing.T) {
	ofPaths := settings.ListOf(property.Exclude, property.Layout, property.EventTime)
	for _, d := range slices.Concat(property.OfText, property.OfSerDes, ofPaths) {
		if key := strings.Replace(d.Key, "*", "due", 1); redact.Property(key, "longer_value") != "longer_value" {
			t.Errorf("the value of %s is hidden", key)
		}
	}
}
