package main

import (
	"context"
	"fmt"
	"html"
	"math"
	"strconv"
)

// Pixels of a cell of Grafana's grid, and of a letter.
const (
	cellWidth, cellHeight = 54, 26
	letterWidth           = 6.4
)

// picture is the content of an SVG file.
type picture []byte

func (c *picture) add(format string, args ...any) { *c = fmt.Appendf(*c, format+"\n", args...) }

func (c *picture) text(x, y float64, attributes, text string) {
	c.add(`<text x="%.0f" y="%.0f" %s>%s</text>`, x, y, attributes, html.EscapeString(text))
}

// draw draws the dashboard in Grafana's layout.
func (d *dashboard) draw(ctx context.Context, from *prometheus) ([]byte, error) {
	var c picture
	c.text(8, 24, `font-size="18"`, d.title)
	y := 36
	for _, row := range d.rows {
		width, height := pageWidth/len(row)*cellWidth, rowHeight(row)*cellHeight
		for i := range row {
			p := &row[i]
			lines, err := from.lines(ctx, p)
			if err != nil {
				return nil, err
			}
			w, h := float64(width-8), float64(height-8)
			c.add(`<g transform="translate(%d %d)"><rect width="%.0f" height="%.0f" fill="white" stroke="#ccc"/>`, i*width+4, y, w, h)
			c.text(8, 18, "", p.title)
			switch {
			case len(lines) == 0:
				c.text(w/2, h/2+16, `text-anchor="middle" fill="#777"`, p.whenEmpty())
			case p.kind == stat:
				c.stat(p, lines, w, h)
			default:
				c.graph(p, lines, w, h)
			}
			c.add("</g>")
		}
		y += height
	}
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">`+
		`<rect width="100%%" height="100%%" fill="#f4f5f5"/>`+"\n%s</svg>\n", pageWidth*cellWidth, y, c), nil
}

// stat draws the last value of each line, side by side.
func (c *picture) stat(p *panel, lines []line, w, h float64) {
	w /= float64(len(lines))
	for i, l := range lines {
		x, value := float64(i)*w, l.points[len(l.points)-1].value
		colour, high, from := p.colours()
		if value >= from {
			colour = high
		}
		text := format(value, p.unit)
		if word, ok := p.words[int(value)]; ok && value == math.Trunc(value) {
			text = word
		}
		c.add(`<rect x="%.0f" y="26" width="%.0f" height="%.0f" fill="%s"/>`, x+1, w-2, h-27, colour)
		c.text(x+6, 42, `fill="white"`, l.name)
		c.text(x+w/2, 72, `text-anchor="middle" font-size="22" fill="white"`, text)
	}
}

// graph draws lines from zero up to their highest value, and their names below them.
func (c *picture) graph(p *panel, lines []line, w, h float64) {
	const left, top = 70, 34
	palette := [...]string{"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000"}
	bottom, most := h-54, 0.0
	for _, l := range lines {
		for _, v := range l.points {
			most = max(most, v.value)
		}
	}
	if most == 0 {
		most = 1
	}
	c.add(`<path d="M%d %dV%.0fH%.0f" fill="none" stroke="#999"/>`, left, top, bottom, w-8)
	c.text(left-4, top+6, `text-anchor="end"`, format(most, p.unit))
	c.text(left-4, bottom, `text-anchor="end"`, "0")
	x, y := 8.0, bottom+18
	for i, l := range lines {
		colour, points := palette[i%len(palette)], []byte{}
		for _, v := range l.points {
			points = fmt.Appendf(points, "%.0f,%.0f ", left+v.time*(w-8-left), bottom-max(0, v.value)/most*(bottom-top))
		}
		c.add(`<polyline fill="none" stroke="%s" points="%s"/>`, colour, points)
		width := float64(len(l.name)+2) * letterWidth
		if x+width > w {
			x, y = 8, y+14
		}
		c.text(x, y, `fill="`+colour+`"`, l.name)
		x += width
	}
}

// format writes a value in one of Grafana's units, with three digits.
func format(v float64, unit string) string {
	name := map[string]string{"cps": "/s", "cpm": "/min", "s": " s", "bytes": " B"}[unit]
	switch {
	case unit == "percentunit":
		v, name = v*100, " %"
	case unit == "s" && v >= 2*86400:
		v, name = v/86400, " days"
	case unit == "s" && v > 0 && v < 1:
		v, name = v*1000, " ms"
	case unit == "bytes" && v >= 1<<30:
		v, name = v/(1<<30), " GiB"
	case unit == "bytes" && v >= 1<<20:
		v, name = v/(1<<20), " MiB"
	}
	if v >= 100 && v < 1e7 {
		return strconv.FormatFloat(v, 'f', 0, 64) + name
	}
	return strconv.FormatFloat(v, 'g', 3, 64) + name
}
