// Package kafka runs the tasks of Routine Load on a backend (docs/internals/protocol/routine-load.md).
//
// A task (task.go) reads some partitions of a topic (reader.go), and gives one batch after another
// to the load pipeline (batch.go, messages.go). It keeps nothing that must survive it, and ends at its first
// error: the leader then starts another at the offsets that the metadata have.
package kafka

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"dorisgo/be/inflight"
	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/rpc/bepb"
)

// Service runs tasks, and checks jobs for the leader. It is safe for concurrent use, once its exported fields are set.
type Service struct {
	// Pipeline loads the batches. All tasks together hold about as many bytes of messages as its Memory has.
	Pipeline *ingest.Pipeline
	Tables   *write.Resolver
	// Running counts the tasks, and refuses new tasks once the node stops. Stopping is closed then.
	Running  *inflight.Counter
	Stopping <-chan struct{}
	Dial     DialFunc
	// BatchMemory bounds the decoded records of one producer's batch, but leastRecords are always allowed.
	BatchMemory int64
	// MaxRowBytes returns the current max_row_bytes.
	MaxRowBytes func() int
	Logger      *slog.Logger

	tasks atomic.Int64
	turns *semaphore.Weighted
	once  sync.Once
}

// newLoad returns the request and the source for a batch of a job, and the job's table as it is now.
func (s *Service) newLoad(j *job) (ingest.Request, *batchSource, *meta.Table, error) {
	if t, ok := s.Tables.Catalog.TableByID(j.TableID); ok {
		if db, ok := s.Tables.Catalog.DatabaseByID(t.DBID); ok {
			src := &batchSource{job: j, maxBytes: s.MaxRowBytes()}
			return ingest.Request{
				DB: db.Name, Table: t.Name, User: ingest.User{Name: j.User}, Length: -1, Options: &src.settings.Options, ReplaceHint: ", or write WITH APPEND",
			}, src, t, nil
		}
	}
	return ingest.Request{}, nil, nil, doriserr.New(doriserr.SchemaChanged, "table %d was dropped or replaced", j.TableID)
}

// CheckJob checks a job's mapping against its table, describes its topic, or does both, as the request says.
func (s *Service) CheckJob(ctx context.Context, r *bepb.CheckJobRequest) (*bepb.KafkaTopic, error) {
	j, err := jobOf(r.Job)
	if err == nil && r.Mapping {
		err = s.checkMapping(ctx, j)
	}
	if err != nil || !r.Topic {
		return &bepb.KafkaTopic{}, err
	}
	source, err := routine.ParseSource(j.Source, j.Secrets)
	if err != nil {
		return nil, err
	}
	c, err := connect(source, j.whiteList, s.Dial)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.describe(ctx, r.Times)
}

func (s *Service) checkMapping(ctx context.Context, j *job) error {
	if err := s.Tables.CatchUp(ctx); err != nil {
		return err
	}
	r, src, _, err := s.newLoad(j)
	if err == nil {
		err = src.parse(s.Pipeline.Limits())
	}
	if err != nil {
		return err
	}
	return s.Pipeline.Check(ctx, r, src)
}
