package admin

import (
	"testing"

	"dorisgo/fe/cluster"
	"dorisgo/meta"
)

func TestAutoBucketsFollowTheLastPartition(t *testing.T) {
	const gib = 1 << 30
	table := &meta.Table{
		Props:      meta.Properties{AutoBucket: true, ReplicationNum: 3},
		Partitions: []*meta.Partition{{Tablets: []*meta.Tablet{{Replicas: make([]meta.Replica, 3)}}}},
	}
	for _, c := range []struct {
		name        string
		local, cold int64
		want        int
	}{{"on the disks", 5 * gib, 0, 5}, {"in S3", gib / 100, 5 * gib, 6}, {"small", 100, 0, 1}} {
		s := &Server{Limits: func() Limits { return Limits{} }, Cluster: &cluster.Facts{Replica: func(_, _, _ int64) (cluster.ReplicaReport, bool) {
			return cluster.ReplicaReport{Rows: 1, Bytes: c.local, ColdBytes: c.cold}, true
		}}}
		if got := s.nextBuckets(table); got != c.want {
			t.Errorf("%s: %d buckets, want %d", c.name, got, c.want)
		}
	}
}
