package meta

import "testing"

// walkRenamedViews renames views, among them one with a history.
func walkRenamedViews(t *testing.T) [][]byte {
	w := newHistoryWalk(t)
	w.addView("other")
	w.send(&PutView{DB: "d", View: sampleView("plain", "SELECT 1")})
	history := w.history().ID
	w.send(&RenameTables{Renames: []Rename{{"d", "v", "x"}, {"d", "plain", "x" + HistorySuffix}}})
	w.send(&RenameTables{Renames: []Rename{{"d", "v", "x"}, {"d", "plain", "other"}}})
	w.send(&RenameTables{Renames: []Rename{{"d", "v", "x"}, {"d", "p", "q"}, {"d", "other", "v"}, {"d", "x", "other"}, {"d", "plain", "p"}}})
	if got := w.s.Table(history).Name; got != "other"+HistorySuffix || w.s.Relation(w.db, "p").View == nil || w.s.Relation(w.db, "v").Base.Name != "q" {
		w.t.Errorf("the views have other names, and the history is %s", got)
	}
	return w.log
}

func TestRenamedViews(t *testing.T) { walkRenamedViews(t) }
