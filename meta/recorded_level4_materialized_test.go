package meta

import (
	"slices"
	"strconv"
	"testing"

	"dorisgo/value"
)

func putMaterialized(name string, on *Table) *PutView {
	def := &View{Query: "SELECT v FROM p GROUP BY v", Outputs: []string{"v"}, Materialized: &Materialized{Zone: "UTC", Reads: []int32{2}}}
	return &PutView{DB: "d", View: &Table{Name: name, Columns: []Column{{Name: "v"}}, View: def}, TableID: on.ID, SchemaVersion: on.SchemaVersion}
}

func walkMaterializedViews(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	w.create("q")
	p, q := w.s.Table(w.tables[0]), w.s.Table(w.tables[1])
	expect := func(accepted bool, c Command) {
		t.Helper()
		if got := w.send(c).ID != 0; got != accepted {
			t.Fatalf("%T %+[1]v: accepted is %t", c, got)
		}
	}
	expect(true, putMaterialized("m", p))
	expect(false, putMaterialized("m", q))
	expect(false, putMaterialized("q", p))
	expect(false, putMaterialized("stale", &Table{ID: p.ID, SchemaVersion: 7}))
	expect(false, &PutView{DB: "d", Mode: CreateOrReplaceView, View: &Table{Name: "m", View: &View{}}})
	expect(false, &ReplaceTable{DB: "d", Name: "p", With: "q"})

	def := *w.s.Table(p.ID)
	def.Columns = slices.Clone(def.Columns)
	def.Columns[1].Name = "w"
	expect(false, &AlterTable{Table: &def})
	def.Columns = def.Columns[:1]
	expect(false, &AlterTable{Table: &def})

	expect(true, &DropTable{DB: "d", Name: "p"})
	expect(true, putMaterialized("m", q))
	expect(true, &RecoverTable{DB: "d", Name: "p"})
	if v := w.s.Relation(p.DBID, "m_2"); v == nil || v.Base.ID != p.ID {
		t.Fatalf("the recovered view is %+v", v)
	}
	for i := 1; i <= MaxMaterialized; i++ {
		expect(i < MaxMaterialized, putMaterialized("n"+strconv.Itoa(i), p))
	}
	expect(true, &DropView{DB: "d", Name: "m"})
	expect(false, &DropView{DB: "d", Name: "m"})

	retype := func(column int, kind value.Kind) *AlterTable {
		def := *w.s.Relation(p.DBID, "r")
		def.Columns = slices.Clone(def.Columns)
		def.Columns[column].Type.Kind = kind
		return &AlterTable{Table: &def}
	}
	r := w.s.Table(w.send(&CreateTable{DB: "d", Table: &Table{
		Name: "r", Keys: DuplicateKeys, Buckets: 1, Props: Properties{ReplicationNum: 1, LightSchemaChange: true}, Partitions: []*Partition{samplePartition("r", Bounds{})},
		Columns: []Column{{Name: "k", Key: true, Type: value.Type{Kind: value.Date}}, {Name: "v", Type: value.Type{Kind: value.Int}}, {Name: "s", Type: value.Type{Kind: value.VarChar}}},
	}}).ID)
	put := putMaterialized("wide", r)
	put.View.View.Materialized.Reads = []int32{1, 2, 3}
	id := w.send(put).ID
	keep := func(seen *Table) Command {
		return &SetHistory{TableID: r.ID, ViewID: id, SchemaVersion: seen.SchemaVersion}
	}
	expect(false, retype(1, value.TinyInt))
	expect(true, retype(1, value.BigInt))
	expect(false, keep(r))
	job := w.send(retype(0, value.DateTime)).ID
	expect(false, keep(w.s.Table(r.ID)))
	expect(false, putMaterialized("during_a_rewrite", w.s.Table(r.ID)))
	w.send(&CancelRewrite{TableID: r.ID, JobID: job})
	expect(true, keep(w.s.Table(r.ID)))
	expect(false, retype(1, value.LargeInt))
	expect(true, retype(2, value.String))
	return w.log
}

func TestMaterializedViews(t *testing.T) { walkMaterializedViews(t) }
