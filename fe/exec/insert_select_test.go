package exec

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// insertStream answers each request of an INSERT ... SELECT by world.insert.
type insertStream struct {
	bepb.Backend_InsertClient
	w    *world
	last *bepb.InsertRequest
}

func (s *insertStream) Send(r *bepb.InsertRequest) error {
	s.last = r
	return nil
}

func (s *insertStream) Recv() (*bepb.InsertReply, error) {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	return &bepb.InsertReply{Loaded: 1, Outcome: &bepb.LoadReply{}}, s.w.insert(s.last)
}

func (w *world) Insert(context.Context, *meta.Backend) (bepb.Backend_InsertClient, error) {
	return &insertStream{w: w}, nil
}

func (w *world) LoadData(context.Context, *meta.Backend) (bepb.Backend_LoadDataClient, error) {
	return nil, errors.New("this world takes no files")
}

// TestInsertSelectOrdersOneCommit: a statement runs again only while no commit was ordered.
func TestInsertSelectOrdersOneCommit(t *testing.T) {
	lost, used := doriserr.New(doriserr.Unknown, "connection reset"), doriserr.New(doriserr.LabelExists, "has already been used")
	for _, tc := range []struct {
		name    string
		answers []error
		// requests has a j for each job and a c for each commit order.
		requests, err string
	}{
		{"backend lost while it writes", []error{lost, nil, nil}, "jjc", "<nil>"},
		{"backend lost while it commits", []error{nil, lost}, "jc", "SHOW TRANSACTION FROM db WHERE label = 'l'"},
		{"killed while it commits", []error{nil, context.Canceled}, "jc", "outcome of the load is unknown"},
		{"the lost attempt holds the label", []error{lost, used}, "jj", "the statement stored no rows"},
		{"label used before", []error{used}, "j", "has already been used"},
		{"timeout", []error{context.DeadlineExceeded}, "j", "no rows were stored, see insert_timeout"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w, session := start(t)
			requests, ids := "", map[string]bool{}
			w.insert = func(r *bepb.InsertRequest) error {
				if r.Commit {
					requests += "c"
				} else {
					requests += "j"
					ids[string(r.Job.Load.RequestId)] = true
				}
				return tc.answers[min(len(requests), len(tc.answers))-1]
			}
			run := session("root")
			must(t, run, "CREATE DATABASE db", "USE db", createT3+` PROPERTIES ("replication_num" = "2")`)
			_, err := run("INSERT INTO t3 WITH LABEL l SELECT * FROM t3")
			w.mu.Lock()
			defer w.mu.Unlock()
			if requests != tc.requests || !strings.Contains(fmt.Sprint(err), tc.err) {
				t.Errorf("requests %s, error %v; want %s, %s", requests, err, tc.requests, tc.err)
			}
			if len(ids) != strings.Count(requests, "j") {
				t.Error("two attempts share a transaction")
			}
		})
	}
}
