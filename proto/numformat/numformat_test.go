package numformat

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestColumns(t *testing.T) {
	for _, c := range []struct {
		name, formats string
		scale         int
		values, want  string // separated by " | "
		code          string
	}{
		{"requests", "", 0, "1206 | -1234567 | 0 | 999", "1,206 | -1,234,567 | 0 | 999", "#,##0"},
		{"total", "", 0, "9223372036854775807", "9,223,372,036,854,775,807", "#,##0"},
		{"year", "", 0, "2026", "2026", "0"},
		{"_c0", "", 0, "2025 | 2026", "2025 | 2026", "0"},
		{"_c1", "", 0, "2025 | 9000", "2,025 | 9,000", "#,##0"},
		{"user_id", "", 0, "1234567", "1234567", "0"},
		{"userId", "", 0, "1234567", "1234567", "0"},
		{"close_code", "", 0, "1006", "1006", "0"},
		{"day", "", 0, "20261224", "20261224", "0"},
		{"hits_per_day", "", 0, "20261", "20,261", "#,##0"},
		{"invalid", "", 0, "1500", "1,500", "#,##0"},
		{"rate", "", Auto, "0.0 | 0.002356637863315004 | 8.55431993156544E-4", "0.00000 | 0.00236 | 0.00086", "#,##0.00000"},
		{"ms", "", Auto, "84.61234 | 1203.5 | 7.0", "84.6 | 1,203.5 | 7.0", "#,##0.0"},
		{"uptime", "", Auto, "99.951 | 99.999", "99.951 | 99.999", "#,##0.000"},
		{"uptime", "", Auto, "99.96", "99.96", "#,##0.00"},
		{"share", "", Auto, "0.99996 | 0.5", "0.99996 | 0.50000", ""},
		{"share", "", 18, "0.999960000000000000", "0.99996", ""},
		{"ms", "", Auto, "1200.0 | 1300.0 | 0.00002", "1,200.00000 | 1,300.00000 | 0.00002", ""},
		{"sum", "", Auto, "0.9999999999999999", "1", ""},
		{"r", "r: percent", Auto, "0.00001 | 0.5", "0.001% | 50.000%", ""},
		{"r", "r: percent", Auto, "0.999996", "99.9996%", ""},
		{"r", "r: 0.0", Auto, "99.96", "100.0", ""},
		{"whole", "", Auto, "3.0 | 1.2E7", "3 | 12,000,000", "#,##0"},
		{"noise", "", Auto, "0.5 | 0.25 | -1.0E-17", "0.50 | 0.25 | 0.00", "#,##0.00"},
		{"odd", "", Auto, "NaN | -Infinity | 1.0E300 | ", "NaN | -Infinity | 1.0E300 | ", "#,##0"},
		{"price", "", 2, "1234.50 | 3.00", "1,234.50 | 3.00", "#,##0.00"},
		{"quotient", "", 18, "0.333333333333333333", "0.333", "#,##0.000"},
		{"Rate", "rate: percent", Auto, "0.002356 | 8.55E-4 | 0.0", "0.24% | 0.09% | 0.00%", "0.00%"},
		{"rate", "rate: percent", Auto, "1.234E-6", "0.00012%", "0.00000%"},
		{"rate", "x: bytes, RATE : 0%", Auto, "0.125 | 1.0", "13% | 100%", "0%"},
		{"p95", "p95: 0.0", Auto, "1234.25 | -0.01", "1,234.3 | 0.0", "#,##0.0"},
		{"id", "id: 0", 0, "1234", "1,234", "#,##0"},
		{"n", "n: plain", 0, "1234", "1234", "0"},
		{"n", "n: bytes", 0, "0 | 999 | 1000 | 999999 | -1700000000", "0 B | 999 B | 1.0 kB | 1.0 MB | -1.7 GB", ""},
	} {
		formats, ok := Parse(c.formats)
		if !ok && c.formats != "" {
			t.Fatalf("%q is refused", c.formats)
		}
		column, values := Column{Name: c.name, Scale: c.scale}, strings.Split(c.values, " | ")
		for _, text := range values {
			if v, err := strconv.ParseFloat(text, 64); err == nil {
				column.Values = append(column.Values, v)
			}
		}
		f := Choose(formats, column)
		for i := range values {
			values[i] = f.Text(values[i])
		}
		if got := strings.Join(values, " | "); got != c.want || c.code != "" && f.Code() != c.code {
			t.Errorf("%s %q: %s in the format %s, want %s in %s", c.name, c.formats, got, f.Code(), c.want, c.code)
		}
	}
}

// TestGrowingColumn: the first rows of a worksheet do not leave later rows without digits.
func TestGrowingColumn(t *testing.T) {
	for value, want := range map[float64]int{0: 4, 3: 2, 0.5: 3} {
		if got := Choose(nil, Column{Scale: Auto, Values: []float64{value}, Grows: true}).Digits; got != want {
			t.Errorf("%v: %d digits, want %d", value, got, want)
		}
	}
}

func TestParse(t *testing.T) {
	for _, text := range []string{"n", "n:", ": 0", "n: 0.", "n: 00", "n: 0.5", "n: %", "n: #,##0", "n: 0, n: 0.0", "n: 0,", "n: 0." + strings.Repeat("0", 21)} {
		if _, ok := Parse(text); ok {
			t.Errorf("%q is accepted", text)
		}
	}
	for _, text := range []string{"0", "0.000", "0%", "0.0%", "percent", "plain", "bytes"} {
		if formats, ok := Parse("a:b: " + text); !ok || formats["a:b"].String() != text {
			t.Errorf("%s is read as %v", text, formats)
		}
	}
}

// TestText: the text is the value within its last digit, and Length has room for it.
func TestText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		v := random.NormFloat64() * math.Pow10(random.IntN(18)-6)
		f := Format{Kind(random.IntN(3)), random.IntN(5)}
		text := f.Text(strconv.FormatFloat(v, 'g', -1, 64))
		back, err := strconv.ParseFloat(strings.NewReplacer(",", "", "%", "e-2").Replace(text), 64)
		if err != nil || math.Abs(back-v) > 0.51*math.Pow10(-f.Digits)+1e-15*math.Abs(v) || len(text) > f.Length(v) {
			t.Fatalf("%v in %v is %s, with room for %d", v, f, text, f.Length(v))
		}
	}
}
