package filestore

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/filestore/s3test"
	"dorisgo/internal/retry"
)

// impatientRead asks for a byte as a scan of cold rows does.
func impatientRead(t *testing.T, s Store) (time.Duration, error) {
	s.(*bucket).readPatience = 20 * time.Second
	begun := time.Now()
	f, err := OpenSized(t.Context(), s, "f", 3)
	check(t, err)
	body, err := f.Range(t.Context(), 0, 1)
	if err == nil {
		body.Close()
	}
	return time.Since(begun), err
}

func TestSilentReadsAreRepeated(t *testing.T) {
	for _, tt := range []struct {
		// answers has one word for each request. The last one stays.
		answers, want string
		// first and second bound the times of two reads, in seconds.
		first, second float64
	}{
		{"mute ok", "<nil>", 3, 0},
		{"mute mute ok", "<nil>", 9, 0},
		{"busy busy mute ok", "<nil>", 3, 0},
		{"slow", "<nil>", 19, 10},
		{"mute", "without a reply", 40, 40},
		{"busy", "SlowDown (HTTP 503)", 25, 25},
		{"mute busy", "SlowDown (HTTP 503)", 27, 25},
		{"busy mute", "last answer was HTTP 503", 40, 40},
	} {
		synctest.Test(t, func(t *testing.T) {
			var requests atomic.Int64
			answers := strings.Fields(tt.answers)
			s := served(t, func(w http.ResponseWriter, r *http.Request) {
				switch answers[min(int(requests.Add(1)), len(answers))-1] {
				case "busy":
					http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
					return
				case "mute":
					<-r.Context().Done()
				case "slow":
					retry.Sleep(r.Context(), 10*time.Second)
				}
				http.ServeContent(w, r, "", time.Now(), strings.NewReader("row"))
			})
			first, err := impatientRead(t, s)
			second, _ := impatientRead(t, s)
			if !strings.Contains(fmt.Sprint(err), tt.want) || first.Seconds() > tt.first || second.Seconds() > tt.second {
				t.Errorf("%+v: %v after %s, and the next read took %s", tt, err, first, second)
			}
		})
	}
}

// A gateway forgets all idle connections at once.
func TestARepeatedReadGetsANewConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		row := func(w http.ResponseWriter, r *http.Request) {
			http.ServeContent(w, r, "", time.Now(), strings.NewReader("row"))
		}
		var cut atomic.Bool
		fresh, old := serve(t, row), serve(t, func(w http.ResponseWriter, r *http.Request) {
			if cut.Load() {
				<-r.Context().Done()
			}
			time.Sleep(time.Millisecond)
			row(w, r)
		})
		s, err := OpenS3(&S3{Endpoint: "s3.test", Plain: true, Bucket: "lake", Region: "here"}, nil, func(ctx context.Context, network, address string) (net.Conn, error) {
			if cut.Load() {
				return fresh(ctx, network, address)
			}
			return old(ctx, network, address)
		})
		check(t, err)
		defer s.Close()
		var opens sync.WaitGroup
		for range 8 {
			opens.Go(func() { s.Open(t.Context(), "f") })
		}
		opens.Wait()
		cut.Store(true)
		if took, err := impatientRead(t, s); err != nil || took > 3*time.Second {
			t.Errorf("%v after %s", err, took)
		}
	})
}

func TestReadsReportTheIssuer(t *testing.T) {
	for want, fault := range map[string]*http.HandlerFunc{"Throttling (HTTP 400)": refuse(400, "<Code>Throttling</Code>"), "identity gives no keys": &hang} {
		synctest.Test(t, func(t *testing.T) {
			p := startPod(t, s3test.WebIdentity)
			p.fault.Store(fault)
			if took, err := impatientRead(t, p.Store); !strings.Contains(fmt.Sprint(err), want) || took > time.Minute {
				t.Errorf("%v after %s, want %s", err, took, want)
			}
		})
	}
}
