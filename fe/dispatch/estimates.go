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
	dbs map[string]estimate
}

type estimate struct {
	asked time.Time
	// rows are the counts by table; its first call fetches them.
	rows func() map[string]string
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
			rows[ref.Table.ID], _ = strconv.ParseInt(d.estimate(ctx, ref.DB).rows()[ref.Table.Name], 10, 64)
		} else {
			rows[ref.Table.ID] = d.Cluster.Reports.Size(ref.Table.Partitions...).Rows
		}
	}
	return rows
}

func (d *Dispatcher) estimate(ctx context.Context, db string) estimate {
	e := &d.estimates
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.dbs, func(_ string, old estimate) bool { return time.Since(old.asked) > estimateAge })
	if e.dbs == nil {
		e.dbs = map[string]estimate{}
	}
	if _, ok := e.dbs[db]; !ok {
		e.dbs[db] = estimate{time.Now(), sync.OnceValue(func() map[string]string { return d.leaderRows(context.WithoutCancel(ctx), db) })}
	}
	return e.dbs[db]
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
