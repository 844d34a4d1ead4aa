package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/clone"
)

const (
	// fetchChunk is how much of a rowset goes in one message.
	fetchChunk = 1 << 20
	// sourceWait is how long a source that is about to publish the version that
	// is asked for is waited for.
	sourceWait = 5 * time.Second
)

// CloneTablet implements bepb.BackendServer: it fetches what this BE's replica of
// a tablet lacks from another BE. A replica that lacks nothing any more is
// answered at once.
func (s *Server) CloneTablet(ctx context.Context, r *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error) {
	if err := s.fence.check(r.MetaEpoch, r.Term); err != nil {
		return nil, err
	}
	reply, err := s.clone(ctx, r)
	if err != nil && r.Alone {
		return nil, fmt.Errorf("tablet %d has no complete replica to clone from, and this one cannot repair itself: %w", r.GetReplica().GetTabletId(), err)
	}
	if err != nil {
		return nil, fmt.Errorf("tablet %d cannot be cloned from backend %d: %w", r.GetReplica().GetTabletId(), r.SourceId, err)
	}
	return reply, nil
}

func (s *Server) clone(ctx context.Context, r *bepb.CloneTabletRequest) (reply *bepb.CloneTabletReply, err error) {
	if r.Replica == nil || r.Base == nil {
		return nil, doriserr.New(doriserr.Internal, "the order names no replica or no partition")
	}
	partition, base := r.Base.PartitionId, r.Base.Base
	// All replicas of the partition are named: if this BE is behind the log they
	// all miss something.
	if _, err := s.Engine.Jump(ctx, partition, base, tabletReplicas(r.Base.Replicas)); err != nil {
		return nil, err
	}
	replica := tabletReplicas([]*bepb.TabletReplica{r.Replica})[0]
	if r.Alone {
		if err := s.awaitVersion(ctx, partition, r.Version); err != nil {
			return nil, err
		}
		now, err := s.Engine.RepairAlone(ctx, partition, replica, r.Version)
		return &bepb.CloneTabletReply{Through: now.Through, Hole: now.Hole, Sequence: now.Sequence}, err
	}
	switch now, err := s.Engine.AwaitCatchUp(ctx, replica, r.Version); {
	case err != nil:
		return nil, err
	case now != nil:
		return &bepb.CloneTabletReply{Through: now.Through, Sequence: now.Sequence}, nil
	}
	target, err := clone.Begin(ctx, s.Engine, partition, base, replica)
	if doriserr.Is(err, doriserr.Conflict) {
		// The order is of a replica that the log added after it had dropped ours.
		if removed := s.removeEarlier(ctx, replica); removed != nil {
			return nil, errors.Join(err, removed)
		}
		target, err = clone.Begin(ctx, s.Engine, partition, base, replica)
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	if target.Complete(r.Version) {
		return cloned(target, &bepb.CloneTabletReply{}), nil
	}
	return s.fill(ctx, target, r.SourceId, &bepb.FetchTabletRequest{PartitionId: partition, TabletId: r.Replica.TabletId, Version: r.Version})
}

// fill fetches a tablet from another BE into a target, and switches it in. It completes the request.
func (s *Server) fill(ctx context.Context, target *clone.Target, sourceID int64, r *bepb.FetchTabletRequest) (*bepb.CloneTabletReply, error) {
	r.Ends, r.Version = target.Ends(), target.Least(r.Version)
	stream, err := s.Fetch(ctx, sourceID, r)
	if err != nil {
		return nil, err
	}
	first, err := stream.Recv()
	if err != nil {
		return nil, doriserr.FromStatus(err)
	}
	plan, in := first.Plan, &fetchReader{stream: stream}
	if plan == nil {
		return nil, doriserr.New(doriserr.Corrupt, "a clone's stream does not start with its plan")
	}
	reply := &bepb.CloneTabletReply{Rowsets: int64(len(plan.Rowsets))}
	for _, rs := range plan.Rowsets {
		data := clone.Rowset{Record: rs.Record, Columns: rs.Columns, Bytes: rs.Bytes, Sorted: rs.Sorted}
		if err := target.Add(ctx, data, io.LimitReader(in, rs.Bytes)); err != nil {
			return nil, err
		}
		reply.Bytes += rs.Bytes
	}
	if err := in.end(); err != nil {
		return nil, err
	}
	_, err = target.Finish(ctx, plan.Keep, plan.Through)
	return cloned(target, reply), err
}

// cloned adds to a reply what the replica has now.
func cloned(target *clone.Target, reply *bepb.CloneTabletReply) *bepb.CloneTabletReply {
	now := target.Replica()
	reply.Through, reply.Hole, reply.Sequence = now.Through, now.Hole, now.Sequence
	return reply
}

// removeEarlier removes an earlier replica of the tablet than r.
func (s *Server) removeEarlier(ctx context.Context, r storage.TabletReplica) error {
	for _, old := range s.Engine.Replicas() {
		if old.TabletID == r.TabletID && old.ReplicaID != 0 && old.ReplicaID < r.ReplicaID {
			return s.Engine.RemoveReplica(ctx, old.TabletID, old.ReplicaID)
		}
	}
	return nil
}

// fetchReader reads the data of a FetchTablet stream.
type fetchReader struct {
	stream bepb.Backend_FetchTabletClient
	rest   []byte
}

// Read implements io.Reader.
func (f *fetchReader) Read(p []byte) (int, error) {
	for len(f.rest) == 0 {
		chunk, err := f.stream.Recv()
		if errors.Is(err, io.EOF) {
			return 0, io.EOF
		}
		if err != nil {
			return 0, doriserr.FromStatus(err)
		}
		f.rest = chunk.Data
	}
	n := copy(p, f.rest)
	f.rest = f.rest[n:]
	return n, nil
}

// end sees to it that all was read.
func (f *fetchReader) end() error {
	if n, err := f.Read(make([]byte, 1)); n > 0 || !errors.Is(err, io.EOF) {
		return doriserr.New(doriserr.Corrupt, "the stream of a tablet does not end with its last rowset: %v", err)
	}
	return nil
}

// FetchTablet implements bepb.BackendServer.
func (s *Server) FetchTablet(r *bepb.FetchTabletRequest, stream bepb.Backend_FetchTabletServer) (err error) {
	ctx := stream.Context()
	if err := s.awaitVersion(ctx, r.PartitionId, r.Version); err != nil {
		return err
	}
	src, err := clone.Open(ctx, s.Engine, r.PartitionId, r.TabletId, r.Ends, r.Version)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	plan := &bepb.FetchTabletPlan{Keep: src.Keep, Through: src.Through}
	for _, rs := range src.Rowsets {
		plan.Rowsets = append(plan.Rowsets, &bepb.FetchRowset{Record: rs.Record, Columns: rs.Columns, Bytes: rs.Bytes, Sorted: rs.Sorted})
	}
	if err := stream.Send(&bepb.FetchTabletChunk{Plan: plan}); err != nil {
		return err
	}
	for i := range src.Rowsets {
		if err := sendRowset(ctx, src, i, stream.Send); err != nil {
			return err
		}
	}
	return nil
}

// awaitVersion waits up to sourceWait for a version to be published here. A timeout is not an error.
func (s *Server) awaitVersion(ctx context.Context, partitionID, version int64) error {
	wait, cancel := context.WithTimeout(ctx, sourceWait)
	defer cancel()
	if err := s.Engine.WaitPublished(wait, partitionID, version); err != nil && wait.Err() == nil {
		return err
	}
	return nil
}

func sendRowset(ctx context.Context, src *clone.Source, i int, send func(*bepb.FetchTabletChunk) error) (err error) {
	in, err := src.Read(ctx, i)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	for {
		// A message is not touched any more once it is sent.
		buf := make([]byte, min(fetchChunk, max(src.Rowsets[i].Bytes, 1)))
		n, err := io.ReadFull(in, buf)
		if n > 0 {
			if err := send(&bepb.FetchTabletChunk{Data: buf[:n]}); err != nil {
				return err
			}
		}
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return nil
		case err != nil:
			return err
		}
	}
}
