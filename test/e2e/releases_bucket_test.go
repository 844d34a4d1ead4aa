package e2e

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/internal/filestore/s3test"
)

// bucketDir is the folder of an archive that has the objects of its cold partitions. Releases before 0.6.0 have none.
const bucketDir = "bucket"

// releasedBucket is a mock of S3 whose objects are archived with the nodes' directories.
type releasedBucket struct {
	*s3test.Server
	t   *testing.T
	dir string
}

func startBucket(t *testing.T, base string) *releasedBucket {
	t.Helper()
	b := &releasedBucket{s3test.Start(t, nil), t, filepath.Join(base, bucketDir)}
	must(t, os.Mkdir(b.dir, 0o755))
	return b
}

// env makes the mock a backend's proxy. The mock's port differs in each run,
// so the scripts name a host that does not exist.
func (b *releasedBucket) env() []string {
	return []string{"HTTP_PROXY=http://" + b.Endpoint, "NO_PROXY=localhost"}
}

// save writes the mock's objects into the folder.
func (b *releasedBucket) save() {
	for _, key := range b.Keys(b.t) {
		path := filepath.Join(b.dir, key)
		must(b.t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(b.t, os.WriteFile(path, b.request(http.MethodGet, key, nil), 0o644))
	}
}

// load gives the mock the objects in the folder.
func (b *releasedBucket) load() {
	for key, data := range b.saved() {
		b.request(http.MethodPut, key, data)
	}
}

// unusedMark is in the name of the object that marks a replaced one.
const unusedMark = ".unused-"

// awaitMark waits until all replicas of a partition have given up one of its objects.
func (b *releasedBucket) awaitMark(partitionID string) {
	b.t.Helper()
	eventually(b.t, 2*time.Minute, "a mark in the folder of partition "+partitionID, func() (bool, string) {
		keys := slices.DeleteFunc(b.Keys(b.t), func(key string) bool { return !strings.Contains(key, "/"+partitionID+"/") })
		return strings.Contains(fmt.Sprint(keys), unusedMark), fmt.Sprint(keys)
	})
}

// checkContents wants the saved objects to have what no answer shows.
func (b *releasedBucket) checkContents() {
	b.t.Helper()
	saved, c := b.saved(), contents{}
	for key := range saved {
		id, _, marks := strings.Cut(key, unusedMark)
		c.note("an object that a compaction has replaced, with its mark", marks && saved[id+".parquet"] != nil)
		c.note("the token of the folder's owner", strings.Contains(key, "/owners/"))
	}
	c.check(b.t)
}

// checkKept fails unless the mock still has all saved rows. Even an erased partition keeps its objects for a day of uptime.
func (b *releasedBucket) checkKept() {
	for key, data := range b.saved() {
		if filepath.Ext(key) == ".parquet" && !bytes.Equal(b.request(http.MethodGet, key, nil), data) {
			b.t.Errorf("the object %s has changed", key)
		}
	}
}

func (b *releasedBucket) saved() map[string][]byte {
	objects, dir := map[string][]byte{}, os.DirFS(b.dir)
	must(b.t, fs.WalkDir(dir, ".", func(key string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			objects[key], err = fs.ReadFile(dir, key)
		}
		return err
	}))
	return objects
}

func (b *releasedBucket) request(method, key string, body []byte) []byte {
	r, err := http.NewRequestWithContext(b.t.Context(), method, "http://"+b.Endpoint+"/"+s3test.Bucket+"/"+key, bytes.NewReader(body))
	must(b.t, err)
	reply, err := http.DefaultClient.Do(r)
	must(b.t, err)
	defer reply.Body.Close()
	data, err := io.ReadAll(reply.Body)
	if err != nil || reply.StatusCode != http.StatusOK {
		b.t.Fatalf("%s %s: %s, %v", method, key, reply.Status, err)
	}
	return data
}
