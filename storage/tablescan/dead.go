package tablescan

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/internal/bitmap"
	"dorisgo/storage/rowfile"
	"dorisgo/value"
)

// deletes are the predicates of the DELETEs that no merge has applied to the rowset yet.
func (r Rowset) deletes() []block.Predicate { return r.Tablet.Deletes[r.Rowset] }

func (r Rowset) deadCount() int64 { return r.Tablet.DeadCount(r.Rowset) }

// Clean reports whether all rows of the unit's rowset are known to be live.
func (u *Unit) Clean() bool { return u.source.deadCount() == 0 && len(u.source.deletes()) == 0 }

// LiveRows counts the rows that are not dead. After a DELETE with a predicate, only Reader.Select can tell.
func (u *Unit) LiveRows(ctx context.Context) (n int, known bool, _ error) {
	if len(u.source.deletes()) > 0 {
		return 0, false, nil
	}
	if count := u.source.deadCount(); count == 0 || int64(u.Rows) == u.source.Rows {
		return u.Rows - int(count), true, nil
	}
	f := u.source.file(ctx)
	defer f.close()
	dead, err := u.dead(f, u.Rows)
	return u.Rows - dead.Count(), err == nil, u.source.failed(err)
}

// dead finds the dead ones among the first rows.
func (u *Unit) dead(f *file, rows int) (bitmap.Bitmap, error) {
	rs := u.Rowset()
	return rs.Tablet.DeadIn(f.ctx, rs.Rowset, int(u.First), rows, func() (*block.Block, error) {
		return u.stored(f, rowfile.AddressColumns, vector.All(rows))
	})
}

// SelectFirst is Select, but may stop once it has n rows. After each write, the dead rows of a merged
// file may have to be searched for again.
func (r *Reader) SelectFirst(ctx context.Context, u *Unit, n int64) ([]int32, error) {
	const head = 256
	if n <= head/2 && u.Rows > head && u.Covered() && len(u.source.deletes()) == 0 {
		f := u.source.file(ctx)
		defer f.close()
		dead, err := u.dead(f, head)
		r.kept = dead.Missing(r.kept, head)
		if err != nil || int64(len(r.kept)) >= n {
			return r.kept, u.source.failed(err)
		}
	}
	return r.Select(ctx, u)
}

func (r *Reader) dropDead(u *Unit) error {
	dead, err := u.dead(&r.file, u.Rows)
	switch {
	case dead == nil:
	case len(r.rows) == u.Rows:
		r.kept = dead.Missing(r.kept, u.Rows)
		r.rows = r.kept
	default:
		r.keep(func(_ int, row int32) bool { return !dead.Has(int(row)) })
	}
	return err
}

func (r *Reader) dropDeleted(u *Unit) error {
	predicates := u.source.deletes()
	if len(predicates) == 0 {
		return nil
	}
	tested := block.Tested(predicates)
	have := slices.DeleteFunc(slices.Clone(u.source.Columns), func(c value.Column) bool { return block.PlaceOf(tested, c.UniqueID) < 0 })
	b, err := u.stored(&r.file, have, r.rows)
	if err != nil {
		return err
	}
	matched, err := b.Matched(have, predicates)
	if err == nil {
		r.keep(func(i int, _ int32) bool { return !matched[i] })
	}
	return err
}
