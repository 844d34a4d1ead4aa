package be

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/duck"
	"dorisgo/query/exec"
	"dorisgo/storage"
	"dorisgo/value"
)

// parquet makes the storage's files with DuckDB.
type parquet struct {
	db *duck.DB
	// reserve does the work that is owed (storage.Owed); nil leaves it to db.
	reserve *reserve
}

func (p parquet) engine(ctx context.Context) (*duck.DB, error) {
	if p.reserve != nil && storage.Owed(ctx) {
		return p.reserve.open()
	}
	return p.db, nil
}

// WriteParquet implements storage.Codec.
func (p parquet) WriteParquet(ctx context.Context, path string, spec *storage.FileSpec) (storage.FileInfo, error) {
	db, err := p.engine(ctx)
	if err != nil {
		return storage.FileInfo{}, err
	}
	if spec.Runs != nil {
		info, err := db.FoldParquet(ctx, path, spec.Columns, exec.Runs(spec.Runs))
		return storage.FileInfo{Rows: info.Rows, Bytes: info.Bytes, RowBytes: info.RowBytes}, err
	}
	if len(spec.Files) > 0 {
		info, err := db.MergeParquet(ctx, path, relation(spec), spec.SortKey)
		return storage.FileInfo{Rows: info.Rows, Bytes: info.Bytes}, err
	}
	info, err := db.WriteParquet(ctx, path, spec.Columns, decoded(spec), spec.SortKey)
	return storage.FileInfo{Rows: info.Rows, Bytes: info.Bytes}, err
}

// SumRows implements storage.Codec.
func (p parquet) SumRows(ctx context.Context, spec *storage.FileSpec) (sum uint64, rows int64, err error) {
	ids := make([]int32, len(spec.Columns))
	for i := range ids {
		ids[i] = spec.Columns[i].UniqueID
	}
	add := func(b *block.Block) {
		sum += b.SumRows(ids)
		rows += int64(b.Rows())
	}
	if spec.Chunks != nil {
		for b, err := range decoded(spec) {
			if err != nil {
				return 0, 0, err
			}
			add(b)
		}
	}
	for _, f := range spec.Files {
		for b, err := range p.ReadParquet(ctx, f, spec.Columns) {
			if err != nil {
				return 0, 0, err
			}
			add(b)
		}
	}
	return sum, rows, nil
}

// ReadParquet implements storage.Codec.
func (p parquet) ReadParquet(ctx context.Context, f storage.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	db, err := p.engine(ctx)
	if err != nil {
		return func(yield func(*block.Block, error) bool) { yield(nil, err) }
	}
	t := relation(&storage.FileSpec{Columns: cols, Files: []storage.File{f}})
	q := &duck.Query{SQL: "SELECT * FROM t", Tables: []duck.TableInput{t}, Types: value.Types(cols), Wide: true}
	if f.Keys != nil {
		onlyListed(q, f)
	}
	return db.Blocks(ctx, q)
}

// Fold implements storage.Codec.
func (p parquet) Fold(ctx context.Context, runs []storage.Run, cols []value.Column) iter.Seq2[*block.Block, error] {
	return p.db.Fold(ctx, cols, exec.Runs(runs))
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

// relation is the relation "t" of a spec's files.
func relation(spec *storage.FileSpec) duck.TableInput {
	in := duck.TableInput{Name: "t", Columns: spec.Columns}
	for _, f := range spec.Files {
		in.Files = append(in.Files, duck.File{Path: f.Path, Rows: f.Rows, Without: f.Without})
	}
	return in
}

// decoded turns a spec's chunks into blocks, several chunks into one.
func decoded(spec *storage.FileSpec) iter.Seq2[*block.Block, error] {
	const enough = 1 << 20 // bytes
	return func(yield func(*block.Block, error) bool) {
		types := value.Types(spec.Columns)
		b := block.New(types)
		for chunk, err := range spec.Chunks {
			if err == nil {
				_, err = block.DecodeAppend(b, chunk)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if b.Bytes() >= enough {
				if !yield(b, nil) {
					return
				}
				b = block.New(types)
			}
		}
		if b.Rows() > 0 {
			yield(b, nil)
		}
	}
}
