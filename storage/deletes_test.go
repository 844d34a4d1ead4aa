package storage_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/rowio"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// deleteBetween is the rowset of DELETE WHERE k >= from AND k < to.
func deleteBetween(v, from, to int64) storage.PendingRowset {
	rs := rows(v, v, deletesTablet)
	for op, k := range []int64{from, to} {
		b := block.New(value.Types(cols))
		b.Col(0).AppendInt64(k)
		b.EndRow()
		rs.Delete = append(rs.Delete, block.Term{Column: cols[0], Op: []block.Op{block.GreaterEqual, block.Less}[op], Values: b})
	}
	return rs
}

const deletesTablet = 11

// deletesModel is two replicas of a DUPLICATE tablet, and what they hold at each version.
type deletesModel struct {
	*testing.T
	rng     *rand.Rand
	engines [2]*storage.Engine
	options [2]storage.Options
	rowsets map[int64][]storage.PendingRowset
	want    map[int64][]int64

	last, visible int64
}

func (m *deletesModel) hole(i int) int64 { return m.engines[i].Replicas()[0].Hole }

func (m *deletesModel) publish(i int, v int64) {
	p := order(v, v, m.rowsets[v]...)
	p.Visible = m.visible
	_, err := m.engines[i].Publish(m.Context(), p)
	noError(m, err)
}

// commit loads some rows, runs some DELETEs, or does both, as a transaction may. A replica may miss that.
func (m *deletesModel) commit() {
	m.last++
	v, table := m.last, slices.Clone(m.want[m.last-1])
	m.visible = max(m.visible, v-m.rng.Int64N(5))
	add := func(rs storage.PendingRowset) {
		rs.ID = rs.ID.Part(uint32(len(m.rowsets[v])))
		m.rowsets[v] = append(m.rowsets[v], rs)
	}
	deletes := max(m.rng.IntN(7)-3, 0)
	for range deletes {
		from, n := m.rng.Int64N(100), 1+m.rng.Int64N(12)
		add(deleteBetween(v, from, from+n))
		table = slices.DeleteFunc(table, func(k int64) bool { return from <= k && k < from+n })
	}
	if deletes == 0 || m.rng.IntN(2) == 0 {
		before := len(table)
		for range 1 + m.rng.IntN(12) {
			table = append(table, m.rng.Int64N(100))
		}
		add(rows(v, v, deletesTablet, table[before:]...))
	}
	slices.Sort(table)
	m.want[v] = table
	for i, e := range m.engines {
		if v == 2 || m.hole(1-i) != 0 || m.rng.IntN(6) > 0 {
			write(m, e, v, m.rowsets[v]...)
		}
		m.publish(i, v)
	}
}

func (m *deletesModel) disturb(i int) {
	var err error
	switch e, o, n := m.engines[i], &m.options[i], m.rng.IntN(60); {
	case n < 10:
		flush(m, e, deletesTablet)
	case n < 13 && m.hole(i) == 0:
		_, err = e.Measure(m.Context(), part, deletesTablet, 1, true)
	case n < 15 && m.hole(i) == 0 && o.Objects != nil:
		_, err = cool(m.Context(), e, deletesTablet, m.visible)
	case n < 16 && m.hole(0)+m.hole(1) == 0 && o.Objects != nil:
		err = adoptFrom(m.Context(), m.engines[1-i], e, deletesTablet, m.last)
	case n < 20 && m.hole(i) == 0 && o.Objects != nil:
		err = compactCold(m.Context(), e, deletesTablet, m.visible)
	case n < 50:
		_, err = e.Compact(m.Context(), deletesTablet)
	case n < 55:
		err = e.Sweep(m.Context())
	case n < 56:
		fs := o.FS.(*vfs.MemFS).CrashClone(vfs.CrashCloneCfg{})
		closeEngine(m, e)
		o.FS = fs
		m.engines[i] = open(m, *o)
		for v := m.engines[i].PublishedVersion(part) + 1; v <= m.last; v++ {
			m.publish(i, v)
		}
	case m.hole(i) != 0 && n < 58:
		_, err = cloneFrom(m.Context(), m.engines[1-i], e, 0, storage.TabletReplica{TabletID: deletesTablet}, m.last)
	}
	noError(m, err)
}

func (m *deletesModel) check(i int) {
	for v := max(2, m.last-6); v <= m.last; v++ {
		got, err := read(m.Context(), m.options[i].FS, m.engines[i], deletesTablet, v)
		if gone := v < m.visible && doriserr.Is(err, doriserr.VersionGone); !gone && (err != nil || !slices.Equal(got, m.want[v])) {
			m.Fatalf("version %d, visible %d: got %v, %v, want %v", v, m.visible, got, err, m.want[v])
		}
	}
	all, err := decodeRows(cols, rows(0, 0, 0, m.want[m.last]...).Data)
	noError(m, err)
	want := rowio.ContentSum{Sum: all.SumRows([]int32{cols[0].UniqueID}), Rows: int64(all.Rows())}
	if got, err := m.engines[i].Checksum(m.Context(), part, deletesTablet, 0, m.last); err != nil || got != want && got.ColdID == 0 {
		m.Fatalf("checksum at version %d: %v, %v, want %v", m.last, got, err, want)
	}
}

// TestDeletesModel: replicas that flush, compact, cool, crash, miss versions and clone at
// different times show the same rows at each version.
func TestDeletesModel(t *testing.T) {
	for seed := uint64(0); seed < 16; seed += effort.Pick[uint64](9, 3, 1) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := &deletesModel{T: t, rng: rand.New(rand.NewPCG(seed, 2)), rowsets: map[int64][]storage.PendingRowset{}, want: map[int64][]int64{}, last: 1}
			now, bucket := newClock(), &storagetest.Bucket{}
			for i := range m.engines {
				o := options(vfs.NewCrashableMem())
				o.Now, o.StaleSweep, o.CompactMinFiles, o.InlineLimitBytes = now.Now, 4*time.Second, 3, int64(1+70*i)
				if seed >= 8 {
					o.Objects, o.Rand = bucket.Client(), newRand(uint64(i))
				}
				m.options[i], m.engines[i] = o, open(t, o)
				defer func() { closeEngine(t, m.engines[i]) }()
			}
			for range 50 {
				now.advance(time.Second)
				m.commit()
				for i := range m.engines {
					for range 6 {
						m.disturb(i)
					}
					if m.hole(i) == 0 {
						m.check(i)
					}
				}
			}
		})
	}
}

// TestDeleteFreesSpace: only files with deleted rows are rewritten, and then the DELETE goes.
func TestDeleteFreesSpace(t *testing.T) {
	o := options(vfs.NewMem())
	e := opened(t, o)
	load(t, e, 2, 2, many(2, 2, deletesTablet, 0))
	load(t, e, 3, 3, many(3, 3, deletesTablet, 1000))
	load(t, e, 4, 4, deleteBetween(4, 1, 1000))
	before := files(t, e, deletesTablet, 4)[0].RowBytes
	compact(t, e, deletesTablet)
	compact(t, e, deletesTablet)
	flush(t, e, deletesTablet)
	if r := e.Replicas()[0]; r.Rows != 201 || files(t, e, deletesTablet, 4)[0].RowBytes > before/10 || files(t, e, deletesTablet, 4)[0].Rows != 1 || e.Stats().Compactions != 1 {
		t.Errorf("%+v after %+v, was %d bytes", r, e.Stats(), before)
	}
	s, err := e.Snapshot(t.Context(), part, deletesTablet, 4)
	noError(t, err)
	defer s.Close()
	for range s.Inline(t.Context()) {
		t.Error("the DELETE is left")
	}
}
