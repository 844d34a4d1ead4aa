package page

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"dorisgo/client/bulkload"
	"dorisgo/client/sniff"
	"dorisgo/client/streamload"
	"dorisgo/fe/mysql"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// A preview has so many rows, and so many bytes of each value.
const (
	previewRows  = 10
	previewBytes = 200
)

// reading is how an upload goes into its table.
type reading struct {
	loader *loader
	source *bulkload.Source
	plan   *sniff.Plan
	// fresh are the columns of a table that is yet to be made, nil if it exists.
	fresh []streamload.Column
}

func (u *upload) read(ctx context.Context) (*reading, error) {
	c, err := u.newLoader()
	if err != nil {
		return nil, err
	}
	source, file, err := u.open(ctx)
	if err != nil {
		return nil, err
	}
	r := &reading{loader: c, source: source}
	columns, err := c.Columns(ctx)
	if refusal, ok := errors.AsType[*streamload.Refusal](err); ok && refusal.Code == http.StatusNotFound {
		var draft sniff.Draft
		if err = draft.Add(ctx, file); err == nil {
			r.fresh, err = draft.Columns()
		}
		columns = r.fresh
	}
	if err != nil {
		return nil, err
	}
	r.plan, err = file.Into(ctx, columns)
	return r, err
}

// preview is what `dorisgo load --dry-run` shows.
type preview struct {
	// Statement makes the table and Columns are its own, if it does not exist.
	Statement string   `json:"statement,omitempty"`
	Columns   []column `json:"columns,omitempty"`

	Found    string      `json:"found"`
	Warnings []string    `json:"warnings,omitempty"`
	Names    []string    `json:"names,omitempty"`
	Rows     [][]*string `json:"rows,omitempty"`
}

func (u *upload) preview(ctx context.Context) (any, error) {
	r, err := u.read(ctx)
	if err != nil {
		return nil, err
	}
	p := &preview{Found: r.plan.Found}
	if r.fresh != nil {
		p.Statement = u.creation(r.fresh)
	}
	for _, c := range r.fresh {
		p.Columns = append(p.Columns, column{c.Name, c.Type})
	}
	if p.Names, p.Rows, err = r.plan.Rows(ctx, previewRows); err != nil {
		return nil, err
	}
	for _, text := range r.plan.Warnings { // Rows has added to them
		p.Warnings = append(p.Warnings, u.named(text))
	}
	for _, row := range p.Rows {
		for i, cell := range row {
			if cell != nil && len(*cell) > previewBytes {
				row[i] = new(string(value.TruncateUTF8([]byte(*cell), previewBytes)) + "…")
			}
		}
	}
	return p, nil
}

// creation is the statements that make the table, and its database if that is missing too.
func (u *upload) creation(columns []streamload.Column) (sql string) {
	u.p.cfg.Catalog.View(func(st *meta.State) {
		if st.DatabaseByName(u.db) == nil {
			sql = "CREATE DATABASE IF NOT EXISTS " + sniff.Quoted(u.db) + ";\n"
		}
	})
	return sql + sniff.CreateTable(u.db, u.table, columns)
}

func (u *upload) create(ctx context.Context, columns []streamload.Column) error {
	// Before a database is made for nothing.
	if ddl.CheckDatabaseName(u.db) != nil || ddl.CheckTableName(u.table) != nil {
		return fmt.Errorf("cannot create table %s.%s: a name has up to 64 letters, digits, - and _, and begins with a letter or _", u.db, u.table)
	}
	if err := u.p.cfg.Sessions.Run(ctx, mysql.Login{User: u.user, Remote: tcp.Addr(u.remote)}, u.creation(columns), &recorder{}); err != nil {
		return fmt.Errorf("cannot create table %s.%s: %s", u.db, u.table, failure(err).Error)
	}
	return nil
}

// receipt is what became of an upload.
type receipt struct {
	// Status is that of a bulkload.Report.
	Status  string `json:"status"`
	Created bool   `json:"created"`
	// Log says that the rows are lines with times, as the Logs view needs them.
	Log bool `json:"log,omitempty"`
	// Already says that the table has the rows from an earlier load, Unknown that it may have
	// them in spite of the failure.
	Already bool `json:"already"`
	Unknown bool `json:"unknown"`

	Loaded      int64 `json:"loaded"`
	Filtered    int64 `json:"filtered"`
	Unselected  int64 `json:"unselected"`
	Unconverted int64 `json:"unconverted"`
	Millis      int64 `json:"ms"`

	Warnings []string `json:"warnings,omitempty"`
	Failure  string   `json:"failure,omitempty"`
	// ErrorURL names the bad rows, for SHOW LOAD WARNINGS.
	ErrorURL string `json:"error_url,omitempty"`
}

// load stores the rows. The query has `create` if the user has agreed to a new table,
// `again` for rows that an earlier load has stored, and `force` for a file that has changed since.
func (u *upload) load(ctx context.Context) (any, error) {
	r, err := u.read(ctx)
	if err != nil {
		return nil, err
	}
	o := bulkload.Options{
		Server: r.loader, Table: u.db + "." + u.table, Headers: u.options.Headers, Prefix: bulkload.DefaultPrefix,
		Prepare: func(context.Context, *bulkload.Source) (*bulkload.Reading, error) { return &r.plan.Reading, nil },
		Force:   u.query.Has("force"), Workers: 1, CheckUTF8: true, Timeout: uploadTime, Retries: 2, RetryPause: 2 * time.Second,
	}
	if u.query.Has("again") {
		o.Prefix += "_" + rand.Text()
	}
	switch err = o.Check(); {
	case err != nil:
	case r.fresh == nil && u.query.Has("create"):
		err = fmt.Errorf("table %s exists already: load into it, or choose another name", o.Table)
	case r.fresh != nil && !u.query.Has("create"):
		err = fmt.Errorf("there is no table %s: create it, or choose another name", o.Table)
	case r.fresh != nil:
		err = u.create(ctx, r.fresh)
	}
	if err != nil {
		return nil, err
	}
	report, err := bulkload.Run(ctx, []*bulkload.Source{r.source}, o)
	if err != nil {
		return nil, err
	}
	u.p.cfg.Logger.Info("file from the web page", "user", u.user, "remote", u.remote, "db", u.db, "table", u.table, "status", report.Status, "rows", report.LoadedRows)
	done := &receipt{
		Status: report.Status, Created: r.fresh != nil, Already: report.Chunks.AlreadyLoaded > 0 && report.Chunks.Loaded == 0, Unknown: report.Chunks.Unknown > 0,
		Loaded: report.LoadedRows, Filtered: report.FilteredRows, Unselected: report.UnselectedRows, Unconverted: report.UnconvertedValues,
		Millis: report.LoadTimeMs, ErrorURL: r.loader.errorURL, Log: r.plan.IsTimedLog(),
	}
	for _, w := range report.Warnings {
		done.Warnings = append(done.Warnings, u.named(strings.TrimSuffix(w.Text, " "+r.loader.errorURL)))
	}
	if len(report.Failures) > 0 {
		f := report.Failures[0]
		done.Failure = u.named(strings.TrimSpace(f.Reason + "\n" + f.FirstError + "\n" + f.Cure))
	}
	if report.Interrupted && report.Status != bulkload.Success {
		done.Failure = cmp.Or(context.Cause(ctx), ctx.Err()).Error()
	}
	return done, nil
}
