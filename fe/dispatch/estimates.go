package dispatch

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"dorisgo/fe/cluster"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
)

// estimateAge is how long a follower plans with the row counts that it got from the leader.
const estimateAge = 10 * time.Second

// estimates are those counts, by database. It is safe for concurrent use.
type estimates struct {
	mu  sync.Mutex
	dbs map[string]*estimate
}

type estimate struct {
	asked time.Time
	// fetched is closed when rows has the counts by table.
	fetched chan struct{}
	rows    map[string]string
}

// ReportedRows gives the rows of a statement's tables as backends last reported them, 0
// where that is not known: the statement then only ships more.
func (d *Dispatcher) ReportedRows(ctx context.Context, tr *translate.Translated) map[int64]int64 {
	rows := map[int64]int64{}
	for _, ref := range tr.Tables {
		if _, done := rows[ref.Table.ID]; done || len(ref.Table.Partitions) == 0 {
			continue
		}
		if d.Cluster.Follows() {
			rows[ref.Table.ID], _ = strconv.ParseInt(d.estimatedRows(ctx, ref.DB)[ref.Table.Name], 10, 64)
		} else {
			rows[ref.Table.ID] = d.Cluster.Reports.Size(ref.Table.Partitions...).Rows
		}
	}
	return rows
}

// estimatedRows returns the counts of a database. One caller fetches them, and the others wait for it until their ctx ends.
func (d *Dispatcher) estimatedRows(ctx context.Context, db string) map[string]string {
	e, isNew := d.estimates.of(db)
	if isNew {
		defer close(e.fetched)
		e.rows = d.leaderRows(context.WithoutCancel(ctx), db)
		return e.rows
	}
	select {
	case <-e.fetched:
		return e.rows
	case <-ctx.Done():
		return nil
	}
}

func (e *estimates) of(db string) (_ *estimate, isNew bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.dbs, func(_ string, old *estimate) bool { return time.Since(old.asked) > estimateAge })
	if known := e.dbs[db]; known != nil {
		return known, false
	}
	if e.dbs == nil {
		e.dbs = map[string]*estimate{}
	}
	e.dbs[db] = &estimate{asked: time.Now(), fetched: make(chan struct{})}
	return e.dbs[db], true
}

// leaderRows asks as root, since the answer serves all users.
func (d *Dispatcher) leaderRows(ctx context.Context, db string) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, cluster.PeerTimeout)
	defer cancel()
	reply, err := d.Cluster.Frontends.Show(ctx, &fepb.ShowRequest{User: "root", Statement: "SHOW TABLE STATUS FROM " + string(token.AppendName(nil, db))})
	if err != nil {
		d.Logger.Warn("cannot get row counts from the leader, planning without", "db", db, "err", err)
		return nil
	}
	rows, column := map[string]string{}, slices.Index(reply.Columns, "Rows")
	for _, row := range reply.Rows {
		rows[row.Cells[0]] = row.Cells[column]
	}
	return rows
}
