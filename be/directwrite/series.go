package directwrite

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/load/prometheus"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/partition"
)

// seriesWrite is the part of a remote write that stores the labels of new series. It belongs to one goroutine.
type seriesWrite struct {
	known *knownSeries
	// table is the table series as it was before the request, or nil. If the table loses rows meanwhile,
	// the request's series are remembered in a scope that no later request looks at.
	table *meta.Table
	began time.Time
	// last is the scope of the day that was last asked for.
	last seriesScope
}

// beginSeries returns nil for a request of another protocol.
func (s *Service) beginSeries(ctx context.Context, h *bepb.DirectHead) (*seriesWrite, error) {
	if h.Protocol != prometheus.Protocol {
		return nil, nil
	}
	tables := s.writer.Tables
	if tables.Find(h.Db, prometheus.SamplesTable) == nil || tables.Find(h.Db, prometheus.SeriesTable) == nil {
		if err := tables.CatchUp(ctx); err != nil { // the decoder must check a table that a user has just created
			return nil, err
		}
	}
	return &seriesWrite{known: &s.series, table: tables.Find(h.Db, prometheus.SeriesTable), began: time.Now()}, nil
}

// scope returns the scope of a day's rows. Its partition is 0 if the day has none yet.
func (w *seriesWrite) scope(day int64) seriesScope {
	t := w.table
	if t == nil || w.last.day == day {
		return w.last
	}
	w.last = seriesScope{day: day, epoch: t.Epoch, schema: t.SchemaVersion}
	if !isPartitionedBy(t, prometheus.SeriesLayout.Time) {
		for _, p := range t.Partitions { // any partition may hold the rows, so any replacement must change the scope
			w.last.partition = w.last.partition*1_000_003 + p.ID
		}
		return w.last
	}
	probe := newProbe(t)
	if err := appendTime(probe, t, day*1000, time.UTC); err != nil {
		return w.last
	}
	if p := partition.NewLocator(t, t.Epoch).Find(probe, 0); p != nil {
		w.last.partition = p.ID
	}
	return w.last
}

func (w *seriesWrite) knows(id uint64, day int64) bool { return w.known.has(w.scope(day), id, w.began) }

// store loads the rows of series, and reports whether the samples may follow. The labels are committed first, in
// sync_mode, so that no sample is visible before its labels, and a failure leaves no sample for the retry to repeat.
func (w *seriesWrite) store(ctx context.Context, b *record.Batch, parts []tablePart) bool {
	i := slices.IndexFunc(parts, func(p tablePart) bool { return p.isSeries() })
	if i < 0 {
		return true
	}
	p := &parts[i]
	if p.plan != nil {
		p.head = proto.CloneOf(p.head)
		p.head.Mode = meta.SyncMode.String()
		p.store(ctx)
	}
	for _, i := range p.table.Rows {
		if row := &b.Rows[i]; row.Blocked() {
			askToRetry(row)
		}
	}
	if p.table.Err != nil {
		return false
	}
	if p.plan != nil {
		w.remember(p)
	}
	prometheus.RejectOrphans(b)
	return true
}

func (p *tablePart) isSeries() bool { return p.table.Layout == prometheus.SeriesLayout }

func (w *seriesWrite) remember(p *tablePart) {
	if w.table == nil || w.table.ID != p.stored.ID { // after a rename, the rows went to another table
		return
	}
	byDay := map[int64][]uint64{}
	for s := range prometheus.StoredSeries(p.records, p.table) {
		byDay[s.Day] = append(byDay[s.Day], s.ID)
	}
	for day, ids := range byDay {
		if scope := w.scope(day); scope.partition != 0 {
			w.known.add(scope, ids, w.began)
		}
	}
}
