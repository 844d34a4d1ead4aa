package replica

import (
	"cmp"
	"context"
	"fmt"

	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// ColdState says how far the replica has cooled.
func (t *Replica) ColdState() tablet.ColdState {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.coldState()
}

// coldState is called with t.mu held.
func (t *Replica) coldState() tablet.ColdState {
	s, p := t.graph.ColdState(), t.env.Policy
	if s.Files > 0 {
		s.Debt = t.graph.ColdDebt(p.BySize(&t.graph), min(manyDeletes, p.MaxRowsets/8+1))
	}
	return s
}

// Cool moves the rows through a visible version to the resource at a location. A stub takes the place of each file
// as the output of a merge does, once mayCool allows that. Files that are being merged are left to the next call.
func (t *Replica) Cool(ctx context.Context, location string, version int64, mayCool func() error) (err error) {
	// A merge costs more once the files are cold. On a full disk they are cooled as they are.
	_, errShrink := t.Shrink(ctx)
	for did := true; did && err == nil; {
		did, _ = t.compactPicked(ctx, func() ([]*tablet.Rowset, mergeFunc) {
			return t.graph.CoolRun(min(version, t.mergeLimit())), func(ctx context.Context, file []*tablet.Rowset) error {
				err = t.coolFile(ctx, file, location, mayCool)
				return err
			}
		})
	}
	if err := cmp.Or(err, errShrink); err != nil && !t.Dropped() {
		return fmt.Errorf("cannot cool tablet %d: %w", t.TabletID, err)
	}
	return nil
}

func (t *Replica) coolFile(ctx context.Context, file []*tablet.Rowset, location string, mayCool func() error) error {
	rs := file[0]
	var id rowset.ID
	if err := cmp.Or(mayCool(), t.env.NewID(&id)); err != nil {
		return err
	}
	// All attempts write the same bytes, and so can share one object.
	object, err := t.beginUpload(ctx, rs, location, cmp.Or(rs.Upload, id))
	if err != nil {
		return err
	}
	out, sums, err := t.upload(ctx, rs, object)
	if err != nil {
		return t.NoteDamage(err)
	}
	if err := mayCool(); err != nil {
		t.Store.Remove(out.ID)
		return err
	}
	_, err = t.switchOrRemove(file, out, sums)
	return err
}

// beginUpload names the object that gets the rows of a merge's input. It fails while that of the last attempt cannot be read.
func (t *Replica) beginUpload(ctx context.Context, rs *tablet.Rowset, location string, id rowset.ID) (*rowset.Object, error) {
	if rs.Upload != (rowset.ID{}) {
		last := rowset.Record{Meta: rs.Meta, Object: &rowset.Object{Location: location, ID: rs.Upload}}
		if err := t.env.Objects.Probe(ctx, &last); err != nil {
			return nil, err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	rs.Upload = id
	return &rowset.Object{Location: location, ID: id}, nil
}

// upload returns the cold form of a local file, and the sums of its stub.
func (t *Replica) upload(ctx context.Context, rs *tablet.Rowset, object *rowset.Object) (*tablet.Rowset, []byte, error) {
	t.mu.Lock()
	out := &tablet.Rowset{Record: rs.Record, Clean: rs.Clean}
	t.mu.Unlock()
	out.Object = object
	if err := t.env.NewID(&out.ID); err != nil {
		return nil, nil, err
	}
	sums, err := t.Store.Upload(ctx, rs, &out.Record)
	return out, sums, err
}
