package bench

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// Err says whether a table had other rows than were acknowledged.
func (w *Sweep) Err() error {
	if slices.ContainsFunc(w.lines, func(l *sweepLine) bool { return !l.Verified }) {
		return errors.New("count(*) disagrees with the acknowledged rows")
	}
	return nil
}

// Write writes what was measured as text, markdown or json.
func (w *Sweep) Write(out io.Writer, format string) error {
	if len(w.lines) == 0 {
		return nil
	}
	if format == "json" {
		return w.writeJSON(out)
	}
	table := [][]string{{
		"server", "table", "mode", "protocol", "conns", "rows/stmt", "rows/s", "stmts/s", "p50", "p95", "p99", "max",
		"errors", "count(*)", "server µs/stmt", "client µs/stmt", "others", "of ideal",
	}}
	var medians []*sweepLine
	for _, rounds := range w.rounds() {
		slices.SortFunc(rounds, func(a, b *sweepLine) int { return cmp.Compare(a.Rate, b.Rate) })
		medians = append(medians, rounds[(len(rounds)-1)/2])
	}
	for _, l := range medians {
		table = append(table, l.cells(medians))
	}
	t := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	row, between, note := "%s\n", "\t", "%s\n"
	if format == "markdown" {
		row, between, note = "| %s |\n", " | ", "- %s\n"
	}
	for i, cells := range table {
		fmt.Fprintf(t, row, strings.Join(cells, between))
		if format == "markdown" && i == 0 {
			fmt.Fprintf(t, "|%s\n", strings.Repeat("---|", len(cells)))
		}
	}
	for i, text := range w.notes() {
		if format == "markdown" && i == 0 {
			fmt.Fprintln(t)
		}
		fmt.Fprintf(t, note, text)
	}
	return t.Flush()
}

func (w *Sweep) writeJSON(out io.Writer) (err error) {
	e := json.NewEncoder(out)
	for _, l := range w.lines {
		err = cmp.Or(err, e.Encode(l))
	}
	for _, r := range w.ratios() {
		err = cmp.Or(err, e.Encode(r))
	}
	return err
}

// rounds groups the lines by server and case.
func (w *Sweep) rounds() (groups [][]*sweepLine) {
	for _, l := range w.lines {
		i := slices.IndexFunc(groups, func(g []*sweepLine) bool { return g[0].Server == l.Server && g[0].c == l.c })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], l)
	}
	return groups
}

func (l *sweepLine) cells(all []*sweepLine) []string {
	mode, server, others, ideal := l.Mode, "", "", ""
	if l.c.Interval > 0 && mode != "-" {
		mode += " " + l.c.Interval.String()
	}
	if l.ServerCPU > 0 {
		server, others = fmt.Sprintf("%.1f", l.ServerCPU), fmt.Sprintf("%.0f %%", 100*l.Others)
	}
	// At best, each connection in sync mode waits no longer than one that is alone.
	alone := l.c
	alone.Connections = 1
	for _, one := range all {
		if l.Mode == Sync && l.Connections > 1 && one.Server == l.Server && one.c == alone {
			ideal = fmt.Sprintf("%.0f %%", 100*l.Rate*float64(one.P50)/1e6/float64(l.Connections))
		}
	}
	return []string{
		l.Server, l.Table, mode, l.Protocol, strconv.Itoa(l.Connections), strconv.Itoa(l.Rows), commas(l.RowRate), commas(l.Rate),
		latency(l.P50), latency(l.P95), latency(l.P99), latency(l.Max), strconv.FormatInt(l.Errors, 10), l.check(),
		server, fmt.Sprintf("%.1f", l.ClientCPU), others, ideal,
	}
}

func latency(micros int64) string {
	switch ms := float64(micros) / 1e3; {
	case ms >= 1000:
		return fmt.Sprintf("%.2f s", ms/1e3)
	case ms >= 100:
		return fmt.Sprintf("%.0f ms", ms)
	default:
		return fmt.Sprintf("%.2f ms", ms)
	}
}

func (l *sweepLine) check() string {
	switch {
	case !l.Verified:
		return fmt.Sprintf("WRONG: %d, acked %d, unanswered %d", l.Counted, l.Acknowledged, l.Unknown)
	case l.Unknown > 0:
		return fmt.Sprintf("ok, %d unanswered", l.Unknown)
	}
	return "= acked"
}

func (w *Sweep) notes() (notes []string) {
	for _, l := range w.lines {
		texts := l.ErrorTexts.lines()
		if !l.Verified {
			texts = append(texts, "count(*) "+l.check())
		}
		if l.limited {
			texts = append(texts, "ended early by the bound of statements")
		}
		for _, text := range texts {
			notes = append(notes, fmt.Sprintf("%s, %d connections, round %d: %s", l.Server, l.Connections, l.Round, text))
		}
	}
	for _, r := range w.ratios() {
		rounds := strings.ReplaceAll(strings.Trim(fmt.Sprintf("%.2f", r.Rounds), "[]"), " ", ", ")
		notes = append(notes, fmt.Sprintf("%s %s %s, %s, %d connections, %d rows: %.2f times %s's rows/s (rounds %s)",
			r.Server, r.Mode, r.Protocol, r.Table, r.Connections, r.Rows, r.Median, r.Other, rounds))
	}
	return notes
}

// sweepRatio divides a server's rate by the other one's, round by round.
type sweepRatio struct {
	Median      float64   `json:"ratio"`
	Rounds      []float64 `json:"rounds"`
	Server      string    `json:"server"`
	Other       string    `json:"other"`
	Mode        string    `json:"mode"`
	Protocol    string    `json:"protocol"`
	Table       string    `json:"table"`
	Connections int       `json:"connections"`
	Rows        int       `json:"rows_per_insert"`
}

func (w *Sweep) ratios() (ratios []sweepRatio) {
	for _, rounds := range w.rounds() {
		l := rounds[0]
		r := sweepRatio{Server: l.Server, Other: w.Other, Mode: l.Mode, Protocol: l.Protocol, Table: l.Table, Connections: l.Connections, Rows: l.Rows}
		for _, ours := range rounds {
			for _, theirs := range w.lines {
				if ours.Server != w.Other && theirs.Server == w.Other && theirs.c == ours.c && theirs.Round == ours.Round && theirs.Rate > 0 {
					r.Rounds = append(r.Rounds, ours.Rate/theirs.Rate)
				}
			}
		}
		if n := len(r.Rounds); n > 0 {
			sorted := slices.Sorted(slices.Values(r.Rounds))
			r.Median = (sorted[(n-1)/2] + sorted[n/2]) / 2
			ratios = append(ratios, r)
		}
	}
	return ratios
}
