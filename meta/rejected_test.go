package meta

import "testing"

func TestBadRowsInTheRecycleBin(t *testing.T) {
	r := newRoom(t)
	drop := func() (owner, rejected int64) {
		def := r.newTable("k")
		def.Props.BadRows.Keep = true
		r.do(&CreateTable{DB: "d", Table: def})
		owner, rejected = r.table("k").ID, r.table("k$rejected").ID
		r.do(&DropTable{DB: "d", Name: "k"})
		return owner, rejected
	}
	first, firstRejected := drop()
	second, secondRejected := drop()
	third, thirdRejected := drop()

	r.do(&RecoverTable{DB: "d", Name: "k", ID: first, As: "first"})
	if id := r.table("first$rejected").ID; id != firstRejected || r.s.Recycled(id) != nil {
		t.Errorf("table %d came back, want %d", id, firstRejected)
	}
	r.do(&EraseRecycled{ID: second})
	if !r.s.Recycled(secondRejected).Erased || r.s.Recycled(thirdRejected).Erased {
		t.Error("bad rows are not erased with their table alone")
	}
	r.do(&EraseRecycled{ID: thirdRejected})
	r.do(&RecoverTable{DB: "d", Name: "k", ID: third})
	if id := r.table("k$rejected").ID; id == thirdRejected || id != r.table("k").RejectedID {
		t.Errorf("table %d takes the bad rows after %d was erased", id, thirdRejected)
	}
}
