package meta

import (
	"bytes"
	"testing"

	"dorisgo/meta/txn"
)

// removalWorld is a tokenWorld with one table.
type removalWorld struct {
	*tokenWorld
	id    int64
	owner txn.Owner
}

func newRemovalWorld(t *testing.T) *removalWorld {
	w := &removalWorld{tokenWorld: newTokenWorld(t)}
	w.s.featureLevel = RetryLevel
	w.id = w.table("a")
	w.owner = txn.Owner{BackendID: w.backend.ID, BootEpoch: w.backend.BootEpoch, OwnerEpoch: 1}
	return w
}

func (w *removalWorld) begin(group *txn.GroupRecord) int64 {
	t := w.s.Table(w.id)
	return w.do(&BeginTxn{
		DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: txn.StreamLabel([16]byte{byte(w.s.Index()), byte(w.s.Index() >> 8)}),
		Owner: w.owner, Group: group, TimeoutMs: 1000,
	}).ID
}

func (w *removalWorld) delete(predicate []byte) {
	p := w.s.Table(w.id).Partitions[0]
	w.do(&CommitTxn{
		TxnID: w.begin(nil), Owner: w.owner, Deletions: []Deletion{{w.id, predicate}},
		Partitions: []txn.PartitionCommit{{PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Backends: []int64{w.backend.ID}}}}},
	})
}

func claimOf(t txn.Token) txn.Claim { return txn.Claim{Derived: txn.Tokens{}.Append(t)} }

// holder returns who has a derived token, and the removals that follow that commit.
func (w *removalWorld) holder(token txn.Token) (h *txn.Holder, since []*txn.Removal) {
	taken := w.s.TakenTokens(&txn.Txn{TableID: w.id}, new(claimOf(token)))
	if taken == nil {
		return nil, nil
	}
	for _, r := range w.s.Removals(w.id) {
		if r.Follows(taken[0].Stamp, taken[0].TableEpoch) {
			since = append(since, r)
		}
	}
	return &taken[0], since
}

func (w *removalWorld) wantSince(token txn.Token, removals int) {
	w.t.Helper()
	if h, since := w.holder(token); h == nil || len(since) != removals {
		w.t.Errorf("the token has the holder %+v and %d removals, want %d", h, len(since), removals)
	}
}

func TestRemovals(t *testing.T) {
	x := txn.DerivedToken(1, 1<<20, 0)
	for name, run := range map[string]func(*removalWorld){
		"none is kept without tokens": func(w *removalWorld) {
			w.delete([]byte("a"))
			w.do(&TruncateTable{TableID: w.id})
			if all := w.s.Removals(w.id); all != nil {
				w.t.Errorf("the table keeps %d removals", len(all))
			}
		},
		"a restoring commit answers only those that it has seen": func(w *removalWorld) {
			w.commit(w.id, claimOf(x))
			w.delete([]byte("a"))
			w.wantSince(x, 1)
			h, seen := w.holder(x)
			w.delete([]byte("b"))
			claim := claimOf(x)
			claim.Restore(h, seen)
			w.commit(w.id, claim)
			w.wantSince(x, 1)
			if taken := w.s.TakenTokens(&txn.Txn{TableID: w.id}, &claim); taken == nil {
				w.t.Error("a rival may restore the same rows")
			}
		},
		"one follows a group that commits much later": func(w *removalWorld) {
			group := w.begin(&txn.GroupRecord{Async: true, LifeMs: 1000})
			w.pass(3 * tokenLifetime)
			w.do(&TruncateTable{TableID: w.id})
			w.pass(3 * tokenLifetime)
			w.do(&CommitTxn{TxnID: group, Owner: w.owner, Claim: claimOf(x)})
			w.pass(tokenLifetime)
			w.wantSince(x, 1)
			w.pass(1)
			if all := w.s.Removals(w.id); all != nil {
				w.t.Errorf("%d removals outlive the token", len(all))
			}
		},
		"the oldest become one that matches all rows": func(w *removalWorld) {
			y := txn.DerivedToken(2, 0, 0)
			w.commit(w.id, claimOf(x))
			for i := range 6 {
				if i == 4 {
					w.commit(w.id, claimOf(y))
				}
				w.delete(bytes.Repeat([]byte("a"), txn.MaxRemovalBytes/3))
			}
			if _, since := w.holder(x); len(since) != 3 || since[0].Predicates != nil {
				w.t.Errorf("the older token has %d removals", len(since))
			}
			if _, since := w.holder(y); len(since) != 2 || since[0].Predicates == nil {
				w.t.Errorf("the newer token has %d removals", len(since))
			}
		},
		"a try with fewer expired rows is no repeat": func(w *removalWorld) {
			w.commit(w.id, claimOf(txn.DerivedToken(1, 0, 5)))
			for expired, repeat := range map[int]bool{4: false, 5: true, 6: true, 1<<16 + 5: false} {
				if h, _ := w.holder(txn.DerivedToken(1, 0, expired)); (h != nil) != repeat {
					w.t.Errorf("a try with %d expired rows has the holder %+v", expired, h)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) { run(newRemovalWorld(t)) })
	}
}
