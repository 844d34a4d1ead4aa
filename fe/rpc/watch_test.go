package rpc

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"dorisgo/be/catalog"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// events is the server's side of a stream whose events go to a channel.
type events struct {
	grpc.ServerStream
	ctx context.Context
	ch  chan *fepb.CatalogEvent
}

func (e *events) Context() context.Context { return e.ctx }

func (e *events) Send(ev *fepb.CatalogEvent) error {
	b, err := proto.Marshal(ev)
	if err != nil {
		return err
	}
	out := &fepb.CatalogEvent{}
	if err := proto.Unmarshal(b, out); err != nil {
		return err
	}
	select {
	case e.ch <- out:
		return nil
	case <-e.ctx.Done():
		return e.ctx.Err()
	}
}

// watch opens a stream; ended gives its error.
func watch(ctx context.Context, s *Server) (ch chan *fepb.CatalogEvent, ended chan error) {
	ch, ended = make(chan *fepb.CatalogEvent), make(chan error, 1)
	go func() {
		ended <- s.WatchCatalog(&fepb.WatchCatalogRequest{TakesChanges: true}, &events{ctx: ctx, ch: ch})
	}()
	return ch, ended
}

// TestCatalogCopy applies commands at random and compares a BE's copy with the
// state after each.
func TestCatalogCopy(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 1))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		n := newNode(t)
		be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
		ch, ended := watch(ctx, newServer(n))
		copied := catalog.New()
		if err := copied.Apply(<-ch); err != nil {
			t.Fatal(err)
		}
		name := func(prefix string, n int) string { return fmt.Sprint(prefix, rng.IntN(n)) }
		for range 500 {
			var c meta.Command
			switch rng.IntN(12) {
			case 0:
				c = &meta.CreateDatabase{Name: name("d", 3)}
			case 1:
				c = &meta.DropDatabase{Name: name("d", 3), Force: rng.IntN(2) == 0}
			case 2, 3, 4:
				c = &meta.CreateTable{DB: name("d", 3), Table: table(name("t", 4), be)}
			case 5:
				c = &meta.DropTable{DB: name("d", 3), Name: name("t", 4), Force: rng.IntN(2) == 0}
			case 6:
				c = &meta.RecoverTable{DB: name("d", 3), Name: name("t", 4)}
			case 7:
				if tb := n.tableByName(name("d", 3), name("t", 4)); tb != nil {
					c = &meta.AlterTableProps{TableID: tb.ID, Props: meta.Properties{ReplicationNum: 1, GroupCommitIntervalMs: int32(rng.IntN(100))}}
				}
			case 8:
				if tb := n.tableByName(name("d", 3), name("t", 4)); tb != nil {
					c = &meta.TruncateTable{TableID: tb.ID}
				}
			case 9:
				c = &meta.SetGlobalVar{Name: name("v", 3), Value: name("x", 9)}
			case 10:
				c = &meta.CreateUser{User: meta.User{Name: name("u", 3)}}
			case 11:
				c = &meta.DropUser{Name: name("u", 3)}
			}
			if c == nil {
				continue
			}
			var before, after uint64
			n.View(func(s *meta.State) { before = s.CatalogIndex() })
			_, err := n.Propose(ctx, c)
			n.View(func(s *meta.State) { after = s.CatalogIndex() })
			if after != before {
				ev := <-ch
				if ev.Snapshot {
					t.Fatal("a change came as a snapshot")
				}
				if err := copied.Apply(ev); err != nil {
					t.Fatal(err)
				}
			}
			if diff := compare(n, copied); diff != "" {
				t.Fatalf("after %s (%v): %s", meta.CommandName(c), err, diff)
			}
		}
		cancel()
		if err := <-ended; err == nil {
			t.Error("the stream ended without an error")
		}
	})
}

// compare tells where a copy differs from the state.
func compare(n *node, c *catalog.Catalog) (diff string) {
	n.View(func(s *meta.State) {
		var ids []int64
		for _, tb := range s.Tables(0) {
			ids = append(ids, tb.ID)
			byID, _ := c.TableByID(tb.ID)
			byName, _ := c.Table(tb.DBID, tb.Name)
			if !reflect.DeepEqual(byID, tb) || byName != byID {
				diff = fmt.Sprintf("table %d (%s): %+v, by name %+v, want %+v", tb.ID, tb.Name, byID, byName, tb)
			}
		}
		slices.Sort(ids)
		var got []int64
		for _, table := range c.Tables() {
			got = append(got, table.ID)
		}
		if !slices.Equal(got, ids) {
			diff = fmt.Sprintf("tables %v, want %v", got, ids)
		}
		for i := range 3 {
			want := s.DatabaseByName(fmt.Sprint("d", i))
			if got, ok := c.Database(fmt.Sprint("d", i)); ok != (want != nil) || ok && *got != *want {
				diff = fmt.Sprintf("database d%d: %+v, want %+v", i, got, want)
			}
			user := s.User(fmt.Sprint("u", i))
			if got := c.User(fmt.Sprint("u", i)); !reflect.DeepEqual(got, user) {
				diff = fmt.Sprintf("user u%d: %+v, want %+v", i, got, user)
			}
		}
		for k, v := range s.GlobalVars() {
			if got, _ := c.Global(k); got != v {
				diff = fmt.Sprintf("variable %s is %q, want %q", k, got, v)
			}
		}
		if index, _ := c.Index(); index < s.CatalogIndex() {
			diff = fmt.Sprintf("index %d, and the catalog changed at %d", index, s.CatalogIndex())
		}
	})
	return diff
}

// TestWatchSendsChangesOnly: transactions and clock ticks are no news, and a
// change carries what it changed and nothing else.
func TestWatchSendsChangesOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		n := newNode(t)
		be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
		n.do(&meta.CreateDatabase{Name: "d"})
		for i := range 3 {
			n.do(&meta.CreateTable{DB: "d", Table: table(fmt.Sprint("t", i), be)})
		}
		ch, _ := watch(ctx, newServer(n))
		first := <-ch
		if !first.Snapshot || len(first.Tables) != 3 || len(first.Databases) != 1 || len(first.Backends) != 1 || len(first.Users) != 2 {
			t.Errorf("the first event: %v", first)
		}
		tb := n.tableByName("d", "t1")
		n.do(&meta.BeginTxn{DBID: tb.DBID, TableID: tb.ID, TableEpoch: tb.Epoch, SchemaVersion: 1, Label: "l", TimeoutMs: 1000})
		n.do(&meta.Tick{DeltaMs: 1, Term: 1})
		synctest.Wait()
		select {
		case ev := <-ch:
			t.Errorf("a transaction was news: %v", ev)
		default:
		}
		n.do(&meta.SetGlobalVar{Name: "a", Value: "1"})
		ev := <-ch
		if len(ev.Tables)+len(ev.Databases)+len(ev.Backends)+len(ev.Users) > 0 || !maps.Equal(ev.Globals, map[string]string{"a": "1"}) {
			t.Errorf("after SET GLOBAL: %v", ev)
		}
		n.do(&meta.DropTable{DB: "d", Name: "t1"})
		if ev := <-ch; !slices.Equal(ev.DroppedTables, []int64{tb.ID}) || len(ev.Tables) > 0 || len(ev.Globals) > 0 {
			t.Errorf("after DROP TABLE: %v", ev)
		}
	})
}

// TestAFrontendWithoutALeaderEndsStreams: it may be cut off or deposed, and a BE's copy of
// the catalog would stay with it.
func TestAFrontendWithoutALeaderEndsStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.setLeads(false) // followers serve as well
		ch, ended := watch(t.Context(), newServer(n))
		for range 60 { // a second each
			<-ch
		}
		n.setCut(true)
		start := time.Now()
		if err := doriserr.FromStatus(<-ended); !doriserr.Is(err, doriserr.NotLeader) || time.Since(start) > 2*time.Second {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
	})
}

func TestAnUnfitFrontendEndsStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(newNode(t))
		s.cfg.Unfit = func() error { return doriserr.New(doriserr.Stopping, "its log is stuck") }
		ch, ended := watch(t.Context(), s)
		<-ch
		if err := doriserr.FromStatus(<-ended); !doriserr.Is(err, doriserr.NotLeader) {
			t.Errorf("the stream ends with %v", err)
		}
	})
}

// TestTheCopyContinuesElsewhere: a BE that comes from another frontend gets what has changed
// since, and a snapshot only if that is not known any more.
func TestTheCopyContinuesElsewhere(t *testing.T) {
	n := newNode(t)
	first, second := feed{}, feed{}
	if err := first.keep(func(f func(*meta.State)) { f(meta.New()) }); err != nil { // before the cluster began
		t.Fatal(err)
	}
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	n.do(&meta.CreateDatabase{Name: "d0"})
	for i := range 4 {
		n.do(&meta.CreateTable{DB: "d0", Table: table(fmt.Sprint("t", i), be)})
	}
	index := n.AppliedIndex()
	apply := func(f *feed, c *catalog.Catalog, from uint64) *fepb.CatalogEvent {
		t.Helper()
		ev, err := f.since(from, sentTables{}, n.View)
		if err == nil && ev != nil {
			err = c.Apply(ev)
		}
		if err != nil {
			t.Fatal(err)
		}
		if diff := compare(n, c); diff != "" {
			t.Error(diff)
		}
		return ev
	}
	c := catalog.New()
	if ev := apply(&first, c, 0); !ev.Snapshot || len(ev.Tables) != 4 {
		t.Errorf("the first event: %v", ev)
	}
	if ev := apply(&second, c, index); ev != nil {
		t.Errorf("nothing has changed, and the second frontend sends %v", ev)
	}
	n.do(&meta.DropTable{DB: "d0", Name: "t1"})
	n.do(&meta.CreateTable{DB: "d0", Table: table("t9", be)})
	if ev := apply(&second, c, index); ev.Snapshot || len(ev.Tables) != 1 || len(ev.DroppedTables) != 1 || len(ev.Users)+len(ev.Databases) > 0 {
		t.Errorf("after two changes: %v", ev)
	}
	fresh := feed{} // of a frontend that has just started
	if ev := apply(&fresh, c, index); !ev.Snapshot {
		t.Errorf("a frontend that cannot know what changed sends %v", ev)
	}
	// The state of a frontend that installs a snapshot of the log has other objects.
	for _, o := range second.objects {
		if t, isTable := o.from.(*meta.Table); isTable {
			o.from = new(*t)
		} else if o.from != nil {
			o.from = o
		}
	}
	at := n.AppliedIndex()
	n.do(&meta.SetGlobalVar{Name: "v0", Value: "1"})
	if ev := apply(&second, c, at); ev.Snapshot || len(ev.Tables)+len(ev.Users) > 0 || len(ev.Globals) != 1 {
		t.Errorf("after a snapshot of the log: %v", ev)
	}
	for i := range maxDropped + 1 {
		second.objects[objectKey{kind: aTable, id: int64(1e9 + i)}] = &object{index: 1}
	}
	n.do(&meta.SetGlobalVar{Name: "v0", Value: "2"})
	if ev := apply(&second, c, at); !ev.Snapshot || len(second.objects) > 20 {
		t.Errorf("%d objects are remembered after too many drops; %v", len(second.objects), ev)
	}
}

func TestANewPartitionTravelsAlone(t *testing.T) {
	sent := sentTables{}
	n, f, c := newNode(t), &feed{}, catalog.New()
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	n.do(&meta.CreateDatabase{Name: "d0"})
	days := table("t0", be)
	day := func(i int) *meta.Partition {
		p := *days.Partitions[0]
		p.Name, p.Lower.Key, p.Upper.Key = fmt.Sprint("p", i), fmt.Sprintf("%05d", i), fmt.Sprintf("%05d", i+1)
		return &p
	}
	days.Partitioning, days.Partitions = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}, []*meta.Partition{day(0)}
	for i := range 500 {
		days.Partitions = append(days.Partitions, day(2+i))
	}
	id := n.do(&meta.CreateTable{DB: "d0", Table: days}).ID
	for i, command := range []meta.Command{
		&meta.SetGlobalVar{Name: "v0", Value: "1"},
		&meta.AddPartitions{TableID: id, Partitions: []*meta.Partition{day(1)}},
		&meta.DropPartitions{TableID: id, Names: []string{"p7"}},
		&meta.DropPartitions{TableID: id, Names: []string{"p9"}, Force: true},
	} {
		n.do(command)
		at, _ := c.Index()
		ev, err := f.since(at, sent, n.View)
		if err := cmp.Or(err, c.Apply(ev)); err != nil {
			t.Fatal(err)
		}
		if diff, small := compare(n, c), proto.Size(ev) < 1000; diff != "" || small != (i > 0) {
			t.Errorf("%s takes %d bytes: %s", meta.CommandName(command), proto.Size(ev), diff)
		}
	}
}
