// Package projection implements Athena's partition projection ('projection.enabled'='true'). It computes the partitions of a table and their locations
// from the table's properties, without consulting a catalog or listing folders.
//
// Start with the function Of.
package projection

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Projection represents the partitions that the properties of a table describe.
type Projection struct {
	table     *catalog.Table
	template  string // of the locations, with ${column}; "": key=value folders in that of the table
	columns   []values
	props     map[string]string // keys in lower case
	respelled []respelling
}

// respelling describes a projected date column whose values have a different format in folder names than in SQL.
type respelling struct {
	index         int
	value, folder Layout
}

func (p *Projection) column(i int) column {
	return column{name: p.table.Partition[i].Name, typ: p.table.Partition[i].Type, props: p.props}
}

// values is a function that returns the values of a projected partition column, in order. It fails with LIMIT if there are too many.
type values func(now time.Time) ([]string, error)

// most is the maximum number of values of a projected partition column.
const most = 1_000_000

// Of returns the partition projection of t. It returns nil if projection is disabled or the properties describe no column; the partitions are then
// discovered from the table's folders. Errors have the code CONFIG and name the invalid property.
func Of(t *catalog.Table) (*Projection, error) {
	props := make(map[string]string, len(t.Props))
	for k, v := range t.Props {
		props[strings.ToLower(k)] = v
	}
	if !t.IsPartitioned() || !property.Projection.Get(props) {
		return nil, nil
	}
	p := &Projection{table: t, props: props, template: strings.TrimSuffix(props[property.Template.Key], "/")}
	described := !p.Writable()
	for _, c := range t.Partition {
		described = described || props[property.ProjectionType.For(c.Name).Key] != ""
	}
	if !described {
		return nil, nil
	}
	for i, c := range t.Partition {
		v, err := p.column(i).values()
		if err != nil {
			return nil, err
		}
		if value, folder, ok := p.column(i).respelled(); ok {
			p.respelled = append(p.respelled, respelling{i, value, folder})
		}
		p.columns = append(p.columns, v)
		if p.template != "" && !strings.Contains(p.template, "${"+c.Name+"}") {
			return nil, diag.Errorf(diag.Config, "property \"storage.location.template\" lacks the placeholder ${%s}: %q", c.Name, props[property.Template.Key])
		}
	}
	return p, nil
}

// Values returns the possible values of partition column i.
func (p *Projection) Values(i int, now time.Time) ([]string, error) { return p.columns[i](now.UTC()) }

// Steps returns the interval n between consecutive values of partition column i. For a date column it also returns the layout of the values and the unit
// of n, which is a pattern letter or 'w' for weeks.
func (p *Projection) Steps(i int) (l Layout, n int64, unit byte) {
	c := p.column(i)
	n = property.ProjectionInterval.For(c.name).Get(c.props)
	if c.isDate() {
		l, _, _ = c.respelled()
		unit = cmp.Or(unitOf(c.prop(property.ProjectionUnit)), l.smallest())
	}
	return l, n, unit
}

// Location returns the location of a partition, without a slash at the end. It fails with DENIED if the location is outside the folder of the template.
func (p *Projection) Location(of []catalog.Value) (string, error) {
	if len(p.respelled) > 0 {
		of = slices.Clone(of)
	}
	for _, r := range p.respelled {
		if t, ok := r.value.Parse(of[r.index].Text); ok {
			of[r.index].Text = r.folder.Format(t)
		}
	}
	if p.template == "" {
		return p.table.PartitionLocation(of), nil
	}
	out := p.template
	for i, c := range p.table.Partition {
		out = strings.ReplaceAll(out, "${"+c.Name+"}", of[i].Text)
	}
	if below := strings.TrimPrefix(out, Folder(p.template)); strings.Contains("/"+below+"/", "/../") {
		return "", diag.Errorf(diag.Denied, `the location of a partition of %s must not contain ".." as a folder name: %s`, p.table.FullName(), below)
	}
	return strings.TrimPrefix(out, "file://"), nil
}

// Unescaped returns the name of a folder on the way to a Location without escapes, and the offset of the first character
// that some writers escape and others do not. That is -1 if the folder has only one spelling.
func (p *Projection) Unescaped(folder string) (name string, varies int) {
	name, fixed := path.Base(folder), strings.TrimPrefix(Folder(p.template), "file://")
	if p.template == "" {
		name, fixed = catalog.UnescapeValue(name).Text, p.table.Location
	}
	if len(folder) <= len(fixed) {
		return name, -1
	}
	mayBeEscaped := func(r rune) bool {
		isAlphanumeric := r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r))
		return !isAlphanumeric && !strings.ContainsRune("-._", r)
	}
	return name, strings.IndexFunc(strings.Replace(name, "=", "_", 1), mayBeEscaped)
}

// Folder returns the folder that contains all locations generated by a template. This is the text up to the last slash before the first variable, or the
// root if there is no such slash.
func Folder(template string) string {
	fixed, _, _ := strings.Cut(template, "${")
	return cmp.Or(fixed[:strings.LastIndexByte(fixed, '/')+1], "/")
}

// Writable reports whether INSERT can write to the table. That requires the projected locations to be the default key=value folders, which INSERT
// creates.
func (p *Projection) Writable() bool {
	if len(p.respelled) > 0 {
		return false
	}
	if p.template == "" {
		return true
	}
	layout := strings.TrimSuffix(p.table.Location, "/")
	for _, c := range p.table.Partition {
		layout += "/" + c.Name + "=${" + c.Name + "}"
	}
	return strings.TrimPrefix(p.template, "file://") == layout
}

// column holds the properties of one partition column.
type column struct {
	name  string
	typ   arrow.DataType
	props map[string]string // keys in lower case
}

func (c column) prop(p settings.Setting[string]) string { return c.props[p.For(c.name).Key] }

func (c column) isDate() bool { return property.ProjectionType.For(c.name).Get(c.props) == "date" }

// wrong returns the error for a projection property of the column that is missing or invalid. want describes the valid values.
func (c column) wrong(p settings.Setting[string], want string) *diag.Error {
	if c.prop(p) == "" {
		return diag.Errorf(diag.Config, "the table lacks the property %q: %s", p.For(c.name).Key, want)
	}
	return diag.Errorf(diag.Config, "property %q is %q, but must be %s", p.For(c.name).Key, c.prop(p), want)
}

func (c column) values() (values, error) {
	switch property.ProjectionType.For(c.name).Get(c.props) {
	case "enum":
		if c.prop(property.ProjectionValues) == "" {
			return nil, c.wrong(property.ProjectionValues, "a list separated by commas")
		}
		list := strings.Split(c.prop(property.ProjectionValues), ",")
		return func(time.Time) ([]string, error) { return list, nil }, nil
	case "integer":
		return c.integers()
	case "date":
		return c.dates()
	case "injected":
		return c.injected(), nil
	}
	return nil, c.wrong(property.ProjectionType, "enum, integer, date or injected")
}

// ends returns the lower and upper bounds from the column's range property. want describes the valid values for the error message.
func (c column) ends(want string) (from, to string, err error) {
	from, to, ok := strings.Cut(c.prop(property.ProjectionRange), ",")
	if !ok || strings.Contains(to, ",") {
		return "", "", c.wrong(property.ProjectionRange, want)
	}
	return strings.TrimSpace(from), strings.TrimSpace(to), nil
}

func (c column) integers() (values, error) {
	const want = "two integers, FROM,TO"
	from, to, err := c.ends(want)
	if err != nil {
		return nil, err
	}
	first, err1 := strconv.ParseInt(from, 10, 64)
	last, err2 := strconv.ParseInt(to, 10, 64)
	if err1 != nil || err2 != nil || last < first {
		return nil, c.wrong(property.ProjectionRange, want)
	}
	step, err := property.ProjectionInterval.For(c.name).Read(c.props)
	if err != nil {
		return nil, err
	}
	digits, err := property.ProjectionDigits.For(c.name).Read(c.props)
	if err != nil {
		return nil, err
	}
	return func(time.Time) ([]string, error) {
		if uint64(last-first)/uint64(step) >= most {
			return nil, c.tooMany()
		}
		list := make([]string, 0, (last-first)/step+1)
		for v := first; v <= last && v >= first; v += step {
			list = append(list, padded(v, int(digits)))
		}
		return list, nil
	}, nil
}

func (c column) tooMany() error {
	return diag.Errorf(diag.Limit, "the projection of partition column %s has more than %d values", c.name, most).
		WithHint("narrow %q, or increase %q", property.ProjectionRange.For(c.name).Key, property.ProjectionInterval.For(c.name).Key)
}

// padded formats v in decimal, padded with leading zeros to the given number of digits.
func padded(v int64, digits int) string {
	text := strconv.FormatInt(v, 10)
	sign := ""
	if v < 0 {
		sign, text = "-", text[1:]
	}
	return sign + strings.Repeat("0", max(0, digits-len(text))) + text
}

// wantedKey returns the key of an internal table property for an injected column. Inject uses the property to store the values that a query requests for
// the column.
func wantedKey(column string) string { return "projection." + column + ".wanted" }

// injectedSeparator separates values in the property that Inject sets.
const injectedSeparator = "\x00"

// injected returns the value generator for a column of projection type "injected". Its values are the ones given in the query's filter; see Inject.
func (c column) injected() values {
	return func(time.Time) ([]string, error) {
		if list := c.props[wantedKey(c.name)]; list != "" {
			return strings.Split(list[1:], injectedSeparator), nil
		}
		return nil, diag.Errorf(diag.Denied, "the query must specify the values of the injected partition column %s", c.name).
			WithHint("add a filter %s = … or %s in (…), with strings in quotes", c.name, c.name)
	}
}

// Injected returns the partition columns of t whose values come from the query.
func Injected(t *catalog.Table) (names []string) {
	for k, v := range t.Props {
		if strings.EqualFold(strings.TrimSpace(v), "injected") {
			name, ok := strings.CutPrefix(strings.ToLower(k), "projection.")
			if name, typed := strings.CutSuffix(name, ".type"); ok && typed {
				names = append(names, name)
			}
		}
	}
	return names
}

// Inject returns a copy of t in which the injected partition column called name has the values in list. The values come from a query's filter.
func Inject(t *catalog.Table, name string, list []string) *catalog.Table {
	t = t.Clone()
	t.Props[wantedKey(name)] = injectedSeparator + strings.Join(list, injectedSeparator)
	return t
}
