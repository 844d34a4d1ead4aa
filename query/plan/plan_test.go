package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// room is a state with BEs 10001, 10002, … and database d.
type room struct {
	*testing.T
	st    *meta.State
	index uint64
	bes   []int64
}

func newRoom(t *testing.T, backends int) *room {
	r := &room{T: t, st: meta.New()}
	r.do(&meta.InitCluster{ClusterID: "c"})
	for i := range backends {
		r.bes = append(r.bes, r.do(&meta.RegisterBackend{UUID: fmt.Sprint(i), Host: fmt.Sprint("be", i), RPCPort: 9060}).ID)
	}
	r.do(&meta.CreateDatabase{Name: "d"})
	return r
}

func (r *room) view(f func(*meta.State)) { f(r.st) }

func (r *room) do(c meta.Command) meta.Result {
	r.Helper()
	r.index++
	res, err := r.st.Apply(r.index, c)
	if err != nil {
		r.Fatalf("%s: %v", meta.CommandName(c), err)
	}
	return res
}

// create makes a table whose tablet i is on the BEs with the given numbers.
func (r *room) create(name string, tablets ...[]int) *meta.Table {
	return r.createWith(name, func(*meta.Table) {}, tablets...)
}

func (r *room) createWith(name string, change func(*meta.Table), tablets ...[]int) *meta.Table {
	t := &meta.Table{
		Name: name, Keys: meta.DuplicateKeys, DistCols: []int{0}, Buckets: len(tablets), HashVersion: 1, SchemaVersion: 1, NextColumnID: 2,
		Columns: []meta.Column{
			{UniqueID: 0, Name: "k", Type: value.Type{Kind: value.Int}, Key: true},
			{UniqueID: 1, Name: "v", Type: value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}, Nullable: true, Initial: new("1.5")},
		},
		Props: meta.Properties{ReplicationNum: int32(len(tablets[0]))}, Partitions: []*meta.Partition{{Name: name}},
	}
	for i, on := range tablets {
		tablet := &meta.Tablet{Bucket: i}
		for _, be := range on {
			tablet.Replicas = append(tablet.Replicas, meta.Replica{BackendID: r.bes[be]})
		}
		t.Partitions[0].Tablets = append(t.Partitions[0].Tablets, tablet)
	}
	change(t)
	r.do(&meta.CreateTable{DB: "d", Table: t})
	return r.table(name)
}

func (r *room) table(name string) *meta.Table {
	return r.st.TableByName(r.st.DatabaseByName("d").ID, name)
}

// load commits a row in a tablet that the BEs with the given numbers have, and
// publishes it on them.
func (r *room) load(t *meta.Table, tablet int, on ...int) {
	r.Helper()
	tx := r.do(&meta.BeginTxn{DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: 1, Label: fmt.Sprint("l", r.index), TimeoutMs: 1000}).ID
	var bes []int64
	for _, n := range on {
		bes = append(bes, r.bes[n])
	}
	r.do(&meta.CommitTxn{TxnID: tx, Partitions: []txn.PartitionCommit{{PartitionID: t.Partitions[0].ID, Tablets: []txn.TabletCommit{
		{TabletID: t.Partitions[0].Tablets[tablet].ID, RowsetID: [16]byte{byte(tx)}, Rows: 1, Backends: bes},
	}}}})
	if s := r.do(&meta.PublishDone{TxnID: tx, BackendIDs: bes}).Txn.State; s != txn.Visible {
		r.Fatalf("the load is %s", s)
	}
}

// Table implements translate.Catalog.
func (r *room) Table(_, name string) (*meta.Table, bool) { return r.table(name), true }

func (r *room) statement(sql string) *translate.Translated {
	r.Helper()
	tr, err := translate.Select(sql, &translate.Env{Catalog: r, DB: "d"})
	if err != nil {
		r.Fatalf("%s: %v", sql, err)
	}
	return tr
}

// plan makes a plan of a statement that reads tables as they are.
func (r *room) plan(tables ...string) (*Plan, error) {
	return Make(r.view, &Query{ID: "q", Statement: r.statement(reads(tables...))})
}

func reads(tables ...string) string {
	if tables == nil {
		return "SELECT 1"
	}
	sql := "SELECT 1 FROM " + tables[0] + " t0"
	for i, t := range tables[1:] {
		sql += fmt.Sprintf(" FULL JOIN %s t%d ON t%[2]d.v > t0.v", t, i+1)
	}
	return sql
}

// scans are the tablets that a plan reads, by their ids.
func scans(r *bepb.QueryRequest, out map[int64]*bepb.ScanTablet) map[int64]*bepb.ScanTablet {
	for _, t := range r.Tables {
		for _, tablet := range t.Tablets {
			out[tablet.TabletId] = tablet
		}
		for _, p := range t.Parts {
			scans(p.Query, out)
		}
	}
	return out
}

// on are the numbers of the BEs that the tablets of a table are read on.
func (r *room) on(p *Plan, t *meta.Table) (out []int) {
	if p == nil {
		return nil
	}
	all := scans(p.Request, map[int64]*bepb.ScanTablet{})
	for _, tablet := range t.Partitions[0].Tablets {
		out = append(out, slices.Index(r.bes, all[tablet.ID].GetBackendId()))
	}
	return out
}

func TestPlanTakesVisibleVersions(t *testing.T) {
	r := newRoom(t, 1)
	a, b := r.create("a", []int{0}, []int{0}), r.create("b", []int{0})
	for i := range 3 {
		r.load(a, i%2, 0)
	}
	r.load(b, 0, 0)
	// What is committed and not visible is not read.
	tx := r.do(&meta.BeginTxn{DBID: b.DBID, TableID: b.ID, TableEpoch: b.Epoch, SchemaVersion: 1, Label: "late", TimeoutMs: 1000}).ID
	r.do(&meta.CommitTxn{TxnID: tx, Partitions: []txn.PartitionCommit{{PartitionID: b.Partitions[0].ID, Tablets: []txn.TabletCommit{
		{TabletID: b.Partitions[0].Tablets[0].ID, RowsetID: [16]byte{9}, Rows: 1, Backends: r.bes},
	}}}})
	p, err := Make(r.view, &Query{ID: "q", Statement: r.statement("SELECT x.k, y.* FROM a x, b y, a z")})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []struct {
		table   *meta.Table
		version int64
	}{{a, 4}, {b, 2}, {a, 4}} {
		in := p.Request.Tables[i]
		if in.Name != fmt.Sprint("__t", i) || in.TableId != want.table.ID || len(in.Tablets) != len(want.table.Partitions[0].Tablets) || in.Parts != nil {
			t.Errorf("table %d: %v", i, in)
		}
		for j, tablet := range in.Tablets {
			if tablet.Version != want.version || tablet.PartitionId != want.table.Partitions[0].ID || tablet.TabletId != want.table.Partitions[0].Tablets[j].ID || tablet.BackendId != r.bes[0] {
				t.Errorf("table %d, tablet %d: %v, want version %d", i, j, tablet, want.version)
			}
		}
	}
	cols := p.Request.Tables[1].Columns
	if len(cols) != 2 || cols[1].Name != "v" || cols[1].UniqueId != 1 || cols[1].GetDefaultValue() != "1.5" || cols[1].Scale != 2 || !cols[1].Nullable || cols[0].Name != "k" || !cols[0].Key || cols[0].DefaultValue != nil {
		t.Errorf("columns %v", cols)
	}
	if p.Request.QueryId != "q" || !strings.HasPrefix(p.Request.Sql, "SELECT ") || p.Coordinator.ID != r.bes[0] {
		t.Errorf("plan %+v", p)
	}
}

// TestPlanAvoidsDeadAndStuck chooses replicas.
func TestPlanAvoidsDeadAndStuck(t *testing.T) {
	r := newRoom(t, 3)
	tb := r.create("t", []int{0, 1, 2}, []int{1, 2, 0}, []int{2, 0, 1})
	r.load(tb, 0, 0, 1, 2)
	want := func(on ...int) {
		t.Helper()
		p, err := r.plan("t")
		if err != nil || !slices.Equal(r.on(p, tb), on) {
			t.Errorf("%v, %v, want BEs %v", r.on(p, tb), err, on)
		}
	}
	want(0, 0, 0)
	// BE 1 misses a row of tablet 0: its other tablets are as good as before.
	r.load(tb, 0, 0, 2)
	want(0, 0, 0)
	r.do(&meta.SetBackendAlive{ID: r.bes[0], BootEpoch: 1})
	want(2, 2, 2)
	r.do(&meta.SetBackendAlive{ID: r.bes[0], BootEpoch: 1, Alive: true})
	r.do(&meta.SetBackendAlive{ID: r.bes[2], BootEpoch: 1})
	want(0, 0, 0)
	r.do(&meta.SetBackendAlive{ID: r.bes[0], BootEpoch: 1})
	_, err := r.plan("t")
	tablet := tb.Partitions[0].Tablets[0].ID
	if !doriserr.Is(err, doriserr.NoBackend) {
		t.Fatalf("error %v", err)
	}
	for _, part := range []string{
		fmt.Sprintf("tablet %d of table t", tablet), fmt.Sprintf("backend %d (be0) is not alive", r.bes[0]), fmt.Sprintf("backend %d (be1) lacks versions after 2 of 3", r.bes[1]),
	} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error %q does not say %q", err, part)
		}
	}
	r.do(&meta.SetBackendAlive{ID: r.bes[2], BootEpoch: 1, Alive: true})
	want(2, 2, 2)
	r.do(&meta.DropBackend{ID: r.bes[2], Force: true})
	if _, err := r.plan("t"); err == nil || !strings.Contains(err.Error(), "is unknown") {
		t.Errorf("error %v", err)
	}
}

// TestSpread: tablets spread over the backends that have them, and another seed chooses
// others. A backend that can read all does.
func TestSpread(t *testing.T) {
	r := newRoom(t, 4)
	tb := r.create("t", []int{0, 1, 2}, []int{1, 2, 3}, []int{1, 2, 3}, []int{0, 2, 3}, []int{0, 1, 3})
	seen := map[string]int{}
	for seed := range uint64(12) {
		p, err := Make(r.view, &Query{Statement: r.statement("SELECT count(*) FROM t"), Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		on, most := r.on(p, tb), 0
		seen[fmt.Sprint(on)]++
		for i := range r.bes {
			n := 0
			for _, id := range on {
				if id == i {
					n++
				}
			}
			most = max(most, n)
		}
		if most != 2 {
			t.Errorf("seed %d: five tablets are read on %v", seed, on)
		}
		for _, tablet := range scans(p.Request, map[int64]*bepb.ScanTablet{}) {
			if !tablet.Alternatives {
				t.Errorf("tablet %d has no alternatives", tablet.TabletId)
			}
		}
	}
	if len(seen) < 3 {
		t.Errorf("12 seeds gave %v", seen)
	}
	near := r.create("near", []int{1, 0}, []int{1, 2}, []int{3, 1})
	if p, err := r.plan("near"); err != nil || !slices.Equal(r.on(p, near), []int{1, 1, 1}) || p.Request.Tables[0].Parts != nil {
		t.Errorf("%v, %v", r.on(p, near), err)
	}
}

// TestAvoid: what failed is not used again, for that tablet or at all.
func TestAvoid(t *testing.T) {
	r := newRoom(t, 3)
	tb := r.create("t", []int{0, 1, 2}, []int{0, 1, 2})
	var avoid Avoid
	plan := func() string {
		p, err := Make(r.view, &Query{Statement: r.statement(reads("t")), Avoid: avoid})
		if err != nil {
			return err.Error()
		}
		alternatives, all := "", scans(p.Request, map[int64]*bepb.ScanTablet{})
		for _, tb := range tb.Partitions[0].Tablets {
			tablet := all[tb.ID]
			alternatives += map[bool]string{true: "+", false: "-"}[tablet.Alternatives]
		}
		return fmt.Sprint(slices.Index(r.bes, p.Coordinator.ID), r.on(p, tb), alternatives)
	}
	tablets := tb.Partitions[0].Tablets
	for _, step := range []struct {
		avoid func()
		want  string
	}{
		{func() {}, "0 [0 0]++"},
		{func() { avoid = append(avoid, doriserr.Place{BackendID: r.bes[0], TabletID: tablets[0].ID}) }, "1 [1 1]++"},
		{func() { avoid = append(avoid, doriserr.Place{BackendID: r.bes[1], TabletID: tablets[1].ID}) }, "2 [2 2]++"},
		{func() { avoid = append(avoid, doriserr.Place{BackendID: r.bes[2]}) }, "0 [1 0]--"},
		{func() { avoid = append(avoid, doriserr.Place{BackendID: r.bes[0]}) }, fmt.Sprintf("tablet %d of table t has no replica that can be read: backend %d (be0) failed, backend %d (be1) failed, backend %d (be2) failed",
			tablets[1].ID, r.bes[0], r.bes[1], r.bes[2])},
	} {
		step.avoid()
		if got := plan(); got != step.want {
			t.Errorf("%s, want %s", got, step.want)
		}
	}
	if _, err := Make(r.view, &Query{Statement: r.statement("SELECT 1"), Avoid: avoid}); err != nil {
		t.Errorf("a statement without tables: %v", err)
	}
	avoid = append(avoid, doriserr.Place{BackendID: r.bes[1]})
	if _, err := Make(r.view, &Query{Statement: r.statement("SELECT 1"), Avoid: avoid}); !doriserr.Is(err, doriserr.NoBackend) {
		t.Errorf("all backends are avoided: %v", err)
	}
}

// TestSuspects: they are used where nothing else is left, and the worst ones last.
func TestSuspects(t *testing.T) {
	r := newRoom(t, 3)
	r.create("t", []int{0, 1}, []int{0, 2}, []int{0, 1})
	r.create("only", []int{0})
	for _, tc := range []struct {
		table    string
		suspects router.Suspects
		want     string
	}{
		{"t", nil, "0 [0 0 0]"},
		{"t", router.Suspects{r.bes[0]: 1}, "1 [1 2 1]"},
		{"t", router.Suspects{r.bes[0]: 2, r.bes[1]: 1}, "1 [1 2 1]"},
		{"t", router.Suspects{r.bes[0]: 1, r.bes[1]: 1, r.bes[2]: 1}, "0 [0 0 0]"},
		{"only", router.Suspects{r.bes[0]: 1}, "0 [0]"},
	} {
		p, err := Make(r.view, &Query{Statement: r.statement(reads(tc.table)), Suspects: tc.suspects})
		if err != nil {
			t.Error(err)
			continue
		}
		if got := fmt.Sprint(slices.Index(r.bes, p.Coordinator.ID), r.on(p, r.table(tc.table))); got != tc.want {
			t.Errorf("with the suspects %v: %s, want %s", tc.suspects, got, tc.want)
		}
	}
}

// TestCoordinator is where most tablets are, any live BE without tables.
func TestCoordinator(t *testing.T) {
	r := newRoom(t, 3)
	r.create("t", []int{0}, []int{2}, []int{1}, []int{2})
	r.create("u", []int{0})
	for _, tc := range []struct {
		tables []string
		want   int
	}{
		{nil, 0},
		{[]string{"t"}, 2},
		{[]string{"u"}, 0},
		{[]string{"u", "t", "u"}, 0},
	} {
		if p, err := r.plan(tc.tables...); err != nil || p.Coordinator.ID != r.bes[tc.want] {
			t.Errorf("%d tables: %v, %v, want BE %d", len(tc.tables), p, err, tc.want)
		}
	}
	for _, id := range r.bes {
		r.do(&meta.SetBackendAlive{ID: id, BootEpoch: 1})
	}
	if _, err := r.plan(); !doriserr.Is(err, doriserr.NoBackend) || err.Error() != "No alive backend" {
		t.Errorf("error %v", err)
	}
}

// TestPlanOfADroppedTable: the statement was translated before.
func TestPlanOfADroppedTable(t *testing.T) {
	r := newRoom(t, 1)
	r.create("t", []int{0})
	before := r.statement("SELECT k FROM t")
	r.do(&meta.DropTable{DB: "d", Name: "t"})
	if _, err := Make(r.view, &Query{Statement: before}); !doriserr.Is(err, doriserr.SchemaChanged) {
		t.Errorf("error %v", err)
	}
}

// TestPlanAcrossASwap: a statement may have looked up one name before it, and one after.
func TestPlanAcrossASwap(t *testing.T) {
	r := newRoom(t, 1)
	r.create("t", []int{0})
	before := r.statement("SELECT k FROM t UNION ALL SELECT k FROM t")
	r.do(&meta.RenameTables{Renames: []meta.Rename{{DB: "d", From: "t", To: "u"}}})
	if _, err := Make(r.view, &Query{Statement: before}); !doriserr.Is(err, doriserr.SchemaChanged) {
		t.Errorf("error %v", err)
	}
}

func TestResultTypes(t *testing.T) {
	r := newRoom(t, 2)
	r.create("t", []int{0}, []int{1})
	for _, sql := range []string{"SELECT cast(k as decimal(20,3)) FROM t", "SELECT cast(1 as decimal(20,3))"} {
		p, err := Make(r.view, &Query{Statement: r.statement(sql)})
		if err != nil {
			t.Fatal(err)
		}
		got := p.Request.ResultTypes
		for _, table := range p.Request.Tables {
			got = table.Parts[1].Query.ResultTypes // there is nothing to do with their rows
		}
		if len(got) != 1 || value.Kind(got[0].Kind) != value.Decimal || got[0].Precision != 20 || got[0].Scale != 3 {
			t.Errorf("%s: %v", sql, got)
		}
	}
}
