package bench

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
)

// The chart has a line for each result: its name, a bar for its rate, and its latency from the
// median to the 99th percentile on a logarithmic scale. In pixels:
const (
	chartWidth, margin, chartTop = 1000, 24, 112
	rateLeft, rateWidth          = 240, 380
	delayLeft, delayWidth        = 730, 200
	lineHeight                   = 18
)

const chartStyle = `text{font:12px system-ui,sans-serif;fill:#1f2933}.title{font-size:17px;font-weight:600}.head{font-weight:600}
.note{fill:#66727f;font-size:11px}.tick{text-anchor:middle}.end{text-anchor:end}.bad{fill:#d92d20;font-weight:600}
.page{fill:#fff}.grid{stroke:#e2e6ea}.s0{fill:#2374c6}.s1{fill:#e8912d}
@media(prefers-color-scheme:dark){text{fill:#e4e8ec}.note{fill:#9aa5b1}.page{fill:#14181d}.grid{stroke:#2e363f}}`

type canvas struct{ bytes.Buffer }

func (c *canvas) text(class string, x, y float64, s string) {
	fmt.Fprintf(c, "<text class=%q x=\"%.1f\" y=\"%.1f\">%s</text>\n", class, x, y+4, html.EscapeString(s))
}

// bar draws a rectangle in a server's colour, centred on y.
func (c *canvas) bar(server int, x, y, width, height float64) {
	fmt.Fprintf(c, "<rect class=\"s%d\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%g\" rx=\"2\"/>\n", server, x, y-height/2, max(1, width), height)
}

func (c *canvas) tick(x, bottom float64, label string) {
	fmt.Fprintf(c, "<path class=\"grid\" d=\"M%.1f %dV%g\"/>\n", x, chartTop, bottom)
	c.text("note tick", x, chartTop-10, label)
}

// scales place figures on the two axes.
type scales struct {
	step, top float64 // of rates
	low, high float64 // powers of ten of milliseconds
}

func scalesOf(results []*Result) scales {
	s := scales{top: 5, low: 3, high: -3}
	for _, r := range results {
		s.top = max(s.top, r.Rate)
		if r.P50 > 0 {
			s.low, s.high = min(s.low, math.Floor(math.Log10(r.P50))), max(s.high, math.Ceil(math.Log10(r.P99)))
		}
	}
	s.high = max(s.high, s.low+1)
	for _, m := range []float64{1, 2, 5, 10} {
		if s.step = m * math.Pow10(int(math.Log10(s.top/5))); s.top/s.step <= 6 {
			break
		}
	}
	return s
}

func (s scales) rate(v float64) float64 { return rateLeft + v/s.top*rateWidth }

func (s scales) delay(ms float64) float64 {
	return delayLeft + (math.Log10(ms)-s.low)/(s.high-s.low)*delayWidth
}

func (rep *Report) chart() []byte {
	results := rep.Medians()
	s := scalesOf(results)
	var servers []string
	var lines canvas
	y := float64(chartTop - 14)
	for i, r := range results {
		if !slices.Contains(servers, r.Server) {
			servers = append(servers, r.Server)
		}
		if i == 0 || r.Test != results[i-1].Test {
			y += lineHeight + 10
			lines.text("head", margin, y, r.Test)
		}
		y += lineHeight
		server := slices.Index(servers, r.Server)
		if server == 0 {
			y += 4
			lines.text("end", rateLeft-10, y, r.Variant)
		}
		lines.result(s, server, y, r)
	}
	bottom := y + lineHeight

	var c canvas
	fmt.Fprintf(&c, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%g" viewBox="0 0 %[1]d %[2]g" role="img">`, chartWidth, bottom+margin)
	fmt.Fprintf(&c, "\n<title>%s</title>\n<style>%s</style>\n", html.EscapeString(rep.Title), chartStyle)
	c.WriteString(`<rect class="page" width="100%" height="100%"/>` + "\n")
	c.text("title", margin, 30, rep.Title)
	x := float64(margin)
	for i, name := range servers {
		c.bar(i, x, 56, 12, 12)
		c.text("", x+18, 56, name)
		x += float64(40 + 8*len(name))
	}
	c.text("head", rateLeft, chartTop-30, rep.Unit+" per second")
	for v := 0.0; v <= s.top; v += s.step {
		c.tick(s.rate(v), bottom, strings.ReplaceAll(humanize.SI(v, ""), " ", ""))
	}
	c.text("head", delayLeft, chartTop-30, "latency, median to p99")
	for e := s.low; e <= s.high; e += math.Ceil((s.high - s.low) / 4) {
		c.tick(s.delay(math.Pow(10, e)), bottom, time.Duration(math.Pow(10, e+6)).String())
	}
	return fmt.Appendf(c.Bytes(), "%s</svg>\n", lines.Bytes())
}

func (c *canvas) result(s scales, server int, y float64, r *Result) {
	end := s.rate(r.Rate)
	c.bar(server, rateLeft, y, end-rateLeft, 14)
	if r.Failed() {
		c.text("bad", end+6, y, r.verdict())
	} else {
		c.text("", end+6, y, Figure(r.Rate))
	}
	if r.P50 > 0 {
		from, to := s.delay(r.P50), s.delay(r.P99)
		c.bar(server, from, y, to-from, 2)
		c.bar(server, from-4, y, 8, 8)
		c.text("note end", from-8, y, Figure(r.P50))
		c.text("note", to+8, y, Figure(r.P99)+" ms")
	}
}
