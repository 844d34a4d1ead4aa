package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// A frontend keeps MaxSlowQueries, each with up to SlowTextBytes of its statement and of its error.
const (
	MaxSlowQueries = 1000
	SlowTextBytes  = 4096
)

// SlowLog has the latest slow statements. It is safe for concurrent use.
type SlowLog struct {
	mu sync.Mutex
	// queries are in the order in which they ended, and never change.
	queries []*fepb.SlowQuery
	// byUser counts them.
	byUser map[string]int
}

// Add keeps q with the text of its statement and its error, if it has one. Neither may have a secret.
func (l *SlowLog) Add(q *fepb.SlowQuery, sql []byte, err error) {
	q.Statement = strings.ToValidUTF8(string(value.TruncateUTF8(sql, SlowTextBytes)), "?")
	switch {
	case errors.Is(err, context.Canceled):
		q.Error = "the statement was killed, or its client left"
	case err != nil:
		q.Error = strings.ToValidUTF8(string(value.TruncateUTF8([]byte(err.Error()), SlowTextBytes)), "?")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byUser == nil {
		l.byUser = map[string]int{}
	}
	l.queries = append(l.queries, q)
	l.byUser[q.User]++
	if len(l.queries) > MaxSlowQueries {
		l.dropOne()
	}
}

// dropOne forgets the oldest statement of the users who have the most: anybody may set long_query_time
// to 0, and must not push out what others ran.
func (l *SlowLog) dropOne() {
	most := 0
	for _, n := range l.byUser {
		most = max(most, n)
	}
	i := slices.IndexFunc(l.queries, func(q *fepb.SlowQuery) bool { return l.byUser[q.User] == most })
	user := l.queries[i].User
	l.queries = slices.Delete(l.queries, i, i+1)
	l.byUser[user]--
	if most == 1 {
		delete(l.byUser, user)
	}
}

// figures are what slow queries are ranked by.
var figures = []func(*fepb.SlowQuery) int64{
	(*fepb.SlowQuery).GetMs, (*fepb.SlowQuery).GetCpuMs, (*fepb.SlowQuery).GetPeakBytes, (*fepb.SlowQuery).GetScanBytes, (*fepb.SlowQuery).GetQueueMs,
}

// Latest are those that a request asks for, the last to end first, and then the costliest of the others.
func (l *SlowLog) Latest(r *fepb.SlowQueriesRequest) (list []*fepb.SlowQuery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range slices.Backward(l.queries) {
		switch {
		case r.User != "" && q.User != r.User:
		case r.User != "" && q.Hidden:
			list = append(list, &fepb.SlowQuery{
				Id: q.Id, User: q.User, Host: q.Host, Db: q.Db, Statement: q.Statement, StartMs: q.StartMs, Ms: q.Ms, Rows: q.Rows, Error: q.Error, Frontend: q.Frontend,
			})
		default:
			list = append(list, q)
		}
	}
	taken := min(len(list), int(r.Limit))
	for _, figure := range figures {
		slices.SortStableFunc(list[taken:], func(a, b *fepb.SlowQuery) int { return cmp.Compare(figure(b), figure(a)) })
		taken = min(len(list), taken+int(r.Costliest))
	}
	return list[:taken]
}
