package projection

import (
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Ahead is for a table with a range of dates that ends at NOW, which is a time in UTC. It returns a table that projects
// only the later dates that have begun in other zones, and the name of their column. The table is nil if there are none.
func Ahead(t *catalog.Table, now time.Time) (ahead *catalog.Table, name string) {
	const farthestZone = 14 * time.Hour
	p, _ := Of(t) // planning reports the error
	if p == nil {
		return nil, ""
	}
	for i := range t.Partition {
		c := p.column(i)
		if _, to, _ := c.ends(""); !c.isDate() || !strings.EqualFold(to, "NOW") {
			continue
		}
		l, _ := ParseLayout(c.prop(property.ProjectionFormat))
		current, _ := l.Parse(l.Format(now.UTC()))
		first, last := later(current, 1, l.smallest()), now.UTC().Add(farthestZone)
		if first.After(last) {
			continue
		}
		ahead = t.Clone()
		ahead.Props = p.props
		ahead.Props[property.ProjectionRange.For(c.name).Key] = l.Format(first) + "," + l.Format(last)
		return ahead, c.name
	}
	return nil, ""
}
