package summary

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

const (
	// A file is summarized in pieces of about pieceRows or pieceBytes, which bounds the engine's memory.
	// A group that spans pieces has a row for each.
	pieceRows, pieceBytes = 1 << 20, 256 << 20
	// groupBytes is the size of a summary's row groups.
	groupBytes = 4 << 20
	// A summary has at most 1/maxShare as many rows as its file, and no more bytes.
	maxShare = 4
	// firstPartialID is above the unique ids of all columns of tables.
	firstPartialID = 1 << 29
)

// errUnfit marks a failure that is due to a file's rows, so that a retry would fail too.
var errUnfit = errors.New("its rows cannot be summarized")

// definition is a translated materialized view. The Summarizer is nil if the translation failed.
type definition struct {
	view *meta.Table
	*logical.Summarizer
	// columns are those of its files. They are nil until prepare.
	columns  []value.Column
	warnedAt time.Time
}

func (s *Store) define(v *meta.Table) *definition {
	d := &definition{view: v}
	err := func() (err error) {
		defer doriserr.Catch(s.Logger, &err)
		d.Summarizer, err = translate.Summarizer(v)
		return err
	}()
	if err != nil {
		s.Logger.Warn("a materialized view gets no summaries, so queries read its table's rows", "view", v.Name, "err", err)
	}
	return d
}

// prepare asks the engine for the types of the partial aggregates.
func (d *definition) prepare(ctx context.Context, engine *duck.DB) error {
	if d.columns != nil {
		return nil
	}
	rows, err := engine.Query(ctx, d.query(nil))
	if err != nil {
		return err
	}
	defer rows.Close()
	d.columns = slices.Clone(d.Kept)
	for i, c := range rows.Columns()[len(d.Kept):] {
		d.columns = append(d.columns, value.Column{UniqueID: firstPartialID + int32(i), Name: logical.PartialName(i), Type: c.Type, Nullable: true})
	}
	return nil
}

func (d *definition) query(rows *duck.Feed) *duck.Query {
	return &duck.Query{SQL: d.SQL, Types: value.Types(d.Kept), Tables: []duck.TableInput{{Name: d.Relation, Columns: d.Input, Feed: rows}}}
}

// summarize yields the rows of a rowset's summary.
func (s *Store) summarize(ctx context.Context, d *definition, rs tablescan.Rowset) rowfile.Blocks {
	return func(yield func(*block.Block, error) bool) {
		// With a cache of its own, it displaces nothing that queries need.
		scan, err := tablescan.OpenRowsets(ctx, &tablescan.Cache{Limit: groupBytes}, []tablescan.Rowset{rs}, tablescan.Request{Columns: d.Input})
		if err == nil && (scan.Unlisted != nil || len(scan.Units) > 0 && scan.Units[0].LongDefaults() > 0) {
			err = fmt.Errorf("%w until a compaction has rewritten them", errUnfit)
		}
		if err != nil {
			yield(nil, err)
			return
		}
		tablescan.Expect(scan.Units)
		var rows, bytes int64
		for len(scan.Units) > 0 {
			for b, err := range s.Duck.Blocks(ctx, d.query(nextPiece(scan))) {
				if err == nil {
					rows, bytes = rows+int64(b.Rows()), bytes+int64(b.Bytes())
				}
				if doriserr.Is(err, doriserr.Analysis) {
					err = fmt.Errorf("%w: %w", errUnfit, err)
				} else if (rows > rs.Rows/maxShare || bytes > rs.Bytes) && !s.Eager {
					err = fmt.Errorf("%w: the groups are too small, so give the view fewer keys or longer buckets", errUnfit)
				}
				if !yield(b, err) || err != nil {
					return
				}
			}
		}
	}
}

// nextPiece takes the first units out of a scan. The feed does not estimate its rows, and so gets one thread.
func nextPiece(scan *tablescan.Scan) *duck.Feed {
	units, feed := scan.Units, &duck.Feed{Background: true}
	for rows, bytes := 0, int64(0); feed.Units < len(units) && rows < pieceRows && bytes < pieceBytes; feed.Units++ {
		rows, bytes = rows+units[feed.Units].Rows, bytes+units[feed.Units].Bytes()
	}
	scan.Units = units[feed.Units:]
	feed.Open = func(columns []int) duck.UnitReader {
		return &unitReader{reader: scan.NewReader(), units: units, columns: columns}
	}
	return feed
}

type unitReader struct {
	reader  *tablescan.Reader
	units   []*tablescan.Unit
	columns []int
	rows    block.Block
}

// Read implements duck.UnitReader.
func (r *unitReader) Read(ctx context.Context, unit int) (*block.Block, error) {
	return &r.rows, r.reader.ReadColumns(ctx, r.units[unit], &r.rows, r.columns)
}

// Close implements duck.UnitReader.
func (*unitReader) Close() {}
