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

func TestSeriesKey(t *testing.T) { walkSeriesKey(t) }
