package meta

import "testing"

// walkViewRace stores two views that were made from the same one.
func walkViewRace(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.send(&PutView{DB: "d", View: sampleView("v", "written")})
	read := w.s.Relation(w.db, "v").ModIndex
	for _, query := range []string{"first", "second"} {
		v := sampleView("v", query)
		v.ModIndex = read
		w.send(&PutView{DB: "d", View: v, Mode: AlterView})
	}
	if got := w.s.Relation(w.db, "v").View.Query; got != "first" {
		t.Errorf("the view is the %s one", got)
	}
	return w.log
}

func TestARewrittenViewReplacesNoLaterOne(t *testing.T) { walkViewRace(t) }
