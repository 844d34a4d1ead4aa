package translate

import (
	"slices"
	"sync"

	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/value"
)

// maxRollups bounds recentRollups, which starts over when it is full.
const maxRollups = 256

// recentRollups spares queries the translation of views, which would add a third to the time of a selective one.
var recentRollups struct {
	sync.Mutex
	of map[rollupKey]*logical.Rollup
}

// rollupKey has all that the nodes of a Rollup depend on.
type rollupKey struct {
	view          *meta.View
	viewID        int64
	schemaVersion int32
	relation      string
}

// cachedRollup is rollupOf through recentRollups.
func (b *binder) cachedRollup(v *meta.Table, src *logical.Source) (*logical.Rollup, error) {
	readsVariant := func(c meta.Column) bool {
		return c.Type.Kind == value.Variant && slices.Contains(v.View.Materialized.Reads, c.UniqueID)
	}
	if slices.ContainsFunc(v.Base.Columns, readsVariant) {
		return b.rollupOf(v, src) // each statement numbers the paths in its own way
	}
	key := rollupKey{v.View, v.ID, v.Base.SchemaVersion, src.Ident.Name}
	recentRollups.Lock()
	defer recentRollups.Unlock()
	if r := recentRollups.of[key]; r != nil {
		return r, nil
	}
	// A source of its own keeps the statement and the table's partitions out of the cache.
	own := newBinder(new(Env), nil)
	alike, _ := own.tree.Scan(&logical.TableRef{Table: &meta.Table{Columns: v.Base.Columns}})
	alike.Ident = src.Ident
	r, err := own.rollupOf(v, alike)
	if len(recentRollups.of)%maxRollups == 0 {
		recentRollups.of = map[rollupKey]*logical.Rollup{}
	}
	recentRollups.of[key] = r
	return r, err
}
