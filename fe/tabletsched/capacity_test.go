package tabletsched

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/fe/reports"
	"dorisgo/meta"
)

func TestAFullBackendIsRelieved(t *testing.T) {
	c := newCluster(t, 3)
	be := c.backends()
	id := c.table("t", be).ID
	c.commit(id, be[2])
	fresh, in := c.join(""), input()
	in.Beats = map[int64]reports.Beat{be[2]: {TotalBytes: 100, Shortage: 1}}
	in.Rest = map[int64]bool{c.tableByID(id).Partitions[0].Tablets[0].Replicas[2].ID: true} // its clones fail
	for range 20 {
		in.NowMs += 1000
		c.step(in)
	}
	if got := c.on(id, 0); !slices.Equal(got, []int64{be[0], be[1], fresh}) {
		t.Errorf("the tablet is on %v", got)
	}
}

func TestAnUnhealthyTabletStopsNoOtherMove(t *testing.T) {
	c := newCluster(t, 3)
	be := c.backends()
	c.table("sound", slices.Repeat([][]int64{be}, 8)...)
	sick := c.table("sick", be).ID
	c.commit(sick, be[2])
	fresh, in := c.join(""), input()
	in.Rest = map[int64]bool{c.tableByID(sick).Partitions[0].Tablets[0].Replicas[2].ID: true}
	for range 20 {
		in.NowMs += 1000
		c.step(in)
	}
	if n := c.count()[fresh]; n < 5 || !slices.Equal(c.on(sick, 0), be) {
		t.Errorf("the new backend has %d replicas, and the unhealthy tablet is on %v", n, c.on(sick, 0))
	}
}

// Of two new backends, the small one is filled up to the watermark, and the other still gets its share.
func TestASmallDiskStopsAtTheWatermark(t *testing.T) {
	const size = 10 << 20
	for name, leaves := range map[string]bool{"balancing": false, "a decommission": true} {
		s := newSized(newCluster(t, 3))
		s.daily("t", "", 1, 0, 24, size)
		small, large := s.join(""), s.join("")
		if leaves {
			s.do(&meta.DecommissionBackend{ID: s.backends()[0]})
		}
		for second := range 120 {
			used := int64(0) // a heartbeat shows only finished clones, and those late
			for _, tablet := range s.partitions()[0].Tablets {
				if slices.ContainsFunc(tablet.Replicas, func(r meta.Replica) bool { return r.BackendID == small && !r.Cloning }) {
					used += size
				}
			}
			if second%5 == 0 {
				s.in.Beats = map[int64]reports.Beat{small: {AvailBytes: 4*size - used, TotalBytes: 4 * size}}
			}
			s.in.NowMs += 1000
			s.step(s.in)
		}
		if n := s.count(); n[small] != 3 || n[large] < 15 {
			t.Errorf("%s: the small backend has %d replicas, and the large one %d", name, n[small], n[large])
		}
	}
}

// The small disk has no more bytes than the others, and its heartbeats show a dropped replica 10 s late.
func TestADiskAboveTheWatermarkGetsItsHeadroom(t *testing.T) {
	const size, replicas = 10 << 20, 18
	for trash, want := range map[int64]int{0: 15, 2 * size: replicas} {
		s := newSized(newCluster(t, 4))
		s.daily("t", "", 1, 0, 24, size)
		small := s.backends()[0]
		for second := range 120 {
			if second%10 == 0 {
				used := int64(s.count()[small]) * size
				s.in.Beats = map[int64]reports.Beat{small: {AvailBytes: 19*size + size/2 - used, TotalBytes: 19*size + size/2, TrashBytes: &trash}}
			}
			s.in.NowMs += 1000
			s.step(s.in)
		}
		if n := s.count()[small]; n != want {
			t.Errorf("with %d bytes of trash, the small backend keeps %d replicas, want %d", trash, n, want)
		}
	}
}

// A disk of unknown size would count as endless.
func TestANewBackendGetsNothingBeforeItsFirstHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.table("t", slices.Repeat([][]int64{c.backends()}, 8)...)
		fresh, first := c.join(""), time.Now().Add(5*time.Second)
		s := New(Config{Node: c, Cloned: c.cloned, Orders: c, Logger: slog.New(slog.DiscardHandler), Beats: func() map[int64]reports.Beat {
			if time.Now().Before(first) {
				return map[int64]reports.Beat{fresh: {At: time.Now()}}
			}
			return map[int64]reports.Beat{fresh: {At: time.Now(), Wall: time.Now()}}
		}})
		defer lead(s, 1)()
		for _, wantMoves := range []bool{false, true} {
			time.Sleep(4 * time.Second)
			if added := s.Stats().Added; (added > 0) != wantMoves {
				t.Errorf("%s after the first heartbeat, %d replicas are added", time.Since(first), added)
			}
		}
	})
}
