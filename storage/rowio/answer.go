package rowio

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// ErrNeedsRowsets ends an Answer without a Reader at a row that the row store does not have.
var ErrNeedsRowsets = errors.New("the row store alone cannot answer")

// Answer collects the rows of a lookup: at once from the row store, the others in the end,
// with one read of each rowset that has some.
type Answer struct {
	from    *Reader
	most    int
	decoder pk.RowDecoder
	rows    *block.Block
	// order says, for each place in the answer, which of rows belongs there.
	order   []int32
	missing map[*tablet.Rowset][]missingRow
	// stored is for the inline rowset that was read last.
	stored storedColumns
}

// NewAnswer collects at most so many bytes of rows, in the memory of a block, unless that is nil.
func NewAnswer(from *Reader, cols []value.Column, most int, rows *block.Block) *Answer {
	if rows == nil {
		rows = new(block.Block)
	}
	rows.Reuse(value.Types(cols))
	return &Answer{from: from, decoder: pk.RowDecoder{Columns: cols}, rows: rows, most: most}
}

// Wanted is a row that the key index has found.
type Wanted struct {
	pk.Row
	Key string
}

// Fetch asks for some rows of a file.
type Fetch struct {
	Rowset  *tablet.Rowset
	Columns []value.Column
	// Rows have strictly ascending keys.
	Rows []Wanted
	// Put takes some of them, with their indexes in Rows. It does not keep the block.
	Put func(b *block.Block, indexes []int) error
}

type missingRow struct {
	Wanted
	place int
}

// Len is the number of rows that were added.
func (a *Answer) Len() int { return len(a.order) }

// Add appends the row that the key index has found.
func (a *Answer) Add(hit pk.Hit) error {
	a.order = append(a.order, int32(a.rows.Rows()))
	if done, err := a.decoder.Append(a.rows, hit.Stored); done || err != nil {
		return errors.Join(err, a.checkSize())
	}
	if a.from == nil {
		return ErrNeedsRowsets
	}
	rs := tablet.Holder(a.from.Rowsets, hit.Row, math.MaxInt64)
	if rs == nil {
		return corrupt("the key index of tablet %d names a row of version %d, which no rowset has", a.from.Store.TabletID, hit.Version)
	}
	if a.missing == nil {
		a.missing = map[*tablet.Rowset][]missingRow{}
	}
	a.missing[rs] = append(a.missing[rs], missingRow{Wanted{hit.Row, string(hit.Key)}, len(a.order) - 1})
	return nil
}

// NeedsFile reports whether Finish will read a file.
func (a *Answer) NeedsFile() bool {
	for rs := range a.missing {
		if rs.Kind == rowset.File {
			return true
		}
	}
	return false
}

func (a *Answer) checkSize() error {
	if a.rows.Bytes() > a.most {
		return doriserr.New(doriserr.ExceededLimit, "the rows of these keys take more than %d bytes: name fewer at a time", a.most)
	}
	return nil
}

// Finish returns the rows in the order of Add.
func (a *Answer) Finish(ctx context.Context) (*block.Block, error) {
	if a.missing == nil {
		return a.rows, nil
	}
	var inline []*tablet.Rowset
	for rs, rows := range a.missing {
		if rs.Kind == rowset.Inline {
			inline = append(inline, rs)
		} else if err := a.readFile(ctx, rs, rows); err != nil {
			return nil, err
		}
	}
	// That is the order of their keys in Pebble.
	slices.SortFunc(inline, func(x, y *tablet.Rowset) int { return cmp.Compare(x.TxnID, y.TxnID) })
	if err := a.from.eachInline(ctx, inline, a.pickInline); err != nil {
		return nil, err
	}
	if len(a.order) == a.rows.Rows() && slices.IsSorted(a.order) {
		return a.rows, nil
	}
	return a.rows.Gather(a.order), nil
}

// put fills a place with the i-th row of a block.
func (a *Answer) put(place int, b *block.Block, i int) error {
	a.order[place] = int32(a.rows.Rows())
	a.rows.AppendRow(b, i)
	return a.checkSize()
}

// pickInline decodes only the wanted values of an inline rowset, of which a lookup mostly needs few rows.
func (a *Answer) pickInline(rs *tablet.Rowset, data []byte) error {
	rows := a.missing[rs]
	slices.SortFunc(rows, func(x, y missingRow) int { return cmp.Compare(x.Position(), y.Position()) })
	if int64(rows[len(rows)-1].Position()) >= rs.Rows {
		return errNotInRowset(rs)
	}
	picked := make([]int32, len(rows))
	for i, row := range rows {
		picked[i] = int32(row.Position())
	}
	at := a.rows.Rows() - 1
	if err := a.appendPicked(rs, data, slices.Compact(picked)); err != nil {
		return err
	}
	for i, row := range rows {
		if i == 0 || row.Position() != rows[i-1].Position() {
			at++
			a.order[row.place] = int32(at)
		} else if err := a.put(row.place, a.rows, at); err != nil { // each repeat of a key counts against the limit
			return err
		}
	}
	return a.checkSize()
}

// appendPicked adds some rows of an inline rowset to a.rows.
func (a *Answer) appendPicked(rs *tablet.Rowset, data []byte, picked []int32) error {
	want := a.decoder.Columns
	if a.stored.of != rs.ColumnsID || a.stored.places == nil {
		a.stored = storedColumnsOf(rs, want)
	}
	into := a.rows
	if !value.SameColumns(a.stored.columns, want) {
		into = block.New(value.Types(a.stored.columns))
	}
	if err := block.DecodePicked(into, data, rs.Columns, a.stored.places, picked); err != nil {
		return damaged(rs, "unreadable: "+err.Error())
	}
	if into == a.rows {
		return nil
	}
	b, err := into.Project(a.stored.columns, want)
	if err == nil {
		a.rows.AppendBlock(b)
	}
	return err
}

// storedColumns are the columns that a lookup needs of the rowsets with one ColumnsID, and their places there.
type storedColumns struct {
	of      rowset.ColumnsID
	columns []value.Column
	places  []int
}

func storedColumnsOf(rs *tablet.Rowset, want []value.Column) storedColumns {
	s := storedColumns{of: rs.ColumnsID, columns: make([]value.Column, 0, len(want)), places: make([]int, 0, len(want))}
	for i := range rs.Columns {
		if c := &rs.Columns[i]; block.PlaceOf(want, c.UniqueID) >= 0 {
			s.columns = append(s.columns, *c)
			s.places = append(s.places, i)
		}
	}
	return s
}

func (a *Answer) readFile(ctx context.Context, rs *tablet.Rowset, rows []missingRow) error {
	slices.SortFunc(rows, func(x, y missingRow) int { return strings.Compare(x.Key, y.Key) })
	f := Fetch{Rowset: rs, Columns: a.decoder.Columns}
	// A lookup may name a key several times. starts has where each key begins in rows.
	var starts []int
	for i, row := range rows {
		if i == 0 || row.Key != rows[i-1].Key {
			f.Rows, starts = append(f.Rows, row.Wanted), append(starts, i)
		}
	}
	starts = append(starts, len(rows))
	f.Put = func(b *block.Block, indexes []int) error {
		first := a.rows.Rows()
		a.rows.AppendBlock(b)
		for i, n := range indexes {
			a.order[rows[starts[n]].place] = int32(first + i)
			for _, repeat := range rows[starts[n]+1 : starts[n+1]] {
				if err := a.put(repeat.place, b, i); err != nil {
					return err
				}
			}
		}
		return a.checkSize()
	}
	if a.from.Fetch != nil {
		if done, err := a.from.Fetch(ctx, f); done || err != nil {
			return err
		}
	}
	return a.from.Store.fetch(ctx, f)
}

// fetch is Reader.Fetch without a cache. It never declines.
func (s *Store) fetch(ctx context.Context, f Fetch) error {
	file, lacking := s.File(f.Rowset), map[string]int{}
	file.Addresses = map[[2]int64]bool{}
	addressed := f.Rowset.Addressed()
	for i, row := range f.Rows {
		file.Keys = append(file.Keys, row.Key)
		lacking[row.Key] = i
		if addressed {
			file.Addresses[[2]int64{row.Version, row.N}] = true
		} else {
			file.Positions = append(file.Positions, row.Position())
		}
	}
	slices.Sort(file.Positions)
	file.Positions = slices.Compact(file.Positions) // a damaged index may name a row twice
	// The rows come in any order, and their keys tell them apart.
	cols := rowset.Keys(f.Rowset.Columns, f.Columns...)
	keyCols := rowset.KeyColumns(cols)
	var key []byte
	err := each(s.Codec.Read(ctx, file, cols), func(b *block.Block) error {
		indexes := make([]int, b.Rows())
		for i := range indexes {
			key = b.AppendKey(key[:0], keyCols, i)
			index, wanted := lacking[string(key)]
			if !wanted {
				return errNotInRowset(f.Rowset)
			}
			indexes[i] = index
			delete(lacking, string(key))
		}
		b, err := b.Project(cols, f.Columns)
		if err != nil {
			return err
		}
		return f.Put(b, indexes)
	})
	if err == nil && len(lacking) > 0 {
		return errNotInRowset(f.Rowset)
	}
	return err
}

func errNotInRowset(rs *tablet.Rowset) error {
	return corrupt("rowset %s of tablet %d lacks a row that the key index names", rs.ID, rs.TabletID)
}
