package meta

import (
	"slices"
	"testing"

	"dorisgo/value"
)

var instantType = value.Type{Kind: value.DateTime, Precision: value.WithZone}

// walkInstants widens a column of instants, fails to make local times of them, and begins to make dates.
func walkInstants(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	id := w.send(&CreateTable{DB: "d", Table: &Table{
		Name: "p", Keys: DuplicateKeys, Buckets: 1, Props: Properties{ReplicationNum: 1, LightSchemaChange: true},
		Columns: []Column{{Name: "k", Key: true}, {Name: "at", UniqueID: 1, Type: instantType}}, Partitions: []*Partition{samplePartition("p", Bounds{})},
	}}).ID
	wider := instantType
	wider.Scale = 6
	for _, typ := range []value.Type{wider, wider.Local()} {
		def := *w.s.Table(id)
		def.Columns = slices.Clone(def.Columns)
		def.Columns[1].Type = typ
		w.send(&AlterTable{Table: &def})
		if got := w.s.Table(id).Columns[1].Type; got != wider {
			t.Errorf("after a change to %s, the column is a %s", typ, got)
		}
	}
	def := *w.s.Table(id)
	def.Columns = slices.Clone(def.Columns)
	def.Columns[1].Type, def.Columns[1].ConvertedIn = value.Type{Kind: value.Date}, "Europe/Berlin"
	w.send(&AlterTable{Table: &def})
	if job := w.s.Table(id).Rewrite; job == nil || job.To.Columns[1].ConvertedIn != "Europe/Berlin" {
		t.Errorf("the change to a date has the job %+v", job)
	}
	return w.log
}

func TestInstants(t *testing.T) { walkInstants(t) }
