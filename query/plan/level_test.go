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
		refused bool
	}{
		{&bepb.QueryRequest{Sql: `SELECT older(1), not_newer(2), 'it''s newer(' AS "newer(x)"`, ResultTypes: []*bepb.ColumnDesc{{Name: "c"}}}, false},
		{&bepb.QueryRequest{Sql: `SELECT '"', older(newer(1))`}, true},
		{inPart(&bepb.QueryRequest{Sql: "SELECT newer(1)"}), true},
		{inPart(&bepb.QueryRequest{ResultTypes: []*bepb.ColumnDesc{{}, {Path: "a"}}}), true},
	} {
		if err := added.Check(c.r, 2); doriserr.Is(err, doriserr.Unsupported) != c.refused {
			t.Errorf("%v at level 2: %v", c.r, err)
		}
		if err := added.Check(c.r, 3); err != nil {
			t.Errorf("%v at level 3: %v", c.r, err)
		}
	}
}
