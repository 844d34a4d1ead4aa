package plan

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/logical"
	"dorisgo/sql/partition"
	"dorisgo/value/domain"
)

// reader is the state of one Make: which backend reads each tablet, and what travels.
type reader struct {
	*Query
	// st is set only during read.
	st *meta.State
	// tables are the tablets that are read, for each table of the statement.
	tables [][]*tablet
	// apart marks the tables whose slots are not whole buckets.
	apart map[int]bool
	// load counts the tablets that each backend reads so far.
	load map[int64]int
	// at is the id of the coordinating backend, gathers the bytes that it fetches of each table.
	coordinating *meta.Backend
	at           int64
	gathers      map[string]float64
	shared       []*bepb.SharedQuery
	level        uint32
	// written are the statement's tables before runtime filters narrow them. probes fetch the values of those filters.
	written []logical.TableRef
	probes  []*probe
}

// stored reports whether the rows of table i are in tablets.
func (r *reader) stored(i int) bool { return r.Blocks[i] == nil && !r.isFiles(i) }

// TabletCount counts the tablets of all partitions.
func TabletCount(t *meta.Table) (n int) {
	for _, p := range t.Partitions {
		n += len(p.Tablets)
	}
	return n
}

// tablet is one that the statement reads, and the backends that can.
type tablet struct {
	part        *meta.Partition
	id, version int64
	slot        slot
	holders     []int64
	// alternatives says that another plan could read the tablet elsewhere, perhaps in another zone.
	alternatives bool
}

func (t *tablet) heldBy(id int64) bool { return slices.Contains(t.holders, id) }

// on is the tablet read on one of the backends.
func (t *tablet) on(id int64) *bepb.ScanTablet {
	return &bepb.ScanTablet{
		PartitionId: t.part.ID, TabletId: t.id, Version: t.version, BackendId: id, Alternatives: t.alternatives,
	}
}

// read takes all that the plan needs from the state, and returns the coordinator.
func (r *reader) read(st *meta.State) (*meta.Backend, error) {
	r.st, r.apart = st, map[int]bool{}
	defer func() { r.st = nil }()
	for i := range r.Statement.Tables {
		if err := r.table(i); err != nil {
			return nil, err
		}
	}
	if at := r.coordinator(); at != nil {
		return at, nil
	}
	return nil, doriserr.New(doriserr.NoBackend, "No alive backend")
}

// table finds the tablets of the statement's table i.
func (r *reader) table(i int) error {
	ref := &r.Statement.Tables[i]
	r.tables = append(r.tables, nil)
	if ref.Files != nil {
		return r.reachable(ref.Files)
	}
	if !r.stored(i) {
		return nil
	}
	// The definition may have changed since the statement was translated.
	t := r.st.Table(ref.Table.ID)
	// Several names were looked up one after the other, perhaps on both sides of a swap.
	if t == nil || t.Name != ref.Table.Name && len(r.Statement.Tables) > 1 && !t.IsHistory {
		return doriserr.New(doriserr.SchemaChanged, "Table [%s] was dropped or replaced while the query was planned", ref.Table.Name)
	}
	if t.SchemaVersion != ref.Table.SchemaVersion {
		for _, c := range append(ref.Read(), foldKeys(ref.Table)...) {
			if err := t.CheckReadable(c); err != nil {
				return err
			}
		}
	}
	if err := t.CheckLayout(ref.Table); err != nil {
		return err
	}
	t = ref.Table.PlacedAs(t)
	for _, id := range ref.Tablets {
		has := func(p *meta.Partition) bool {
			return slices.ContainsFunc(p.Tablets, func(tb *meta.Tablet) bool { return tb.ID == id })
		}
		if !slices.ContainsFunc(t.Partitions, has) {
			return doriserr.New(doriserr.Analysis, "tablet %d does not exist in table %s: see SHOW TABLETS", id, t.Name)
		}
	}
	parts, err := r.partitions(i, t)
	if err != nil {
		return err
	}
	buckets := bucketsWithin(ref.Table, ref.Domain)
	// The conditions name columns as the statement saw them.
	for n, part := range partition.Prune(ref.Table, parts, ref.Domain) {
		v, ok := r.st.PartitionVersion(part.ID)
		if !ok {
			return fmt.Errorf("BUG: partition %d of table %s has no version", part.ID, t.Name)
		}
		for _, tb := range part.Tablets {
			if !buckets(part, tb.Bucket) || ref.Tablets != nil && !slices.Contains(ref.Tablets, tb.ID) {
				continue
			}
			on, err := r.Holders(r.st, t, part, tb, v.Visible)
			if err != nil {
				return err
			}
			r.tables[i] = append(r.tables[i], &tablet{part, tb.ID, v.Visible, slot{n, tb.Bucket}, on, len(on) > 1})
		}
	}
	r.apart[i] = t.Partitioned() && (t.Props.ColocateWith == "" || !gather(r.tables[i]))
	for _, tb := range r.tables[i] {
		tb.holders = r.Nearest(r.st, tb.holders)
	}
	return nil
}

// bucketsWithin returns a test for whether a bucket of a partition may have rows within a domain.
func bucketsWithin(t *meta.Table, within domain.Columns) func(part *meta.Partition, bucket int) bool {
	byCount := map[int][]int32{}
	return func(part *meta.Partition, bucket int) bool {
		buckets, known := byCount[len(part.Tablets)]
		if !known {
			buckets = partition.Buckets(t, len(part.Tablets), within)
			byCount[len(part.Tablets)] = buckets
		}
		return buckets == nil || slices.Contains(buckets, int32(bucket))
	}
}

// gather gives the tablets of each bucket one slot, if all buckets have a backend that can
// read the whole of them.
func gather(tablets []*tablet) bool {
	on := sites{}
	for _, tb := range tablets {
		whole := []*tablet{{slot: slot{bucket: tb.slot.bucket}, holders: tb.holders}}
		if !on.has(whole) {
			return false
		}
		on.narrow(whole)
	}
	for _, tb := range tablets {
		tb.slot.partition = 0
		tb.holders = on[tb.slot]
	}
	return true
}

// Holders are the backends on which q can read a tablet at a version. If there is none,
// the error is NoBackend and says why.
func (q *Query) Holders(st *meta.State, t *meta.Table, part *meta.Partition, tb *meta.Tablet, version int64) ([]int64, error) {
	var on []int64
	for _, rep := range tb.Replicas {
		b := st.Backend(rep.BackendID)
		if b != nil && b.Alive && !rep.Cloning && !q.Avoid.hasReplica(tb.ID, b.ID) && st.GapFree(part.ID, tb.ID, b.ID) >= version {
			on = append(on, b.ID)
		}
	}
	if len(on) > 0 {
		return q.Suspects.Least(on), nil
	}
	return nil, doriserr.New(doriserr.NoBackend, "tablet %d of table %s has no replica that can be read: %s", tb.ID, t.Name, q.describe(st, part, tb, version))
}

// coordinator is the backend that can read most of the tablets, any live one
// for a statement without tables; nil if there is none.
func (r *reader) coordinator() *meta.Backend {
	var usable []int64
	for _, b := range r.st.Backends() {
		if b.Alive && !r.Avoid.hasBackend(b.ID) {
			usable = append(usable, b.ID)
		}
	}
	if len(usable) == 0 {
		return nil
	}
	tablets := map[int64]int{}
	for _, tb := range slices.Concat(r.tables...) {
		for _, id := range tb.holders {
			tablets[id]++
		}
	}
	var best []int64
	for _, id := range usable {
		switch {
		case len(best) == 0 || tablets[id] > tablets[best[0]]:
			best = append(best[:0], id)
		case tablets[id] == tablets[best[0]]:
			best = append(best, id)
		}
	}
	// A suspect is among the holders only where it is needed, and other backends may not reach it.
	best = r.Nearest(r.st, r.Suspects.Least(best))
	return r.st.Backend(best[r.Seed%uint64(len(best))])
}

// readsAll reports whether a backend can read all tablets.
func (r *reader) readsAll(id int64) bool {
	return !slices.ContainsFunc(slices.Concat(r.tables...), func(tb *tablet) bool { return !tb.heldBy(id) })
}

// choose assigns a tablet to the backend in on that reads the fewest so far.
func (r *reader) choose(on []int64) int64 {
	best := int64(0)
	for i := range on {
		if id := on[(uint64(i)+r.Seed)%uint64(len(on))]; best == 0 || r.load[id] < r.load[best] {
			best = id
		}
	}
	if r.load == nil {
		r.load = map[int64]int{}
	}
	r.load[best]++
	return best
}

// describe says for each replica of a tablet why it cannot be read.
func (q *Query) describe(st *meta.State, part *meta.Partition, t *meta.Tablet, version int64) string {
	var out []string
	for _, rep := range t.Replicas {
		b := st.Backend(rep.BackendID)
		switch {
		case b == nil:
			out = append(out, fmt.Sprintf("backend %d is unknown", rep.BackendID))
		case !b.Alive:
			out = append(out, fmt.Sprintf("backend %d (%s) is not alive", b.ID, b.Host))
		case q.Avoid.hasReplica(t.ID, b.ID):
			out = append(out, fmt.Sprintf("backend %d (%s) failed", b.ID, b.Host))
		case rep.Cloning && !slices.ContainsFunc(t.Replicas, func(o meta.Replica) bool { return !o.Cloning }):
			out = append(out, fmt.Sprintf("the replica on backend %d (%s) is damaged or lost, and there is none to copy it from", b.ID, b.Host))
		case len(t.Replicas) == 1 && st.FirstMissing(part.ID, t.ID, b.ID) > 0:
			out = append(out, fmt.Sprintf("the only replica is damaged or lost: backend %d (%s) lacks versions after %d of %d", b.ID, b.Host, st.GapFree(part.ID, t.ID, b.ID), version))
		case rep.Cloning:
			out = append(out, fmt.Sprintf("backend %d (%s) is still cloning it", b.ID, b.Host))
		default:
			out = append(out, fmt.Sprintf("backend %d (%s) lacks versions after %d of %d", b.ID, b.Host, st.GapFree(part.ID, t.ID, b.ID), version))
		}
	}
	return strings.Join(out, ", ")
}
