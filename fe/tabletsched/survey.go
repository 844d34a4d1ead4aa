package tabletsched

import (
	"slices"

	"dorisgo/meta"
	"dorisgo/meta/placement"
	"dorisgo/meta/txn"
)

const (
	// surveyMs is how long the sizes in a survey are used.
	surveyMs = 30_000
	// A tablet below largeBytes counts as empty. Such tablets are balanced by their number.
	largeBytes = 64 << 10
)

// Memory is what a plan leaves to the next one. A new leader does without.
//
// Each step of a repair or a move causes a plan, and a plan that visited every tablet would make that step cost as
// much as the whole catalog. But a partition is immutable, so what was found of it holds until it is replaced or a
// backend changes. A plan visits only the tablets that its surveys name, and those of partitions with missing versions.
type Memory struct {
	// surveys are by partition. They hold for these backends, in this period of surveyMs.
	surveys  map[int64]*survey
	backends []*meta.Backend
	period   int64
	// leaving has the backend that each moving tablet is to leave.
	leaving map[int64]int64
	// arrivals are the recent new replicas.
	arrivals map[Add]arrival
	// reliefMs is when replicas may next be moved off full disks.
	reliefMs int64
	// unsized says that the last plan lacked the size of some tablet, as plans have since unsizedMs.
	unsized   bool
	unsizedMs int64
}

// survey sums up a partition.
type survey struct {
	part *meta.Partition
	want int
	// irregular are the tablets whose replicas are not as they should be, apart from the versions that they have.
	irregular []*meta.Tablet
	// sizes are those of one replica of each tablet. They are nil until all are reported.
	sizes []int64
	// large says that some size is not 0, and empty that the partition has never had rows.
	large, empty bool
	// shares are in no order.
	shares []share
}

// share is what a backend has of a partition.
type share struct{ backend, replicas, bytes int64 }

// recall prepares the Memory for a plan.
func (p *planner) recall() {
	m := &p.in.Memory
	backends, period := p.s.Backends(), p.in.NowMs/surveyMs
	if m.surveys == nil || m.period != period || !slices.Equal(m.backends, backends) {
		m.surveys, m.backends = map[int64]*survey{}, backends
		m.period = period
	}
}

func (p *planner) survey(t *meta.Table, part *meta.Partition) *survey {
	old, want := p.in.Memory.surveys[part.ID], int(t.Props.ReplicationNum)
	if old != nil && old.part == part && old.want == want && old.sizes != nil {
		return old
	}
	v, _ := p.s.PartitionVersion(part.ID)
	s := &survey{part: part, want: want, empty: v.Committed <= txn.FirstVersion}
	p.visited += len(part.Tablets)
	for _, tablet := range part.Tablets {
		if !p.regular(tablet, want) {
			s.irregular = append(s.irregular, tablet)
		}
	}
	if old != nil && len(old.sizes) == len(part.Tablets) {
		s.weigh(old.sizes) // the report of a new replica may be from the middle of its clone
	} else {
		s.weigh(p.sizesOf(s))
	}
	p.in.Memory.surveys[part.ID] = s
	return s
}

func (p *planner) regular(tablet *meta.Tablet, want int) bool {
	var set []placement.Node
	for _, r := range tablet.Replicas {
		b := p.s.Backend(r.BackendID)
		if b == nil || !b.InService() || r.Cloning {
			return false
		}
		if p.sited {
			set = append(set, placement.NodeOf(b))
		}
	}
	return len(tablet.Replicas) == want && (!p.sited || placement.CrowdingOf(set) <= p.leastCrowding(want))
}

// sizesOf is nil if some tablet has no report.
func (p *planner) sizesOf(s *survey) []int64 {
	sizes := make([]int64, len(s.part.Tablets))
	if p.in.Report == nil || s.empty {
		return sizes
	}
	for i, tablet := range s.part.Tablets {
		reported := false
		for _, r := range tablet.Replicas {
			report, ok := p.in.Report(r.BackendID, tablet.ID, r.ID)
			reported = reported || ok
			// Dead rows come and go with merges, and would have tablets move to and fro.
			if live := report.GetBytes() - report.GetDeadBytes(); live >= largeBytes {
				sizes[i] = max(sizes[i], live)
			}
		}
		if !reported {
			return nil
		}
	}
	return sizes
}

// weigh sets the sizes and the shares. Each replica counts with its tablet's size, which it has or will have.
func (s *survey) weigh(sizes []int64) {
	s.sizes, s.shares = sizes, nil
	s.large = slices.ContainsFunc(sizes, func(n int64) bool { return n > 0 })
	for i, tablet := range s.part.Tablets {
		for _, r := range tablet.Replicas {
			at := slices.IndexFunc(s.shares, func(sh share) bool { return sh.backend == r.BackendID })
			if at < 0 {
				at, s.shares = len(s.shares), append(s.shares, share{backend: r.BackendID})
			}
			s.shares[at].replicas++
			if s.large {
				s.shares[at].bytes += sizes[i]
			}
		}
	}
}
