package fe

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/fe/reload"
	"dorisgo/meta"
)

// LoadLabel implements fehttp.Frontend.
func (f frontend) LoadLabel(ctx context.Context, db, table, label string) (advice reload.Advice, err error) {
	if err := f.n.Raft.CatchUp(ctx, true); err != nil {
		return advice, doriserr.Wrap(doriserr.NotCurrent, err, "cannot look up label %s", label)
	}
	f.n.Raft.View(func(st *meta.State) {
		d := st.DatabaseByName(db)
		if d == nil {
			err = doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", db)
			return
		}
		t := st.Relation(d.ID, table)
		if t == nil || t.View != nil {
			err = doriserr.New(doriserr.UnknownTable, "unknown table, table=%s", table)
			return
		}
		advice, err = reload.Advise(t, label, st.TxnsByPrefix(d.ID, label))
	})
	return advice, err
}
