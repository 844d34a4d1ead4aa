package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	behttp "dorisgo/be/http"
	"dorisgo/client/bulkload"
	"dorisgo/client/sniff"
	"dorisgo/client/streamload"
)

// loadFiles finds how each source goes into the table. One goroutine uses it.
type loadFiles struct {
	target  *loadTarget
	server  *streamload.Client
	options bulkload.Options
	sources []*bulkload.Source
	// opened are the files that were looked at for a new table; a stream allows that once.
	opened map[*bulkload.Source]*sniff.File

	asked bool
	// columns are the table's, nil if they cannot be read; fresh says that it did not exist.
	columns []streamload.Column
	fresh   bool
}

func (l *loadFiles) open(ctx context.Context, s *bulkload.Source) (*sniff.File, error) {
	if f := l.opened[s]; f != nil {
		return f, nil
	}
	o := l.target.sniff
	o.Headers, o.AnyBytes, o.StreamBytes = l.options.Headers, !l.options.CheckUTF8, l.options.ChunkBytes
	return sniff.Open(ctx, s, o)
}

// findColumns reads the table's columns, or makes them from the files.
func (l *loadFiles) findColumns(ctx context.Context) error {
	t := l.target
	err := l.options.Ask(ctx, func(ctx context.Context) (err error) {
		l.columns, err = l.server.Columns(ctx)
		return err
	})
	refusal, refused := errors.AsType[*streamload.Refusal](err)
	switch {
	case err == nil:
		return nil
	case !refused:
		return &bulkload.StopError{Err: fmt.Errorf("%w. Name frontends that run with --url or --host", err), Passing: true}
	case refusal.Route || refusal.Code != http.StatusNotFound:
		return nil // the load tells of a wrong login, and needs no columns
	case !t.create && !t.dryRun:
		return &bulkload.StopError{Err: fmt.Errorf("%w. --create makes table %s.%s from the file, and --dry-run shows its CREATE TABLE", err, t.db, t.table)}
	}
	var files []*sniff.File
	for i, s := range l.sources {
		if i > 0 && s.Once() { // its writer may wait for those before it to be read
			continue
		}
		if l.opened[s], err = l.open(ctx, s); err != nil {
			return &bulkload.StopError{Err: fmt.Errorf("%s: %w", s.Name, err)}
		}
		files = append(files, l.opened[s])
	}
	if l.columns, err = sniff.Columns(ctx, files); err == nil && !t.dryRun {
		err = t.createTable(ctx, l.columns)
	}
	if l.fresh = true; err != nil {
		return &bulkload.StopError{Err: err}
	}
	return nil
}

func (l *loadFiles) plan(ctx context.Context, s *bulkload.Source) (*sniff.Plan, error) {
	if !l.asked {
		l.asked = true
		if err := l.findColumns(ctx); err != nil {
			return nil, err
		}
	}
	f, err := l.open(ctx, s)
	if err != nil {
		return nil, err
	}
	delete(l.opened, s)
	p, err := f.Into(ctx, l.columns)
	if err != nil {
		return nil, err
	}
	into := "into table "
	if l.fresh {
		into = "into the new table "
	}
	p.Found = strings.TrimPrefix(p.Found+"; "+into+l.options.Table, "; ")
	p.Warnings = append(unknownHeaders(l.options.Headers), p.Warnings...)
	return p, nil
}

// prepare is bulkload's Options.Prepare.
func (l *loadFiles) prepare(ctx context.Context, s *bulkload.Source) (*bulkload.Reading, error) {
	p, err := l.plan(ctx, s)
	if err != nil {
		return nil, err
	}
	return &p.Reading, nil
}

// unknownHeaders warns of those that no Stream Load reads. They are sent, since a proxy or
// another server may.
func unknownHeaders(headers map[string]string) (warnings []string) {
	known := behttp.HeaderNames()
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if strings.HasPrefix(name, "x-") || slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, name) }) {
			continue
		}
		text := "header " + name + " is not one of Stream Load, and has no effect"
		if i := slices.IndexFunc(known, func(k string) bool { return nearly(k, name) }); i >= 0 {
			text += ": did you mean " + known[i] + "?"
		}
		warnings = append(warnings, text)
	}
	return warnings
}

// nearly reports whether two names differ in at most two neighbouring letters.
func nearly(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return max(len(a), len(b)) <= 2
}

// previewRows is how many rows of a file --dry-run shows.
const previewRows = 10

// dryRun is what `load --dry-run` prints.
type dryRun struct {
	// Statement makes the table, if that does not exist.
	Statement string `json:",omitempty"`
	Files     []dryFile
}

type dryFile struct {
	File, Found string
	Warnings    []string `json:",omitempty"`
	Headers     map[string]string
	Columns     []string
	Rows        [][]*string
}

func (l *loadFiles) dryRun(ctx context.Context) (any, error) {
	var d dryRun
	for _, s := range l.sources {
		p, err := l.plan(ctx, s)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name, err)
		}
		f := dryFile{File: s.Name, Found: p.Found, Warnings: p.Warnings, Headers: p.Headers}
		if f.Columns, f.Rows, err = p.Rows(ctx, previewRows); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name, err)
		}
		d.Files = append(d.Files, f)
	}
	if l.fresh {
		d.Statement = sniff.CreateTable(l.target.db, l.target.table, l.columns)
	}
	return d, nil
}

// WriteText implements output.Texter.
func (d dryRun) WriteText(to io.Writer) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	if d.Statement != "" {
		fmt.Fprintf(w, "%s;\n\n", d.Statement)
	}
	shown := func(text string) string {
		if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
			return strconv.Quote(text)
		}
		return text
	}
	for _, f := range d.Files {
		fmt.Fprintf(w, "found: %s: %s\n", f.File, f.Found)
		for _, text := range f.Warnings {
			fmt.Fprintf(w, "warning: %s: %s\n", f.File, text)
		}
		fmt.Fprintln(w, strings.Join(f.Columns, "\t"))
		for _, row := range f.Rows {
			cells := slices.Repeat([]string{"NULL"}, len(row))
			for i, v := range row {
				if v != nil {
					cells[i] = shown(*v)
				}
			}
			fmt.Fprintln(w, strings.Join(cells, "\t"))
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w, "nothing was created or loaded (--dry-run)")
	return w.Flush()
}
