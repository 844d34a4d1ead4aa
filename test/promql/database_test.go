package promql

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	writev2 "github.com/prometheus/prometheus/prompb/io/prometheus/write/v2"
	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"google.golang.org/protobuf/encoding/protowire"

	"dorisgo/fe/mysql"
	"dorisgo/fe/promql"
)

// database has the samples between two of the suite's clear commands.
type database struct {
	// Storage is nil. It stands for the methods that the suite never calls.
	storage.Storage
	name, writeURL string
	session        *mysql.Local
	api            *promql.API
	// statement is that of the last query.
	statement *parser.EvalStmt
}

func (d *database) Close() error {
	d.session.Close()
	return nil
}

// Querier gives each query a Storage of its own, as the API does.
func (d *database) Querier(start, end int64) (storage.Querier, error) {
	s := d.api.NewStorage(context.Background(), d.session, d.name)
	if d.statement != nil {
		s.Prepare(d.statement)
	}
	q, err := s.Querier(start, end)
	return querier{q, s}, err
}

// preparingEngine tells a database each statement, as the API does, so that the suite meets the shortcuts.
type preparingEngine struct{ *engine.Engine }

func (e preparingEngine) NewInstantQuery(ctx context.Context, q storage.Queryable, opts engine.QueryOpts, text string, at time.Time) (engine.Query, error) {
	query, err := e.Engine.NewInstantQuery(ctx, q, opts, text, at)
	return prepared(q, query, err)
}

func (e preparingEngine) NewRangeQuery(ctx context.Context, q storage.Queryable, opts engine.QueryOpts, text string, start, end time.Time, step time.Duration) (engine.Query, error) {
	query, err := e.Engine.NewRangeQuery(ctx, q, opts, text, start, end, step)
	return prepared(q, query, err)
}

func prepared(q storage.Queryable, query engine.Query, err error) (engine.Query, error) {
	if err == nil {
		q.(*database).statement = query.Statement().(*parser.EvalStmt)
	}
	return query, err
}

type querier struct {
	storage.Querier
	of *promql.Storage
}

func (q querier) Close() error {
	q.of.Close()
	return nil
}

func (d *database) AppenderV2(context.Context) storage.AppenderV2 {
	return &appender{url: d.writeURL, symbols: writev2.NewSymbolTable()}
}

// appender sends a load command as one request of remote write 2.0.
type appender struct {
	url     string
	symbols writev2.SymbolsTable
	series  []writev2.TimeSeries
}

// Append ignores histograms with integer counts, of which the suite has none.
func (a *appender) Append(_ storage.SeriesRef, set labels.Labels, start, ms int64, v float64, _ *histogram.Histogram, h *histogram.FloatHistogram, _ storage.AOptions) (storage.SeriesRef, error) {
	series := writev2.TimeSeries{LabelsRefs: a.symbols.SymbolizeLabels(set, nil)}
	if h != nil {
		series.Histograms = []writev2.Histogram{writev2.FromFloatHistogram(start, ms, h)}
	} else {
		// The generated code would take -0 for the default, and leave the field Value out.
		value := protowire.AppendFixed64(protowire.AppendTag(nil, 1, protowire.Fixed64Type), math.Float64bits(v))
		series.Samples = []writev2.Sample{{StartTimestamp: start, Timestamp: ms, XXX_unrecognized: value}}
	}
	a.series = append(a.series, series)
	return 0, nil
}

func (*appender) Rollback() error { return nil }

func (a *appender) Commit() error {
	message, err := (&writev2.Request{Symbols: a.symbols.Symbols(), Timeseries: a.series}).Marshal()
	if err != nil {
		return err
	}
	r, err := http.NewRequest(http.MethodPost, a.url, bytes.NewReader(snappy.Encode(nil, message)))
	if err != nil {
		return err
	}
	r.SetBasicAuth("root", "")
	r.Header.Set("Content-Type", "application/x-protobuf;proto=io.prometheus.write.v2.Request")
	r.Header.Set("Content-Encoding", "snappy")
	r.Header.Set("group_commit", "sync_mode") // the queries follow at once
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusNoContent {
		return fmt.Errorf("remote write: %s: %s", answer.Status, text)
	}
	return err
}
