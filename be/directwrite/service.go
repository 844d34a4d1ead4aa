// Package directwrite gives the pipeline (be/ingest) the rows of direct writes: requests, such as Influx lines, whose
// bodies name their tables and columns. The protocols are in package direct, and their decoders in package load.
//
// Service.Write (write.go) receives and decodes the whole body (upload.go, body.go), and has the leader add missing
// tables, columns and partitions (part.go, partitions.go). Each table's part then becomes one load (load.go, rows.go,
// fields.go), which small parts of several requests share (share.go). A load that creates or updates documents by their
// ids, or whose rows do not fit the table's key, runs under a table lease (change.go).
// A remote write first stores the labels of its new series (series.go, known_series.go).
// If rows cannot be stored until an operator acts, their sender may be told to retry (blocked.go, senders.go).
package directwrite

import (
	"cmp"
	"math"
	"sync"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/internal/batch"
	"dorisgo/load/record"
)

// Service turns each table's part of a direct write into a load of the pipeline. It is safe for concurrent use.
type Service struct {
	pipeline *ingest.Pipeline
	writer   *write.Writer
	// mappings holds *ingest.KeptMapping, since many loads have the same table.
	mappings sync.Pool
	// recent has the latest keys of rows, and points has the keys of record.Series, which would crowd out the others.
	recent, points record.RecentKeys
	batches        *batch.Batcher[batchKey, sharedLoad]
	// overwrites and reloads have the tables for which the log has a warning of that kind.
	overwrites, reloads hourlyTables
	warnings            overwriteWarnings
	series              knownSeries
	senders             senders
}

// NewService returns a Service for a pipeline that stores its rows with w. memory is the backend's limit, or 0 for none.
func NewService(p *ingest.Pipeline, w *write.Writer, memory int64) *Service {
	return &Service{pipeline: p, writer: w, mappings: sync.Pool{New: func() any { return &ingest.KeptMapping{} }},
		warnings: overwriteWarnings{byTable: map[int64]overwriteWarning{}},
		senders:  senders{tables: map[senderKey][]storedTable{}},
		batches:  newBatches(),
		series:   knownSeries{scopes: map[seriesScope]*idSet{}, limit: int(cmp.Or(memory, math.MaxInt64) / 16 / knownSeriesBytes)}}
}

// hourlyTables is a set of table ids that empties every hour. It is safe for concurrent use.
type hourlyTables struct {
	mu    sync.Mutex
	since time.Time
	seen  map[int64]bool
}

// add adds an id, and reports whether the id was new.
func (h *hourlyTables) add(id int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.since) > time.Hour {
		h.since, h.seen = time.Now(), map[int64]bool{}
	}
	known := h.seen[id]
	h.seen[id] = true
	return !known
}
