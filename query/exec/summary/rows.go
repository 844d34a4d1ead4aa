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
	// A summary has at most one part in maxShare of its file's rows, and no more than the bytes of those.
	maxShare = 4
	// firstPartialID is above the unique ids of all columns of tables.
	firstPartialID = 1 << 29
)

// errUnfit says that a file's rows, and not the circumstances, keep it from having a summary.
var errUnfit = errors.New("its rows cannot be summarized")

// definition is a materialized view. The Summarizer and the columns of its files are nil until prepare.
type definition struct {
	key  string
	view *meta.Table
	*logical.Summarizer
	columns  []value.Column
	warnedAt time.Time
}

// prepare translates the view, and asks the engine for the types of its partial aggregates.
func (d *definition) prepare(ctx context.Context, engine *duck.DB) (err error) {
	if d.columns != nil {
		return nil
	}
	d.Summarizer, err = translate.Summarizer(d.view)
	if err != nil {
		return err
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
		if err == nil && scan.Unlisted != nil {
			err = fmt.Errorf("%w until a compaction has rewritten them", errUnfit)
		}
		if err != nil {
			yield(nil, err)
			return
		}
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
	units, feed := scan.Units, &duck.Feed{}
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
