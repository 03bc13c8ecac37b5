package numformat

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Column describes a column of numbers to Choose.
type Column struct {
	Name   string
	Scale  int       // the digits after the point that its type has; Auto for floating point
	Values []float64 // all, or a sample
	Grows  bool      // values that are not known yet will get the same format, as in a worksheet
}

// declaredDigits is the largest decimal scale that is displayed in full. Larger scales are assumed to result from divisions.
const declaredDigits = 4

// Choose returns the format of a column: the one in formats, or else one that fits its name and values. The result always has an explicit number of
// digits.
func Choose(formats map[string]Format, c Column) Format {
	name := strings.ToLower(c.Name)
	f, named := formats[name]
	if !named {
		f.Digits = Auto
		if c.Scale == 0 && (isLabel(name) || strings.HasPrefix(name, "_c") && areYears(c.Values)) {
			f.Kind = Plain
		}
	}
	switch {
	case f.Digits != Auto:
		return f
	case f.Kind == Percent:
		f.Digits = 2
		if sizes := sizesOf(c.Values); len(sizes) > 0 {
			f.Digits = max(2, digitsFor(100*sizes[len(sizes)/2], 2))
		}
	case c.Scale == Auto:
		f.Digits = c.digits()
	case c.Scale > declaredDigits:
		f.Digits = min(c.Scale, c.digits())
	default:
		f.Digits = c.Scale
	}
	return f.Widened(c.Values)
}

// Widened returns f with enough decimal places that no value is rounded to 0, 1 or 100, unless it differs from that number only by floating-point error.
func (f Format) Widened(values []float64) Format {
	const noise = 1e-12
	sizes, factor := sizesOf(values), 1.0
	if f.Kind == Percent {
		factor = 100
	}
	for _, v := range sizes {
		for _, mark := range []float64{0, 1, 100} {
			distance := math.Abs(v*factor - mark)
			if distance <= noise*cmp.Or(mark, min(1, sizes[len(sizes)-1]*factor)) {
				continue
			}
			for f.Digits < maxDigits && distance <= 0.5000001*math.Pow10(-f.Digits) {
				f.Digits++
			}
		}
	}
	return f
}

// digits returns the number of decimal places that show a typical value with three significant digits. It adds a few more if small values would
// otherwise look like zero, or if all values would look the same.
func (c Column) digits() int {
	sizes := sizesOf(c.Values)
	if len(sizes) == 0 {
		if c.Grows {
			return declaredDigits
		}
		return 0
	}
	typical, least := sizes[len(sizes)/2], sizes[0]
	base := digitsFor(typical, 3)
	digits := max(base, min(digitsFor(least, 1), base+3))
	if spread := sizes[len(sizes)-1] - least; spread > typical*1e-9 { // less is an error of rounding
		digits = max(digits, min(digitsFor(spread, 2), base+2))
	}
	digits = min(digits, maxDigits)
	if c.Grows {
		return digits
	}
	needed := 0 // without the zeros at the end of all values
	for _, v := range sizes {
		_, after, _ := strings.Cut(strconv.FormatFloat(v, 'f', digits, 64), ".")
		needed = max(needed, len(strings.TrimRight(after, "0")))
	}
	return needed
}

// sizesOf returns the absolute values that are finite and not zero, sorted.
func sizesOf(values []float64) (sizes []float64) {
	for _, v := range values {
		if v = math.Abs(v); v > 0 && v <= math.MaxFloat64 {
			sizes = append(sizes, v)
		}
	}
	slices.Sort(sizes)
	return sizes
}

// digitsFor returns how many digits after the point show v with that many significant digits.
func digitsFor(v float64, significant int) int {
	return min(maxDigits, max(0, significant-1-int(math.Floor(math.Log10(v)+1e-9))))
}

// labels lists the words that mark a numeric column as an identifier rather than a quantity, if they end the column's name. notIDs lists words that end
// with "id" but do not denote an ID.
const (
	labels = " year yr month week day date dt ts timestamp epoch status statuscode code port zip postcode key no version build asn hash "
	notIDs = " paid unpaid prepaid valid invalid bid grid "
)

// isLabel reports whether the integers in a column are labels rather than quantities, such as years, IDs and status codes.
func isLabel(name string) bool {
	words := strings.FieldsFunc(name, func(c rune) bool { return strings.ContainsRune("_ .-", c) })
	if len(words) == 0 || slices.Contains(words, "per") {
		return false
	}
	last := " " + words[len(words)-1] + " "
	return strings.Contains(labels, last) || strings.HasSuffix(last, "id ") && !strings.Contains(notIDs, last)
}

func areYears(values []float64) bool {
	return len(values) > 0 && slices.Min(values) >= 1900 && slices.Max(values) <= 2100
}
