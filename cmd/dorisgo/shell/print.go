package shell

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"math"
	"strconv"
	"strings"

	"github.com/mattn/go-runewidth"

	"dorisgo/internal/spreadsheet"
)

// Rows are what a statement returned.
type Rows struct {
	Columns []string
	// Numeric are the columns of numbers.
	Numeric []bool
	// All gives each row once; a nil cell is NULL. The row is valid until the next one.
	All iter.Seq[[]*string]
	// Formulas says which strings CSV escapes.
	Formulas spreadsheet.Escaping
}

// Formats print rows by the name of their format. What they return is an error of w.
var Formats = map[string]func(w io.Writer, r *Rows) error{"table": printTable, "json": printJSON, "yaml": printYAML, "csv": printCSV}

// printTable draws boxes as MySQL's client does, and nothing without rows.
func printTable(w io.Writer, r *Rows) error {
	width := make([]int, len(r.Columns))
	fit := func(cells []string) {
		for i, c := range cells {
			width[i] = max(width[i], runewidth.StringWidth(c))
		}
	}
	header := make([]string, len(r.Columns))
	for i, c := range r.Columns {
		header[i] = visible(c)
	}
	fit(header)
	var all [][]string
	for row := range r.All {
		cells := make([]string, len(row))
		for i, c := range row {
			cells[i] = "NULL"
			if c != nil {
				cells[i] = visible(*c)
			}
		}
		fit(cells)
		all = append(all, cells)
	}
	if len(all) == 0 {
		return nil
	}
	var b strings.Builder
	rule := func() {
		for _, n := range width {
			b.WriteString("+" + strings.Repeat("-", n+2))
		}
		b.WriteString("+\n")
	}
	line := func(cells []string, right []bool) {
		for i, c := range cells {
			pad := strings.Repeat(" ", width[i]-runewidth.StringWidth(c))
			if right != nil && right[i] {
				b.WriteString("| " + pad + c + " ")
			} else {
				b.WriteString("| " + c + pad + " ")
			}
		}
		b.WriteString("|\n")
	}
	rule()
	line(header, nil)
	rule()
	for _, cells := range all {
		line(cells, r.Numeric)
	}
	rule()
	_, err := io.WriteString(w, b.String())
	return err
}

// printVertical prints each column on a line, as \G asks for.
func printVertical(w io.Writer, r *Rows) error {
	width := 0
	for _, c := range r.Columns {
		width = max(width, runewidth.StringWidth(c))
	}
	n := 0
	for row := range r.All {
		n++
		stars := strings.Repeat("*", 27)
		if _, err := fmt.Fprintf(w, "%s %d. row %s\n", stars, n, stars); err != nil {
			return err
		}
		for i, c := range row {
			text := "NULL"
			if c != nil {
				text = printable(*c, "\n\t")
			}
			if _, err := fmt.Fprintf(w, "%s%s: %s\n", strings.Repeat(" ", width-runewidth.StringWidth(r.Columns[i])), r.Columns[i], text); err != nil {
				return err
			}
		}
	}
	return nil
}

// visible is a text on one line.
func visible(s string) string { return printable(s, "") }

// printable is a text that a terminal shows and does not obey.
func printable(s, but string) string {
	bad := func(r rune) bool { return (r < ' ' || r >= 0x7f && r < 0xa0) && !strings.ContainsRune(but, r) }
	if strings.IndexFunc(s, bad) < 0 {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if !bad(r) {
			b.WriteRune(r)
			continue
		}
		quoted := strconv.QuoteRune(r)
		b.WriteString(quoted[1 : len(quoted)-1])
	}
	return b.String()
}

// jsonValue is a cell as JSON.
func jsonValue(cell *string, numeric bool) string {
	if cell == nil {
		return "null"
	}
	if numeric {
		if f, err := strconv.ParseFloat(*cell, 64); err == nil && !math.IsInf(f, 0) && !math.IsNaN(f) {
			return *cell
		}
	}
	return jsonText(*cell)
}

func jsonText(s string) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(s) // a string always has a form
	return strings.TrimSuffix(b.String(), "\n")
}

// printJSON prints one object for each row, columns in order.
func printJSON(w io.Writer, r *Rows) error { return printObjects(w, r, "{", ":", ",", "}\n") }

// printYAML prints a list of rows. A text in YAML may be one of JSON.
func printYAML(w io.Writer, r *Rows) error { return printObjects(w, r, "- ", ": ", "\n  ", "\n") }

func printObjects(w io.Writer, r *Rows, begin, colon, comma, end string) error {
	keys := make([]string, len(r.Columns))
	for i, c := range r.Columns {
		keys[i] = jsonText(c) + colon
	}
	var b []byte
	for row := range r.All {
		b = append(b[:0], begin...)
		for i, c := range row {
			if i > 0 {
				b = append(b, comma...)
			}
			b = append(append(b, keys[i]...), jsonValue(c, r.Numeric[i])...)
		}
		if _, err := w.Write(append(b, end...)); err != nil {
			return err
		}
	}
	return nil
}

// printCSV prints a header line and the rows; NULL is an empty field.
func printCSV(w io.Writer, r *Rows) error {
	c := csv.NewWriter(w)
	escape := func(text string) string { return string(r.Formulas.Escape([]byte(text), 0)) }
	cells := make([]string, len(r.Columns))
	for i, name := range r.Columns {
		cells[i] = escape(name)
	}
	if err := c.Write(cells); err != nil {
		return err
	}
	for row := range r.All {
		for i, v := range row {
			cells[i] = ""
			if v != nil {
				cells[i] = escape(*v)
			}
		}
		if err := c.Write(cells); err != nil {
			return err
		}
	}
	c.Flush()
	return c.Error()
}
