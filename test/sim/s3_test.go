package sim

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

const (
	s3Port    = 9000
	s3Service = "s3"
	s3Bucket  = "lake"
)

// objectStore is an S3 service on the simulated network. It loses no object, but its links may fail.
type objectStore struct {
	host    *node
	server  *http.Server
	objects *s3mem.Backend
	// delay is the time that each request takes.
	delay atomic.Int64
}

func (c *cluster) startS3() {
	objects := s3mem.New()
	if err := objects.CreateBucket(s3Bucket); err != nil {
		c.t.Fatal(err)
	}
	service := gofakes3.New(objects).Server()
	c.s3 = &objectStore{host: c.newNode("s3", 51), objects: objects, server: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			c.note("s3", "%s %s", r.Method, r.URL)
		}
		time.Sleep(time.Duration(c.s3.delay.Load()))
		service.ServeHTTP(w, r)
	})}}
	go c.s3.server.Serve(newIncarnation(c.s3.host).listen(s3Port)) // until the cluster closes
}

// loseS3 holds back the requests to S3 or its replies, or ends a backend in the middle of a request.
func loseS3(c *cluster, rng *rand.Rand) {
	switch rng.IntN(3) {
	case 0:
		c.cut(c.s3.host, c.be...)
	case 1:
		c.cut(oneOf(rng, c.be...), c.s3.host)
	default:
		c.soon(rng, c.after, event{kind: request, name: s3Service}, func(o *op) { o.node.powerOff() })
	}
}

// createResource is the statement for a resource whose root has its name.
func (s *objectStore) createResource(name string) string {
	return fmt.Sprintf(`CREATE RESOURCE IF NOT EXISTS %s PROPERTIES ("type" = "s3", "s3.endpoint" = "http://%s", "s3.region" = "here", `+
		`"s3.bucket" = %q, "s3.root.path" = %q, "s3.access_key" = "key", "s3.secret_key" = "secret")`, name, s.host.addr(s3Port), s3Bucket, name)
}

// createRepository is the statement for a repository in a folder of its name.
func (s *objectStore) createRepository(name string) string {
	return fmt.Sprintf(`CREATE REPOSITORY %s WITH S3 ON LOCATION "s3://%s/%[1]s" PROPERTIES ("s3.endpoint" = "http://%[3]s", "s3.region" = "here", `+
		`"s3.access_key" = "key", "s3.secret_key" = "secret", "use_path_style" = "true")`, name, s3Bucket, s.host.addr(s3Port))
}

// objects returns what S3 holds, by name.
func (c *cluster) objects() map[string][]byte {
	list, err := c.s3.objects.ListBucket(s3Bucket, nil, gofakes3.ListBucketPage{})
	if err != nil {
		c.t.Fatal(err)
	}
	all := map[string][]byte{}
	for _, entry := range list.Contents {
		if object, err := c.s3.objects.GetObject(s3Bucket, entry.Key, nil); err == nil { // it may have just been deleted
			all[entry.Key], _ = io.ReadAll(object.Contents)
		}
	}
	return all
}
