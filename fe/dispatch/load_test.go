package dispatch

import (
	"errors"
	"testing"
	"testing/synctest"

	"dorisgo/doriserr"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

func TestOnlyALoadThatStoredNothingIsSentAgain(t *testing.T) {
	for name, tt := range map[string]struct {
		mode     meta.CommitMode
		kind     doriserr.Kind
		failures int
		aborted  bool
		sent     int
	}{
		"aborted":              {meta.OffMode, doriserr.NoBackend, 2, true, 3},
		"not aborted":          {meta.OffMode, doriserr.NoBackend, 1, false, 1},
		"in a group":           {meta.SyncMode, doriserr.NoBackend, 1, false, 2},
		"no majority anywhere": {meta.SyncMode, doriserr.NoBackend, 9, false, 3},
		"in doubt":             {meta.AsyncMode, doriserr.Unknown, 1, false, 1},
		"bad rows":             {meta.OffMode, doriserr.DataQuality, 1, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			l := upkeeptest.New(t, meta.FeatureLevel)
			table := l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0)
			w := &world{state: l.State}
			w.load = func(n int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
				if id := [16]byte(item.RequestId); tt.mode == meta.OffMode {
					if l.State.TxnByRequest(id) != nil || n > 1 && item.Shares {
						t.Errorf("try %d is no new request: %v", n, item)
					}
					begun := l.Do(&meta.BeginTxn{RequestID: id, DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: item.Label})
					if tt.aborted {
						l.Do(&meta.AbortTxn{TxnID: begun.ID})
					}
				}
				if n <= tt.failures {
					return nil, doriserr.New(tt.kind, "failed")
				}
				return &bepb.LoadReply{}, nil
			}
			d, id := newDispatcher(w), [16]byte{1}
			_, err := d.Load(t.Context(), table, &bepb.LoadItem{RequestId: id[:], Label: txn.InsertLabel(id), Mode: int32(tt.mode)})
			if stored := tt.sent > tt.failures; w.loads != tt.sent || (err == nil) != stored || (len(d.Router.Suspects()) == 1) != stored {
				t.Errorf("sent %d times, want %d; the suspects are %v: %v", w.loads, tt.sent, d.Router.Suspects(), err)
			}
		})
	}
}

func TestALoadReturnsToTheOnlyBackendThatTakesLoads(t *testing.T) {
	for state, leave := range map[string]func(*upkeeptest.Leader, *Dispatcher, int64){
		"dead": func(l *upkeeptest.Leader, _ *Dispatcher, id int64) {
			l.Do(&meta.SetBackendAlive{ID: id, BootEpoch: 1})
		},
		"stopping": func(_ *upkeeptest.Leader, d *Dispatcher, id int64) { d.Router.NoteStopping(id, 1) },
	} {
		for name, tt := range map[string]struct {
			kind           doriserr.Kind
			failures, sent int
		}{
			"refused once":   {doriserr.NotAdmitted, 1, 2},
			"refused always": {doriserr.NotAdmitted, 99, loadTries},
			"no majority":    {doriserr.NoBackend, 1, 1},
		} {
			t.Run(name+", the others are "+state, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := upkeeptest.New(t, meta.FeatureLevel)
					table := l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0)
					failure := doriserr.New(tt.kind, "failed")
					w := &world{state: l.State, load: func(n int, _ *bepb.LoadItem) (*bepb.LoadReply, error) {
						if n <= tt.failures {
							return nil, failure
						}
						return &bepb.LoadReply{}, nil
					}}
					d, id := newDispatcher(w), [16]byte{1}
					for _, other := range l.BackendIDs[1:] {
						leave(l, d, other)
					}
					_, err := d.Load(t.Context(), table, &bepb.LoadItem{RequestId: id[:], Mode: int32(meta.SyncMode)})
					if stored := tt.sent > tt.failures; w.loads != tt.sent || stored && err != nil || !stored && !errors.Is(err, failure) {
						t.Errorf("sent %d times, want %d: %v", w.loads, tt.sent, err)
					}
				})
			})
		}
	}
}

func TestADetourDoesNotBlameTheBackendThatStoresTheLoad(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	table := l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0)
	l.Do(&meta.SetBackendAlive{ID: l.BackendIDs[2], BootEpoch: 1})
	// The second backend refuses, so the load returns to the first.
	answers := []error{doriserr.New(doriserr.NoBackend, "no majority"), doriserr.New(doriserr.NotAdmitted, "refused"), nil}
	w := &world{state: l.State, load: func(n int, _ *bepb.LoadItem) (*bepb.LoadReply, error) { return &bepb.LoadReply{}, answers[n-1] }}
	d, id := newDispatcher(w), [16]byte{1}
	_, err := d.Load(t.Context(), table, &bepb.LoadItem{RequestId: id[:], Mode: int32(meta.SyncMode)})
	if err != nil || w.loads != len(answers) || len(d.Router.Suspects()) > 0 {
		t.Errorf("sent %d times; the suspects are %v: %v", w.loads, d.Router.Suspects(), err)
	}
}
