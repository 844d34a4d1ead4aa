package be

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/cold"
)

// maxColdCache bounds the pieces of objects in memory, which otherwise may take as much as the cache of scans.
const maxColdCache = 256 << 20

// buckets keeps the connections to resources. It is safe for concurrent use.
type buckets struct {
	mu         sync.Mutex
	byLocation map[string]openBucket
}

type openBucket struct {
	*cold.Bucket
	properties map[string]string
}

// findBucket is cold.Client.Find. It opens a bucket again when ALTER RESOURCE has changed its properties.
func (n *Node) findBucket(location string) (*cold.Bucket, error) {
	r := n.Catalog.Resource(location)
	if r == nil {
		return nil, cold.ErrNoResource
	}
	b := &n.buckets
	b.mu.Lock()
	defer b.mu.Unlock()
	old, ok := b.byLocation[location]
	if ok && maps.Equal(old.properties, r.Properties) {
		return old.Bucket, nil
	}
	opened, err := n.openBucket(r.Properties)
	if err != nil {
		return nil, err
	}
	if ok {
		old.Store.Close() // its requests still finish
	}
	b.byLocation[location] = openBucket{opened, r.Properties}
	return opened, nil
}

func (n *Node) openBucket(properties map[string]string) (*cold.Bucket, error) {
	store, folder, err := n.files.OpenResource(properties, n.identity.ClusterID)
	return cold.NewBucket(store, folder), err
}

func (b *buckets) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, opened := range b.byLocation {
		opened.Store.Close()
	}
}

// UseResource implements bepb.BackendServer.
func (s *rpcServer) UseResource(ctx context.Context, r *bepb.ResourceRequest) (*bepb.ResourceReply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	b, err := s.n.openBucket(r.Resource.GetProperties())
	if err != nil {
		return nil, err
	}
	defer b.Store.Close()
	reply := &bepb.ResourceReply{}
	switch r.Action {
	case bepb.ResourceRequest_PROBE:
		return reply, probeBucket(ctx, b)
	case bepb.ResourceRequest_PLACE_TOKEN:
		reply.OtherTokens, err = b.PlaceToken(ctx, r.Token, r.Replaced)
		return reply, err
	case bepb.ResourceRequest_COLLECT:
		next, err := b.Collect(ctx, r.PartitionId, cold.Census{At: time.UnixMilli(r.Census.GetAtMs()), Live: r.Census.GetLive(), Held: r.Census.GetHeld()})
		reply.NextMs = max(next.UnixMilli(), 0)
		return reply, err
	case bepb.ResourceRequest_FIND_UNUSED:
		reply.HasUnused, err = b.HasUnused(ctx, r.PartitionId, r.Census.GetLive())
		return reply, err
	case bepb.ResourceRequest_ERASE:
		if slices.Contains(s.Engine.LivePartitions(), r.PartitionId) {
			return nil, doriserr.New(doriserr.Blocked, "backend %d still has partition %d", s.n.ID, r.PartitionId)
		}
		folder := b.FolderOf(r.PartitionId)
		names, err := filestore.List(ctx, b.Store, folder)
		if err != nil {
			return nil, err
		}
		for i, name := range names {
			names[i] = path.Join(folder, name)
		}
		return reply, b.Store.Remove(ctx, names...)
	}
	folders, err := filestore.Folders(ctx, b.Store, b.Folder)
	for _, name := range folders {
		if id, err := strconv.ParseInt(name, 10, 64); err == nil {
			reply.PartitionIds = append(reply.PartitionIds, id)
		}
	}
	return reply, err
}

// probeBucket tries each kind of request that cold partitions need.
func probeBucket(ctx context.Context, b *cold.Bucket) error {
	text := []byte(rand.Text())
	name := path.Join(b.Folder, "probe-"+string(text))
	if _, err := filestore.Folders(ctx, b.Store, b.Folder); err != nil {
		return err
	}
	if err := filestore.Put(ctx, b.Store, name, int64(len(text)), filestore.Bytes(text)); err != nil {
		return err
	}
	var back []byte
	f, err := b.Store.Open(ctx, name)
	if err == nil {
		back, err = readTail(ctx, f)
	}
	if err == nil && !bytes.Equal(back, text[1:]) {
		err = doriserr.New(doriserr.Analysis, "S3 returns other bytes for %s than it was given", name)
	}
	return errors.Join(err, b.Store.Remove(ctx, name))
}

// readTail leaves out the first byte, so that the service has to obey a range.
func readTail(ctx context.Context, f filestore.File) ([]byte, error) {
	defer f.Close()
	body, err := f.Range(ctx, 1, f.Size()-1)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}
