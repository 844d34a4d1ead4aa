package cluster

import (
	"strings"
	"testing"

	"dorisgo/rpc/fepb"
)

func TestSlowLogIsBounded(t *testing.T) {
	var l SlowLog
	l.Add(&fepb.SlowQuery{User: "quiet"}, nil, nil)
	for i := range MaxSlowQueries + 5 {
		l.Add(&fepb.SlowQuery{Ms: int64(i)}, []byte(strings.Repeat("é", SlowTextBytes)), nil)
	}
	all := l.Latest(&fepb.SlowQueriesRequest{Limit: 2 * MaxSlowQueries})
	if len(all) != MaxSlowQueries || all[0].Ms != MaxSlowQueries+4 || len(all[0].Statement) != SlowTextBytes {
		t.Errorf("%d are kept, the first is number %d and has %d bytes", len(all), all[0].Ms, len(all[0].Statement))
	}
	all[500].CpuMs = 1
	if some := l.Latest(&fepb.SlowQueriesRequest{Limit: 1, Costliest: 1}); len(some) != 1+len(figures) || some[2] != all[500] {
		t.Errorf("the latest and the costliest are %v", some)
	}
	if oldest := all[len(all)-1]; oldest.User != "quiet" {
		t.Errorf("one user has pushed out another's statement: the oldest is %v", oldest)
	}
}
