package picture

import (
	"bytes"
	"image"
	"image/png"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/winnowdb/winnow/proto/chart"
)

// coloured returns the rectangle around the pixels of a colour in the top of the picture.
func coloured(t *testing.T, c *chart.Chart, colour string, top int) (found image.Rectangle) {
	t.Helper()
	data, err := PNG(c)
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	m, want := decoded.(*image.RGBA), rgb(colour)
	for y := range min(top*density, m.Rect.Dy()) {
		for x := range m.Rect.Dx() {
			if m.RGBAAt(x, y) == want {
				found = found.Union(image.Rect(x/density, y/density, x/density+1, y/density+1))
			}
		}
	}
	return found
}

func describe(t testing.TB, x chart.Type, kind chart.Kind, cells ...string) *chart.Chart {
	var rows [][]chart.Cell
	for i := 0; i < len(cells); i += 2 {
		rows = append(rows, []chart.Cell{{Text: cells[i]}, {Text: cells[i+1]}})
	}
	c, err := chart.Describe([]chart.Column{{Name: "x", Type: x}, {Name: "n", Type: chart.Integer}}, rows, chart.Options{Kind: kind})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAPeakIsNarrowAndAtItsTime(t *testing.T) {
	for _, kind := range []chart.Kind{chart.Line, chart.Bar} {
		c := describe(t, chart.Timestamp, kind, "2024-05-01 00:00:00", "1", "2024-05-01 09:05:00", "100", "2024-05-01 12:00:00", "1")
		if peak := coloured(t, c, c.Panels[0].Series[0].Colour, 200); peak.Empty() || peak.Dx() > 10 || peak.Min.X < 530 || peak.Max.X > 555 {
			t.Errorf("%s: the peak is at %v, not at three quarters of the axis", kind, peak)
		}
	}
}

func TestALineReturnsToZeroAfterAPeak(t *testing.T) {
	c := describe(t, chart.Timestamp, chart.Line, "2024-01-01 00:00:00", "1", "2024-01-03 12:01:00", "100", "2024-01-09 00:00:00", "1")
	if peak := coloured(t, c, c.Panels[0].Series[0].Colour, 200); peak.Empty() || peak.Dx() > 10 {
		t.Errorf("a peak of one minute covers %v", peak)
	}
}

func TestBarsOfCategoriesAreInProportion(t *testing.T) {
	c := describe(t, chart.Text, "", "a", "25", "b", "100")
	colour := c.Panels[0].Series[0].Colour
	if first, both := coloured(t, c, colour, 62).Dx(), coloured(t, c, colour, 200).Dx(); first < 100 || both/4 < first-2 || both/4 > first+2 {
		t.Errorf("bars of 25 and 100 are %d and %d pixels long", first, both)
	}
}

// BenchmarkPNG describes and draws noise, which costs the most.
func BenchmarkPNG(b *testing.B) {
	for _, size := range []struct{ points, series int }{{24, 3}, {5000, 8}} {
		random := rand.New(rand.NewPCG(1, 1))
		columns := []chart.Column{{Name: "ts", Type: chart.Integer}}
		for i := range size.series {
			columns = append(columns, chart.Column{Name: "n" + strconv.Itoa(i), Type: chart.Integer})
		}
		rows := make([][]chart.Cell, size.points)
		for i := range rows {
			rows[i] = []chart.Cell{{Text: strconv.Itoa(1714521600 + 60*i)}}
			for range size.series {
				rows[i] = append(rows[i], chart.Cell{Text: strconv.Itoa(random.IntN(1000))})
			}
		}
		for _, kind := range []chart.Kind{chart.Line, chart.Bar} {
			b.Run(string(kind)+strconv.Itoa(size.points), func(b *testing.B) {
				for b.Loop() {
					c, err := chart.Describe(columns, rows, chart.Options{Kind: kind})
					if err == nil {
						_, err = PNG(c)
					}
					if err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
