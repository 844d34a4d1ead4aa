package change

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/value"
)

// world is a Store in memory with tables t and u, and a Batcher over it.
type world struct {
	t       *testing.T
	env     Env
	tables  translate.Tables
	batcher *Batcher
	budget  int

	// before and after, if set, run around the computation of a lease and may fail it.
	before, after func(context.Context, Lease) error
	// twice throws the first computation away.
	twice bool

	mu      sync.Mutex
	rows    map[int64]map[string]row
	commits int
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newWorld(t *testing.T, columns string) *world {
	w := &world{t: t, env: Env{SQL: translatetest.Env(nil)}, tables: translate.Tables{}, rows: map[int64]map[string]row{}}
	for id, name := range []string{"t", "u"} {
		create := must(ddl.Parse(fmt.Sprintf("CREATE TABLE %s (k INT, %s) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1", name, columns)))
		def := must(create.(*ddl.CreateTable).Build(ddl.BuildOptions{}))
		def.Columns = append(def.Visible(), meta.Column{
			Name: meta.DeleteSignColumn, Type: value.Type{Kind: value.TinyInt}, Default: &meta.Default{Kind: meta.DefaultLiteral, Text: "0"},
		})
		for i := range def.Columns {
			def.Columns[i].UniqueID = int32(i)
		}
		def.ID, w.tables[name], w.rows[int64(id)] = int64(id), def, map[string]row{}
	}
	w.batcher = NewBatcher(w)
	t.Cleanup(w.batcher.Close)
	return w
}

func (w *world) Take(n int) error { w.budget += n; return nil }
func (w *world) Give(n int)       { w.budget -= n }

func (w *world) Rows(_ context.Context, def *meta.Table, keys *block.Block) (*block.Block, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	t, out := newTable(def), block.New(def.Types())
	for _, id := range slices.Backward(t.newKeys().addAll(keys).ids) {
		if r := t.live(w.rows[t.ID][id]); r.exists() {
			r.appendTo(out)
		}
	}
	return out, nil
}

func (w *world) UnderLease(ctx context.Context, lease Lease, compute func(context.Context, func(*meta.Table, *block.Block)) error) (_ *bepb.LoadReply, err error) {
	if w.before != nil {
		err = w.before(ctx, lease)
	}
	if err == nil && w.twice {
		err = compute(ctx, func(*meta.Table, *block.Block) {})
	}
	wrote := map[*meta.Table][]row{}
	if err == nil {
		err = compute(ctx, func(t *meta.Table, b *block.Block) {
			if !slices.Contains(slices.Concat(lease.Read, lease.Blind), t) {
				w.t.Errorf("the lease lacks table %s", t.Name)
			}
			for i := range b.Rows() {
				wrote[t] = append(wrote[t], row{b, i})
			}
		})
	}
	if err == nil && w.after != nil {
		err = w.after(ctx, lease)
	}
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for t, rows := range wrote {
		for _, r := range rows {
			w.rows[t.ID][newTable(t).keyOf(r)] = r
		}
	}
	w.commits++
	return &bepb.LoadReply{}, nil
}

func (w *world) values(table, text string) *block.Block {
	t := w.tables[table]
	b := block.New(t.Types())
	must(new(insert.Decoder).Decode([]byte(text), 0, nil, must(insert.NewTarget(t, nil, time.Time{}, time.UTC, true)), b))
	return b
}

func (w *world) insert(table, values string, on OnDuplicate, assignments ...string) *Step {
	var set []syntax.Assignment
	if assignments != nil {
		set = must(ParseUpsert(&token.Lexer{Src: []byte("ON DUPLICATE KEY UPDATE " + strings.Join(assignments, ", "))}, table, nil))
	}
	return must(NewInsert(w.env, "d", w.tables[table], w.values(table, values), on, set))
}

func (w *world) update(format string, args ...any) *Update {
	stmt := must(Parse(fmt.Sprintf(format, args...), "d", false))
	return must(NewUpdate(w.env, w.tables[stmt.Target.Name], stmt))
}

// contents maps k to the second column.
func (w *world) contents(table string) map[int]int {
	w.mu.Lock()
	defer w.mu.Unlock()
	t, out := newTable(w.tables[table]), map[int]int{}
	for _, r := range w.rows[t.ID] {
		if t.live(r).exists() {
			out[int(r.b.Col(0).Int64(r.i))] = int(r.b.Col(1).Int64(r.i))
		}
	}
	return out
}

func (w *world) want(t, u string) {
	w.t.Helper()
	synctest.Wait()
	if got := strings.ReplaceAll(fmt.Sprint(w.contents("t"), w.contents("u")), "map", ""); got != t+" "+u {
		w.t.Errorf("the tables are %s, want %s %s", got, t, u)
	}
}

// call is a Commit in the background.
type call struct {
	Counts
	err    error
	done   bool
	cancel context.CancelFunc
}

// commit returns when the request is done or waits.
func (w *world) commit(steps ...*Step) *call {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	c := &call{cancel: cancel}
	go func() {
		c.Counts, _, c.err = w.batcher.Commit(ctx, Request{Steps: steps})
		c.done = true
	}()
	synctest.Wait()
	return c
}

// occupy makes the requests for a table queue up until release.
func (w *world) occupy(table string) (release func()) {
	gate := make(chan struct{})
	w.before = func(context.Context, Lease) error { <-gate; return nil }
	w.commit(w.update("DELETE FROM %s WHERE k = -1", table).ByKey())
	w.before = nil
	return func() {
		close(gate)
		synctest.Wait()
	}
}
