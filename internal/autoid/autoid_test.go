package autoid

import (
	"context"
	"math"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// world is a log with three frontends. Frontend term%3 leads.
type world struct {
	state       *meta.State
	index, term uint64
	table       *meta.Table
	counters    [3]Counters
}

// frontend learns of a term only when it leads, as if it were cut off.
type frontend struct {
	*world
	number uint64
}

func (f frontend) Term() uint64 { return f.term - (f.term-f.number)%3 }

func (f frontend) View(read func(*meta.State)) { read(f.state) }

func (f frontend) ReadIndex(context.Context, bool) (uint64, error) {
	if f.Term() != f.term {
		return 0, doriserr.New(doriserr.NotLeader, "deposed")
	}
	return f.index, nil
}

func (f frontend) Propose(ctx context.Context, c meta.Command) (meta.Result, error) {
	if _, err := f.ReadIndex(ctx, false); err != nil {
		return meta.Result{}, err
	}
	f.index++
	return f.state.Apply(f.index, c)
}

func newWorld(t *testing.T, kind value.Kind) *world {
	w := &world{state: meta.New(), term: 3}
	for i := range w.counters {
		w.counters[i].Node = frontend{w, uint64(i)}
	}
	do := func(c meta.Command) int64 {
		r, err := frontend{w, 0}.Propose(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		return r.ID
	}
	do(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1})
	do(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	do(&meta.CreateDatabase{Name: "d"})
	be := do(&meta.RegisterBackend{UUID: "b", Host: "b", HeartbeatPort: 1, FeatureLevel: meta.FeatureLevel})
	w.table = w.state.Table(do(&meta.CreateTable{DB: "d", Table: &meta.Table{
		Name: "t", Buckets: 1, Props: meta.Properties{ReplicationNum: 1}, AutoStart: 1,
		Columns:    []meta.Column{{Name: "id", Type: value.Type{Kind: kind}, AutoIncrement: true}},
		Partitions: []*meta.Partition{{Tablets: []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: be}}}}}},
	}}))
	return w
}

// fill numbers rows, of which 0 asks for an id, and returns their ids.
func (w *world) fill(f *Filler, ids ...int64) ([]int64, error) {
	b := block.New(w.table.Types())
	for _, id := range ids {
		b.Col(0).AppendInt64(id)
		b.EndRow()
	}
	_, err := f.Fill(context.Background(), w.table, b, true)
	for i := range ids {
		ids[i] = b.Col(0).Int64(i)
	}
	return ids, err
}

func TestAutomaticIDsExceedAllEarlierOnes(t *testing.T) {
	w, r := newWorld(t, value.BigInt), rand.New(rand.NewPCG(1, 1))
	var nodes [4]Filler
	for i := range nodes {
		nodes[i].Take = func(ctx context.Context, q *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
			return w.counters[r.IntN(3)].Take(ctx, q)
		}
	}
	highest, given := int64(0), 0
	for step := range 5000 {
		if r.IntN(100) == 0 {
			w.term++
			if r.IntN(2) == 0 { // after a restart
				w.counters[w.term%3].tables = nil
			}
		}
		explicit := max(1, highest-20+r.Int64N(40))
		ids, err := w.fill(&nodes[r.IntN(len(nodes))], [][]int64{{explicit}, {0, explicit, 0}}[r.IntN(2)]...)
		if doriserr.Is(err, doriserr.NotLeader) {
			continue
		}
		if highest = max(highest, explicit); err != nil || len(ids) > 1 && (ids[0] <= highest || ids[1] != explicit || ids[2] != ids[0]+1) {
			t.Fatalf("step %d: got %v, %v after id %d", step, ids, err, highest)
		}
		highest, given = max(highest, ids[len(ids)-1]), given+len(ids)-1
	}
	if given < 1000 || w.index > 100 {
		t.Errorf("%d ids took %d commands", given, w.index)
	}
}

func TestIDsEndWithTheirType(t *testing.T) {
	for kind, limit := range map[value.Kind]int64{value.TinyInt: math.MaxInt8, value.Int: math.MaxInt32, value.BigInt: math.MaxInt64} {
		w := newWorld(t, kind)
		f := &Filler{Take: w.counters[0].Take}
		if ids, err := w.fill(f, limit-1, 0); err != nil || ids[1] != limit {
			t.Errorf("the last id: got %v, %v", ids, err)
		}
		if ids, err := w.fill(f, 0); !doriserr.Is(err, doriserr.OutOfRange) {
			t.Errorf("beyond %d: got %v, %v", limit, ids, err)
		}
	}
}

func TestRestoredMetadataSkipIDs(t *testing.T) {
	w := newWorld(t, value.Int)
	w.state.StartEpoch("")
	if ids, err := w.fill(&Filler{Take: w.counters[0].Take}, 0); err != nil || ids[0] != 1<<29 {
		t.Errorf("got %v, %v", ids, err)
	}
}

// reelected loses leadership and wins it back whenever it checks that it leads.
type reelected struct{ frontend }

func (f reelected) ReadIndex(context.Context, bool) (uint64, error) {
	f.term += 3
	return f.index, nil
}

func TestNoIDsComeFromAnEarlierTerm(t *testing.T) {
	w := newWorld(t, value.Int)
	w.counters[0].Node = reelected{frontend{w, 0}}
	if ids, err := w.fill(&Filler{Take: w.counters[0].Take}, 0); !doriserr.Is(err, doriserr.NotLeader) {
		t.Errorf("got %v, %v", ids, err)
	}
}

func TestAnExplicitIDWaitsForTheAutomaticRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, value.BigInt)
		w.table.Columns[0].Key, w.table.Props.RefuseDuplicates = true, true
		f := &Filler{Take: func(ctx context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
			return w.counters[w.term%3].Take(ctx, r)
		}}
		automatic := func() int64 {
			ids, err := w.fill(f, 0)
			if err != nil {
				t.Fatal(err)
			}
			return ids[0]
		}
		expect := func(what string, id int64, wait time.Duration) {
			t.Helper()
			b, start := block.New(w.table.Types()), time.Now()
			b.Col(0).AppendInt64(id)
			b.EndRow()
			_, err := f.FillChecked(t.Context(), w.table, b, false)
			if waited := time.Since(start); waited != wait || (err != nil) != (wait == takeTimeout) {
				t.Errorf("%s waits %v: %v", what, waited, err)
			}
		}
		id := automatic()
		expect("another id", id+1, 0)
		expect("an id that was just given out", id, grace)
		if fence := w.state.Table(w.table.ID).AutoFence; fence != id {
			t.Errorf("the fence is at %d, want %d", fence, id)
		}
		expect("that id later", id, 0)
		unfenced := automatic()
		w.term++
		expect("that id under a new leader", id, 0)
		expect("an id that the old leader gave out last", unfenced, grace)

		id = automatic()
		_, err := frontend{w, w.term % 3}.Propose(t.Context(), &meta.BeginTxn{
			DBID: w.table.DBID, TableID: w.table.ID, TableEpoch: w.table.Epoch, SchemaVersion: w.table.SchemaVersion,
			Label: "long", Owner: txn.Owner{BackendID: w.state.Backends()[0].ID, BootEpoch: w.state.Backends()[0].BootEpoch}, TimeoutMs: 3_600_000, WallMs: time.Now().UnixMilli(),
		})
		if err != nil {
			t.Fatal(err)
		}
		expect("an id that a long load may have", id, takeTimeout)
		w.term++
		expect("that id under a new leader", id, takeTimeout)
	})
}
