package show

import (
	"cmp"
	"fmt"

	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
)

const (
	// bucketBytes is the size that a new number of buckets aims at, as BUCKETS AUTO does.
	bucketBytes = 1 << 30
	// A tablet is too large from hugeTabletBytes on, and from wideTabletBytes if its partition cannot reach all backends.
	wideTabletBytes, hugeTabletBytes = 2 * bucketBytes, 10 * bucketBytes
)

// outgrownBuckets has a notice for each table with a tablet that is too large. Balancing moves only whole replicas.
func (s *Server) outgrownBuckets() (list []Problem) {
	var tables []*meta.Table
	var backends int
	s.Catalog.View(func(st *meta.State) { tables, backends = st.Tables(0), len(st.Backends()) })
	for _, t := range tables {
		// BUCKETS AUTO gives the next ranges more buckets by itself.
		if t.Hidden() || t.Rewrite != nil || t.Props.AutoBucket && t.Partitioning.Kind == meta.ByRange && t.Props.ColocateWith == "" {
			continue
		}
		big := s.largestTablet(t)
		if big.bytes < wideTabletBytes || big.bytes < hugeTabletBytes && len(big.of.Tablets)*int(t.Props.ReplicationNum) >= backends {
			continue
		}
		var on meta.Scope
		var table string
		s.Catalog.View(func(st *meta.State) { on, table = namedTable(st, t.ID) })
		if on.Table != "" {
			list = append(list, Problem{
				On: on, Cure: s.moreBuckets(on, t, big),
				What: fmt.Sprintf("%s has outgrown its buckets: tablet %d, one of %d in partition %s, has %s", table, big.id, len(big.of.Tablets), big.of.Name, byteText(big.bytes)),
			})
		}
	}
	return list
}

// largeTablet has the sizes of one replica of a tablet, and of its whole partition.
type largeTablet struct {
	id, bytes, partitionBytes int64
	of                        *meta.Partition
}

func (s *Server) largestTablet(t *meta.Table) (big largeTablet) {
	for _, p := range t.Partitions {
		var sum int64
		for _, tablet := range p.Tablets {
			size := s.Cluster.Reports.Size(&meta.Partition{Tablets: []*meta.Tablet{tablet}}).LiveOne
			sum += size
			if size > big.bytes {
				big = largeTablet{id: tablet.ID, bytes: size, of: p}
			}
		}
		if big.of == p {
			big.partitionBytes = sum
		}
	}
	return big
}

func (s *Server) moreBuckets(on meta.Scope, t *meta.Table, big largeTablet) string {
	next := *t
	next.Props.AutoBucket = false
	next.Buckets = min(int((big.partitionBytes-1)/bucketBytes+1), cmp.Or(s.Limits().MaxBuckets, meta.MaxTablets))
	switch {
	case int64(len(big.of.Tablets))*big.bytes > 4*big.partitionBytes && len(t.DistCols) > 0:
		return "a few values of its DISTRIBUTED BY columns have most rows, so more buckets would not help: choose other columns with ALTER TABLE ... DISTRIBUTED BY"
	case next.Buckets <= len(big.of.Tablets):
		return "use shorter partitions, or raise max_bucket_num_per_partition and then the table's BUCKETS"
	}
	alter := fmt.Sprintf("ALTER TABLE %s.%s ", token.AppendName(nil, on.DB), token.AppendName(nil, on.Table))
	if t.Props.ColocateWith != "" {
		return fmt.Sprintf(`do this for each table of its colocation group, and then set colocate_with again: %sSET ("colocate_with" = ""); %[1]s%s`, alter, ddl.DistributionOf(&next))
	}
	return "split it in the background, which needs the table's space once more: " + alter + ddl.DistributionOf(&next)
}
