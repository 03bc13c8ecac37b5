package sheet

import (
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/settings/property"
)

// periods maps the values of property.Period to the time layouts of worksheet names. Where there are two layouts, the second is used for times whose
// seconds are not zero.
var periods = map[string][]string{
	"run":   {"2006-01-02 15.04", "2006-01-02 15.04.05"}, // names of worksheets hold no colons
	"day":   {time.DateOnly},
	"month": {"2006-01"},
	"year":  {"2006"},
}

// Period is the interval, such as a day or a month, after which a table's rows go to a new worksheet. With the zero value, all rows go to the same
// worksheet.
type Period struct{ layouts []string }

// PeriodOf returns the Period that the table properties specify.
func PeriodOf(props map[string]string) (Period, error) {
	value, err := property.Period.Read(props)
	return Period{periods[value]}, err
}

// Always reports whether all rows go to one worksheet.
func (p Period) Always() bool { return len(p.layouts) == 0 }

// Name returns the name of the worksheet for a time, prefixed with base if that is not empty.
func (p Period) Name(base string, at time.Time) string {
	if p.Always() {
		return base
	}
	layout := p.layouts[0]
	if len(p.layouts) > 1 && at.Second() != 0 {
		layout = p.layouts[1]
	}
	return strings.TrimSpace(base + " " + at.Format(layout))
}

// Has reports whether name is the name of one of the per-period worksheets that Name generates with the prefix base.
func (p Period) Has(base, name string) bool {
	if base != "" {
		if len(name) <= len(base) || !strings.EqualFold(name[:len(base)], base) {
			return false
		}
		name = strings.TrimPrefix(name[len(base):], " ")
	}
	return slices.ContainsFunc(p.layouts, func(layout string) bool {
		_, err := time.Parse(layout, name)
		return err == nil
	})
}
