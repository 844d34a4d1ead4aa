package docs

import (
	"cmp"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// headline returns the cells of the first table of benchmarks.md: a server, what its answer says
// of the rows, and a figure or nothing for each workload that the header names.
func headline(t *testing.T) (header []string, rows [][]string) {
	t.Helper()
	table := regexp.MustCompile(`(?m)(^\|.*\|\n)+`).FindString(read(t, "benchmarks.md"))
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, "| "), " |\n"), " | ")
		if len(cells) > 1 { // the line below the header has no blanks
			rows = append(rows, cells)
		}
	}
	if len(rows) < 2 || len(rows[0]) < 3 {
		t.Fatal("benchmarks.md does not begin with a table of servers, promises and figures")
	}
	return rows[0], rows[1:]
}

type bar struct {
	server, figure string
	rate           float64
}

// bars are those of one workload, the longest first, for the servers that promise at least so much.
func bars(t *testing.T, rows [][]string, column int, promise string) (all []bar) {
	t.Helper()
	for _, row := range rows {
		if row[column] == "" || !strings.HasPrefix(row[1], promise) {
			continue
		}
		rate, err := strconv.ParseFloat(strings.ReplaceAll(row[column], ",", ""), 64)
		if err != nil {
			t.Fatalf("benchmarks.md, %s: %v", row[0], err)
		}
		all = append(all, bar{row[0], row[column], rate})
	}
	slices.SortStableFunc(all, func(a, b bar) int { return cmp.Compare(b.rate, a.rate) })
	return all
}

// chart draws the headline figures once for each promise, and each workload on a scale of its own. A page
// cannot tell an image its theme, so the colours are ones that read on both white and black.
func chart(t *testing.T) string {
	t.Helper()
	const panel, left, longest, line, gap = 430, 150, 200, 18, 12
	promises := []string{"durable", "durable and visible"}
	header, rows := headline(t)
	var b strings.Builder
	for i, promise := range promises {
		fmt.Fprintf(&b, `<text x="%d" y="18" font-size="15" font-weight="600">Acknowledged rows are %s</text>`+"\n", i*panel, promise)
	}
	y := line + 2*gap
	for column := 2; column < len(header); column++ {
		all := bars(t, rows, column, promises[0])
		for i, promise := range promises {
			x := i*panel + left
			fmt.Fprintf(&b, `<text x="%d" y="%d" font-weight="600">%s, %s</text>`+"\n", x, y+11, html.EscapeString(header[column]), header[0])
			for j, bar := range bars(t, rows, column, promise) {
				top, length := y+(j+1)*line, max(1, int(longest*bar.rate/all[0].rate))
				colour, text := `fill="#8c959f" opacity=".55"`, ""
				if strings.HasPrefix(bar.server, "dorisgo") {
					colour, text = `fill="#2f7ded"`, ` fill="#2f7ded"`
				}
				fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end"%s>%s</text>`, x-8, top+13, text, html.EscapeString(bar.server))
				fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%d" height="%d" rx="2" %s/>`, x, top+1, length, line-3, colour)
				fmt.Fprintf(&b, `<text x="%d" y="%d"%s>%s</text>`+"\n", x+length+6, top+13, text, bar.figure)
			}
		}
		y += (len(all)+1)*line + gap
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" `+
		`font-family="system-ui, sans-serif" font-size="13" fill="#79828d">`+"\n%s</svg>\n", len(promises)*panel, y, b.String())
}

// A measured figure has its home, with its method, in benchmarks.md. The README only quotes some.
func TestReadmeQuotesTheBenchmarks(t *testing.T) {
	readme := read(t, "../README.md")
	_, section, _ := strings.Cut(readme, "\n## Speed\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section += regexp.MustCompile(`\[[^]]*\]\(#speed\)`).FindString(readme) // the headline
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
