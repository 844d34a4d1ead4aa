package be

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/value"
)

// oldFiles reads the files that DuckDB wrote for releases 0.1.0 and 0.2.0. Its engines open at their first use.
type oldFiles struct {
	// publishes have an engine of their own, which neither queries nor merges can leave without memory or slots.
	publishes, others *duck.DB
}

func openOldFiles(o duck.Options) (f oldFiles, err error) {
	// A flush, a compaction and two lookups, a thread each.
	o.Lazy, o.Threads, o.MaxConcurrent = true, 1, 4
	if f.others, err = duck.Open(o); err != nil {
		return f, err
	}
	// A publish keeps its slot while it enters a file's keys into the index.
	o.Reserved, o.MaxConcurrent = true, 8
	f.publishes, err = duck.Open(o)
	return f, err
}

// read is rowfile.Codec.ReadOld.
func (o oldFiles) read(ctx context.Context, f rowfile.File, cols []value.Column) rowfile.Blocks {
	db := o.others
	if storage.ForPublish(ctx) {
		db = o.publishes
	}
	t := duck.TableInput{Name: "t", Columns: cols, Files: []duck.File{{Path: f.Path, Source: f.Source, Rows: f.Rows, Without: f.Without}}}
	q := &duck.Query{SQL: "SELECT * FROM t", Tables: []duck.TableInput{t}, Types: value.Types(cols), Wide: true, Unjoined: true}
	if f.Keys != nil {
		onlyListed(q, f)
	}
	return db.Blocks(ctx, q)
}

// onlyListed narrows the query of a file, which reads its key columns, to the listed rows.
// The join with their keys drops none of them, but lets DuckDB skip row groups.
func onlyListed(q *duck.Query, f rowfile.File) {
	t := &q.Tables[0]
	d := &t.Files[0]
	d.Inverted, d.Deleted, d.Except, d.ExceptBy = true, f.Deleted, f.Dead, rowfile.AddressColumns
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
