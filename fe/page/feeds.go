package page

import (
	"context"
	"slices"
	"time"

	"dorisgo/client/admin"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// feed is something that the page keeps current.
type feed struct {
	pause time.Duration
	poll  func(context.Context, viewer) (any, error)
}

var feeds = map[string]feed{
	"activity":     {time.Second, pollActivity},
	"health":       {time.Second, pollHealth},
	"statements":   {time.Second, pollStatements},
	"slow":         {2 * time.Second, pollSlow},
	"transactions": {time.Second, pollTransactions},
	"errors":       {2 * time.Second, pollErrors},
	"cluster":      {5 * time.Second, func(ctx context.Context, v viewer) (any, error) { return admin.Look(ctx, v) }},
	"jobs":         {2 * time.Second, func(ctx context.Context, v viewer) (any, error) { return admin.RoutineLoads(ctx, v) }},
	"tables":       {5 * time.Second, pollTables},
	"relations":    {5 * time.Second, pollRelations},
	"databases":    {5 * time.Second, pollDatabases},
	"zone":         {5 * time.Second, pollZone},
}

// list is the beginning of a list of Total items.
type list[T any] struct {
	Items    []T      `json:"items"`
	Total    int      `json:"total"`
	Warnings []string `json:"warnings,omitempty"`
}

func first[T any](n int, all []T) list[T] {
	return list[T]{Items: append([]T{}, all[:min(n, len(all))]...), Total: len(all)}
}

// mostNames bounds the lists of databases and tables.
const mostNames = 5000

func pollDatabases(ctx context.Context, v viewer) (any, error) {
	all, err := admin.Databases(ctx, v)
	return first(mostNames, all), err
}

// pollZone names the global time zone, in which the page shows all times.
func pollZone(_ context.Context, v viewer) (any, error) {
	name, err := v.Catalog.Globals().Get("time_zone")
	return name.Str, err
}

// pollRelations lists tables and views.
func pollRelations(ctx context.Context, v viewer) (any, error) {
	all, err := admin.Tables(ctx, v, "")
	return first(mostNames, all), err
}

func pollTables(ctx context.Context, v viewer) (any, error) {
	all, err := admin.Tables(ctx, v, "")
	isView := func(t admin.Table) bool { return t.Buckets == 0 }
	return first(mostNames, slices.DeleteFunc(all, isView)), err
}

func pollTransactions(_ context.Context, v viewer) (any, error) {
	l := first(100, v.openTxns())
	l.Warnings = v.unlessLoadsAll("transactions")
	return l, nil
}

// flawedLoads is complete from SinceMs on, when the last backend started.
type flawedLoads struct {
	list[*bepb.StreamLoadRecord]
	SinceMs int64 `json:"since_ms"`
}

func pollErrors(ctx context.Context, v viewer) (any, error) {
	v.user.NextStatement()
	all, err := v.Show.StreamLoads(ctx, v.user, &bepb.StreamLoadsRequest{Flawed: true})
	slices.Reverse(all)
	l := flawedLoads{list: first(50, all)}
	l.Warnings = append(v.unlessLoadsAll("loads"), v.user.Warnings...)
	for _, b := range v.Catalog.LiveBackends() {
		l.SinceMs = max(l.SinceMs, b.LastStartMs)
	}
	return l, err
}

// unlessLoadsAll warns a user from whom a list may hide something.
func (v viewer) unlessLoadsAll(what string) []string {
	if v.user.Rights().Allow(priv.Load, meta.Scope{}) {
		return nil
	}
	return []string{"You see only the " + what + " of tables on which you have LOAD_PRIV."}
}

// unlessSeesOthers is like unlessLoadsAll, for statements.
func (v viewer) unlessSeesOthers() []string {
	if v.user.Check("SHOW PROCESSLIST OF OTHERS", meta.Scope{}) == nil {
		return nil
	}
	return []string{"You see only your own statements. Those of others need ADMIN_PRIV."}
}

func pollSlow(ctx context.Context, v viewer) (any, error) {
	v.user.NextStatement()
	all := v.Show.SlowQueries(ctx, v.user, &fepb.SlowQueriesRequest{Limit: 50, Costliest: 10})
	l := first(len(all), all)
	l.Warnings = append(v.unlessSeesOthers(), v.user.Warnings...)
	return l, nil
}

func pollStatements(ctx context.Context, v viewer) (any, error) {
	r, err := v.Run(ctx, "SHOW PROCESSLIST WHERE Command IN ('Query', 'Execute') ORDER BY Time DESC, Id")
	if err != nil {
		return nil, err
	}
	all := make([]map[string]*string, len(r.Rows))
	for i, row := range r.Rows {
		all[i] = map[string]*string{}
		for j, name := range r.Columns {
			all[i][name] = row[j]
		}
	}
	l := first(100, all)
	l.Warnings = append(v.unlessSeesOthers(), v.user.Warnings...)
	return l, nil
}
