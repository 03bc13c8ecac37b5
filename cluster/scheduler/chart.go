package scheduler

import (
	"bytes"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"math"
	"strconv"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"
	"golang.org/x/image/vector"
)

// The size of a chart in pixels, and the room around it for numbers, names and the legend.
const (
	chartWidth, chartHeight = 960, 420
	chartLeft, chartRight   = 80, 20
	chartTop, chartBottom   = 40, 50
)

// colours can be distinguished by colour-blind people too (Okabe and Ito's palette).
var colours = []color.RGBA{{0, 114, 178, 255}, {230, 159, 0, 255}, {0, 158, 115, 255}, {204, 121, 167, 255}, {86, 180, 233, 255}, {213, 94, 0, 255}}

// chart draws the numeric columns as lines or bars, with the first other column as the x axis. It returns nil if there is nothing to draw.
func chart(kind string, t *Table) ([]byte, error) {
	names := -1
	var series []int
	for i := range t.Columns {
		if !t.Numbers[i] && names < 0 {
			names = i
		} else if t.Numbers[i] && len(series) < len(colours) {
			series = append(series, i)
		}
	}
	if len(series) == 0 || len(t.Rows) == 0 {
		return nil, nil
	}
	parsed, err := opentype.Parse(goregular.TTF)
	if err != nil {
		return nil, err
	}
	face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: 13, DPI: 72})
	if err != nil {
		return nil, err
	}
	p := &picture{RGBA: image.NewRGBA(image.Rect(0, 0, chartWidth, chartHeight)), face: face}
	draw.Draw(p, p.Bounds(), image.White, image.Point{}, draw.Src)
	values, low, high := numbers(t, series)
	step := niceStep((high - low) / 5)
	low, high = math.Floor(low/step)*step, math.Ceil(high/step)*step
	y := func(v float64) float64 {
		return chartHeight - chartBottom - (v-low)/(high-low)*(chartHeight-chartTop-chartBottom)
	}
	grey := color.RGBA{220, 220, 220, 255}
	for v := low; v <= high+step/2; v += step {
		p.line(chartLeft, y(v), chartWidth-chartRight, y(v), 1, grey)
		p.text(strconv.FormatFloat(math.Round(v/step)*step, 'f', max(0, -int(math.Floor(math.Log10(step)))), 64), chartLeft-8, y(v)+4, right)
	}
	slot := float64(chartWidth-chartLeft-chartRight) / float64(len(t.Rows))
	x := func(row int) float64 { return chartLeft + slot*(float64(row)+0.5) }
	if names >= 0 {
		every := 1 + len(t.Rows)*90/(chartWidth-chartLeft-chartRight)
		for i := 0; i < len(t.Rows); i += every {
			p.text(cut(oneLine(t.Rows[i][names]), 14), x(i), chartHeight-chartBottom+20, centre)
		}
	}
	at := float64(chartLeft)
	for s, column := range series {
		p.box(at, 12, at+12, 24, colours[s])
		at += 18 + p.text(cut(oneLine(t.Columns[column]), 30), at+18, 23, left) + 16
		for i, v := range values[s] {
			if math.IsNaN(v) {
				continue
			}
			if kind == "bar" {
				w := slot * 0.8 / float64(len(series))
				from := x(i) - slot*0.4 + w*float64(s)
				p.box(from, min(y(v), y(max(0, low))), from+max(1, w), max(y(v), y(max(0, low))), colours[s])
				continue
			}
			if i > 0 && !math.IsNaN(values[s][i-1]) {
				p.line(x(i-1), y(values[s][i-1]), x(i), y(v), 2, colours[s])
			}
			p.box(x(i)-2, y(v)-2, x(i)+2, y(v)+2, colours[s])
		}
	}
	var out bytes.Buffer
	err = png.Encode(&out, p)
	return out.Bytes(), err
}

// numbers reads the columns of a chart. A missing value is NaN. The range from low to high includes 0 and is not empty.
func numbers(t *Table, series []int) (values [][]float64, low, high float64) {
	for _, column := range series {
		list := make([]float64, len(t.Rows))
		for i, row := range t.Rows {
			v, err := strconv.ParseFloat(row[column], 64)
			if err != nil || math.IsInf(v, 0) {
				v = math.NaN()
			} else {
				low, high = min(low, v), max(high, v)
			}
			list[i] = v
		}
		values = append(values, list)
	}
	if low == high {
		high = 1
	}
	return values, low, high
}

// niceStep rounds v up to 1, 2, 5 or 10 times a power of ten.
func niceStep(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, m := range []float64{1, 2, 5} {
		if v <= m*power {
			return m * power
		}
	}
	return 10 * power
}

func cut(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}

type align float64

const (
	left   align = 0
	centre align = 0.5
	right  align = 1
)

type picture struct {
	*image.RGBA
	face font.Face
}

// text writes s and returns its width.
func (p *picture) text(s string, x, y float64, a align) float64 {
	d := font.Drawer{Dst: p, Src: image.NewUniform(color.RGBA{60, 60, 60, 255}), Face: p.face}
	width := float64(d.MeasureString(s)) / 64
	d.Dot = fixed.P(int(x-width*float64(a)), int(y))
	d.DrawString(s)
	return width
}

func (p *picture) box(x0, y0, x1, y1 float64, c color.Color) {
	p.shape(c, [2]float64{x0, y0}, [2]float64{x1, y0}, [2]float64{x1, y1}, [2]float64{x0, y1})
}

func (p *picture) line(x0, y0, x1, y1, width float64, c color.Color) {
	length := math.Hypot(x1-x0, y1-y0)
	if length == 0 {
		return
	}
	dx, dy := (y1-y0)/length*width/2, (x0-x1)/length*width/2
	p.shape(c, [2]float64{x0 + dx, y0 + dy}, [2]float64{x1 + dx, y1 + dy}, [2]float64{x1 - dx, y1 - dy}, [2]float64{x0 - dx, y0 - dy})
}

func (p *picture) shape(c color.Color, corners ...[2]float64) {
	var box image.Rectangle // only this part of the picture is rasterized
	for _, q := range corners {
		x, y := int(math.Floor(q[0])), int(math.Floor(q[1]))
		box = box.Union(image.Rect(x, y, x+1, y+1))
	}
	if box = box.Intersect(p.Bounds()); box.Empty() {
		return
	}
	r := vector.NewRasterizer(box.Dx(), box.Dy())
	left, top := float64(box.Min.X), float64(box.Min.Y)
	r.MoveTo(float32(corners[0][0]-left), float32(corners[0][1]-top))
	for _, q := range corners[1:] {
		r.LineTo(float32(q[0]-left), float32(q[1]-top))
	}
	r.ClosePath()
	r.Draw(p, box, image.NewUniform(c), image.Point{})
}
