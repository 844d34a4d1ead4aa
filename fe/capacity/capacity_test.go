package capacity

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/value"
)

const limit = 6 << 20

// world is a catalog with one backend and the databases a and b, behind a guard.
type world struct {
	*Guard
	t       *testing.T
	state   *meta.State
	backend int64
	limit   int64
	// user runs the commands. Without one, they stand for the partitions that loads add.
	user string
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, state: meta.New(), limit: limit, user: priv.Root}
	w.Guard = &Guard{
		View: func(f func(*meta.State)) { f(w.state) }, Limit: func(int64) int64 { return w.limit }, Memory: func() (int64, int64) { return 1, 1 },
	}
	w.accepts(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1}, &meta.RaiseFeatureLevel{Level: meta.FeatureLevel}, &meta.CreateDatabase{Name: "a"}, &meta.CreateDatabase{Name: "b"},
		&meta.RegisterBackend{UUID: "u", Host: "h", FeatureLevel: meta.FeatureLevel})
	w.backend = w.state.Backends()[0].ID
	return w
}

func (w *world) run(c meta.Command) error {
	done, err := w.Reserve(share.WithUser(w.t.Context(), w.user), c)
	if err != nil {
		return err
	}
	defer done()
	_, err = w.state.Apply(w.state.Index()+1, c)
	return err
}

func (w *world) accepts(commands ...meta.Command) {
	w.t.Helper()
	for _, c := range commands {
		if err := w.run(c); err != nil {
			w.t.Fatalf("%s: %v", meta.CommandName(c), err)
		}
	}
}

func (w *world) refuses(what string, c meta.Command) {
	w.t.Helper()
	if err := w.run(c); !doriserr.Is(err, doriserr.OverQuota) || !strings.Contains(err.Error(), "metadata_memory_limit") {
		w.t.Errorf("%s: %v", what, err)
	}
}

// days returns a partition for each day from first on.
func (w *world) days(first, n, buckets int) (parts []*meta.Partition) {
	for day := first; day < first+n; day++ {
		p := &meta.Partition{Name: fmt.Sprint("p", day)}
		p.Lower.Key, p.Upper.Key = fmt.Sprintf("%06d", day), fmt.Sprintf("%06d", day+1)
		for range buckets {
			p.Tablets = append(p.Tablets, &meta.Tablet{Replicas: []meta.Replica{{BackendID: w.backend}}})
		}
		parts = append(parts, p)
	}
	return parts
}

func (w *world) create(db, name string, days, buckets int) *meta.CreateTable {
	return &meta.CreateTable{DB: db, Table: &meta.Table{
		Name: name, Keys: meta.DuplicateKeys, Columns: []meta.Column{{Name: "d", Type: value.Type{Kind: value.Int}}}, Buckets: buckets, Props: meta.Properties{ReplicationNum: 1},
		Partitioning: meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}, Partitions: w.days(0, days, buckets),
	}}
}

func (w *world) table(db, name string) *meta.Table {
	return w.state.TableByName(w.state.DatabaseByName(db).ID, name)
}

// fill creates ever smaller tables in a database until the smallest is refused.
func (w *world) fill(db string) {
	for i, buckets := 0, 512; buckets > 0 && i < 1000; i++ {
		if err := w.run(w.create(db, fmt.Sprint("filler", i), 1, buckets)); err != nil {
			buckets /= 2
		}
	}
}

func TestEachKindOfGrowthIsRefused(t *testing.T) {
	w := newWorld(t)
	w.accepts(w.create("a", "t", 20, 100))
	table, long := w.table("a", "t"), strings.Repeat("x", 12<<20)
	altered := func(change func(*meta.Table)) *meta.Table {
		next := *table
		next.Columns = append([]meta.Column(nil), table.Columns...)
		change(&next)
		return &next
	}
	commented := altered(func(t *meta.Table) { t.Name, t.Comment = "u", long })
	for what, c := range map[string]meta.Command{
		"tablets":              w.create("a", "u", 100, 100),
		"in a statement":       &meta.Statement{Command: w.create("a", "u", 100, 100)},
		"future partitions":    w.create("a", "u", 0, 5000),
		"a comment":            &meta.CreateTable{DB: "a", Table: commented},
		"a default":            &meta.AlterTable{Table: altered(func(t *meta.Table) { t.Columns[0].Default = &meta.Default{Text: long} })},
		"more buckets":         &meta.AlterTable{Table: altered(func(t *meta.Table) { t.Buckets = 768 }), Distributed: true},
		"a property":           &meta.AlterTableProps{TableID: table.ID, Props: meta.Properties{ColocateWith: long}},
		"partitions":           &meta.AddPartitions{TableID: table.ID, Partitions: w.days(20, 100, 100)},
		"temporary partitions": &meta.AddTemporary{TableID: table.ID, Partitions: w.days(20, 100, 100)},
		"a view":               &meta.PutView{DB: "a", View: &meta.Table{Name: "v", View: &meta.View{Query: long}}},
		"a routine load":       &meta.PutRoutineLoad{Job: meta.RoutineLoad{TableID: table.ID, Source: map[string]string{"k": long}}},
		"a restore":            &meta.CommitRestore{Tables: []*meta.Table{commented}},
	} {
		w.refuses(what, c)
	}
	w.fill("a")
	w.refuses("an overwrite", &meta.StageOverwrite{TableID: table.ID, Partitions: []string{"p0", "p1", "p2"}})
}

func TestOneUserLeavesRoomForOthers(t *testing.T) {
	w := newWorld(t)
	w.accepts(w.create("b", "t", 3, 100))
	for i := range 40 {
		w.accepts(&meta.CreateDatabase{Name: fmt.Sprint("c", i)})
	}
	fillAll := func(user func(i int) string) {
		for i := range 40 {
			w.user = user(i)
			w.fill(fmt.Sprint("c", i))
		}
	}
	fillAll(func(int) string { return "ann" })
	w.fill("b")
	for i := 0; w.run(&meta.CreateDatabase{Name: fmt.Sprint("d", i)}) == nil; i++ {
		if i > 1000 {
			t.Fatal("databases take no room")
		}
	}
	withRows := func() int64 { return w.Usage().Used + sum(w.byDB).replicas*replicaBytes }
	if used := withRows(); used < limit || used > limit+limit/userReserve {
		t.Errorf("with rows, ann's tables would take %d bytes of %d", used, limit)
	}
	fillAll(func(int) string { return "" })
	w.accepts(&meta.AddPartitions{TableID: w.table("b", "t").ID, Partitions: w.days(30, 1, 100)})
	w.user = "bob"
	for range 10 { // a dropped table gives its room back
		w.accepts(w.create("a", "small", 1, 10), &meta.DropTable{DB: "a", Name: "small", Force: true})
	}
	fillAll(func(i int) string { return fmt.Sprint("user", i) })
	if used := withRows(); used > limit+limit/wholeReserve {
		t.Errorf("with rows, the tables of many users would take %d bytes of %d", used, limit)
	}
}

// A node of 512 MB holds these empty replicas, but could not hold them with rows.
func TestOnlyAnAdministratorGetsReplicasThatCannotBeFilled(t *testing.T) {
	w := newWorld(t)
	w.limit = 512 << 20 * 40 / 100
	w.user = "ann"
	w.refuses("an ordinary user", w.create("a", "t", 130, 768))
	w.user = priv.Root
	w.accepts(w.create("a", "t", 130, 768))
	if u := w.Usage(); u.Used > u.Limit/2 || u.Filled < u.Limit {
		t.Errorf("%+v", u)
	}
}

func TestAboveTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepts(w.create("a", "t", 10, 100))
		w.limit = 1
		table := w.table("a", "t")
		for day := 10; day < 16; day += 2 {
			w.accepts(&meta.AddPartitions{TableID: table.ID, Partitions: w.days(day, 1, 100)}, &meta.AddPartitions{TableID: table.ID, Partitions: w.days(day+1, 1, 100)})
			w.refuses("a third partition in a day", &meta.AddPartitions{TableID: table.ID, Partitions: w.days(day+2, 1, 100)})
			time.Sleep(24 * time.Hour)
		}
		again, props := w.create("a", "t", 10, 100), table.Props
		again.IfNotExists, props.Dynamic.TTL = true, "30d"
		w.accepts(again, &meta.CreateDatabase{Name: "a", IfNotExists: true}, &meta.AlterTableProps{TableID: table.ID, Props: props, ExpectModIndex: w.table("a", "t").ModIndex},
			&meta.TruncateTable{TableID: table.ID}, &meta.DropTable{DB: "a", Name: "t"})
	})
}

func TestTheRecycleBinAndProposalsCount(t *testing.T) {
	w := newWorld(t)
	large := w.create("a", "t", 48, 100)
	done, err := w.Reserve(share.WithUser(t.Context(), w.user), large)
	if err != nil {
		t.Fatal(err)
	}
	w.refuses("beside a proposal", w.create("b", "t", 48, 100))
	done()
	w.accepts(large, &meta.DropTable{DB: "a", Name: "t"})
	w.refuses("beside the recycle bin", large)
	w.accepts(&meta.RecoverTable{DB: "a", Name: "t"}, &meta.DropTable{DB: "a", Name: "t", Force: true}, large)
}
