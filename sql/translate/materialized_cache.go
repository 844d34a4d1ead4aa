package translate

import (
	"slices"

	lru "github.com/hashicorp/golang-lru/v2"

	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/value"
)

// recentRollups spares queries the translation of views, which would add a third to the time of a selective one.
var recentRollups, _ = lru.New[rollupKey, *logical.Rollup](256) // the size is positive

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
	if r, ok := recentRollups.Get(key); ok {
		return r, nil
	}
	// A source of its own keeps the statement and the table's partitions out of the cache.
	own := newBinder(new(Env), nil)
	alike, _ := own.tree.Scan(&logical.TableRef{Table: &meta.Table{Columns: v.Base.Columns}})
	alike.Ident = src.Ident
	r, err := own.rollupOf(v, alike)
	if err == nil {
		recentRollups.Add(key, r)
	}
	return r, err
}
