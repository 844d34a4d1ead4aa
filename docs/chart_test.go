package docs

import (
	"fmt"
	"html"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// headline returns the cells of the first table of benchmarks.md: a workload, its unit, and a
// figure for each system that the header names.
func headline(t *testing.T) (header []string, rows [][]string) {
	t.Helper()
	table := regexp.MustCompile(`(?m)(^\|.*\|\n)+`).FindString(read(t, "benchmarks.md"))
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		if len(cells) > 1 { // the line below the header has no blanks
			rows = append(rows, cells)
		}
	}
	if len(rows) < 2 || len(rows[0]) < 3 {
		t.Fatal("benchmarks.md does not begin with a table of workloads, units and figures")
	}
	return rows[0], rows[1:]
}

// chart draws the headline figures as bars, each workload on a scale of its own. A page cannot
// tell an image its theme, so the colours are ones that read on both white and black.
func chart(t *testing.T) string {
	t.Helper()
	const width, left, longest, bar, gap = 640, 190, 290, 18, 14
	header, rows := headline(t)
	var b strings.Builder
	y := gap
	for _, row := range rows {
		figures, most := make([]float64, len(header)), 0.0
		for i := 2; i < len(header); i++ {
			figure, err := strconv.ParseFloat(strings.ReplaceAll(row[i], ",", ""), 64)
			if err != nil {
				t.Fatalf("benchmarks.md, %s: %v", row[0], err)
			}
			figures[i], most = figure, max(most, figure)
		}
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end" font-weight="600">%s</text>`+"\n", left-12, y+13, html.EscapeString(row[0]))
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end" font-size="12">%s %s</text>`+"\n", left-12, y+bar+13, html.EscapeString(row[1]), header[1])
		for i := 2; i < len(header); i++ {
			length, colour, text := int(longest*figures[i]/most), `fill="#8c959f" opacity=".55"`, ""
			if header[i] == "dorisgo" {
				colour, text = `fill="#2f7ded"`, ` fill="#2f7ded" font-weight="600"`
			}
			fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%d" height="%d" rx="2" %s/>`+"\n", left, y+1, length, bar-3, colour)
			fmt.Fprintf(&b, `<text x="%d" y="%d"%s>%s %s</text>`+"\n", left+length+6, y+13, text, row[i], html.EscapeString(header[i]))
			y += bar
		}
		y += gap
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" `+
		`font-family="system-ui, sans-serif" font-size="13" fill="#79828d">`+"\n%s</svg>\n", width, y, b.String())
}

// A measured figure has its home, with its method, in benchmarks.md. The README only quotes some.
func TestReadmeQuotesTheBenchmarks(t *testing.T) {
	_, section, _ := strings.Cut(read(t, "../README.md"), "\n## Speed\n")
	section, _, _ = strings.Cut(section, "\n## ")
	number := regexp.MustCompile(`\d+([,.]\d+)+`)
	measured := map[string]bool{}
	for _, figure := range number.FindAllString(read(t, "benchmarks.md"), -1) {
		measured[figure] = true
	}
	quoted := number.FindAllString(section, -1)
	if len(quoted) == 0 {
		t.Error("the README has no section Speed with figures")
	}
	for _, figure := range quoted {
		if !measured[figure] {
			t.Errorf("the README quotes %s, which docs/benchmarks.md does not have", figure)
		}
	}
}
