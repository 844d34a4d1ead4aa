package change

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"dorisgo/doriserr"
)

// op is a statement on key k of table t (k, n) with the number v.
type op struct{ kind, k, v int }

const (
	opAdd = iota
	opSet
	opSwap
	opDelete
	opInsert
	opIgnore
	opReplace
	opUpsert
	opUpsertSet
	// The rest occur only in transactions.
	opPut
	opLock
	opRead
	opKinds
)

// answer is what a client learns.
type answer struct {
	matched, affected, n int
	failed               bool
}

// model applies an op to a map.
func (o op) model(rows map[int]int) answer {
	n, found := rows[o.k]
	switch {
	case o.kind == opPut:
		rows[o.k] = o.v
	case !found && o.kind >= opInsert && o.kind <= opUpsertSet:
		rows[o.k] = o.v
		return answer{affected: 1}
	case !found, o.kind == opSwap && n != o.v:
	case (o.kind == opSet || o.kind == opUpsertSet) && n == o.v:
		return answer{matched: 1}
	case o.kind == opSet:
		rows[o.k] = o.v
		return answer{matched: 1, affected: 1}
	case o.kind == opAdd, o.kind == opSwap:
		rows[o.k] += o.v
		return answer{matched: 1, affected: min(o.v, 1)}
	case o.kind == opDelete:
		delete(rows, o.k)
		return answer{matched: 1, affected: 1}
	case o.kind == opInsert:
		return answer{failed: true}
	case o.kind == opIgnore:
		return answer{matched: 1}
	case o.kind == opReplace, o.kind == opUpsertSet:
		rows[o.k] = o.v
		return answer{matched: 1, affected: 2}
	case o.kind == opUpsert:
		rows[o.k] += o.v
		return answer{matched: 1, affected: 2 * min(o.v, 1)}
	default:
		return answer{matched: 1, n: n}
	}
	return answer{}
}

func (o op) values() string { return fmt.Sprintf("(%d, %d)", o.k, o.v) }

func (o op) step(w *world) *Step {
	switch o.kind {
	case opAdd:
		return w.update("UPDATE t SET n = n + %d WHERE k = %d", o.v, o.k).ByKey()
	case opSet:
		return w.update("UPDATE t SET n = %d WHERE k = %d", o.v, o.k).ByKey()
	case opSwap:
		return w.update("UPDATE t SET n = %d WHERE k = %d AND n = %d", 2*o.v, o.k, o.v).ByKey()
	case opDelete, opLock, opRead:
		return w.update("DELETE FROM t WHERE k = %d", o.k).ByKey()
	case opUpsert:
		return w.insert("t", o.values(), Assign, "n = n + VALUES(n)")
	case opUpsertSet:
		return w.insert("t", o.values(), Assign, "n = VALUES(n)")
	}
	return w.insert("t", o.values(), OnDuplicate(o.kind-opInsert))
}

func (o op) within(w *world, x *Txn) answer {
	switch o.kind {
	case opPut:
		return answer{failed: x.Insert(w.tables["t"], w.values("t", o.values())) != nil}
	case opLock, opRead:
		if b := must(x.Read(w.t.Context(), w.tables["t"], o.step(w).keys.values, o.kind == opLock)); b.Rows() > 0 {
			return answer{matched: b.Rows(), n: int(b.Col(1).Int64(0))}
		}
		return answer{}
	}
	n, err := x.Do(w.t.Context(), o.step(w))
	return answer{matched: n.Matched, affected: n.Affected, failed: err != nil}
}

func randomOp(r *rand.Rand, kinds int) op { return op{r.IntN(kinds), r.IntN(3), r.IntN(3)} }

// randomTxn runs a transaction up to its commit, and returns the model of that commit.
func randomTxn(w *world, r *rand.Rand, x *Txn) (commit func(map[int]int) bool) {
	var ops []op
	var told []answer
	view, wrote := w.contents("t"), map[int]bool{}
	for len(ops) == 0 || r.IntN(4) > 0 {
		o := randomOp(r, opKinds)
		if r.IntN(8) == 0 {
			mark := x.Mark()
			o.within(w, x)
			x.Rewind(mark)
			continue
		}
		got, want := o.within(w, x), o.model(view)
		if got != want {
			w.t.Errorf("%+v after %+v: %+v, want %+v", o, ops, got, want)
		}
		wrote[o.k] = wrote[o.k] || want.affected > 0
		if !want.failed && (o.kind != opRead || wrote[o.k]) {
			ops, told = append(ops, o), append(told, want)
		}
	}
	return func(rows map[int]int) bool {
		for i, o := range ops {
			// Whether a statement gives a row the values that it has makes no conflict.
			now := o.model(rows)
			now.affected = told[i].affected
			if now != told[i] {
				return false
			}
		}
		return true
	}
}

// TestHistories: a batch equals its requests run one after the other, a transaction
// commits exactly if its answers hold, and a batch that fails leaves no trace.
func TestHistories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "n INT")
		for seed := range uint64(400) {
			if randomBatch(w, rand.New(rand.NewPCG(seed, 0))); t.Failed() {
				t.Fatalf("seed %d", seed)
			}
		}
	})
}

func randomBatch(w *world, r *rand.Rand) {
	rows, commits, release := w.contents("t"), w.commits, w.occupy("t")
	var calls []*call
	var checks []func(*call) bool
	var txns []*Txn
	for range 1 + r.IntN(8) {
		if o := randomOp(r, opPut); r.IntN(2) == 0 {
			calls, checks = append(calls, w.commit(o.step(w))), append(checks, func(c *call) bool {
				return o.model(rows) == answer{matched: c.Matched, affected: c.Affected, failed: c.err != nil}
			})
			continue
		}
		x := &Txn{Reader: w, Budget: w}
		commit := randomTxn(w, r, x)
		txns, calls = append(txns, x), append(calls, w.commit(x.Request().Steps...))
		checks = append(checks, func(c *call) bool {
			if next := maps.Clone(rows); commit(next) {
				rows = next
				return c.err == nil
			}
			return doriserr.Is(c.err, doriserr.Deadlock)
		})
	}
	if w.twice, w.after = r.IntN(3) == 0, nil; len(calls) > 1 && r.IntN(5) == 0 {
		w.after = func(context.Context, Lease) error { return doriserr.New(doriserr.Unknown, "no answer") }
	}
	release()
	for i, c := range calls {
		if !c.done || w.after == nil && !checks[i](c) || w.after != nil && !doriserr.Is(c.err, doriserr.Unknown) {
			w.t.Errorf("request %d: %+v, %v", i, c.Counts, c.err)
		}
	}
	for _, x := range txns {
		x.Rewind(Mark{})
	}
	if got := w.contents("t"); !maps.Equal(got, rows) || w.commits > commits+2 || w.budget != 0 {
		w.t.Errorf("rows %v, want %v; %d commits; %d bytes are not given back", got, rows, w.commits-commits, w.budget)
	}
}
