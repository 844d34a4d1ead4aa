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

	bestreamload "dorisgo/be/streamload"
	"dorisgo/client/bulkload"
	"dorisgo/client/sniff"
	"dorisgo/client/streamload"
	"dorisgo/internal/spell"
)

// loadFiles finds how each source goes into the table. One goroutine uses it.
type loadFiles struct {
	target  *loadTarget
	server  *streamload.Client
	options bulkload.Options
	sources []*bulkload.Source
	// first is the plan of the first source, if that was needed for the table.
	first *sniff.Plan

	asked bool
	// columns are the table's, nil if they cannot be read; fresh says that it did not exist.
	columns []streamload.Column
	fresh   bool
	// nullWords are those of the new table's draft.
	nullWords []string
}

func (l *loadFiles) open(ctx context.Context, s *bulkload.Source) (*sniff.File, error) {
	o := l.target.sniff
	o.Headers, o.AnyBytes, o.StreamBytes = l.options.Headers, !l.options.CheckUTF8, l.options.ChunkBytes
	o.NewTable, o.NullWords = l.fresh, l.nullWords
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
	case refusal.Login && !t.loginInHeader, t.dryRun && refusal.Code == http.StatusUnauthorized: // each further request would count towards a block
		return &bulkload.StopError{Err: fmt.Errorf("%w. Give the user with --user, and the password in DORISGO_PASSWORD or --password-file", err)}
	case refusal.Code == http.StatusMisdirectedRequest && !refusal.Route:
		return &bulkload.StopError{Err: err}
	case refusal.Route || refusal.Code != http.StatusNotFound:
		return nil // the load tells of a missing privilege, and needs no columns
	case !t.create && !t.dryRun:
		return &bulkload.StopError{Err: fmt.Errorf("%w. --create makes table %s.%s from the file, and --dry-run shows its CREATE TABLE", err, t.db, t.table)}
	}
	l.fresh = true
	if err = l.draft(ctx); err == nil && !t.dryRun {
		err = t.createTable(ctx, l.columns)
	}
	if err != nil {
		return &bulkload.StopError{Err: err}
	}
	return nil
}

// draft finds the columns of a new table. Whatever refuses the first source does so here,
// before there is a table that the next attempt would have to fit.
func (l *loadFiles) draft(ctx context.Context) error {
	var d sniff.Draft
	var first *sniff.File
	for i, s := range l.sources {
		if err := l.saveStream(ctx, s, "to find the types of the new table"); err != nil {
			return err
		}
		if i > 0 && s.Once() { // its writer may wait for those before it to be read
			continue
		}
		f, err := l.open(ctx, s)
		if err == nil {
			err = d.Add(ctx, f)
		}
		switch {
		case err != nil && i > 0:
			return fmt.Errorf("%s: %w", s.Name, err)
		case err != nil:
			return err
		case i == 0:
			first = f
		}
	}
	var err error
	if l.columns, err = d.Columns(); err == nil {
		l.nullWords = d.NullWords
		l.first, err = first.Into(ctx, l.columns)
	}
	return err
}

// saveStream reads a stream to its end, so that all of its values can be seen before the first is sent.
func (l *loadFiles) saveStream(ctx context.Context, s *bulkload.Source, why string) error {
	// Who asks for tiny chunks wants the rows of a stream as they come, and it may never end.
	if !s.Once() || l.options.ChunkBytes < sniff.SampleBytes {
		return nil
	}
	if note := l.options.Note; note != nil {
		note("reading " + s.Name + " to its end, " + why)
	}
	return s.Save(ctx)
}

// into is the plan of a source, without what the command adds to it.
func (l *loadFiles) into(ctx context.Context, s *bulkload.Source) (*sniff.Plan, error) {
	if !l.asked {
		l.asked = true
		if err := l.findColumns(ctx); err != nil {
			return nil, err
		}
		if l.first != nil {
			return l.first, nil
		}
	}
	if slices.ContainsFunc(l.columns, sniff.IsGuessed) {
		if err := l.saveStream(ctx, s, "to check it against the table's guessed types"); err != nil {
			return nil, err
		}
	}
	f, err := l.open(ctx, s)
	if err != nil {
		return nil, err
	}
	return f.Into(ctx, l.columns)
}

func (l *loadFiles) plan(ctx context.Context, s *bulkload.Source) (*sniff.Plan, error) {
	p, err := l.into(ctx, s)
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
	var known []string
	for name := range bestreamload.Headers {
		known = append(known, name)
	}
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if strings.HasPrefix(name, "x-") || slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, name) }) {
			continue
		}
		warnings = append(warnings, "header "+name+" is not one of Stream Load, and has no effect"+spell.Suggest(name, known))
	}
	return warnings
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
		f := dryFile{File: s.Name, Found: p.Found, Headers: p.Headers}
		if f.Columns, f.Rows, err = p.Rows(ctx, previewRows); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name, err)
		}
		if f.Warnings = p.Warnings; l.fresh && !l.target.create && len(d.Files) == 0 {
			f.Warnings = append(f.Warnings, "the table does not exist: --create makes it")
		}
		d.Files = append(d.Files, f)
	}
	if l.fresh {
		d.Statement = sniff.CreateTable(l.target.db, l.target.table, l.columns)
	}
	return d, nil
}

// previewRunes is how much of a value the text of --dry-run shows.
const previewRunes = 60

// previewCell is a value as a cell of a table on a terminal, in quotes if it could be mistaken.
func previewCell(text string) string {
	if runes := []rune(text); len(runes) > previewRunes {
		text = string(runes[:previewRunes]) + "…"
	}
	if text == "NULL" || text != strings.TrimSpace(text) || strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// WriteText implements output.Texter.
func (d dryRun) WriteText(to io.Writer) {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	if d.Statement != "" {
		fmt.Fprintf(w, "%s;\n\n", d.Statement)
	}
	for _, f := range d.Files {
		fmt.Fprintf(w, "found: %s: %s\n", f.File, f.Found)
		for _, text := range f.Warnings {
			fmt.Fprintf(w, "warning: %s: %s\n", f.File, text)
		}
		for _, name := range slices.Sorted(maps.Keys(f.Headers)) {
			fmt.Fprintf(w, "header: %s: %s\n", name, strings.ReplaceAll(f.Headers[name], "\t", `\t`))
		}
		fmt.Fprintln(w, strings.Join(namesOf(f.Columns, previewCell), "\t"))
		for _, row := range f.Rows {
			cells := slices.Repeat([]string{"NULL"}, len(row))
			for i, v := range row {
				if v != nil {
					cells[i] = previewCell(*v)
				}
			}
			fmt.Fprintln(w, strings.Join(cells, "\t"))
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w, "nothing was created or loaded (--dry-run)")
	w.Flush()
}
