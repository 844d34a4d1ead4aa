package directwrite

import (
	"cmp"
	"context"
	"net"
	"slices"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load/bulk"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// tablePart holds the rows that a request has for one table, through all attempts to load them.
type tablePart struct {
	s       *Service
	head    *bepb.DirectHead
	records *record.Batch
	table   *record.Table
	// rows lists the entries of table.Rows that are neither stored nor kept as bad rows.
	rows []int32
	// piece is nil unless the part is one of several loads. It then has that load's rows, which follow pieceAt others.
	piece   []int32
	pieceAt int
	// plan is nil if there is no such table, or the user may not write to it.
	plan *write.Plan
	// stored is the table as it was last seen. Binding and key relate the rows to that table.
	record.Binding
	stored *meta.Table
	key    record.Key
	// documents is nil unless stored has columns to fill from the fields of _bulk.
	documents *bulk.Columns
	// rounded says that a row went without the column Layout.Exact.
	rounded bool
	// refusal says why the table, or some of its columns, could not be added.
	refusal string

	// begun says that a load has come as far as the rows, and badKept that a load has stored the bad rows.
	begun, badKept bool
	// checksAlone is set once a load has failed for its rows. The next load then checks each row by itself.
	// noPartitions, unless it is empty, is the reason to filter the rows that need a new partition.
	checksAlone  bool
	noPartitions string
	// partitionLimit says that a limit on the table's partitions is the cause of noPartitions.
	partitionLimit bool
	// held lists the rows that no load has taken. They are reported as bad rows unless the sender is told to retry.
	held []int32
}

// rejectAll marks the remaining good rows as bad, for a reason. outcome is 0 unless they are blocked.
func (p *tablePart) rejectAll(outcome record.Outcome, reason string) {
	for _, i := range p.rows {
		if row := &p.records.Rows[i]; row.Reason == "" {
			row.Outcome, row.Reason = outcome, reason
		}
	}
}

// readsTable reports whether the part has actions that depend on stored rows, and so needs a table lease.
func (p *tablePart) readsTable() bool {
	return p.key.HasID && p.stored.Keys == meta.UniqueKeys && (p.table.Has(record.Create) || p.table.Has(record.Update))
}

// mergesPoints reports whether the part's rows replace the stored ones of the same series and time.
// That needs their time in the table's key, which is its first column.
func (p *tablePart) mergesPoints() bool {
	return p.table.Layout.Points && p.stored.Props.MergePoints && p.Places[0] == 0
}

// asRetryable gives err a kind for which the client is told to retry, unless its token belongs to other rows.
func asRetryable(p *tablePart, err error) error {
	kind := doriserr.KindOf(err)
	if kind != doriserr.OverQuota && kind != doriserr.TokenUsed {
		kind = doriserr.NotAdmitted
	}
	return doriserr.New(kind, "cannot write to table %s: %s", p.table.Name, err)
}

// leaderTries bounds how often a part asks the leader for its table, or for partitions. A part asks again if another
// request was first to take a name or a period.
const leaderTries = 8

// prepare checks the privilege, finds the table and its columns, and has the leader add those that good rows lack.
func (s *Service) prepare(ctx context.Context, p *tablePart) error {
	mostColumns, refused := 0, false
	var asked *meta.Table // the table as it was before the last request
	for range leaderTries {
		err := s.bind(ctx, p)
		if err != nil || p.table.Good == 0 || refused || p.isComplete() {
			return err
		}
		r := p.request(mostColumns)
		if r == nil && asked != nil && asked.ID == p.stored.ID && asked.SchemaVersion == p.stored.SchemaVersion {
			return nil
		} else if r == nil {
			// Rows conflict with a table or column that the leader may have just made for another
			// name. The leader answers this empty request once it has recorded the claim.
			r = &fepb.EnsureTableRequest{User: p.head.User, Client: p.head.Client, Db: p.head.Db, Table: p.table.Name}
		}
		asked = p.stored
		reply, err := s.writer.Sink.EnsureTable(ctx, r)
		if err != nil {
			return err
		}
		if reply.Refusal != "" {
			p.refusal, refused, mostColumns = reply.Refusal, reply.MaxColumns == 0, int(reply.MaxColumns)
		}
	}
	return doriserr.New(doriserr.NotAdmitted, "the columns of table %s keep changing: send the request again", p.table.Name)
}

// bind finds the part's table and columns as they are now.
func (s *Service) bind(ctx context.Context, p *tablePart) (err error) {
	tables, h, t := s.pipeline.Tables, p.head, p.table
	t.Resolve(func(name string) *meta.Table { return s.writer.Tables.Find(h.Db, name) })
	host, _, _ := net.SplitHostPort(h.Client)
	p.plan = nil
	if err := tables.Authorize(ctx, priv.Who{User: h.User, Host: host}, ingest.LoadRule, meta.Scope{DB: h.Db, Table: t.Name}); err != nil {
		return err
	}
	p.plan, err = tables.Plan(ctx, h.Db, t.Name)
	switch {
	case err == nil:
		p.bindTo(p.plan.Table)
	case doriserr.Is(err, doriserr.UnknownTable), doriserr.Is(err, doriserr.UnknownDatabase):
		p.bindTo(&meta.Table{})
	default:
		return err
	}
	return nil
}

func (p *tablePart) bindTo(t *meta.Table) {
	if t != p.stored {
		p.stored, p.Binding, p.key = t, p.table.Bind(t), record.KeyOf(t, p.table.Layout)
		p.documents = bulk.ColumnsOf(p.table, t, p.head.Option)
		p.rejectActions()
		p.seedIDs()
	}
}

// getsKeyedTable reports whether the part's table is still to be made, and its documents are found by their ids.
func (p *tablePart) getsKeyedTable() bool {
	return p.stored.ID == 0 && slices.ContainsFunc(p.rows, func(i int32) bool {
		row := &p.records.Rows[i]
		return row.Action != record.Delete && p.records.HasID(row)
	})
}

// keysByTime reports whether such a table needs partitions for its database's ttl, and so has the time in its key
// too. An update, a delete or the retry of a document without a time could not find its row there.
func (p *tablePart) keysByTime() bool {
	db, ok := p.s.writer.Tables.Catalog.Database(p.head.Db)
	return ok && db.TTL != "" && p.s.writer.Sink.FeatureLevel() >= meta.RetryLevel && !slices.ContainsFunc(p.rows, func(i int32) bool {
		row := &p.records.Rows[i]
		return row.Action == record.Update || row.Action == record.Delete || row.Untimed && p.records.HasID(row)
	})
}

// rejectActions marks the actions that cannot find their rows as bad.
func (p *tablePart) rejectActions() {
	for _, action := range []record.Action{record.Create, record.Delete, record.Update} {
		if !p.table.Has(action) || p.getsKeyedTable() {
			continue
		}
		reason := p.key.RefusesAction(action)
		for _, i := range p.rows {
			if row := &p.records.Rows[i]; row.Action == action && row.Reason == "" && reason != "" {
				row.Outcome, row.Reason = 0, reason
				p.table.Good--
			}
		}
	}
}

// isComplete reports whether the part has its table and all its columns.
func (p *tablePart) isComplete() bool {
	return p.Names == nil && p.stored.ClaimedBy() == p.table.Sent
}

// request returns what the leader has to do for the part, or nil. mostColumns is 0 unless the leader has refused an
// earlier request for that limit.
func (p *tablePart) request(mostColumns int) *fepb.EnsureTableRequest {
	h, t := p.head, p.table
	due := p.stored.ClaimedBy() != t.Sent
	used := p.usedColumns(mostColumns)
	if used == nil {
		return nil
	}
	r := &fepb.EnsureTableRequest{
		User: h.User, Client: h.Client, Db: h.Db, Table: t.Name, Sent: t.Sent,
		KeyColumns: int32(t.Layout.Key), Time: t.Layout.Time, Searched: t.Layout.Searched, Indexed: t.Layout.Indexed, Series: t.Layout.Series, Hashed: t.Layout.Hashed,
		Points: t.Layout.Points,
	}
	for i, c := range t.Columns {
		if !used[i] {
			continue
		}
		wanted := &fepb.WantedColumn{Name: p.Name(p.stored, i), Type: c.Type, Tag: c.Role == record.Tag || slices.Contains(t.Layout.Tags, c.Name)}
		if p.Unclaimed != nil {
			wanted.Sent = p.Unclaimed[i]
		}
		r.Columns, due = append(r.Columns, wanted), due || p.Places[i] < 0 || wanted.Sent != ""
	}
	if !due {
		return nil
	}
	if p.getsKeyedTable() {
		key := []*fepb.WantedColumn{{Name: record.IDColumn, Type: "VARCHAR(512)"}, {Name: record.IndexColumn, Type: "VARCHAR(255)"}}
		rest := slices.DeleteFunc(r.Columns, func(c *fepb.WantedColumn) bool { return c.Name == record.IDColumn })
		r.Columns, r.KeyColumns = append(key, rest...), int32(len(key))
		if r.Unique = p.keysByTime(); r.Unique {
			r.KeyColumns++
		} else {
			r.Time = ""
		}
	}
	return r
}

// usedColumns marks the layout's columns, and the columns of the rows that suit the table and keep it within most
// columns, unless most is 0. It returns nil if there is no such row.
func (p *tablePart) usedColumns(most int) []bool {
	used, total, some := make([]bool, len(p.Places)), len(p.stored.Visible()), false
	for i := range p.table.Layout.Columns {
		used[i] = true
		if p.Places[i] < 0 {
			total++
		}
	}
	series := p.key.Series(p.table, &p.Binding)
	for _, i := range p.rows {
		row, more := &p.records.Rows[i], 0
		values := p.records.Values(row)
		for _, v := range values {
			if !used[v.Column] && p.Places[v.Column] < 0 {
				more++
			}
		}
		if row.Reason != "" || most > 0 && total+more > most || slices.ContainsFunc(values, p.conflicts) || p.checkValues(series, values) != "" {
			continue
		}
		for _, v := range values {
			used[v.Column] = true
		}
		total, some = total+more, true
	}
	if !some {
		return nil
	}
	return used
}

// checkValues returns the reason why the table's key rules out a row, whatever rows are stored, or "".
func (p *tablePart) checkValues(series *record.Series, values []record.Value) (reason string) {
	if p.key.Columns == nil {
		return ""
	}
	return cmp.Or(p.key.CheckTime(&p.Binding, values), series.CheckTags(values))
}

// newGuard returns nil if the table's key fits all rows of the part.
func (p *tablePart) newGuard() *record.Guard {
	var documents record.Documents
	if p.documents != nil {
		documents = p.documents
	}
	return p.key.Guard(p.records, p.table, &p.Binding, p.rows, documents, cmp.Or(p.plan.Location, time.UTC))
}

// comparesRows reports whether the part's rows must be compared with the stored ones, under a table lease. g may be nil.
func (p *tablePart) comparesRows(g *record.Guard) bool {
	return g != nil && g.NeedsStored || p.needsNewKeys()
}

// needsNewKeys reports whether the table's PRIMARY KEY could refuse a row. An action with an _id asks to replace its document.
func (p *tablePart) needsNewKeys() bool {
	if !p.stored.EnforcesKey() || p.key.HasID {
		return false
	}
	auto := p.stored.AutoColumn()
	return auto < 0 || !p.stored.Columns[auto].Key || slices.Contains(p.Places, auto)
}

// conflicts reports whether a value has a column of another type.
func (p *tablePart) conflicts(v record.Value) bool {
	at := p.Places[v.Column]
	return at >= 0 && !v.Kind.Fits(p.stored.Columns[at].Type) && !p.documents.Spares(at)
}
