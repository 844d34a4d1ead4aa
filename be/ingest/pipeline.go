package ingest

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/load/parquet"
)

// Limits are the keys that bound loads. They may change between loads.
type Limits struct {
	// StreamingLoadMaxMB is streaming_load_max_mb, StreamingLoadJSONMaxMB is
	// streaming_load_json_max_mb (JSON that is not read by line). Both count
	// compressed and uncompressed bytes.
	StreamingLoadMaxMB, StreamingLoadJSONMaxMB int64
	// MaxRowBytes is the longest row.
	MaxRowBytes int
	// MaxDecodedBytes is the most that the values of a row may grow to while they are decoded.
	MaxDecodedBytes int
	// StringLimit is string_type_length_soft_limit_bytes.
	StringLimit int
	// Timeout is stream_load_default_timeout_second; MinTimeout and MaxTimeout
	// bound header timeout, in whole seconds.
	Timeout, MinTimeout, MaxTimeout time.Duration
	// MemoryRows is group_commit_memory_rows_for_max_filter_ratio.
	MemoryRows int64
	// BlockBytes is the size of the blocks of a streamed load while there is
	// memory; each becomes one rowset of each tablet.
	BlockBytes int
	// PartitionDaysAhead is max_auto_partition_days_ahead, HistoryPartitions max_auto_history_partition_num.
	PartitionDaysAhead int64
	HistoryPartitions  int
}

// DefaultLimits are Doris' defaults.
func DefaultLimits() Limits {
	return Limits{
		StreamingLoadMaxMB: 102400, StreamingLoadJSONMaxMB: 100, MaxRowBytes: 64 << 20, MaxDecodedBytes: 100 << 20, StringLimit: 10485760,
		Timeout: 259200 * time.Second, MinTimeout: time.Second, MaxTimeout: 259200 * time.Second,
		MemoryRows: 10000, BlockBytes: 32 << 20, PartitionDaysAhead: 366, HistoryPartitions: 1500,
	}
}

// bodyLimit is the key and value in MB that bound a load's body.
func (l Limits) bodyLimit(h *spec) (key string, mb int64) {
	if h.json && !h.jsonForm.ByLine {
		return "streaming_load_json_max_mb", l.StreamingLoadJSONMaxMB
	}
	return "streaming_load_max_mb", l.StreamingLoadMaxMB
}

// Options are what a Pipeline is made of.
type Options struct {
	Tables Tables
	Store  Store
	// Compile makes programs of the expressions in headers.
	Compile func(ctx context.Context, s *load.ProgramSpec) (*load.Program, error)
	// Spool keeps Parquet bodies, OpenParquet opens one; a nil Spool refuses them.
	Spool       *Spool
	OpenParquet func(ctx context.Context, path string) (parquet.File, error)
	// ErrorLogs takes filtered rows; nil drops them. ErrorURL is where a client that came by
	// Description.Host finds one of its files.
	ErrorLogs *errlog.Store
	ErrorURL  func(host, file string) string
	// Limits is asked at the start of every load; nil is DefaultLimits.
	Limits func() Limits
	// MemoryBytes is the memory of all bodies that wait to become complete, and
	// MemoryWait how long a load waits for a part of it.
	MemoryBytes int64
	MemoryWait  time.Duration
	// MaxOpenLoads bounds the loads that run at a time.
	MaxOpenLoads int64
	// Registerer takes the metrics; nil drops them.
	Registerer prometheus.Registerer
	// Finished is called for each load of a known user when it ends, on the load's
	// goroutine. It must not block, and may be nil.
	Finished func(*Result)
	Logger   *slog.Logger
}

// Pipeline turns the bodies of loads into stored rows. It is safe for concurrent use.
type Pipeline struct {
	o      Options
	m      *metrics
	budget *budget
	// batchBudget is for the bodies of direct writes, which are held while their loads draw on budget.
	batchBudget *budget
	// uploads is for those bodies while they arrive.
	uploads pool
	open    atomic.Int64
}

// NewPipeline returns a pipeline. It has no goroutine of its own.
func NewPipeline(o Options) *Pipeline {
	if o.Limits == nil {
		o.Limits = DefaultLimits
	}
	o.MaxOpenLoads = cmp.Or(o.MaxOpenLoads, 8192)
	p := &Pipeline{o: o, budget: newBudget(cmp.Or(o.MemoryBytes, 512<<20), cmp.Or(o.MemoryWait, 10*time.Second))}
	p.batchBudget = newBudget(p.budget.total/2, p.budget.wait)
	p.uploads.init(p.budget.total / 8)
	p.m = newMetrics(o.Registerer, func() int64 { return p.budget.held() + p.batchBudget.held() + p.uploads.held.Load() })
	return p
}

// Run runs a load from start to end. Open is for callers that do not know the user yet.
func (p *Pipeline) Run(ctx context.Context, d Description, u User, body io.Reader) *Result {
	l, err := p.Open(d)
	if l.user = u; err == nil {
		err = l.Run(ctx, u, body)
	}
	return l.Finish(err)
}
