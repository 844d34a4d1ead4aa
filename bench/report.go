package bench

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/dustin/go-humanize"
)

// Report is everything that one command measured.
type Report struct {
	Title string `json:"title"`
	// Unit is what is counted: rows, queries, reads or versions.
	Unit    string    `json:"unit"`
	Results []*Result `json:"results"`
}

// Medians returns, for each case and server, the round with the median rate until visible.
func (rep *Report) Medians() (medians []*Result) {
	// A round may have several cases of one name: nth tells them apart.
	type key struct {
		name string
		nth  int
	}
	var order []key
	rounds := map[key][]*Result{}
	for _, r := range rep.Results {
		k := key{name: r.name()}
		for len(rounds[k]) >= r.Round {
			k.nth++
		}
		if rounds[k] == nil {
			order = append(order, k)
		}
		rounds[k] = append(rounds[k], r)
	}
	for _, k := range order {
		slices.SortFunc(rounds[k], func(a, b *Result) int { return cmp.Compare(a.VisibleRate, b.VisibleRate) })
		medians = append(medians, rounds[k][(len(rounds[k])-1)/2])
	}
	return medians
}

// Err lists the errors and mismatches of all rounds.
func (rep *Report) Err() (err error) {
	for _, r := range rep.Results {
		for _, line := range append(r.Mismatches.lines(), r.Errors.lines()...) {
			err = errors.Join(err, fmt.Errorf("%s: %s", r.name(), line))
		}
	}
	return err
}

// WriteText writes the medians as a table, and what they cost the servers as another.
func (rep *Report) WriteText(w io.Writer) {
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fmt.Fprintf(t, "%s\n\ntest\tvariant\tserver\t%s/s\tper core\tMB/s\tp50 ms\tp99 ms\tcores: server, client, others\tcheck\n", rep.Title, rep.Unit)
	for _, r := range rep.Medians() {
		perCore, cores := "-", fmt.Sprintf("-, %.1f, -", r.ClientCores)
		if r.PerCore > 0 {
			perCore, cores = commas(r.PerCore), fmt.Sprintf("%.1f, %.1f, %.1f", r.ServerCores, r.ClientCores, r.OtherCores)
		}
		fmt.Fprintln(t, strings.Join([]string{
			r.Test, r.Variant, r.Server, commas(r.Rate), perCore, Figure(r.MBPerSecond), Figure(r.P50), Figure(r.P99), cores, r.verdict(),
		}, "\t"))
	}
	if slices.ContainsFunc(rep.Results, func(r *Result) bool { return r.CPUMicros > 0 || r.MostFiles > 0 }) {
		unit := strings.TrimSuffix(strings.Replace(rep.Unit, "queries", "query", 1), "s")
		fmt.Fprintf(t, "\ntest\tvariant\tserver\t%s\n", strings.Join(costHead(unit), "\t"))
		for _, r := range rep.Medians() {
			fmt.Fprintln(t, strings.Join(append([]string{r.Test, r.Variant, r.Server}, r.costs()...), "\t"))
		}
	}
	if slices.ContainsFunc(rep.Results, func(r *Result) bool { return r.VisibleRate < r.Rate || r.LongestLag > 0 }) {
		fmt.Fprintf(t, "\ntest\tvariant\tserver\t%s\n", strings.Join(lagHead(rep.Unit), "\t"))
		for _, r := range rep.Medians() {
			fmt.Fprintln(t, strings.Join(append([]string{r.Test, r.Variant, r.Server}, r.lags()...), "\t"))
		}
	}
	t.Flush()
}

// lagHead names the cells of lags.
func lagHead(unit string) []string { return []string{unit + "/s until visible", "longest lag s"} }

func (r *Result) lags() []string { return []string{Figure(r.VisibleRate), Figure(r.LongestLag / 1e3)} }

// costHead names the cells of costs.
func costHead(unit string) []string {
	return []string{"CPU µs/" + unit, "idle after s", "files: end, most", "disk B/row", "peak RSS MB", "Go B/" + unit}
}

func (r *Result) costs() []string {
	cpu, idle, files := Figure(r.CPUMicros), Figure(r.IdleAfter/1e3), "-"
	if r.StillBusy {
		cpu, idle = "over "+cpu, "over "+idle
	}
	if r.MostFiles > 0 {
		files = fmt.Sprintf("%d, %d", r.Files, r.MostFiles)
	}
	return []string{cpu, idle, files, Figure(r.DiskBytes), Figure(float64(r.PeakRSS) / 1e6), Figure(r.Allocated)}
}

func (r *Result) verdict() string {
	switch {
	case len(r.Mismatches) > 0:
		return "WRONG ROWS"
	case len(r.Errors) > 0:
		return fmt.Sprint("ERRORS: ", r.Errors.total())
	case r.Retries > 0:
		return fmt.Sprint("ok, retries: ", r.Retries)
	}
	return "ok"
}

// Save writes result.csv, with every round, into a directory.
func (rep *Report) Save(dir string) error {
	var b bytes.Buffer
	if err := csv.NewWriter(&b).WriteAll(rep.records()); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "result.csv"), b.Bytes(), 0o644)
}

func (rep *Report) records() [][]string {
	records := make([][]string, 1+len(rep.Results))
	for _, f := range reflect.VisibleFields(reflect.TypeFor[Result]()) {
		if !f.IsExported() {
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		records[0] = append(records[0], name)
		for i, r := range rep.Results {
			v := reflect.ValueOf(*r).FieldByIndex(f.Index).Interface()
			switch x := v.(type) {
			case float64:
				v = strconv.FormatFloat(x, 'f', 3, 64)
			case Problems:
				v = x.total()
			}
			records[i+1] = append(records[i+1], fmt.Sprint(v))
		}
	}
	return records
}

func commas(v float64) string { return humanize.Comma(int64(math.Round(v))) }

// Figure writes a measured number with up to three significant digits, or a dash for none.
func Figure(v float64) string {
	switch {
	case v >= 100:
		unit := math.Pow10(int(math.Log10(v)) - 2)
		return commas(math.Round(v/unit) * unit)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	case v > 0:
		return fmt.Sprintf("%.2f", v)
	}
	return "-"
}
