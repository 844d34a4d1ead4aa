package filestore

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

var quiet = slog.New(slog.DiscardHandler)

func TestOneSlowProbeChangesNoHost(t *testing.T) {
	clear(routes)
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		c := &S3{Endpoint: "s3.eu-west-1.amazonaws.com", Plain: true, Bucket: "lake", AccessKey: "a", SecretKey: "s"}
		s, err := OpenS3(c, nil, quiet, serve(t, func(_ http.ResponseWriter, r *http.Request) {
			if requests.Add(1) == 1 {
				<-r.Context().Done()
			}
		}))
		check(t, err)
		defer s.Close()
		b := s.(*bucket)
		b.transport.Proxy = nil
		if b.core(t.Context()) != b.hosts.named {
			t.Error("requests go to the dual-stack host")
		}
	})
}

func TestDualStackServesWhenTheNamedHostCannotBeReached(t *testing.T) {
	const named, dual = "lake.s3.eu-west-1.amazonaws.com", "lake.s3.dualstack.eu-west-1.amazonaws.com"
	// A step is a statement, after a pause, behind a firewall that allows some hosts.
	type step struct {
		pause   time.Duration
		allowed []string
		want    string // empty if the statement fails
		probes  bool
	}
	both := []string{named, dual}
	for name, steps := range map[string][]step{
		"an outage changes nothing": {{0, both, named, true}, {time.Hour, []string{dual}, "", false}, {0, both, named, false}},
		"only dual-stack":           {{0, []string{dual}, dual, true}, {time.Minute, []string{dual}, dual, false}, {time.Hour, []string{dual}, dual, true}},
		"the firewall opens":        {{0, []string{dual}, dual, true}, {probeInterval, both, named, true}},
		"no network at first":       {{0, nil, "", false}, {probeWait, []string{dual}, dual, true}},
	} {
		for firewall, silent := range map[string]bool{"rejects": false, "drops": true} {
			t.Run(name+"/"+firewall, func(t *testing.T) {
				clear(routes)
				synctest.Test(t, func(t *testing.T) {
					for i, st := range steps {
						time.Sleep(st.pause)
						var got atomic.Value
						var probed atomic.Bool
						got.Store("")
						dial := serve(t, func(w http.ResponseWriter, r *http.Request) {
							if r.Method == http.MethodHead {
								probed.Store(true)
								w.WriteHeader(http.StatusForbidden) // as for a key that may not list the bucket
								return
							}
							got.Store(r.Host)
							w.WriteHeader(http.StatusNoContent)
						})
						c := &S3{Endpoint: "s3.eu-west-1.amazonaws.com", Plain: true, Bucket: "lake", AccessKey: "a", SecretKey: "s"}
						s, err := OpenS3(c, nil, quiet, func(ctx context.Context, network, address string) (net.Conn, error) {
							if slices.Contains(st.allowed, strings.TrimSuffix(address, ":80")) {
								return dial(ctx, network, address)
							}
							if silent {
								select {
								case <-ctx.Done():
								case <-time.After(replyWait):
								}
							}
							return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.EHOSTUNREACH}
						})
						check(t, err)
						s.(*bucket).transport.Proxy = nil
						err = s.(*bucket).remove(t.Context(), "f")
						if got.Load() != st.want || (err == nil) != (st.want != "") || probed.Load() != st.probes {
							t.Errorf("step %d, %+v: reached %q, probed %v, error %v", i, st, got.Load(), probed.Load(), err)
						}
						check(t, s.Close())
					}
				})
			})
		}
	}
}
