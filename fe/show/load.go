package show

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// groupsTime is how long SHOW LOAD waits for backends to describe their groups.
const groupsTime = 3 * time.Second

// errLoadWhere is also the warning of a SHOW LOAD that names no load, whose empty result would
// read as "not stored".
var errLoadWhere = doriserr.New(doriserr.Analysis, `SHOW LOAD finds a load by WHERE TxnId = n, WHERE Label = "l" or WHERE Token = "t" [AND TokenNumber = n]`)

// loadStatus is how far a transaction has come. Its exported fields are JobDetails.
type loadStatus struct {
	txn *txn.Txn
	// owner is the backend to ask about an undecided group, nil if none knows more.
	owner *meta.Backend
	loss  string

	Table string `json:"Table"`
	Stage string `json:"Stage"`
	Why   string `json:"Why,omitempty"`
	// Backend runs the transaction, and has its WAL if there is one.
	Backend string `json:"Backend,omitempty"`
	// Holders have a copy of the WAL each, if there are two.
	Holders []walHolder `json:"Holders,omitempty"`
	WAL     string      `json:"WAL,omitempty"`
	Loads   int64       `json:"Loads,omitempty"`
	Rows    int64       `json:"Rows,omitempty"`
	// Due is when the group is sealed at the latest, or replayed next.
	Due string `json:"Due,omitempty"`
	// Versions are by partition. Replicas are the backends that have rows of it, as long as one
	// of them has yet to report them durable.
	Versions map[string]int64 `json:"Versions,omitempty"`
	Replicas []int64          `json:"Replicas,omitempty"`
	Began    string           `json:"Began,omitempty"`
	Commit   string           `json:"Committed,omitempty"`
	Visible  string           `json:"Visible,omitempty"`
	Dropped  int64            `json:"DroppedRows,omitempty"`
	Repeats  int64            `json:"RepeatsLeftOut,omitempty"`
	Reused   int64            `json:"ReusedTokens,omitempty"`
}

// walHolder is the origin or the witness of a group.
type walHolder struct {
	Role    string `json:"Role"`
	Backend string `json:"Backend"`
	Copy    string `json:"Copy"`
}

func holdersOf(state *meta.State, t *txn.Txn) (holders []walHolder) {
	if t.Witness() == 0 {
		return nil
	}
	for i, role := range []string{"origin", "witness"} {
		c := t.Group.Copies[i]
		holders = append(holders, walHolder{role, backendName(state, c.BackendID), c.State.String()})
	}
	return holders
}

// backendName is a backend's id and host.
func backendName(state *meta.State, id int64) string {
	host := "dropped"
	if b := state.Backend(id); b != nil {
		host = b.Host
	}
	return fmt.Sprintf("%d (%s)", id, host)
}

// showLoad answers "where is my row" for a WHERE that names a TxnId, a Label or a Token.
// There are no load jobs to list otherwise.
func showLoad(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"JobId", "Label", "State", "Progress", "Type", "EtlInfo", "TaskInfo", "ErrorMsg", "CreateTime", "EtlStartTime", "EtlFinishTime",
		"LoadStartTime", "LoadFinishTime", "URL", "JobDetails", "TransactionId", "ErrorTablets", "User", "Comment", "FirstErrorMsg"}}
	if st.Where == nil {
		s.user.Warn(errLoadWhere.Error())
		return r, nil
	}
	asked := map[string]string{}
	for _, c := range st.Where.Columns(nil) {
		switch c = strings.ToLower(c); c {
		case "txnid", "transactionid", "token", "tokennumber", "label":
			if v, ok := st.Where.Equal(c); ok {
				asked[c] = v
			} else if c != "label" {
				return nil, errLoadWhere
			}
		default:
			if r.column(c) < 0 {
				return nil, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'where clause'", c)
			}
		}
	}
	if len(asked) == 0 {
		s.user.Warn(errLoadWhere.Error())
	}
	found, err := s.findLoads(ctx, st.DB, asked)
	if err != nil {
		return nil, err
	}
	for _, l := range found {
		row := l.row()
		if st.Where.Match(func(c string) (string, bool) {
			if i := r.column(c); i >= 0 {
				return row[i], row[i] != result.Null
			}
			if strings.EqualFold(c, "txnid") {
				return itoa(l.txn.ID), true
			}
			return asked[strings.ToLower(c)], true
		}) {
			r.Rows = append(r.Rows, row)
		}
	}
	st.Where = nil // some of its columns are not those of the result
	return r, nil
}

// findLoads looks for what the conditions in asked name, in the tables that the user may load.
func (s *request) findLoads(ctx context.Context, dbName string, asked map[string]string) ([]*loadStatus, error) {
	var id, number int64 = 0, 1
	for name, n := range map[string]*int64{"txnid": &id, "transactionid": &id, "tokennumber": &number} {
		if v, ok := asked[name]; ok {
			var err error
			if *n, err = strconv.ParseInt(v, 10, 64); err != nil {
				return nil, doriserr.New(doriserr.Analysis, "%s must be a number, not %s", name, v)
			}
		}
	}
	token, byToken := asked["token"]
	label, byLabel := asked["label"]
	if id != 0 && !byToken {
		return s.findLoad(ctx, id, func(state *meta.State) *txn.Txn { return state.Txn(id) })
	}
	if !byToken && !byLabel {
		return nil, nil
	}
	db, err := s.Catalog.Database(cmp.Or(dbName, s.user.Vars.DB))
	if err != nil || db == nil {
		return nil, err
	}
	if byToken {
		return s.findToken(ctx, db, txn.TokenKey(token, number))
	}
	return s.findLoad(ctx, 0, func(state *meta.State) *txn.Txn { return state.TxnByLabel(db.ID, label) })
}

// findLoad describes the transaction that find returns. id is its id, if the client gave that.
func (s *request) findLoad(ctx context.Context, id int64, find func(*meta.State) *txn.Txn) (found []*loadStatus, err error) {
	mine := s.user.Rights()
	s.Catalog.View(func(state *meta.State) {
		switch t := find(state); {
		case t == nil && id > 0 && id < state.NextTxnID():
			err = doriserr.New(doriserr.TxnNotFound, "transaction %d has ended and is forgotten, see %s and %s", id, meta.ConfigLabelMax, meta.ConfigLabelKeepS)
		case t != nil && mine.Allow(priv.Load, state.TxnScope(t)):
			found = append(found, statusOf(state, t))
		}
	})
	s.askOwners(ctx, found, 0)
	return found, err
}

// findToken lists the transactions that have a token, in any table. For tables without one it
// lists those that may have it, since "not stored" would invite the client to load again under
// a new one.
func (s *request) findToken(ctx context.Context, db *meta.Database, key uint64) ([]*loadStatus, error) {
	mine := s.user.Rights()
	search := func() (stored, open []*loadStatus) {
		s.Catalog.View(func(state *meta.State) {
			for _, table := range state.Tables(db.ID) {
				if table.Hidden() || !mine.Allow(priv.Load, meta.Scope{DB: db.Name, Table: table.Name}) {
					continue
				}
				held := state.TokenHeldBy(table.ID, key)
				for _, h := range held {
					t := state.Txn(h.TxnID)
					if t == nil {
						t = &txn.Txn{ID: h.TxnID, DBID: db.ID, TableID: table.ID, Label: h.Label, State: txn.Visible}
					}
					stored = append(stored, statusOf(state, t))
				}
				if len(held) == 0 {
					for _, t := range state.MayHoldTokens(table.ID) {
						open = append(open, statusOf(state, t))
					}
				}
			}
		})
		return stored, open
	}
	stored, open := search()
	if len(open) == 0 {
		return stored, nil
	}
	has, lacks := s.askOwners(ctx, open, key)
	// A backend does not list a group that it has committed meanwhile.
	if len(has) < len(open) {
		if err := s.user.ReadIndex(ctx); err != nil {
			return nil, err
		}
		stored, _ = search()
	}
	in := func(list []*loadStatus, l *loadStatus) bool {
		return slices.ContainsFunc(list, func(o *loadStatus) bool { return o.txn.TableID == l.txn.TableID })
	}
	found := slices.Concat(stored, slices.DeleteFunc(has, func(l *loadStatus) bool { return in(stored, l) }))
	// Beside an answer, only a silent backend's WAL is worth a row: any running load may have any token.
	open = slices.DeleteFunc(open, func(l *loadStatus) bool {
		return slices.Contains(lacks, l) || in(found, l) || len(found) > 0 && !l.txn.HasWAL()
	})
	for _, l := range open {
		l.Stage, l.Why = "not known", "this transaction may have the token: "+l.Why+". It is safe to send the load again with the same token"
	}
	return append(found, open...), nil
}

// askOwners has backends describe the undecided groups in list, or those of them with a
// token's key unless that is 0. Groups whose backend gave no answer are in neither result.
func (s *request) askOwners(ctx context.Context, list []*loadStatus, key uint64) (described, absent []*loadStatus) {
	ctx, cancel := context.WithTimeout(ctx, groupsTime)
	defer cancel()
	type question struct{ backend, table int64 }
	asked := map[question][]*loadStatus{}
	for _, l := range list {
		if l.txn.Group != nil && l.txn.State == txn.Prepare && l.loss == "" && l.owner != nil && l.owner.Alive {
			q := question{l.owner.ID, l.txn.TableID}
			asked[q] = append(asked[q], l)
		}
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for q, groups := range asked {
		wg.Go(func() {
			reply, err := s.Backends.Groups(ctx, groups[0].owner, &bepb.GroupsRequest{TableId: q.table, TokenKey: key})
			mu.Lock()
			defer mu.Unlock()
			for _, l := range groups {
				i := slices.IndexFunc(reply.GetGroups(), func(g *bepb.GroupProgress) bool { return g.TxnId == l.txn.ID })
				switch {
				case err != nil:
					l.Why = fmt.Sprintf("backend %s does not answer: %s", l.Backend, err)
				case i < 0:
					absent = append(absent, l)
				default:
					g := reply.Groups[i]
					l.Stage, l.Why, l.WAL, l.Loads, l.Rows, l.Due = g.Stage, g.Error, g.Wal, g.Loads, g.Rows, milliOrNone(g.DueMs)
					described = append(described, l)
				}
			}
		})
	}
	wg.Wait()
	return described, absent
}

// statusOf is what the metadata know of a transaction.
func statusOf(state *meta.State, t *txn.Txn) *loadStatus {
	l := &loadStatus{
		txn: t, owner: state.Backend(t.Owner.BackendID), Table: state.TxnScope(t).Table, Rows: t.LoadedRows,
		Began: milliOrNone(t.PrepareMs), Commit: milliOrNone(t.CommitMs), Dropped: t.DroppedRows, Repeats: t.Repeats, Reused: t.Reused,
		Stage: strings.ToLower(t.Status()), Versions: map[string]int64{}, Holders: holdersOf(state, t),
	}
	if l.owner != nil {
		l.Backend = backendName(state, l.owner.ID)
	}
	versions := slices.Clone(t.Versions)
	for _, p := range t.Partitions {
		versions = append(versions, txn.Base{PartitionID: p.PartitionID, Version: p.Version})
		for i := range p.Tablets {
			l.Replicas = append(l.Replicas, p.Tablets[i].Backends...)
		}
	}
	l.Replicas = slices.Compact(slices.Sorted(slices.Values(l.Replicas)))
	for _, v := range versions {
		if p := state.Partition(v.PartitionID); p != nil && v.Version > 0 {
			l.Versions[state.PartitionTable(p.ID).PartitionLabel(p)] = v.Version
		}
	}
	switch away := state.AwaitedBackend(t); {
	case t.Group != nil && t.Group.Lost:
		l.loss = lossText(state, t)
		l.Why = l.loss
	case t.State == txn.Prepare && away != nil && t.HasWAL():
		l.owner = nil
		l.Stage, l.Why = "waiting for replay", "backend "+backendName(state, away.ID)+" is away, and commits the rows of its WAL when it returns"
	case t.State == txn.Prepare && t.Witnessed() && (l.owner == nil || !l.owner.Alive || t.Yields(l.owner.ID)):
		l.owner = nil
		l.Stage, l.Why = "waiting for replay", "backend "+backendName(state, t.Owner.BackendID)+" cannot commit it: the other holder is about to take it over"
	case t.State == txn.Prepare && away != nil:
		l.Stage, l.Why = "running", "backend "+l.Backend+" is away"
	case t.State == txn.Prepare:
		l.Stage, l.Why = "running", "it has not been committed yet"
	case t.State == txn.Precommitted:
		l.Why = "it waits for its client's second phase"
	case t.State == txn.Committed:
		l.Why = "a majority of replicas has yet to publish it, or an earlier version"
	case t.State == txn.Aborted:
		l.Why = t.Reason
	case state.Unshown(t) != nil:
		l.Stage, l.Why = "committed", fmt.Sprintf("transactions %v have rows that it left out as repeats, and are not all visible yet", t.Awaits)
	default:
		l.Visible = milliOrNone(t.FinishMs)
	}
	return l
}

// row has the columns of Doris' SHOW LOAD.
func (l *loadStatus) row() []string {
	t, null := l.txn, result.Null
	state, progress, failure := "LOADING", "ETL:100%; LOAD:99%", null
	switch l.Stage {
	case "visible":
		state, progress = "FINISHED", "ETL:100%; LOAD:100%"
	case "aborted", "lost":
		state, progress, failure = "CANCELLED", "ETL:N/A; LOAD:N/A", "type:LOAD_RUN_FAIL; msg:"+l.Why
	case "queued", "waiting for replay", "not known":
		state, progress = "PENDING", "ETL:100%; LOAD:0%"
	}
	kind := "INSERT"
	if t.Group != nil {
		kind = "GROUP_COMMIT"
	} else if t.Source == txn.BackendStreaming {
		kind = "STREAM_LOAD"
	}
	details, _ := json.Marshal(l) // texts and numbers always encode
	began := wallText(t.PrepareMs)
	return []string{
		itoa(t.ID), t.Label, state, progress, kind, null, fmt.Sprintf("timeout(s):%d", t.TimeoutMs/1000), failure, began, began, began,
		began, wallText(t.FinishMs), null, string(details), itoa(t.ID), "{}", "", "", "",
	}
}

// milliOrNone is milliText, and empty for 0.
func milliOrNone(ms int64) string {
	if ms == 0 {
		return ""
	}
	return milliText(ms)
}
