package funcs

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"sync"
)

// family is a group of functions that the manual describes together.
type family[F any] struct {
	title string
	list  []F
}

// internal is the title of the family of functions that are used only in plans. These functions are omitted from function listings.
const internal = ""

// scalarFamilies, aggregateFamilies, windowFamilies and tableFamilies together list all functions. A new family is one line here; a new function is one
// entry in its family.
func scalarFamilies() []family[Scalar] {
	return append(hiveFamilies(), family[Scalar]{internal, named(athenas)})
}

// hiveFamilies returns the scalar functions of Hive's dialect. Athena's dialect has them too, unless it has its own function of that name.
func hiveFamilies() []family[Scalar] {
	return []family[Scalar]{
		{"Operators", slices.Concat(arithmetic, bitwise, comparisons, logic, membership, likes)},
		{"Conditions", conditionals},
		{"Mathematics", slices.Concat(mathematics, rounding, numerals, floatTests, distributions, betaDistributions, vectors)},
		{"Hashes and ciphers", slices.Concat(hashes, digests, bloomTests)},
		{"Conversion", slices.Concat(conversions, formattedCasts)},
		{"Dates and times", timeFuncs()},
		{"Strings", slices.Concat(stringFuncs, byteTexts, byteCodes, textCodes, textSearch, textChecks, fileLookups, formatting, sentenceFuncs, masks)},
		{"Patterns", regexes},
		{"JSON and XML", slices.Concat(jsonText, xpaths)},
		{"Arrays, maps, structs", slices.Concat(containers, unions, arrays, arrayParts, arrayOrders, mapMakers)},
		{"With lambdas", lambdas},
		{"URLs and addresses", slices.Concat(urls, networks, enrichment)},
		{"Log lines and units", slices.Concat(logLines, units, dataSizes)},
		{"Sketches", sketchFuncs},
		{internal, windowChecks},
		{"Other languages", userCode},
		{"Session", sessionInfo},
		{internal, lets},
		{internal, jsonProblems},
		{internal, slices.Concat(subqueryChecks, partOrders, computedIntervals, regexGroups, sortElements, parseJSONAs, jsonMembers, eventTimes)},
		{internal, jsonArrows},
		{internal, slices.Concat(serverSettings, assignments, writtenValues, textOrders)},
	}
}

func aggregateFamilies() []family[Aggregate] {
	inPlans := slices.Concat(athenaAggregates, athenaMaxima, severalBest, truncatedLists, percentilesOfOrder,
		groupOrderChecks)
	return append(hiveAggregates(), family[Aggregate]{internal, inPlans})
}

// hiveAggregates returns the aggregates of Hive's dialect. Athena's dialect has them too, unless it has its own aggregate of that name.
func hiveAggregates() []family[Aggregate] {
	return []family[Aggregate]{
		{"Aggregates", slices.Concat(counts, sums, extremes, moments, shapes, histograms, exactPercentiles, collections, anyValueFuncs, sketches, blooms, ngrams)},
		{"Aggregates", slices.Concat(bitAggregates, mapAggregates)},
		{"Sketches", sketchAggregates},
	}
}

func windowFamilies() []family[Window] {
	return []family[Window]{{"Window functions", slices.Concat(ranking, paths)}, {internal, slices.Concat(notNull, athenaRanking())}}
}

func tableFamilies() []family[Table] {
	return []family[Table]{{"Table functions", tableFunctions}, {internal, zipElements}, {internal, jsonTables}}
}

var (
	hives      = sync.OnceValue(func() map[string]*Scalar { return index(hiveFamilies(), Scalar.names) })
	hiveAggs   = sync.OnceValue(func() map[string]*Aggregate { return index(hiveAggregates(), Aggregate.names) })
	scalars    = sync.OnceValue(func() map[string]*Scalar { return index(scalarFamilies(), Scalar.names) })
	aggregates = sync.OnceValue(func() map[string]*Aggregate { return index(aggregateFamilies(), Aggregate.names) })
	windows    = sync.OnceValue(func() map[string]*Window { return index(windowFamilies(), Window.names) })
	tables     = sync.OnceValue(func() map[string]*Table { return index(tableFamilies(), Table.names) })
)

func (f Scalar) names() []string    { return append([]string{f.Name}, f.Aliases...) }
func (f Aggregate) names() []string { return append([]string{f.Name}, f.Aliases...) }
func (f Window) names() []string    { return append([]string{f.Name}, f.Aliases...) }
func (f Table) names() []string     { return append([]string{f.Name}, f.Aliases...) }

func index[F any](families []family[F], names func(F) []string) map[string]*F {
	n := 0
	for _, family := range families {
		n += len(family.list)
	}
	m := make(map[string]*F, n+n/4) // with aliases
	for _, family := range families {
		for i, f := range family.list {
			for _, n := range names(f) {
				m[n] = &family.list[i]
			}
		}
	}
	return m
}

// FindScalar returns the scalar function called name (any case), or nil.
func FindScalar(name string) *Scalar { return scalars()[strings.ToLower(name)] }

// FindAggregate returns the aggregate called name (any case), or nil.
func FindAggregate(name string) *Aggregate {
	if IsOrdered(name) {
		return findOrdered(name)
	}
	return aggregates()[strings.ToLower(name)]
}

// FindWindow returns the window function called name (in any case), or nil. It does not return aggregates.
func FindWindow(name string) *Window { return windows()[strings.ToLower(name)] }

// FindTable returns the table function called name (any case), or nil.
func FindTable(name string) *Table { return tables()[strings.ToLower(name)] }

// Doc is the documentation of a function.
type Doc struct {
	Name    string
	Aliases []string
	Kind    string // "scalar", "aggregate", "window" or "table"
	Family  string // what it is listed under, such as "Strings"
	Text    string
}

// forms documents the constructs that look like functions but are implemented by the grammar or by an operator.
var forms = []Doc{
	{"cast", nil, "scalar", "Conversion", "cast(x as type [format 'pattern']): converts x to another type, or returns NULL if it cannot be converted; cast('12' as int) is 12"},
	{"try_cast", nil, "scalar", "Conversion", "try_cast(x as type): the same as cast; try_cast('x' as int) is NULL"},
	{"between", nil, "scalar", "Operators", "x [not] between a and b: whether a <= x <= b; NULL if x or a is NULL"},
	{"extract", nil, "scalar", "Dates and times", "extract(unit from x): year, quarter, month, week, day, hour, minute, second, dow or doy of a date or time; extract(year from '2020-05-06') is 2020"},
	{"grouping", nil, "scalar", "Aggregates", "grouping(a, b, …): a bit mask with one bit for each GROUP BY key given, the first being the most significant. A bit is 1 if the row's grouping set omits that key"},
	{"first_value", nil, "window", "Window functions", "first_value(x[, true]) over (…): x from the first row of the frame. With true or IGNORE NULLS, the first non-NULL x"},
	{"last_value", nil, "window", "Window functions", "last_value(x[, true]) over (…): x from the last row of the frame. With true or IGNORE NULLS, the last non-NULL x"},
	{"nth_value", nil, "window", "Window functions", "nth_value(x, n) over (…): x from row n of the frame, counted from 1"},
}

// Docs yields every function once, sorted by name.
func Docs() iter.Seq[Doc] { return slices.Values(docs()) }

var docs = sync.OnceValue(func() []Doc {
	list := slices.Clone(forms)
	for _, family := range scalarFamilies() {
		if family.title == internal {
			continue
		}
		for _, f := range family.list {
			list = append(list, Doc{f.Name, f.Aliases, "scalar", family.title, f.Doc})
		}
	}
	for _, family := range hiveAggregates() {
		for _, f := range family.list {
			list = append(list, Doc{f.Name, f.Aliases, "aggregate", family.title, f.Doc})
		}
	}
	for _, family := range windowFamilies() {
		if family.title == internal {
			continue
		}
		for _, f := range family.list {
			list = append(list, Doc{f.Name, f.Aliases, "window", family.title, f.Doc})
		}
	}
	for _, family := range tableFamilies() {
		if family.title == internal {
			continue
		}
		for _, f := range family.list {
			list = append(list, Doc{f.Name, f.Aliases, "table", family.title, f.Doc})
		}
	}
	slices.SortFunc(list, func(a, b Doc) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind)) })
	return list
})
