package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/internal/filestore/s3test"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/clone"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var (
	object = &bepb.SavedObject{Id: bytes.Repeat([]byte{7}, sha256.Size), Bytes: 1}
	drop   = &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_DROP, Snapshot: "old"}
)

func commit(snapshot, job string) *bepb.RepositoryRequest {
	return &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_COMMIT, Snapshot: snapshot, Manifest: &bepb.Manifest{
		Job: job, FeatureLevel: 1, Database: "d", MomentMs: 5, Tables: [][]byte{{8, 1}}, Versions: map[int64]int64{2: 9}, Forgotten: map[int64]int64{2: 4},
		Tablets: []*bepb.SavedTablet{{Id: 3, Objects: []*bepb.SavedObject{object}}},
	}}
}

func (r Repository) try(t *testing.T, q *bepb.RepositoryRequest) error {
	_, err := r.Do(t.Context(), q)
	return err
}

// withOld is a repository with one snapshot of one object.
func withOld(t *testing.T) Repository {
	store, err := filestore.OpenDirectory(t.TempDir())
	must(t, err)
	t.Cleanup(func() { store.Close() })
	r := Repository{store, "a/b"}
	must(t, r.prepare(t.Context()))
	must(t, filestore.Put(t.Context(), r.Store, r.path(objects, objectName(object)), 0, filestore.Bytes([]byte{1})))
	must(t, r.try(t, commit("old", "1")))
	return r
}

func (r Repository) count(t *testing.T, folder string) int {
	names, err := r.list(t.Context(), folder)
	must(t, err)
	return len(names)
}

// hooked calls a function before each change.
type hooked struct {
	filestore.Store
	before func()
}

func (h hooked) Create(name string, size int64) (filestore.Draft, error) {
	h.before()
	return h.Store.Create(name, size)
}

func (h hooked) Remove(ctx context.Context, names ...string) error {
	h.before()
	return h.Store.Remove(ctx, names...)
}

// TestDropBesideCommit runs each at every step of the other.
func TestDropBesideCommit(t *testing.T) {
	for _, pair := range [][2]*bepb.RepositoryRequest{{drop, commit("new", "2")}, {commit("new", "2"), drop}} {
		for step, left := 1, 0; left <= 0; step++ {
			r := withOld(t)
			left = step
			Repository{hooked{r.Store, func() {
				if left--; left == 0 {
					r.try(t, pair[1])
				}
			}}, r.Folder}.try(t, pair[0])
			if n := r.count(t, snapshots); min(n, 1) != r.count(t, objects) || r.count(t, leases) > 0 {
				t.Errorf("step %d of %s: %d snapshots, %d objects, %d leases", step, pair[0].Action, n, r.count(t, objects), r.count(t, leases))
			}
		}
	}
}

func TestTheLeaseOfACrashedBackendExpires(t *testing.T) {
	r := withOld(t)
	for _, left := range []time.Duration{-time.Hour, time.Hour, 1e6 * time.Hour, leaseWork + leaseMargin + 4*time.Minute} {
		must(t, filestore.Put(t.Context(), r.Store, r.path(leases, fmt.Sprintf("%d.new.owner.x", time.Now().Add(left).Unix())), 0, filestore.Bytes(nil)))
		if err := r.try(t, commit("new", "2")); doriserr.Is(err, doriserr.Blocked) != (left > 0 && left < time.Hour) {
			t.Errorf("with %v left: %v", left, err)
		}
	}
	must(t, r.try(t, commit("old", "1")))
	if err := r.try(t, commit("old", "2")); !doriserr.Is(err, doriserr.Conflict) {
		t.Errorf("another job with the same name: %v", err)
	}
}

func TestDropSparesWhatItDoesNotUnderstand(t *testing.T) {
	r := withOld(t)
	must(t, filestore.Put(t.Context(), r.Store, r.path(objects, "README"), 0, filestore.Bytes(nil)))
	must(t, filestore.Put(t.Context(), r.Store, r.path(snapshots, "torn"), 0, filestore.Bytes([]byte(manifestMagic))))
	if err := r.try(t, drop); !strings.Contains(fmt.Sprint(err), "torn") || r.count(t, objects) != 2 {
		t.Errorf("beside a damaged manifest: %v", err)
	}
	must(t, r.try(t, &bepb.RepositoryRequest{Action: drop.Action, Snapshot: "torn"}))
	if left, _ := r.list(t.Context(), objects); fmt.Sprint(left) != "[README]" {
		t.Errorf("left: %v", left)
	}
}

func TestArchivedObjectsAreWrittenAgain(t *testing.T) {
	var archived atomic.Bool
	lake := s3test.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete {
			t.Error("an object that older snapshots need is removed")
		}
		if archived.Load() {
			w.Header().Set("X-Amz-Storage-Class", "GLACIER")
		}
		return false
	})
	store, err := filestore.OpenS3(&filestore.S3{Endpoint: lake.Endpoint, Plain: true, Bucket: s3test.Bucket, Region: "here"}, nil, nil)
	must(t, err)
	defer store.Close()
	for i, want := range []bool{true, false, true} {
		archived.Store(i == 2)
		written := false
		must(t, Repository{Store: store}.put(t.Context(), "o", clone.Piece{Bytes: 1, Write: func(ctx context.Context, w io.Writer) error {
			written = true
			return filestore.Bytes([]byte{1})(ctx, w)
		}}))
		if written != want {
			t.Errorf("backup %d writes the object: %t", i, written)
		}
	}
}

// FuzzManifest: the golden one reads as it was written, and no damaged form of it is read.
func FuzzManifest(f *testing.F) {
	const path = "testdata/manifest"
	want := commit("", "c/1/2").Manifest
	golden, err := os.ReadFile(path)
	must(f, err)
	f.Add(golden)
	f.Add(golden[:20])
	f.Add(bytes.Replace(golden, []byte("c/1"), []byte("c/2"), 1))
	f.Fuzz(func(t *testing.T, data []byte) {
		if m, err := decodeManifest(data); (err == nil) != bytes.Equal(data, golden) || err == nil && !proto.Equal(m, want) {
			t.Errorf("got %v, %v", m, err)
		}
	})
}
