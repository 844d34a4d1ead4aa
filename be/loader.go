package be

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"sync/atomic"
	"time"

	behttp "dorisgo/be/http"
	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/buffer"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/rpc/peer"
	"dorisgo/value"
)

// Loader is what Stream Load needs of the node.
type Loader struct {
	*loads
	self *peer.Self
}

var _ behttp.Loader = (*Loader)(nil)

// Authenticate implements behttp.Loader.
func (l *Loader) Authenticate(ctx context.Context, user, password, token string) error {
	if token != "" {
		if !l.self.Accepts(token) {
			return doriserr.New(doriserr.AccessDenied, "Invalid token: it is not this cluster's")
		}
		return nil
	}
	return l.upToDate(ctx, func() error {
		if !priv.CheckPassword(l.catalog.User(user), password) {
			return doriserr.New(doriserr.AccessDenied, "Access denied for user '%s' (using password: %s)", user, yesNo(password != ""))
		}
		return nil
	})
}

// Authorize implements behttp.Loader.
func (l *Loader) Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error {
	return l.upToDate(ctx, func() error { return rule.Check(l.catalog, who, on) })
}

func yesNo(b bool) string {
	if b {
		return "YES"
	}
	return "NO"
}

// upToDate asks the copy of the catalog. The copy may be behind a CREATE TABLE or GRANT
// that the client just saw succeed: what it refuses is asked again once it has reached
// the leader's index.
func (l *Loader) upToDate(ctx context.Context, ask func() error) error {
	err := ask()
	if err == nil || l.catchUp(ctx) != nil {
		return err
	}
	return ask()
}

// Plan implements behttp.Loader.
func (l *Loader) Plan(ctx context.Context, db, table string) (p *behttp.Plan, err error) {
	err = l.upToDate(ctx, func() error {
		p, err = l.plan(db, table)
		return err
	})
	return p, err
}

func (l *Loader) plan(db, table string) (*behttp.Plan, error) {
	d, ok := l.catalog.Database(db)
	if !ok {
		return nil, doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", db)
	}
	t, ok := l.catalog.Table(d.ID, table)
	if !ok {
		return nil, doriserr.New(doriserr.UnknownTable, "unknown table, table=%s", table)
	}
	if err := meta.CheckNotRejected(table); err != nil { // the cluster token has passed no rule
		return nil, err
	}
	p := &behttp.Plan{DBID: d.ID, DBName: db, Table: t}
	if t.Props.BadRows.Keep {
		p.Rejected, _ = l.catalog.TableByID(t.RejectedID)
	}
	if zone, ok := l.catalog.Global("time_zone"); ok {
		if loc, err := value.ParseZone(zone); err == nil {
			p.Location = loc
		}
	}
	return p, nil
}

// catchUp waits until the copy has what the leader has now.
func (l *loads) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, schemaWait)
	defer cancel()
	index, err := l.sink.CatalogIndex(ctx)
	if err != nil {
		return err
	}
	return l.catalog.Wait(ctx, index)
}

// Serves implements behttp.Loader.
func (l *Loader) Serves(host string, port int) bool { return l.catalog.Serves(host, port) }

// GroupCommit implements behttp.Loader.
func (l *Loader) GroupCommit(ctx context.Context, g *behttp.GroupLoad) (behttp.GroupResult, error) {
	var beginBy int64
	if g.Block != nil && g.Token.Key != 0 {
		stored, by, err := l.sink.CheckToken(ctx, g.Plan.Table.ID, g.Token.Whole())
		if err != nil {
			return behttp.GroupResult{}, err
		}
		if beginBy = by; stored != nil {
			return behttp.GroupResult{Label: stored.Label, TxnID: stored.TxnID, Async: g.Async, Visible: true, Duplicate: true}, nil
		}
	}
	if g.Block != nil {
		if _, err := l.ids.Fill(ctx, g.Plan.Table, g.Block, false); err != nil {
			return behttp.GroupResult{}, err
		}
	}
	ack, taken, err := l.addToGroup(ctx, g.Plan.Table, g, beginBy)
	for now := l.newer(ctx, g.Plan.Table, err); now != nil && !taken; now = l.newer(ctx, now, err) {
		ack, taken, err = l.addToGroup(ctx, now, g, beginBy)
	}
	if doriserr.Is(err, doriserr.NotAdmitted) && g.Block != nil && l.drains(ctx) {
		return l.ungrouped(ctx, g)
	}
	if err != nil {
		return behttp.GroupResult{}, err
	}
	return behttp.GroupResult{Label: ack.Label, TxnID: ack.TxnID, Async: ack.Async, Visible: ack.Visible, Elsewhere: ack.Elsewhere(), Duplicate: ack.Duplicate}, nil
}

// addToGroup gives a load to a group of t. taken is false if none of its rows were used.
func (l *Loader) addToGroup(ctx context.Context, t *meta.Table, g *behttp.GroupLoad, beginBy int64) (ack groupcommit.Ack, taken bool, err error) {
	load := &groupcommit.Load{Table: t, RequestID: g.RequestID, BeginBy: beginBy}
	if g.Own != nil {
		var used atomic.Bool
		load.Token.Key, load.Sum = g.Token.Key, g.Token.Sum
		ack, err = l.groups.AddAlone(ctx, load, func(ctx context.Context) (*block.Block, error) {
			used.Store(true)
			rows, err := l.numbered(g.Plan.Table, g.Own.Next)(ctx)
			if err != nil {
				return nil, err
			}
			return reshape(rows, g.Plan.Table, t)
		})
		return ack, used.Load(), err
	}
	rows, err := reshape(g.Block, g.Plan.Table, t)
	if err == nil {
		load.Table, err = l.sink.Cover(ctx, t, 0, rows)
	}
	if err == nil {
		err = checkRowsFit(t, rows)
	}
	if err != nil {
		return ack, false, err
	}
	load.Async, load.Token = g.Async && !l.wait(), g.Token.Whole()
	load.Block, load.Rows, load.Bytes = rows, rows.Rows(), int64(rows.Bytes())
	record := walRecord(load)
	load.Joined = func() {
		// No budget counts these copies, and the commit may take long.
		if record != nil {
			record.Release()
		}
		load.Encoded, load.Block, g.Block = nil, nil, nil
		if g.Admitted != nil {
			g.Admitted()
		}
	}
	ack, err = l.groups.Add(ctx, load)
	return ack, g.Block == nil, err
}

// walRecord encodes the block of an async load, and returns the memory that it took for that.
func walRecord(load *groupcommit.Load) *buffer.Buffer {
	if !load.Async {
		return nil
	}
	record := buffer.Get(int(load.Bytes) + 2*load.Block.NumCols() + binary.MaxVarintLen64)
	load.Encoded = block.AppendEncoded(record.B, load.Block)
	return record
}

// reshape gives rows the columns of the table as it is now. The body was read by the planned
// schema, and cannot be read again.
func reshape(rows *block.Block, planned, now *meta.Table) (*block.Block, error) {
	if now == planned {
		return rows, nil
	}
	return sink.Convert(rows, planned.Stored(), now.Stored())
}

// drains reports whether this BE is being decommissioned, and so opens no groups.
func (l *Loader) drains(ctx context.Context) bool {
	if l.catchUp(ctx) != nil {
		return false
	}
	b, ok := l.catalog.Backend(l.id)
	return ok && b.Decommissioned
}

// ungrouped commits the rows of a group load by themselves: its client was sent here
// before the frontend heard that this BE leaves.
func (l *Loader) ungrouped(ctx context.Context, g *behttp.GroupLoad) (behttp.GroupResult, error) {
	timeout := time.Hour
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	id := g.RequestID
	if g.Plan.Table.IsRejected() {
		rand.Read(id[:]) // the load of the good rows begins its transaction under the same one
	}
	tx, err := l.begin(ctx, g.Plan.Table, id, txn.StreamLabel(id), timeout, txn.BackendStreaming)
	if err != nil {
		return behttp.GroupResult{}, err
	}
	out, err := l.finish(ctx, tx, g.Token.Whole(), g.Plan.Table, g.Block, 0, l.sink.VisibleWait)
	r := ownReply(&tx, &out)
	return behttp.GroupResult{Label: r.Label, TxnID: r.TxnId, Visible: out.State == txn.Visible, Duplicate: r.Duplicate}, err
}

// Normal implements behttp.Loader.
func (l *Loader) Normal(ctx context.Context, n *behttp.NormalLoad) (behttp.NormalResult, error) {
	start := time.Now()
	tx, err := l.begin(ctx, n.Plan.Table, n.RequestID, n.Label, n.Timeout, txn.BackendStreaming)
	if err != nil {
		return behttp.NormalResult{}, err
	}
	res := behttp.NormalResult{TxnID: tx.ID, BeginTime: time.Since(start)}
	t := l.catalog.Placed(ctx, n.Plan.Table, tx.TableIndex)
	w, err := l.sink.WriteStream(ctx, tx, t, l.partial(tx, t, n.Partial, l.sink.VisibleWait, l.numbered(t, n.Blocks.Next)))
	if err == nil && n.Written != nil {
		err = n.Written()
	}
	if err != nil {
		l.abort(ctx, tx, err)
		return res, err
	}
	_, filtered := n.Counts()
	start = time.Now()
	if n.TwoPhase {
		err := l.precommit(ctx, tx, w, filtered)
		res.CommitTime = time.Since(start)
		return res, err
	}
	out, err := l.commit(ctx, tx, n.Token.Whole(), w, filtered, l.publishWait)
	res.CommitTime = time.Since(start)
	res.Visible, res.Repeats = out.State == txn.Visible, out.Repeats
	return res, err
}

// FinishTwoPhase implements behttp.Loader.
func (l *Loader) FinishTwoPhase(ctx context.Context, who priv.Who, f *behttp.TwoPhase) error {
	_, err := l.sink.FinishTwoPhase(ctx, sink.TwoPhase{RequestID: f.RequestID, Who: who, DB: f.DB, TxnID: f.TxnID, Label: f.Label, Commit: f.Commit})
	return err
}
