package meta

import (
	"slices"
	"testing"
)

// walkRequired begins the job that makes a column NOT NULL.
func walkRequired(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	id := w.send(&CreateTable{DB: "d", Table: &Table{
		Name: "p", Keys: DuplicateKeys, Buckets: 1, Props: Properties{ReplicationNum: 1, LightSchemaChange: true},
		Columns: []Column{{Name: "k", Key: true}, {Name: "v", UniqueID: 1, Nullable: true}}, Partitions: []*Partition{samplePartition("p", Bounds{})},
	}}).ID
	def := *w.s.Table(id)
	def.Columns = slices.Clone(def.Columns)
	def.Columns[1].Nullable = false
	if _, err := w.s.Table(id).Altered(&def, 4); err == nil {
		t.Error("a column may become NOT NULL below its feature level")
	}
	w.send(&AlterTable{Table: &def})
	if now := w.s.Table(id); now.Rewrite == nil || now.Rewrite.To.Columns[1].Nullable || !now.Columns[1].Nullable {
		t.Errorf("the table has the columns %+v and the job %+v", now.Columns, now.Rewrite)
	}
	return w.log
}

func TestNotNullNeedsAJob(t *testing.T) { walkRequired(t) }
