package sim

import (
	"math/rand/v2"
	"net/http"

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
	host   *node
	server *http.Server
}

func (c *cluster) startS3() {
	objects := s3mem.New()
	if err := objects.CreateBucket(s3Bucket); err != nil {
		c.t.Fatal(err)
	}
	service := gofakes3.New(objects).Server()
	c.s3 = &objectStore{host: c.newNode("s3", 51), server: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			c.note("s3", "%s %s", r.Method, r.URL)
		}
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
