package exec

import (
	"context"
	"sync/atomic"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// counted counts the bytes of rows that come from other backends.
type counted struct {
	Peers
	bytes *atomic.Int64
}

func (c counted) Query(ctx context.Context, id int64, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
	s, err := c.Peers.Query(ctx, id, r)
	return countedStream{s, c.bytes}, err
}

type countedStream struct {
	bepb.Backend_QueryClient
	bytes *atomic.Int64
}

func (s countedStream) Recv() (*bepb.QueryChunk, error) {
	c, err := s.Backend_QueryClient.Recv()
	s.bytes.Add(int64(len(c.GetBlock())))
	return c, err
}

// TestShipped: other backends send what a statement needs and not their tablets, from
// files and from rows that are in none yet.
func TestShipped(t *testing.T) {
	boxes := newBoxes(t, 3, 4)
	for i, b := range boxes {
		b.load(int64(101+i), schema1, numbered(t, 1+10_000*i, 10_000)) // a file
		b.load(int64(101+i), schema1, numbered(t, 100_000+10*i, 10))
	}
	var bytes atomic.Int64
	root := boxes[0]
	root.Peers = counted{root.Peers, &bytes}
	for _, tc := range []struct {
		sql, pushed string
		want        []string
		most        int64
	}{
		{`SELECT count(*) FROM "__t0"`, ``, []string{"30030"}, 1 << 20},
		{`SELECT name FROM "__t0" WHERE "__t0"."id" = 20005`, ` WHERE "__t0"."id" = 20005`, []string{"name 20005"}, 100},
		{`SELECT name FROM "__t0" WHERE "__t0"."id" = 100011`, ` WHERE "__t0"."id" = 100011`, []string{"name 100011"}, 100},
		{`SELECT name FROM "__t0" WHERE "__t0"."id" = -1`, ` WHERE "__t0"."id" = -1`, nil, 0},
		{`SELECT id FROM "__t0" ORDER BY 1 DESC LIMIT 2`, ` ORDER BY "__t0"."id" DESC LIMIT 2`, []string{"100029", "100028"}, 200},
	} {
		in := root.away(table("__t0", columnsPB(id1, name), boxes[0].on(101), boxes[1].on(102), boxes[2].on(103)), tc.pushed)
		bytes.Store(0)
		root.want(tc.sql, []*bepb.QueryTable{in}, tc.want...)
		if n := bytes.Load(); n > tc.most || tc.pushed == "" && n < 100_000 {
			t.Errorf("%s: %d bytes were sent, at most %d are due", tc.sql, n, tc.most)
		}
	}
	// What a condition has against a row is the statement's fault, wherever the row is.
	in := root.away(table("t", columnsPB(id1, name), boxes[1].on(102)), ` WHERE CAST(name AS INT) > 1`)
	_, err := root.query(t.Context(), `SELECT 1 FROM t WHERE CAST(name AS INT) > 1`, in)
	if _, placed := doriserr.PlaceOf(err); !doriserr.Is(err, doriserr.Analysis) || placed {
		t.Errorf("%v (%s)", err, doriserr.KindOf(err))
	}
}
