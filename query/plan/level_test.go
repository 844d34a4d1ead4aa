package plan

import (
	"testing"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

func TestAdditionsWaitForTheirLevel(t *testing.T) {
	added := Additions{"newer": 3, "dorisgo.bepb.ColumnDesc.path": 3}
	inPart := func(r *bepb.QueryRequest) *bepb.QueryRequest {
		return &bepb.QueryRequest{Tables: []*bepb.QueryTable{{Parts: []*bepb.QueryPart{{Query: r}}}}}
	}
	for _, c := range []struct {
		r       *bepb.QueryRequest
		calls   string
		refused bool
	}{
		{&bepb.QueryRequest{ResultTypes: []*bepb.ColumnDesc{{Name: "c"}}}, "older", false},
		{&bepb.QueryRequest{}, "newer", true},
		{inPart(&bepb.QueryRequest{ResultTypes: []*bepb.ColumnDesc{{}, {Path: "a"}}}), "older", true},
	} {
		calls := func(name string) bool { return name == c.calls }
		if err := added.Check(c.r, calls, 2); doriserr.Is(err, doriserr.Unsupported) != c.refused {
			t.Errorf("%v at level 2: %v", c.r, err)
		}
		if err := added.Check(c.r, calls, 3); err != nil {
			t.Errorf("%v at level 3: %v", c.r, err)
		}
	}
}
