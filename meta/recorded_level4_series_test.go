package meta

import "testing"

func walkSeriesKey(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	w.send(&AlterTableProps{TableID: w.tables[0], Props: Properties{SeriesKey: "host,time"}})
	if got := w.s.Table(w.tables[0]).Props.SeriesKey; got != "host,time" {
		t.Errorf("series_key is %q", got)
	}
	return w.log
}

func TestSeriesKeyWaitsForItsLevel(t *testing.T) {
	walkSeriesKey(t)
	s, table := New(), &Table{Props: Properties{SeriesKey: "time"}}
	for s.featureLevel = SeriesLevel - 1; s.featureLevel <= SeriesLevel; s.featureLevel++ {
		for _, c := range []Command{&CreateTable{Table: table}, &AlterTableProps{Props: table.Props}} {
			if err := s.MayPropose(c); (err == nil) != (s.featureLevel == SeriesLevel) {
				t.Errorf("%T at level %d: %v", c, s.featureLevel, err)
			}
		}
	}
}
