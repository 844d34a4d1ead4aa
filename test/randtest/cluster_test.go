package randtest

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/query/exec"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// cluster is the system under test. No other file knows planner or executor.
type cluster struct {
	*store
	db        *duck.DB
	executors map[int64]*exec.Executor
	parts     sync.WaitGroup
}

func newCluster(t *testing.T, w *world, d dice) *cluster {
	dir := t.TempDir()
	db, err := duck.Open(duck.Options{Dirs: []string{dir}, TempDir: filepath.Join(dir, "spill"), Threads: pick(d, 1, 2), MaxConcurrent: 256})
	must(t, err)
	t.Cleanup(func() { db.Close() })
	c := &cluster{db: db, store: newStore(t, w, d, filepath.Join(dir, "storage")), executors: map[int64]*exec.Executor{}}
	for _, id := range c.backends {
		c.executors[id] = &exec.Executor{Self: id, Storage: replicas{c.engine, c.holders, id}, Peers: c, Duck: db}
	}
	return c
}

// plan plans a statement with pretended sizes, so that each way to join gets its turn.
func (c *cluster) plan(st *statement, strict bool) (*plan.Plan, error) {
	env := &translate.Env{Catalog: c, DB: database, Now: time.Unix(0, 0).UTC(), Fold: folder(c.t, c.db), Shortcuts: st.seed%3 != 0, Strict: strict}
	if st.seed%4 == 0 { // as in an upgrade from the last release
		env.FeatureLevel = func() uint32 { return meta.MinLevel }
	}
	tr, err := translate.Select(st.print(mySQL), env)
	if err != nil {
		return nil, err
	}
	return plan.Make(func(f func(*meta.State)) { f(c.state) }, &plan.Query{ID: "q", Statement: tr, Seed: st.seed >> 1, Rows: func(table int64) int64 {
		return pick[int64](newDice(st.seed, uint64(table)), 0, 1e2, 1e2, 1e2, 1e4, 1e4, 1e6, 1e6, 1e8, 1e9)
	}, Run: func(p *plan.Plan) (*block.Block, []*bepb.FragmentProfile, error) {
		rows, err := c.run(c.t.Context(), p)
		return rows, nil, err
	}})
}

func (c *cluster) run(ctx context.Context, p *plan.Plan) (b *block.Block, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer c.parts.Wait()
	defer cancel()
	err = c.executors[p.Coordinator.ID].Query(ctx, p.Request, func(chunk *bepb.QueryChunk) (err error) {
		if b == nil {
			b = block.New(value.Types(schema.FromPB(chunk.Columns)))
		} else if chunk.Block != nil {
			_, err = block.DecodeAppend(b, chunk.Block)
		}
		return err
	})
	return b, err
}

// query runs some statements with the checks of a write, which may fail them, but must not change their rows.
func (c *cluster) query(ctx context.Context, st *statement) ([]row, error) {
	rows, err := c.queryAs(ctx, st, st.seed%5 < 2)
	if err != nil && strings.Contains(err.Error(), "a value to store") {
		return c.queryAs(ctx, st, false)
	}
	return rows, err
}

func (c *cluster) queryAs(ctx context.Context, st *statement, strict bool) (rows []row, err error) {
	p, err := c.plan(st, strict)
	if err != nil {
		return nil, err
	}
	b, err := c.run(ctx, p)
	if err != nil {
		return nil, err
	}
	for i := range b.Rows() {
		r := make(row, b.NumCols())
		for n := range r {
			r[n] = blockCell(b, i, n)
		}
		rows = append(rows, r)
	}
	return rows, nil
}

func blockCell(b *block.Block, i, column int) cell {
	col := b.Col(column)
	if col.IsNull(i) {
		return exactCell(null)
	}
	switch typ, s := col.Type(), string(value.AppendText(nil, col.Type(), col.Raw(i))); {
	case typ.IsVar():
		return textCell(s)
	case typ.Kind == value.Float || typ.Kind == value.Double:
		return floatCell(s)
	default:
		return exactCell(s)
	}
}

// strategies says of each thing that a plan can do whether this one does it.
func (c *cluster) strategies(p *plan.Plan) map[string]bool {
	out := map[string]bool{}
	note := func(name string, does bool) { out[name] = out[name] || does }
	keys := filter(p.Request.Shared, func(s *bepb.SharedQuery) bool { return strings.HasPrefix(s.Name, "__k") })
	explained := strings.Join(p.Explain(nil), "\n")
	note("semi-join by keys", len(keys) > 0)
	note("runtime filter", strings.Contains(explained, "RUNTIME FILTER"))
	note("range join", strings.Contains(explained, "RANGE_JOIN"))
	note("shared subquery", len(p.Request.Shared) > len(keys))
	for _, t := range p.Request.Tables {
		first, tablets := &bepb.QueryRequest{}, len(t.Tablets)
		for _, part := range t.Parts {
			first = part.Query
			for _, in := range first.Tables {
				tablets += len(in.Tablets)
			}
		}
		table, leaf, own := c.state.Table(t.TableId), t.TableId == 0 && len(t.Parts) > 1, 0
		for _, in := range first.Tables {
			if len(in.Parts) == 0 && len(in.Tablets) > 0 {
				own++
			}
			note("broadcast join", leaf && len(in.Parts) > 0)
		}
		note("co-located join", leaf && own > 1)
		note("gathered join", table != nil && len(t.Parts) > 0 && len(p.Request.Tables) > 1)
		note("pushed filter", table != nil && strings.Contains(first.Sql, " WHERE "))
		note("pruned buckets", table != nil && tablets < table.Buckets)
		note("groups in leaves", leaf && strings.Contains(first.Sql, " GROUP BY "))
		note("top-N in leaves", leaf && strings.Contains(first.Sql, " LIMIT "))
		note("no root", p.Request.Sql == "")
	}
	return out
}

// Query implements exec.Peers.
func (c *cluster) Query(ctx context.Context, id int64, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
	s := &stream{chunks: make(chan *bepb.QueryChunk)}
	r = proto.CloneOf(r)
	c.parts.Go(func() {
		defer close(s.chunks)
		s.err = doriserr.ToStatus(c.executors[id].Query(ctx, r, func(chunk *bepb.QueryChunk) error {
			select {
			case s.chunks <- proto.CloneOf(chunk):
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}))
	})
	return s, nil
}

type stream struct {
	grpc.ClientStream
	chunks chan *bepb.QueryChunk
	err    error
}

// Header implements bepb.Backend_QueryClient.
func (s *stream) Header() (metadata.MD, error) { return nil, nil }

// Recv implements bepb.Backend_QueryClient.
func (s *stream) Recv() (*bepb.QueryChunk, error) {
	if c, ok := <-s.chunks; ok {
		return c, nil
	}
	return nil, cmp.Or(s.err, io.EOF)
}
