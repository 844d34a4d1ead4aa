package ingest

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/be/write"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/load/parquet"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// Tables tells a Pipeline who may load, and what a table looks like. write.Resolver implements it.
type Tables interface {
	Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error
	Plan(ctx context.Context, db, table string) (*write.Plan, error)
}

// Store takes the blocks of a Pipeline. write.Writer implements it.
type Store interface {
	GroupCommit(ctx context.Context, l *write.GroupLoad) (groupcommit.Ack, error)
	Normal(ctx context.Context, l *write.NormalLoad) (write.NormalResult, error)
}

// Config has the parts of a Pipeline.
type Config struct {
	Tables Tables
	Store  Store
	// Compile makes programs of the expressions in a mapping.
	Compile func(ctx context.Context, s *load.ProgramSpec) (*load.Program, error)
	// Spool keeps Parquet bodies, OpenParquet opens one; a nil Spool refuses them.
	Spool       *Spool
	OpenParquet func(ctx context.Context, path string) (parquet.File, error)
	// ErrorLogs takes filtered rows; nil drops them. ErrorURL is where a client that came by
	// Request.Host finds one of its files.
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

// Pipeline turns the rows of Sources into commits. It is safe for concurrent use. Nobody changes its fields.
type Pipeline struct {
	Config
	// Memory is the budget for decoded blocks. A Source that holds a whole body in memory takes Uploads while the
	// body arrives, and then Bodies. With one budget for both, such Sources could take all that their loads wait for.
	Memory, Bodies *Budget
	Uploads        Pool

	m    *metrics
	open atomic.Int64
}

// NewPipeline returns a pipeline. It has no goroutine of its own.
func NewPipeline(o Config) *Pipeline {
	if o.Limits == nil {
		o.Limits = DefaultLimits
	}
	o.MaxOpenLoads = cmp.Or(o.MaxOpenLoads, 8192)
	p := &Pipeline{Config: o, Memory: newBudget(cmp.Or(o.MemoryBytes, 512<<20), cmp.Or(o.MemoryWait, 10*time.Second))}
	p.Bodies = newBudget(p.Memory.Total/2, p.Memory.wait)
	p.Uploads.init(p.Memory.Total / 8)
	p.m = newMetrics(o.Registerer, func() int64 { return p.Memory.Held() + p.Bodies.Held() + p.Uploads.Held() })
	return p
}

// CountTableless counts bad rows that had no table to go to.
func (p *Pipeline) CountTableless(n int) { p.m.badRows.WithLabelValues("no_table").Add(float64(n)) }

// CountOverwrite counts a load whose rows may have overwritten different rows.
func (p *Pipeline) CountOverwrite() { p.m.overwrites.Inc() }
