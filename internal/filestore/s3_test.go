package filestore

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/retry"
)

// pipes is a listener for one's own dials, so that a service can run in a bubble.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }

// serve returns a way to reach a handler without a network, at any address.
func serve(t *testing.T, handle http.HandlerFunc) DialFunc {
	l, srv := make(pipes), &http.Server{Handler: handle}
	go srv.Serve(l)
	t.Cleanup(func() {
		srv.Close()
		time.Sleep(time.Second) // the server lingers on a connection with an unread body
	})
	return func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		l <- theirs
		return ours, nil
	}
}

// served is a bucket whose requests reach a handler without a network.
func served(t *testing.T, handle http.HandlerFunc) Store {
	s, err := OpenS3(&S3{Endpoint: "s3.test", Plain: true, PathStyle: true, Bucket: "lake", Region: "here"}, nil, serve(t, handle))
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

// broken is a reply that calls end after some bytes.
type broken struct {
	http.ResponseWriter
	left int
	end  func()
}

func (b *broken) Write(p []byte) (int, error) {
	if len(p) <= b.left {
		b.left -= len(p)
		return b.ResponseWriter.Write(p)
	}
	b.ResponseWriter.Write(p[:b.left])
	b.ResponseWriter.(http.Flusher).Flush()
	b.end()
	panic(http.ErrAbortHandler)
}

func TestReadsResume(t *testing.T) {
	var content []byte
	for i := range 2000 {
		content = fmt.Appendln(content, i)
	}
	const always = 1000
	for _, tt := range []struct {
		// The first GETs have a fault, after some bytes; then the service may change.
		fault        string
		times, after int
		then, want   string
		within       time.Duration
	}{
		{"cut", 1, 1000, "", "", time.Second},
		{"cut", always, 1000, "", "", time.Second},
		{"cut", always, 0, "", "again and again", 65 * time.Second},
		{"stall", 2, 1000, "", "", 25 * time.Second},
		{"stall", always, 1000, "", "sent nothing for 10s", 80 * time.Second},
		{"busy", 20, 0, "", "", 25 * time.Second},
		{"busy", always, 0, "", "HTTP 503", 65 * time.Second},
		{"mute", always, 0, "", "timeout", 100 * time.Second},
		{"cut", 1, 1000, "replaced", "changed", time.Second},
		{"cut", 1, 1000, "no ranges", "range of bytes", time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var gets atomic.Int64
			s := served(t, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("ETag", `"1"`)
				switch {
				case r.Method == http.MethodHead:
				case gets.Add(1) > int64(tt.times):
					if tt.then == "replaced" {
						w.Header().Set("ETag", `"2"`)
					} else if tt.then == "no ranges" {
						r.Header.Del("Range")
					}
				case tt.fault == "busy":
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				case tt.fault == "mute":
					<-r.Context().Done()
					return
				case tt.fault == "stall":
					w = &broken{w, tt.after, func() { <-r.Context().Done() }}
				default:
					w = &broken{w, tt.after, func() {}}
				}
				http.ServeContent(w, r, "", time.Now(), bytes.NewReader(content))
			})
			f, err := s.Open(t.Context(), "f")
			check(t, err)
			var got []byte
			begun := time.Now()
			r, err := f.Range(t.Context(), 0, f.Size()-3)
			if err == nil {
				got, err = io.ReadAll(r)
				r.Close()
			}
			if (err == nil) != (tt.want == "") || !strings.Contains(fmt.Sprint(err), tt.want) || time.Since(begun) > tt.within ||
				!bytes.HasPrefix(content, got) || err == nil && len(got) != len(content)-3 {
				t.Errorf("%+v: %d bytes after %s, %v", tt, len(got), time.Since(begun), err)
			}
		})
	}
}

func TestListsResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stalled atomic.Bool
		s := served(t, func(w http.ResponseWriter, r *http.Request) {
			if q := r.URL.Query(); !q.Has("continuation-token") && !q.Has("start-after") {
				io.WriteString(w, "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken><Contents><Key>d/a</Key></Contents></ListBucketResult>")
				return
			}
			if !stalled.Swap(true) {
				w = &broken{w, 30, func() { <-r.Context().Done() }}
			}
			io.WriteString(w, "<ListBucketResult><Contents><Key>d/b</Key></Contents></ListBucketResult>")
		})
		if got := fmt.Sprint(List(t.Context(), s, "d")); got != "[a b] <nil>" {
			t.Error(got)
		}
	})
}

// TestUploads: a bucket with Object Lock takes them, and one that stops reading fails them.
func TestUploads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := served(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodPost:
				io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
			case r.Header.Get("Content-MD5") == "":
				w.WriteHeader(http.StatusBadRequest)
			case r.ContentLength > 0:
				<-t.Context().Done()
			}
		})
		check(t, draft(t, s, "empty", nil).Publish(t.Context()))
		d, err := s.Create("f", 0)
		check(t, err)
		if err := d.Write(t.Context(), make([]byte, minPart)); err == nil {
			t.Error("an upload that nobody reads succeeds")
		}
	})
}

// TestUploadsOutliveRestarts: the service is away for 50 seconds before each step.
func TestUploadsOutliveRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var back atomic.Int64
		away := func() { back.Store(time.Now().Unix() + 50) }
		s := served(t, func(w http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			switch {
			case time.Now().Unix() < back.Load():
				w.WriteHeader(http.StatusServiceUnavailable)
			case r.URL.Query().Has("uploads"):
				io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
				away()
			case r.Method == http.MethodPut:
				away()
			default:
				io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>lake</Bucket></CompleteMultipartUploadResult>")
			}
		})
		away()
		check(t, draft(t, s, "f", []byte("row")).Publish(t.Context()))
	})
}

func TestPartsFitTheObject(t *testing.T) {
	for _, size := range []int64{0, minPart * maxParts, minPart*maxParts + 1, maxObject} {
		d, err := (&bucket{}).Create("f", size)
		check(t, err)
		if part := int64(d.(*upload).partSize); part < minPart || part*maxParts < size {
			t.Errorf("%d bytes in parts of %d", size, part)
		}
	}
	if _, err := (&bucket{}).Create("f", maxObject+1); !strings.Contains(fmt.Sprint(err), "5 TiB") {
		t.Errorf("too large an object: %v", err)
	}
}

func TestUploadsComplete(t *testing.T) {
	for _, tt := range []struct {
		// The first reply is lost, or comes after five minutes. HEAD finds content of a storage class.
		fault, content, class string
		// giveUp is when the caller's context ends.
		giveUp, within time.Duration
		want           string
	}{
		{"lost", "row", "", time.Hour, time.Second, "<nil>"},
		{"lost", "other", "", time.Hour, time.Second, "NoSuchUpload"},
		{"lost", "row", "GLACIER", time.Hour, time.Second, "NoSuchUpload"},
		{"slow", "", "", time.Hour, 5 * time.Minute, "<nil>"},
		{"slow", "", "", time.Minute, time.Minute + replyWait, "deadline"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var over atomic.Bool
			s := served(t, func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				switch {
				case r.URL.Query().Has("uploads"):
					io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
				case r.Method != http.MethodPost:
					w.Header().Set("X-Amz-Storage-Class", tt.class)
					http.ServeContent(w, r, "", time.Now(), strings.NewReader(tt.content))
				case over.Swap(true):
					http.Error(w, "<Error><Code>NoSuchUpload</Code></Error>", http.StatusNotFound)
				case tt.fault == "lost":
					panic(http.ErrAbortHandler)
				default:
					for i := 0; i < 30 && retry.Sleep(r.Context(), 10*time.Second); i++ {
						io.WriteString(w, " ")
						w.(http.Flusher).Flush()
					}
					io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>lake</Bucket></CompleteMultipartUploadResult>")
				}
			})
			ctx, cancel := context.WithTimeout(t.Context(), tt.giveUp)
			defer cancel()
			begun := time.Now()
			if err := draft(t, s, "f", []byte("row")).Publish(ctx); !strings.Contains(fmt.Sprint(err), tt.want) || time.Since(begun) > tt.within {
				t.Errorf("%+v: %v after %s", tt, err, time.Since(begun))
			}
		})
	}
}

func TestArchivedObjects(t *testing.T) {
	for header, want := range map[string]bool{
		"Storage-Class GLACIER": true, "Storage-Class DEEP_ARCHIVE": true, "Archive-Status ARCHIVE_ACCESS": true,
		"Storage-Class GLACIER_IR": false, "Storage-Class INTELLIGENT_TIERING": false,
	} {
		synctest.Test(t, func(t *testing.T) {
			f, err := served(t, func(w http.ResponseWriter, r *http.Request) {
				name, value, _ := strings.Cut(header, " ")
				w.Header().Set("X-Amz-"+name, value)
				http.ServeContent(w, r, "", time.Now(), strings.NewReader("row"))
			}).Open(t.Context(), "f")
			if err != nil || Archived(f) != want {
				t.Errorf("%s: %+v, %v", header, f, err)
			}
		})
	}
}

func TestRemovalsComeInBatches(t *testing.T) {
	for _, tt := range []struct {
		service        string
		keys, requests int
		want           string
	}{{"whole", 0, 0, "<nil>"}, {"whole", 2002, 3, "<nil>"}, {"no batches", 3, 4, "<nil>"}, {"locked", 3, 2, "s3://lake/1: AccessDenied"}} {
		synctest.Test(t, func(t *testing.T) {
			var requests atomic.Int64
			s := served(t, func(w http.ResponseWriter, r *http.Request) {
				requests.Add(1)
				body, _ := io.ReadAll(r.Body)
				switch {
				case r.Method == http.MethodDelete && tt.service == "locked":
					w.WriteHeader(http.StatusForbidden)
				case r.Method == http.MethodDelete:
					w.WriteHeader(http.StatusNoContent)
				case tt.service == "no batches":
					w.WriteHeader(http.StatusNotImplemented)
				case tt.service == "locked":
					io.WriteString(w, "<DeleteResult><Deleted><Key>0</Key></Deleted><Error><Key>1</Key><Code>AccessDenied</Code></Error></DeleteResult>")
				default:
					io.WriteString(w, strings.NewReplacer("Delete>", "DeleteResult>", "Object>", "Deleted>").Replace(string(body)))
				}
			})
			var keys []string
			for i := range tt.keys {
				keys = append(keys, fmt.Sprint(i))
			}
			if err := s.Remove(t.Context(), keys...); !strings.Contains(fmt.Sprint(err), tt.want) || requests.Load() != int64(tt.requests) {
				t.Errorf("%+v: %v after %d requests", tt, err, requests.Load())
			}
		})
	}
}

func TestWhereRequestsGo(t *testing.T) {
	for _, tt := range [][3]string{
		{"s3.test", "lake", "https://lake.s3.test/f"},
		{"s3.test", "my.lake", "https://s3.test/my.lake/f"},
		{"s3.eu-west-1.amazonaws.com", "lake", "https://lake.s3.eu-west-1.amazonaws.com/f"},
		{"s3.dualstack.eu-west-1.amazonaws.com", "lake", "https://lake.s3.dualstack.eu-west-1.amazonaws.com/f"},
	} {
		s, err := OpenS3(&S3{Endpoint: tt[0], Bucket: tt[1], Region: "eu-west-1", AccessKey: "a", SecretKey: "s"}, nil, func(context.Context, string, string) (net.Conn, error) {
			return nil, net.ErrClosed
		})
		check(t, err)
		// This makes the URL of a request, and sends none.
		if u, err := s.(*bucket).core.PresignedGetObject(t.Context(), tt[1], "f", time.Hour, nil); !strings.HasPrefix(fmt.Sprint(u), tt[2]) {
			t.Errorf("%s: %v, %v", tt, u, err)
		}
	}
}
