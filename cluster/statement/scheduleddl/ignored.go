package scheduleddl

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Earlier versions accepted these properties with any value, or where they have no effect. Existing definitions must
// keep working, so they only cause a warning. A new property does not belong here.
var (
	mayBeInvalid = settings.ListOf(
		property.MaxBadRows, property.NotifyOn, property.Retries, property.TimeLimit, property.WaitQuiet)
	mayBeIneffective = slices.Concat(mayBeInvalid, settings.ListOf(
		property.Attach, property.Empty, property.MailChart, property.RowCount, property.Subject, property.WaitPartitions))
)

// checkProperties is like schedule.CheckProperties, but only warns about those that may be invalid.
func (r Runner) checkProperties(props map[string]string) error {
	others := maps.Clone(props)
	for _, d := range mayBeInvalid {
		if err := d.CheckProperty(d.Key, props[d.Key]); err != nil {
			r.Host.Warn(warning.Ignored(err))
		}
		delete(others, d.Key)
	}
	return schedule.CheckProperties(others)
}

// tolerate warns about p if it may be ineffective, and otherwise returns its error.
func (r Runner) tolerate(p schedule.Ineffective) error {
	if mayBeIneffective.Find(p.Key) == nil {
		return p.Err
	}
	r.Host.Warn(warning.Ignored(p.Err))
	return nil
}

// WarningTo returns a Runner that passes its warnings to warn. It is for Define, which has no result to carry them.
func (r Runner) WarningTo(warn warning.Func) Runner {
	r.Host = warningHost{r.Host, warn}
	return r
}

type warningHost struct {
	Host
	warn warning.Func
}

func (h warningHost) Warn(w warning.Warning) { h.warn(w) }
