package ingest

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/be/write"
	"dorisgo/groupcommit"
	"dorisgo/internal/share"
	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/load/parquet"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// Tables tells a Pipeline who may load, and what a table looks like. write.Resolver implements it.
type Tables interface {
	// Refresh returns once the answers of the other methods are current enough for a load. A timeout other than 0 shortens its wait.
	Refresh(ctx context.Context, timeout time.Duration) error
	Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error
	Plan(ctx context.Context, db, table string) (*write.Plan, error)
}

// Store takes the blocks of a Pipeline. write.Writer implements it.
type Store interface {
	GroupCommit(ctx context.Context, l *write.GroupLoad) (groupcommit.Ack, error)
	TxnCommit(ctx context.Context, l *write.TxnLoad) (write.TxnResult, error)
}

// Config has the parts of a Pipeline.
type Config struct {
	Tables Tables
	Store  Store
	// Account, unless it is nil, looks a user up.
	Account func(name string) *meta.User
	// Compile compiles the expressions of a mapping.
	Compile func(ctx context.Context, s *load.ProgramSpec) (*load.Program, error)
	// Spool keeps bodies in files, and OpenParquet opens such a file. Without a Spool, Parquet is refused.
	Spool       *Spool
	OpenParquet func(ctx context.Context, path string) (parquet.File, error)
	// ErrorLogs takes the filtered rows, and may be nil. ErrorURL returns the address of an error log for a client
	// that came by Request.Host.
	ErrorLogs *errlog.Store
	ErrorURL  func(host, file string) string
	// Limits is called at the start of every load. Nil means DefaultLimits.
	Limits func() Limits
	// MemoryBytes is the size of Pipeline.Memory, and MemoryWait is how long a load waits for its share.
	MemoryBytes int64
	MemoryWait  time.Duration
	// MaxOpenLoads bounds the loads that one user runs at a time. A third more are left for the others.
	MaxOpenLoads int64
	// Registerer takes the metrics, and may be nil.
	Registerer prometheus.Registerer
	// Finished, unless it is nil, is called on the goroutine of each known user's load that ends. It must not block.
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

	m       *metrics
	running *share.Queue
}

// NewPipeline returns a pipeline. It has no goroutine of its own.
func NewPipeline(o Config) *Pipeline {
	if o.Limits == nil {
		o.Limits = DefaultLimits
	}
	o.MaxOpenLoads = cmp.Or(o.MaxOpenLoads, 8192)
	p := &Pipeline{Config: o, Memory: newBudget(cmp.Or(o.MemoryBytes, 512<<20), cmp.Or(o.MemoryWait, 10*time.Second))}
	p.running, p.Memory.spare = share.NewLimit(int(o.MaxOpenLoads*4/3)), share.NewLimit(int(p.Memory.Total/8/spareShare))
	p.Bodies = newBudget(p.Memory.Total/2, p.Memory.wait)
	p.Uploads.init(p.Memory.Total / 8)
	p.m = newMetrics(o.Registerer, func() int64 { return p.Memory.Held() + p.Bodies.Held() + p.Uploads.Held() })
	return p
}

// CountTableless counts bad rows that had no table to go to.
func (p *Pipeline) CountTableless(n int) { p.m.badRows.WithLabelValues("no_table").Add(float64(n)) }

// CountOverwrite counts a load whose rows may have overwritten different rows.
func (p *Pipeline) CountOverwrite() { p.m.overwrites.Inc() }
