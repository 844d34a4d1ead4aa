package promql

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/load/prometheus"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/prop"
)

// engineVersion is the release of Prometheus whose engine is linked.
const engineVersion = "3.17.0"

// These are Prometheus' defaults and limits.
const (
	lookback     = 5 * time.Minute
	subqueryStep = time.Minute
	maxSteps     = 11_000
	maxWarnings  = 10
)

var promQL = parser.NewParser(parser.Options{})

// API answers the requests below /prometheus/{db}/api/v1/. It is safe for concurrent use.
type API struct {
	Find   FindTable
	Logger *slog.Logger

	engines engines
	queue   queue
}

// request has the state of one request.
type request struct {
	*Storage
	form            form
	warnings, infos []string
	// query owns the memory of the result. It may be nil.
	query engine.Query
}

// timed is the part of the session that knows the caller's query_timeout.
type timed interface{ QueryTimeout() time.Duration }

// Serve answers a request with the path values db and path. open logs the caller in.
func (a *API) Serve(w http.ResponseWriter, r *http.Request, open func() (*mysql.Local, error)) {
	session, err := open()
	if err != nil {
		sendError(w, r, statementError{err})
		return
	}
	defer session.Close()
	q := request{Storage: a.NewStorage(r.Context(), session, record.PlainName(r.PathValue("db"))), form: readForm(w, r)}
	defer q.Close()
	limit := session.Session().(timed).QueryTimeout()
	limit = min(limit, q.form.duration("timeout", limit))
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	var data any
	err = session.Command(ctx, func(ctx context.Context) (err error) {
		q.memory.ctx = ctx
		data, err = a.answer(ctx, &q, r.PathValue("path"))
		return err
	})
	q.dropBatch(math.MaxInt64)
	q.memory.leaveSlot()
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = doriserr.New(doriserr.Timeout, "query timeout after %s: see the parameter timeout, and query_timeout", limit)
		if q.memory.starved {
			err = doriserr.New(doriserr.Timeout, "query timeout after %s, while it waited for the memory of other queries: try again later, or raise mysql_statement_mem_limit", limit)
		}
	}
	if q.query != nil {
		defer q.query.Close()
	}
	if err != nil {
		sendError(w, r, err)
		return
	}
	q.warnOfTables()
	sendData(w, r, data, q.warnings, q.infos)
}

func (a *API) answer(ctx context.Context, q *request, path string) (any, error) {
	switch path {
	case "query", "query_range":
		return q.evaluate(ctx, a.engines.get(q.memory.limit()/pointBytes, a.Logger), path == "query_range")
	case "series":
		return q.listSeries()
	case "labels":
		return list(q, strings.Compare, func(in *querier, matchers []*labels.Matcher) ([]string, error) {
			names, _, err := in.LabelNames(ctx, nil, matchers...)
			return names, err
		})
	case "status/buildinfo":
		return map[string]string{"application": "dorisgo", "version": engineVersion}, nil
	case "metadata":
		return struct{}{}, nil
	case "rules":
		return map[string]any{"groups": []any{}}, nil
	case "query_exemplars":
		return []any{}, nil
	}
	rest, isLabel := strings.CutPrefix(path, "label/")
	label, isValues := strings.CutSuffix(rest, "/values")
	if !isLabel || !isValues {
		return nil, errNoPath
	}
	return list(q, strings.Compare, func(in *querier, matchers []*labels.Matcher) ([]string, error) {
		values, _, err := in.LabelValues(ctx, model.UnescapeName(label, model.ValueEncodingEscaping), nil, matchers...)
		return values, err
	})
}

// listSeries answers the path series.
func (q *request) listSeries() ([]labels.Labels, error) {
	if !q.form.Has("match[]") {
		q.form.refuse("match[]", "name at least one selector")
	}
	limit := q.form.limit()
	if limit > 0 {
		limit++ // one more shows that the answer is cut
	}
	return list(q, labels.Compare, func(in *querier, matchers []*labels.Matcher) (sets []labels.Labels, err error) {
		found, err := in.findSeries(matchers, limit)
		for _, s := range found {
			sets = append(sets, s.labels)
		}
		return sets, err
	})
}

// list returns the sorted union of what find returns for each selector of a request.
func list[T any](q *request, compare func(a, b T) int, find func(*querier, []*labels.Matcher) ([]T, error)) ([]T, error) {
	start, end := q.form.time("start", time.UnixMilli(prometheus.MinTime)), q.form.time("end", time.UnixMilli(prometheus.MaxTime))
	selectors, limit := q.form.selectors(), q.form.limit()
	if q.form.err != nil {
		return nil, q.form.err
	}
	all := []T{}
	for _, matchers := range selectors {
		found, err := find(&querier{q.Storage, newPeriod(start.UnixMilli(), end.UnixMilli())}, matchers)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	slices.SortFunc(all, compare)
	return truncate(q, slices.CompactFunc(all, func(a, b T) bool { return compare(a, b) == 0 }), limit), nil
}

// truncate applies the parameter limit, for which 0 means none.
func truncate[S ~[]T, T any](q *request, all S, limit int) S {
	if limit == 0 || len(all) <= limit {
		return all
	}
	q.warnings = append(q.warnings, "results truncated due to limit")
	return all[:limit]
}

// warnOfTables explains why samples are not found, or soon will not be. Grafana shows such warnings on its panels.
func (q *request) warnOfTables() {
	if q.missing {
		q.infos = append(q.infos, fmt.Sprintf("the database %s has no tables of metrics yet", q.db))
	}
	samples, series := q.find(q.db, prometheus.SamplesTable), q.find(q.db, prometheus.SeriesTable)
	if q.hasRead && samples != nil && series != nil && mayExpireFirst(&series.Props.Dynamic, &samples.Props.Dynamic) {
		q.warnings = append(q.warnings, fmt.Sprintf("old samples may lose their labels: have the table %s.series keep its partitions at least as long as the table samples", q.db))
	}
}

// mayExpireFirst reports whether the retention of a may drop a day that b keeps.
func mayExpireFirst(a, b *meta.Dynamic) bool {
	shorter := func(x, y int64) bool { return x > 0 && (y <= 0 || x < y) } // 0 means unlimited
	samePeriods := a.Unit == b.Unit && a.WeekOffset == b.WeekOffset && a.MonthOffset == b.MonthOffset
	switch {
	case a.Enable && a.Start < 0 && (!b.Enable || !samePeriods || shorter(-int64(a.Start), -int64(b.Start))):
		return true
	case a.Expires() && b.Reserved != "" && b.Reserved != a.Reserved:
		return true
	}
	return a.RetentionBytes > 0 || shorter(int64(a.RetentionCount), int64(b.RetentionCount)) || shorter(int64(prop.TTLDuration(a.TTL)), int64(prop.TTLDuration(b.TTL)))
}
