package router

import (
	"fmt"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func TestWhoGetsAJob(t *testing.T) {
	var r Router
	r.Avoid(Suspects{1: fepb.Suspicion_SLOW, 2: fepb.Suspicion_BROKEN})
	r.Hint(&fepb.Hints{Full: []int64{3}})
	all := []*meta.Backend{{ID: 1, Alive: true}, {ID: 2, Alive: true}, {ID: 3, Alive: true}, {ID: 4}}
	h := r.Health()
	if !h.HasRoom(1) || h.HasRoom(2) || h.HasRoom(3) {
		t.Error("only the slow backend should get replicas")
	}
	for _, c := range []struct {
		backends []*meta.Backend
		answer   doriserr.Kind
		asked    string
	}{
		{all, doriserr.Unknown, "[3 1]"},
		{all, doriserr.Conflict, "[3]"},
		{[]*meta.Backend{all[1], all[3]}, doriserr.Timeout, "[2]"},
		{all[3:], doriserr.NoBackend, "[]"},
	} {
		var asked []int64
		err := h.Ask(t.Context(), c.backends, func(b *meta.Backend) error {
			asked = append(asked, b.ID)
			return doriserr.New(c.answer, "no")
		})
		if fmt.Sprint(asked) != c.asked || !doriserr.Is(err, c.answer) {
			t.Errorf("%v were asked, want %s; %v", asked, c.asked, err)
		}
	}
}
