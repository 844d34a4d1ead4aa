// Package promql serves Prometheus' query API from the tables of package load/prometheus. The language is evaluated by
// Prometheus' own engine. Its storage runs SQL statements as the caller, so privileges, limits, KILL and the audit log apply.
//
// Invariants:
//   - SQL only narrows a selection. Prometheus' matchers decide (series.go).
//   - A series has one sample for each time, whatever the order and number of its rows (samples.go).
//   - What a request holds counts towards mysql_statement_mem_limit (memory.go), for which requests wait in turn (queue.go).
//   - The samples that are skipped or added for speed change no answer (windows.go, iterator.go).
//
// Start reading at api.go.
package promql

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/load/prometheus"
	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// FindTable returns a table or view, or nil. It checks no privilege.
type FindTable func(db, table string) *meta.Table

// Storage reads the metrics of one database for one request. It implements storage.Queryable, and belongs to one goroutine.
type Storage struct {
	session *mysql.Local
	find    FindTable
	db      string
	memory  memory
	// comment is a part of each statement.
	comment string
	// madeBytes is the query's madeLabelBytes.
	madeBytes int
	// room is the most points for which the engine makes room in a series of this query.
	room int
	// batch has the samples that were fetched last.
	batch *batch
	// inWindow has the periods and bytes of the current series' earlier batches that the engine still needs.
	inWindow []batch
	// windows are those of the query's selectors, by selectorKey.
	windows map[**labels.Matcher]windows
	// hasRead says that a statement has succeeded, and missing that one has found no table.
	hasRead, missing bool
}

// NewStorage returns a Storage that the caller must close. Its waits for memory end with ctx.
func (a *API) NewStorage(ctx context.Context, session *mysql.Local, db string) *Storage {
	return &Storage{session: session, find: a.Find, db: db, memory: memory{ctx: ctx, budget: session.Budget(), queue: &a.queue, user: session.User()}}
}

// Close gives back the request's memory. The Storage may be used again afterwards.
func (s *Storage) Close() {
	s.batch, s.inWindow, s.windows = nil, nil, nil
	s.memory.reset()
}

// Querier implements storage.Queryable.
func (s *Storage) Querier(start, end int64) (storage.Querier, error) {
	return &querier{s, newPeriod(start, end)}, nil
}

// describe makes the process list and the audit log show the query that the statements belong to.
func (s *Storage) describe(query string) {
	query = strings.ReplaceAll(strings.ReplaceAll(query, "/*", "/ *"), "*/", "* /")
	s.comment = fmt.Sprintf("/* PromQL: %.500s */ ", strings.ToValidUTF8(query, "?"))
}

// literal and the comment are the only ways by which a caller's text gets into a statement.
func (s *Storage) literal(text string) string {
	return string(token.AppendString(nil, []byte(text), s.session.Session().Status().NoBackslashEscapes))
}

func (s *Storage) literals(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = s.literal(text)
	}
	return strings.Join(quoted, ", ")
}

// hints keep global variables from changing a result.
const hints = "/*+ SET_VAR(time_zone = 'UTC', sql_select_limit = 9223372036854775807) */"

// read runs a SELECT, and calls each for its rows. A missing table has none.
func (s *Storage) read(columns, table, where string, each func(*block.Block) error) error {
	statement := fmt.Appendf(nil, "SELECT %s %s%s FROM %s.%s WHERE %s", hints, s.comment, columns, token.AppendName(nil, s.db), table, where)
	check := func() error { return prometheus.CheckTable(s.find(s.db, table)) }
	w := blockReader{check: check, each: each}
	err := s.session.Run(statement, &w)
	switch kind := doriserr.KindOf(err); {
	case err == nil:
		s.hasRead = true
	case w.err != nil:
		return w.err
	case kind == doriserr.UnknownTable, kind == doriserr.UnknownDatabase:
		s.missing = true
		return nil
	case kind == doriserr.UnknownColumn, kind == doriserr.Analysis:
		return cmp.Or(check(), err)
	default:
		return statementError{err}
	}
	return nil
}

// statementError tells a failure of the cluster from an error in the PromQL.
type statementError struct{ error }

func (e statementError) Unwrap() error { return e.error }

// blockReader is the result.Writer of a SELECT. It calls check once the statement has passed the check of privileges.
type blockReader struct {
	check func() error
	each  func(*block.Block) error
	err   error
}

func (w *blockReader) Columns([]result.Column) error {
	w.err = w.check()
	return w.err
}

func (w *blockReader) Block(b *block.Block) error {
	w.err = w.each(b)
	return w.err
}

func (*blockReader) End(uint64) error   { return nil }
func (*blockReader) OK(result.OK) error { return nil }

// period is a range of milliseconds, with both ends.
type period struct{ start, end int64 }

// newPeriod cuts a range down to about the times that samples can have.
func newPeriod(start, end int64) period {
	clamp := func(ms int64) int64 { return min(max(ms, prometheus.MinTime-1), prometheus.MaxTime+1) }
	return period{clamp(start), clamp(end)}
}

func (p period) length() int64 { return p.end - p.start }

// condition is the SQL that limits a column to the period.
func (p period) condition(column string) string {
	return fmt.Sprintf("%s BETWEEN '%s' AND '%s'", column, value.AppendDateTime(nil, p.start*1000, 3), value.AppendDateTime(nil, p.end*1000, 3))
}
