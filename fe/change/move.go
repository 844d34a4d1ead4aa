package change

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/sql/partition"
)

// automaticWait bounds awaitAutomatic.
const automaticWait = 2 * time.Second

// errKeyChanged ends a step that would move a row to another key, which the step has not read.
var errKeyChanged = doriserr.New(doriserr.Analysis, "Only value columns of unique table could be updated: to change a key, DELETE the row and INSERT it in one transaction")

func (t *table) sameKey(a, b row) bool {
	return !slices.ContainsFunc(t.keyCols, func(c int) bool { return !a.same(b, c) })
}

// MayMove reports whether the statement assigns a column of MySQL's PRIMARY KEY, and so may move rows
// to other keys. Only Found can do that. As in Doris, a UNIQUE KEY never changes.
func (u *Update) MayMove() bool {
	return u.HasPrimaryKey() && slices.ContainsFunc(u.set, func(a assignment) bool { return u.Columns[a.column].Key })
}

// Moves reports whether the step of ByKey has failed with err only because it would move a row.
func (u *Update) Moves(err error) bool { return errors.Is(err, errKeyChanged) && u.MayMove() }

// move makes the step that turns the rows of keys, which it saw, into next, where some have other keys.
// The step also reads the new keys, so that its commit fails once another client has taken one.
func (u *Update) move(ctx context.Context, from Reader, keys *keySet, saw, next []row) (*Step, error) {
	switch {
	case !u.MayMove():
		return nil, errKeyChanged
	case u.sequence >= 0:
		// No read shows such a delete, so the row would vanish from both keys.
		return nil, doriserr.New(doriserr.Unsupported, "changing a key of %s is not supported: the table has a sequence column, "+
			"by which an earlier delete of the new key could win over the row. DELETE the row, and INSERT it with a higher sequence value", u.Name)
	}
	taken, err := u.claim(keys, next, u.SQL.Now)
	if err == nil {
		err = u.awaitAutomatic(ctx, saw, next)
	}
	if err == nil {
		err = u.checkFree(ctx, from, keys.values.Slice(len(saw), len(keys.ids)))
	}
	if err != nil {
		return nil, err
	}
	o := u.newOutcome(append(slices.Clone(saw), make([]row, len(keys.ids)-len(saw))...))
	for i, old := range saw {
		if !taken[i] {
			u.appendDelete(o.wrote, old)
		}
	}
	return &Step{table: u.table, conv: u.conv, keys: keys, first: o}, u.finish(o, next, false)
}

// claim adds the keys of rows to keys, and returns their places. Each row needs a key of its own, and a partition.
func (t *table) claim(keys *keySet, rows []row, now time.Time) (map[int]bool, error) {
	filter, err := partition.NewFilter(t.Table, nil)
	if err != nil {
		return nil, err
	}
	filter.RefuseExpired(now, now.Location())
	taken := map[int]bool{}
	for _, r := range rows {
		at := keys.add(r, t.keyCols)
		if taken[at] {
			return nil, t.duplicate(r)
		}
		taken[at] = true
		if reason := filter.Refuses(r.b, r.i, 1); reason != "" {
			return nil, doriserr.New(doriserr.DataQuality, "a row of %s cannot get its new key: %s", t.Name, reason)
		}
	}
	return taken, nil
}

// awaitAutomatic waits for the rows to which AUTO_INCREMENT may have given the new keys. It waits only briefly,
// since those rows cannot be committed while the statement has a lease.
func (u *Update) awaitAutomatic(ctx context.Context, saw, next []row) error {
	at := u.AutoColumn()
	if at < 0 || !u.Columns[at].Key || u.AwaitIDs == nil {
		return nil
	}
	var ids []int64
	for i, r := range next {
		if !u.sameKey(saw[i], r) {
			ids = append(ids, r.b.Col(at).Int64(r.i))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, automaticWait)
	defer cancel()
	return u.AwaitIDs(ctx, u.Table, slices.Min(ids), slices.Max(ids))
}

// checkFree fails with error 1062 if one of the keys has a row.
func (t *table) checkFree(ctx context.Context, from Reader, keys *block.Block) error {
	if keys.Rows() == 0 {
		return nil
	}
	rows, err := from.Rows(ctx, t.Table, keys)
	if err == nil && rows.Rows() > 0 {
		return t.duplicate(row{rows, 0})
	}
	return err
}
