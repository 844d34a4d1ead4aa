package plan

import (
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

func (r *room) alter(name string, columns ...meta.Column) {
	def := *r.table(name)
	def.Columns = columns
	r.do(&meta.AlterTable{Table: &def})
}

func light(t *meta.Table) { t.Props.LightSchemaChange = true }

func TestSchemaChangesAfterTranslation(t *testing.T) {
	r := newRoom(t, 1)
	table := r.createWith("t", light, []int{0}, []int{0})
	k, v := table.Columns[0], table.Columns[1]
	q := &Query{Statement: r.statement("SELECT v FROM t WHERE k = 1")}
	before, _ := Make(r.view, q)
	r.alter("t", v, k)
	if p, err := Make(r.view, q); err != nil || p.String() != before.String() {
		t.Errorf("with the columns in another order: %v, %v, want %v", p, err, before)
	}
	v.Type = value.Type{Kind: value.Decimal, Precision: 20, Scale: 2}
	for _, columns := range [][]meta.Column{{k, v}, {k}} {
		r.alter("t", columns...)
		if _, err := Make(r.view, q); !doriserr.Is(err, doriserr.SchemaChanged) {
			t.Errorf("with the columns %v: %v", columns, err)
		}
	}
}
