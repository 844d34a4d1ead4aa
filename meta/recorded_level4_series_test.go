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

func TestLayoutsOfFilesWaitForTheirLevels(t *testing.T) {
	walkSeriesKey(t)
	for level, props := range map[uint32]Properties{SeriesLevel: {SeriesKey: "time"}, SplitLevel: {SplitVariants: true}} {
		s, table := New(), &Table{Props: props}
		for s.featureLevel = level - 1; s.featureLevel <= level; s.featureLevel++ {
			for _, c := range []Command{&CreateTable{Table: table}, &AlterTableProps{Props: props}} {
				if err := s.MayPropose(c); (err == nil) != (s.featureLevel == level) {
					t.Errorf("%T with %+v at level %d: %v", c, props, s.featureLevel, err)
				}
			}
		}
	}
}
