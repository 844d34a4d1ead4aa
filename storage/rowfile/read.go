package be

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/value"
)

// ReadParquet implements storage.Codec.
func (c fileCodec) ReadParquet(ctx context.Context, f storage.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		file, r, err := openParquet(ctx, f)
		if errors.Is(err, parquet.ErrForeign) {
			c.readForeign(ctx, f, cols)(yield)
			return
		}
		if err != nil {
			yield(nil, fmt.Errorf("cannot read %s: %w", f.Path, err))
			return
		}
		defer file.Close()
		read := r.Stored(slices.Concat(cols, block.Tested(f.Without)))
		blocks := r.All(read)
		if f.Keys != nil {
			blocks = listedRows(r, f, read)
		}
		for b, err := range blocks {
			if err = errors.Join(err, context.Cause(ctx)); err == nil && len(f.Without) > 0 {
				b, err = b.Without(read, f.Without)
			}
			if err == nil {
				b, err = b.Project(read, cols)
			}
			if err != nil {
				yield(nil, fmt.Errorf("cannot read %s: %w", f.Path, err))
				return
			}
			if !yield(b, nil) {
				return
			}
		}
	}
}

// listedGroups hold a row group while some of its rows are picked. A partial update reads one
// after the other, each of megabytes.
var listedGroups = sync.Pool{New: func() any { return new(block.Block) }}

// listedRows reads the rows that f.Deleted or f.Dead list, from the row groups that may have their keys.
func listedRows(r *parquet.Reader, f storage.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		l, end := newListing(f), 0
		group := listedGroups.Get().(*block.Block)
		defer listedGroups.Put(group)
		group.Reuse(value.Types(cols))
		for i, g := range r.Groups() {
			end += g.Rows
			rows, err := l.in(r, i, end-g.Rows)
			if err == nil && len(rows) > 0 {
				err = r.ReadGroup(group, i, cols)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if len(rows) > 0 && !yield(group.Gather(rows), nil) {
				return
			}
		}
	}
}

// listing names rows by their positions, or by their addresses and their sorted keys.
type listing struct {
	positions []uint32
	addresses map[[2]int64]bool
	keys      []string
	read      *block.Block
}

func newListing(f storage.File) *listing {
	if f.Dead == nil {
		return &listing{positions: f.Deleted}
	}
	l := &listing{addresses: map[[2]int64]bool{}, read: block.New(value.Types(storage.AddressColumns))}
	for i := range f.Dead.Rows() {
		l.addresses[address(f.Dead, i)] = true
	}
	for i := range f.Keys.Rows() {
		var key []byte
		for n := range f.Keys.NumCols() {
			key = f.Keys.Col(n).AppendKey(key, i)
		}
		l.keys = append(l.keys, string(key))
	}
	slices.Sort(l.keys)
	return l
}

func address(b *block.Block, row int) [2]int64 {
	return [2]int64{b.Col(0).Int64(row), b.Col(1).Int64(row)}
}

// in returns the listed rows of a row group that begins at a position. It is called for each in turn.
func (l *listing) in(r *parquet.Reader, group, position int) (rows []int32, _ error) {
	g := r.Groups()[group]
	for ; len(l.positions) > 0 && int(l.positions[0]) < position+g.Rows; l.positions = l.positions[1:] {
		rows = append(rows, int32(int(l.positions[0])-position))
	}
	if i, _ := slices.BinarySearch(l.keys, g.Low); i == len(l.keys) || l.keys[i] > g.High {
		return rows, nil
	}
	if err := r.ReadGroup(l.read, group, storage.AddressColumns); err != nil {
		return nil, err
	}
	for i := range g.Rows {
		if l.addresses[address(l.read, i)] {
			rows = append(rows, int32(i))
		}
	}
	return rows, nil
}

// readForeign is ReadParquet by DuckDB.
func (c fileCodec) readForeign(ctx context.Context, f storage.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	db, err := c.engine(ctx)
	if err != nil {
		return func(yield func(*block.Block, error) bool) { yield(nil, err) }
	}
	t := duck.TableInput{Name: "t", Columns: cols, Files: []duck.File{{Path: f.Path, Source: f.Source, Columns: f.Columns, Rows: f.Rows, Without: f.Without}}}
	q := &duck.Query{SQL: "SELECT * FROM t", Tables: []duck.TableInput{t}, Types: value.Types(cols), Wide: true}
	if f.Keys != nil {
		onlyListed(q, f)
	}
	return db.Blocks(ctx, q)
}

// onlyListed narrows the query of a file, which reads its key columns, to the listed rows.
// The join with their keys drops none of them, but lets DuckDB skip row groups.
func onlyListed(q *duck.Query, f storage.File) {
	t := &q.Tables[0]
	d := &t.Files[0]
	d.Inverted, d.Deleted, d.Except, d.ExceptBy = true, f.Deleted, f.Dead, storage.AddressColumns
	keys := duck.TableInput{Name: "k", Blocks: []*block.Block{f.Keys}}
	var using []string
	t.Columns = slices.Clone(t.Columns)
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Name = fmt.Sprint("c", i); !c.Key {
			continue
		}
		if f.Keys.Col(len(keys.Columns)).NullCount() == 0 {
			using = append(using, c.Name)
		}
		keys.Columns = append(keys.Columns, *c)
	}
	if len(using) > 0 {
		q.SQL, q.Tables = q.SQL+" SEMI JOIN k USING ("+strings.Join(using, ", ")+")", append(q.Tables, keys)
	}
}
