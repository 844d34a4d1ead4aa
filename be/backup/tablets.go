package backup

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/cold"
)

const (
	// uploads is how many tablets a backend saves at a time for one job, and AllUploads for all jobs, besides spare slots.
	uploads, AllUploads = 4, 16
	// publishWait is how long a version that is visible elsewhere may take to arrive here.
	publishWait = 30 * time.Second
)

// Save copies what the repository lacks of some tablets, and reports each when it is done.
// It pins all of them before it copies any, since old versions do not stay for long.
// Jobs take turns in slots, a tablet at a time.
func (r Repository) Save(ctx context.Context, e *storage.Engine, slots *share.Queue, tablets []*bepb.TabletToSave, report func(*bepb.SavedTablet) error) (err error) {
	var pins []*clone.Pinned
	defer func() {
		for _, p := range pins {
			err = errors.Join(err, p.Close())
		}
	}()
	for _, t := range tablets {
		p, err := storage.WhenPublished(ctx, e, publishWait, func() (*clone.Pinned, error) {
			return clone.Pin(ctx, e, t.PartitionId, t.TabletId, t.Version)
		})
		if err != nil {
			return err
		}
		pins = append(pins, p)
	}
	var reporting sync.Mutex
	job := rand.Text() // a job has one call on each backend
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(uploads)
	for i, t := range tablets {
		g.Go(func() error {
			leave, err := slots.EnterAs(ctx, job)
			if err != nil {
				return err
			}
			saved, err := r.save(ctx, pins[i], t)
			leave()
			if cold.IsLost(err) {
				err = doriserr.New(doriserr.KindOf(err), "%v. Until then, BACKUP can save the other tables with EXCLUDE (table), or the other partitions with ON (table PARTITION (...))", err)
			}
			if err := errors.Join(err, pins[i].Close()); err != nil {
				return fmt.Errorf("cannot save tablet %d: %w", t.TabletId, err)
			}
			reporting.Lock()
			defer reporting.Unlock()
			return report(saved)
		})
	}
	return g.Wait()
}

func (r Repository) save(ctx context.Context, p *clone.Pinned, t *bepb.TabletToSave) (*bepb.SavedTablet, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	rowsets, pieces, err := p.Export()
	if err != nil {
		return nil, err
	}
	plan := &bepb.FetchTabletPlan{Keep: 1, Through: t.Version}
	for _, rs := range rowsets {
		plan.Rowsets = append(plan.Rowsets, &bepb.FetchRowset{Record: rs.Record, Columns: rs.Columns, Bytes: rs.Bytes})
	}
	data, err := proto.Marshal(plan)
	if err != nil {
		return nil, err
	}
	if len(data) > maxDocument {
		return nil, doriserr.New(doriserr.ExceededLimit, "it has too many rowsets: wait for compaction")
	}
	saved := &bepb.SavedTablet{Id: t.TabletId}
	for _, piece := range append([]clone.Piece{{ID: sha256.Sum256(data), Bytes: int64(len(data)), Write: filestore.Bytes(data)}}, pieces...) {
		o := &bepb.SavedObject{Id: piece.ID[:], Bytes: piece.Bytes}
		if err := r.put(ctx, r.path(objects, objectName(o)), piece); err != nil {
			return nil, err
		}
		saved.Objects = append(saved.Objects, o)
	}
	return saved, nil
}

// put writes an object unless it is there. One of the wrong size is replaced, and an archived one overwritten.
func (r Repository) put(ctx context.Context, name string, piece clone.Piece) error {
	if f, err := r.Store.Open(ctx, name); err == nil {
		size, archived := f.Size(), filestore.Archived(f)
		f.Close()
		if size != piece.Bytes {
			if err := r.Store.Remove(ctx, name); err != nil {
				return err
			}
		} else if !archived {
			return nil
		}
	}
	return filestore.Put(ctx, r.Store, name, piece.Bytes, piece.Write)
}

// Restore fills a replica of a new tablet from a saved one.
func (r Repository) Restore(ctx context.Context, e *storage.Engine, q *bepb.RestoreTabletRequest) error {
	var names []string
	for _, o := range q.Saved.GetObjects() {
		names = append(names, r.path(objects, objectName(o)))
	}
	if len(names) == 0 {
		return doriserr.New(doriserr.Corrupt, "the snapshot lacks a tablet")
	}
	data, err := r.read(ctx, names[0])
	if err != nil {
		return err
	}
	plan := &bepb.FetchTabletPlan{}
	if sum := sha256.Sum256(data); string(sum[:]) != string(q.Saved.Objects[0].Id) || proto.Unmarshal(data, plan) != nil {
		return doriserr.New(doriserr.Corrupt, "%s is damaged: its checksum differs", names[0])
	}
	var rowsets []clone.Rowset
	for _, rs := range plan.Rowsets {
		rowsets = append(rowsets, clone.Rowset{Record: rs.Record, Columns: rs.Columns, Bytes: rs.Bytes})
	}
	in := &joined{ctx: ctx, store: r.Store, name: names[0], names: names[1:]}
	defer in.close()
	if err := clone.Restore(ctx, e, q.PartitionId, storage.TabletReplica{TabletID: q.TabletId, ReplicaID: q.ReplicaId}, plan.Through, rowsets, in); err != nil {
		return doriserr.Wrap(doriserr.KindOf(err), err, "cannot restore %s", in.name)
	}
	return nil
}
