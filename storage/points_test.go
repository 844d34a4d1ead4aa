package storage_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

var pointCols = []value.Column{
	{UniqueID: 1, Name: "time", Type: value.Type{Kind: value.DateTime, Scale: 6}, Key: true},
	{UniqueID: 2, Name: "x", Type: value.Type{Kind: value.BigInt}, Nullable: true},
	{UniqueID: 3, Name: "y", Type: value.Type{Kind: value.BigInt}, Nullable: true},
	{UniqueID: 4, Name: value.PointColumn, Type: value.Type{Kind: value.BigInt}, Nullable: true},
}

// pointRow has the values of pointCols. 0 stands for NULL.
type pointRow [4]int64

func comparePoints(a, b pointRow) int { return slices.Compare(a[:], b[:]) }

// pointRowset sorts its rows by time, as a load does.
func pointRowset(v int64, points ...pointRow) storage.PendingRowset {
	slices.SortStableFunc(points, func(a, b pointRow) int { return cmp.Compare(a[0], b[0]) })
	b := block.New(value.Types(pointCols))
	for _, p := range points {
		for i, n := range p {
			if n == 0 {
				b.Col(i).AppendNull()
			} else {
				b.Col(i).AppendInt64(n)
			}
		}
		b.EndRow()
	}
	rs := rows(v, v, deletesTablet)
	rs.Data, rs.Columns = block.AppendEncoded(nil, b), pointCols
	rs.Rows, rs.Bytes, rs.Checksum = int64(len(points)), int64(len(rs.Data)), rowset.Checksum(rs.Data)
	return rs
}

func readPoints(t *testing.T, e *storage.Engine, version int64) (points []pointRow, _ error) {
	s, err := e.Snapshot(t.Context(), part, deletesTablet, version)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for b, err := range s.Contents(t.Context(), pointCols, 0) {
		noError(t, err)
		for row := range b.Rows() {
			var p pointRow
			for i := range p {
				if !b.Col(i).IsNull(row) {
					p[i] = b.Col(i).Int64(row)
				}
			}
			points = append(points, p)
		}
	}
	slices.SortFunc(points, comparePoints)
	return points, nil
}

// pointsModel is deletesModel for a tablet of points.
type pointsModel struct {
	deletesModel
	points map[int64][]pointRow
}

// commit brings new points, repeats, corrections and rows without an id, in several parts, and sometimes a DELETE.
func (m *pointsModel) commit() {
	m.last++
	v, table := m.last, slices.Clone(m.points[m.last-1])
	m.visible = max(m.visible, v-m.rng.Int64N(5))
	add := func(rs storage.PendingRowset) {
		rs.ID = rs.ID.Part(uint32(len(m.rowsets[v])))
		m.rowsets[v] = append(m.rowsets[v], rs)
	}
	if m.rng.IntN(6) == 0 {
		rs, x := pointRowset(v), block.New([]value.Type{pointCols[1].Type})
		x.Col(0).AppendInt64(1)
		x.EndRow()
		rs.Delete = block.Predicate{{Column: pointCols[1], Op: block.In, Values: x}}
		add(rs)
		table = slices.DeleteFunc(table, func(p pointRow) bool { return p[1] == 1 })
	}
	for range 1 + m.rng.IntN(3) {
		var sent []pointRow
		for range 1 + m.rng.IntN(8) {
			p := pointRow{max(2*v-m.rng.Int64N(4), 1), m.rng.Int64N(3), m.rng.Int64N(3), m.rng.Int64N(4)<<10 + m.rng.Int64N(2)}
			if m.rng.IntN(10) == 0 {
				p[0] = 1 + m.rng.Int64N(2*v)
			}
			sent = append(sent, p)
			at := slices.IndexFunc(table, func(old pointRow) bool { return old[0] == p[0] && old[3] == p[3] && p[3] != 0 })
			if at < 0 {
				table = append(table, p)
			} else {
				table[at] = pointRow{p[0], cmp.Or(p[1], table[at][1]), cmp.Or(p[2], table[at][2]), p[3]}
			}
		}
		add(pointRowset(v, sent...))
	}
	slices.SortFunc(table, comparePoints)
	m.points[v] = table
	for i, e := range m.engines {
		if v == 2 || m.hole(1-i) != 0 || m.rng.IntN(6) > 0 {
			write(m, e, v, m.rowsets[v]...)
		}
		m.publish(i, v)
	}
}

func (m *pointsModel) check(i int) {
	for v := max(2, m.last-6); v <= m.last; v++ {
		got, err := readPoints(m.T, m.engines[i], v)
		if gone := v < m.visible && doriserr.Is(err, doriserr.VersionGone); !gone && (err != nil || !slices.Equal(got, m.points[v])) {
			m.Fatalf("version %d, visible %d: got %v, %v, want %v", v, m.visible, got, err, m.points[v])
		}
	}
}

// TestPointsModel: replicas that flush, compact, cool, crash, miss versions and clone at different times merge points alike.
func TestPointsModel(t *testing.T) {
	for seed := uint64(0); seed < 16; seed += effort.Pick[uint64](9, 3, 1) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := &pointsModel{deletesModel{T: t, rng: rand.New(rand.NewPCG(seed, 2)), rowsets: map[int64][]storage.PendingRowset{}, last: 1}, map[int64][]pointRow{}}
			now, bucket := newClock(), &storagetest.Bucket{}
			for i := range m.engines {
				o := options(vfs.NewCrashableMem())
				o.Now, o.StaleSweep = now.Now, 4*time.Second
				o.CompactMinFiles, o.InlineLimitBytes = 3, int64(1+200*i)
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

// Queries and compactions pay for a predicate, so only the rowsets with corrected points may have one to apply.
func TestOnlyCorrectionsHideRows(t *testing.T) {
	for name, c := range map[string]struct {
		sent     pointRow
		countsAs int64
		want     pointRow
		hidden   []int64
	}{
		"a repeat":                   {sent: pointRow{5, 1, 2, 7}, want: pointRow{5, 1, 2, 7}},
		"some of the fields":         {sent: pointRow{5, 1, 0, 7}, want: pointRow{5, 1, 2, 7}},
		"a correction":               {sent: pointRow{5, 9, 0, 7}, want: pointRow{5, 9, 2, 7}, hidden: []int64{2}},
		"the copy of an older value": {sent: pointRow{5, 9, 0, 7}, countsAs: 1, want: pointRow{5, 1, 2, 7}},
	} {
		t.Run(name, func(t *testing.T) {
			e, other := opened(t, options(vfs.NewMem())), pointRow{6, 1, 1, 7}
			load(t, e, 2, 2, pointRowset(2, pointRow{5, 1, 2, 7}))
			load(t, e, 3, 3, pointRowset(3, other))
			rs := pointRowset(4, c.sent)
			write(t, e, 4, rs)
			p := order(4, 4, rs)
			p.CountsAs = c.countsAs
			publish(t, e, p)
			if got, err := readPoints(t, e, 4); err != nil || !slices.Equal(got, []pointRow{c.want, other}) {
				t.Errorf("got %v, %v, want %v first", got, err, c.want)
			}
			s, err := e.Snapshot(t.Context(), part, deletesTablet, 4)
			noError(t, err)
			defer s.Close()
			var hidden []int64
			for rs, predicates := range s.Deletes {
				if len(predicates) > 0 {
					hidden = append(hidden, rs.End)
				}
			}
			if !slices.Equal(hidden, c.hidden) {
				t.Errorf("predicates apply to the versions %v, want %v", hidden, c.hidden)
			}
		})
	}
}

// A tablet with more series than the index holds looks up every point.
func TestPointsOfManySeries(t *testing.T) {
	effort.Needs(t, effort.Broad)
	e, points := opened(t, options(vfs.NewMem())), make([]pointRow, 300_000)
	for i := range points {
		points[i] = pointRow{1, 1, 1, int64(i+1) << 10}
	}
	for v := int64(2); v <= 3; v++ {
		load(t, e, v, v, pointRowset(v, points...))
	}
	if got, err := readPoints(t, e, 3); err != nil || !slices.Equal(got, points) {
		t.Errorf("got %d points, %v", len(got), err)
	}
}
