package picture

import (
	"image"
	"image/color"
	"image/draw"
	"math"
	"strconv"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"
	"golang.org/x/image/vector"

	"github.com/winnowdb/winnow/proto/chart"
)

// density is the number of image pixels per page (CSS) pixel in each direction. All coordinates are in page pixels.
const density = 2

type point struct{ x, y float64 }

// box is a rectangle.
type box struct{ left, top, right, bottom float64 }

func (b box) width() float64  { return b.right - b.left }
func (b box) height() float64 { return b.bottom - b.top }

// canvas draws text, boxes and lines. While its image is nil, it only measures and draws nothing.
type canvas struct {
	image        *image.RGBA
	small, large font.Face
	outline      vector.Rasterizer
	mask         *image.Alpha
}

func newCanvas() (*canvas, error) {
	parsed, err := opentype.Parse(goregular.TTF)
	if err != nil {
		return nil, err
	}
	c := &canvas{}
	if c.small, err = opentype.NewFace(parsed, &opentype.FaceOptions{Size: 12, DPI: 72 * density}); err != nil {
		return nil, err
	}
	c.large, err = opentype.NewFace(parsed, &opentype.FaceOptions{Size: 16, DPI: 72 * density})
	return c, err
}

func (c *canvas) open(height float64) {
	c.image = image.NewRGBA(pixels(box{0, 0, Width, height}))
	draw.Draw(c.image, c.image.Rect, image.White, image.Point{}, draw.Src)
}

func pixels(b box) image.Rectangle {
	round := func(v float64) int { return int(math.Round(v * density)) }
	return image.Rect(round(b.left), round(b.top), round(b.right), round(b.bottom))
}

// rgb reads #rrggbb. Anything else is black.
func rgb(colour string) color.RGBA {
	v, err := strconv.ParseUint(colour[min(1, len(colour)):], 16, 24)
	if err != nil {
		return color.RGBA{A: 255}
	}
	return color.RGBA{uint8(v >> 16), uint8(v >> 8), uint8(v), 255}
}

func ruler(face font.Face, width float64) chart.Ruler {
	return chart.Ruler{Width: width, Gap: 22, Measure: func(s string) float64 { return float64(font.MeasureString(face, s)) / 64 / density }}
}

func (c *canvas) measure(s string) float64 { return ruler(c.small, 0).Measure(s) }

func (c *canvas) cut(s string, width float64) string { return ruler(c.small, 0).Cut(s, width) }

// text draws s starting at x, vertically centred on y.
func (c *canvas) text(face font.Face, s string, x, y float64, colour string) {
	if c.image == nil {
		return
	}
	d := font.Drawer{Dst: c.image, Src: image.NewUniform(rgb(colour)), Face: face}
	d.Dot = fixed.P(int(x*density), int(y*density)+face.Metrics().CapHeight.Round()/2)
	d.DrawString(s)
}

// fill draws a box, which is at least one pixel of the image wide and high.
func (c *canvas) fill(b box, colour string) {
	if c.image == nil {
		return
	}
	r := pixels(b)
	r.Max = image.Pt(max(r.Max.X, r.Min.X+1), max(r.Max.Y, r.Min.Y+1))
	draw.Draw(c.image, r, image.NewUniform(rgb(colour)), image.Point{}, draw.Src)
}

// stroke draws polylines within an area, with a dot of the given radius at each point. A line with only one point is always drawn as a visible dot. All
// lines are rasterized in one pass, because the cost of a pass is proportional to the area.
func (c *canvas) stroke(area box, lines [][]point, radius float64, colour string) {
	if c.image == nil {
		return
	}
	const half, spare = stroke / 2, 4 // spare is room for dots on the edge
	bounds := pixels(box{area.left - spare, area.top - spare, area.right + spare, area.bottom + spare})
	c.outline.Reset(bounds.Dx(), bounds.Dy())
	polygon := func(corners ...point) {
		for i, p := range corners {
			x, y := float32(p.x*density)-float32(bounds.Min.X), float32(p.y*density)-float32(bounds.Min.Y)
			if i == 0 {
				c.outline.MoveTo(x, y)
			} else {
				c.outline.LineTo(x, y)
			}
		}
		c.outline.ClosePath()
	}
	for _, line := range lines {
		r := max(radius, half)
		if len(line) == 1 {
			r = max(radius, 2)
		}
		for i, p := range line {
			q := line[max(0, i-1)]
			if float64(len(line)) > area.width()/2 && p.x-q.x <= stroke && math.Abs(p.y-q.y) > 8*stroke {
				// A tall piece of a dense line is nearly upright, and a box costs far less.
				c.fill(box{(p.x+q.x)/2 - half, min(p.y, q.y), (p.x+q.x)/2 + half, max(p.y, q.y)}, colour)
				continue
			}
			var dot [8]point // it turns in the same direction as the pieces of the line, so that they add up
			for n, d := range [8]point{{1, 0}, {0.7, -0.7}, {0, -1}, {-0.7, -0.7}, {-1, 0}, {-0.7, 0.7}, {0, 1}, {0.7, 0.7}} {
				dot[n] = point{p.x + r*d.x, p.y + r*d.y}
			}
			polygon(dot[:]...)
			if length := math.Hypot(p.x-q.x, p.y-q.y); length > 0 {
				dx, dy := (q.y-p.y)/length*half, (p.x-q.x)/length*half
				polygon(point{q.x + dx, q.y + dy}, point{p.x + dx, p.y + dy}, point{p.x - dx, p.y - dy}, point{q.x - dx, q.y - dy})
			}
		}
	}
	if size := bounds.Sub(bounds.Min); c.mask == nil || c.mask.Rect != size {
		c.mask = image.NewAlpha(size)
	}
	c.outline.DrawOp = draw.Src
	c.outline.Draw(c.mask, c.mask.Rect, image.Opaque, image.Point{})
	draw.DrawMask(c.image, bounds, image.NewUniform(rgb(colour)), image.Point{}, c.mask, image.Point{}, draw.Over)
}
