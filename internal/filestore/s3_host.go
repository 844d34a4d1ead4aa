package filestore

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const (
	// probeWait bounds the request that shows whether a host can be reached.
	probeWait = 5 * time.Second
	// probeInterval is how long the dual-stack host is used before the named host gets another try.
	probeInterval = 10 * time.Minute
	maxRoutes     = 1024
)

// hosts chooses where a bucket's requests go. AWS has two hosts for each region. Private endpoints
// cover only the plain host. Only the dual-stack host has IPv6 addresses, and a firewall that was
// set up for 0.5.0 may allow no other.
type hosts struct {
	named *minio.Core
	// dualStack and route are nil unless the endpoint is a plain host of AWS.
	dualStack *minio.Core
	route     *route
}

// route is what probes have shown. A route outlives its buckets, since each statement opens a new bucket.
type route struct {
	mu sync.Mutex
	// settled is set once the named host has answered: an outage must not send requests past a private endpoint.
	settled, dualStack bool
	nextProbe          time.Time
}

var (
	routesMu sync.Mutex
	routes   = map[S3]*route{}
)

func routeOf(c *S3) *route {
	key := S3{Endpoint: c.Endpoint, Plain: c.Plain, Region: c.Region, Bucket: c.Bucket, PathStyle: c.PathStyle}
	routesMu.Lock()
	defer routesMu.Unlock()
	if routes[key] == nil {
		if len(routes) == maxRoutes {
			clear(routes)
		}
		routes[key] = &route{}
	}
	return routes[key]
}

func newHosts(c *S3, o *minio.Options) (h hosts, err error) {
	if h.named, err = minio.NewCore(c.Endpoint, o); err != nil {
		return h, err
	}
	// The library prefers dual-stack hosts.
	if strings.Contains(c.Endpoint, ".dualstack.") || !s3utils.IsAmazonEndpoint(*h.named.EndpointURL()) {
		return h, nil
	}
	h.named.SetS3EnableDualstack(false)
	h.route = routeOf(c)
	h.dualStack, err = minio.NewCore(c.Endpoint, o)
	return h, err
}

// core returns the client for the next request. A choice between two hosts may take three probes.
func (b *bucket) core(ctx context.Context) *minio.Core {
	r := b.hosts.route
	if r == nil {
		return b.hosts.named
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.settled && !time.Now().Before(r.nextProbe) {
		pause := probeInterval
		r.settled = b.reaches(ctx, b.hosts.named)
		other := !r.settled && b.reaches(ctx, b.hosts.dualStack)
		if other && !r.dualStack {
			r.settled = b.reaches(ctx, b.hosts.named) // the first probe may have waited for keys or for DNS
		}
		switch {
		case r.settled:
			r.dualStack = false
		case other:
			r.dualStack = true
			b.log.Warn("S3 answers only at its dual-stack host; put s3.dualstack.REGION.amazonaws.com into s3.endpoint to avoid delays",
				"endpoint", b.hosts.named.EndpointURL().Host, "bucket", b.name)
		default:
			pause = probeWait // lets the waiting requests pass
		}
		r.nextProbe = time.Now().Add(pause)
	}
	if r.dualStack {
		return b.hosts.dualStack
	}
	return b.hosts.named
}

// reaches reports whether a host replies; a refusal is a reply. The probe outlives ctx, since other requests share its result.
func (b *bucket) reaches(ctx context.Context, host *minio.Core) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeWait)
	defer cancel()
	_, err := host.BucketExists(ctx, b.name)
	_, replied := errors.AsType[minio.ErrorResponse](err)
	return err == nil || replied
}
