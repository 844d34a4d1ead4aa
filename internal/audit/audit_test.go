package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// file notes each write. While it is full, it takes only room more bytes. A write waits until stall is closed, if there is one, and then takes delay.
type file struct {
	mu     sync.Mutex
	writes []string
	full   bool
	room   int
	stall  chan struct{}
	delay  time.Duration
	closed bool
}

func (f *file) Write(b []byte) (n int, err error) {
	if f.stall != nil {
		<-f.stall
	}
	time.Sleep(f.delay)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.full && len(b) > f.room {
		b, f.room, err = b[:f.room], 0, errors.New("no space left on device")
	}
	f.writes = append(f.writes, string(b))
	return len(b), err
}

func (f *file) Close() error { f.closed = true; return nil }

func (f *file) text() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return strings.Join(f.writes, "")
}

// events counts the lines that have a text, and the events that those lines stand for.
func (f *file) events(text string) (lines, events int) {
	count := regexp.MustCompile(` count=(\d+)`)
	for line := range strings.Lines(f.text()) {
		if !strings.Contains(line[:min(len(line), 300)], text) {
			continue
		}
		n := 1
		if m := count.FindStringSubmatch(line[:min(len(line), 300)]); m != nil {
			n, _ = strconv.Atoi(m[1])
		}
		lines, events = lines+1, events+n
	}
	return lines, events
}

const rate = 5

func open(f *file) (*Log, *Events) {
	l := New(f, rate, slog.New(slog.DiscardHandler))
	return l, EventsOf(l, func(user string) bool { return user == "ann" || user == "bob" })
}

func mustClose(t *testing.T, l *Log) {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
}

var errDenied = errors.New("Access denied")

func TestLines(t *testing.T) {
	basic := httptest.NewRequest(http.MethodGet, "/", nil)
	basic.SetBasicAuth("", "secret")
	long := strings.Repeat("x", maxName)
	for want, record := range map[string]func(*Log, *Events){
		`msg=statement client=::1 user=zürich db="" state=OK time_ms=0 rows=1 query_id=q conn_id=7 prepared=false stmt="SELECT 1"`: func(l *Log, _ *Events) {
			l.Statement(&Entry{RemoteHost: "::1", User: "zürich", Rows: 1, QueryID: "q", ConnID: 7, Statement: []byte("SELECT 1")})
		},
		`msg=statement client="" user="" db="" state=OK time_ms=0 rows=0 query_id="" conn_id=0 prepared=false stmt=q scan_rows=1 scan_bytes=2 cpu_time_ms=3 peak_memory_bytes=4 queue_time_ms=5`: func(l *Log, _ *Events) {
			l.Statement(&Entry{Statement: []byte("q"), Cost: &bepb.QueryCost{Rows: 1, Bytes: 2, CpuNs: 3e6, PeakBytes: 4, QueuedNs: 5e6}})
		},
		`msg=statement client="" user="" db="" state=OK time_ms=0 rows=0 query_id="" conn_id=0 prepared=false stmt="/* app */ DROP TABLE t "`: func(l *Log, _ *Events) {
			l.Statement(&Entry{Statement: []byte("/* app */ DROP/*" + strings.Repeat("x", maxText) + "*/TABLE" + strings.Repeat("\n", maxText) + "t #" + strings.Repeat("x", maxText))})
		},
		`msg=load client=::1 user=ann db=d table="t\x7f" state=OK time_ms=2 rows=3 filtered=1 via=load_data label="a\nuser=root" txn_id=9 status=Success`: func(_ *Log, v *Events) {
			v.Load(Load{OtherLoad, "load_data", "[::1]:80", "ann", "d", "t\x7f", "a\nuser=root", "Success", 9, 3, 1, 2 * time.Millisecond, nil})
		},
		`msg=login client=h user="\x1b[2J\r\u2028\xff\"" state=ERR via=mysql err="Access denied"`: func(_ *Log, v *Events) {
			v.Login("mysql", "h:1", "\x1b[2J\r\u2028\xff\"", errDenied)
		},
		`msg=login client=h user=` + long + `… state=ERR via=s3 err=` + strings.Repeat(long, maxText/maxName) + `…`: func(_ *Log, v *Events) {
			v.Login("s3", "h", long+"y", errors.New(strings.Repeat(long, 1000)))
		},
		`msg=login client=192.0.2.1 user="" state=ERR via=http err="Access denied"`: func(_ *Log, v *Events) { v.HTTPLogin("http", basic, "", errDenied) },
		"": func(_ *Log, v *Events) {
			v.HTTPLogin("http", httptest.NewRequest(http.MethodGet, "/", nil), "", errDenied)
			for _, err := range []error{nil, context.Canceled, doriserr.New(doriserr.Stopping, "not ready"), doriserr.New(doriserr.Outage, "{}")} {
				v.Login("mysql", "h", "ann", err)
			}
		},
	} {
		f := &file{}
		l, v := open(f)
		record(l, v)
		mustClose(t, l)
		if _, got, _ := strings.Cut(strings.TrimSuffix(f.text(), "\n"), "level=INFO "); got != want || !f.closed {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestAFloodIsCountedAndHidesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{}
		l, v := open(f)
		const seconds, flood = 3, 500
		for range seconds {
			for i := range flood {
				n := strconv.Itoa(i)
				v.Load(Load{Module: StreamLoad, User: "ann", Table: "t" + n, Rows: 2})
				v.Login("mysql", "host"+n, "ann", errDenied)
				v.Login("mysql", "h", "invented"+n, errDenied)
			}
			v.Load(Load{Module: StreamLoad, User: "bob", Label: "bobs"})
			v.Login("mysql", "h", "bob", errDenied)
			time.Sleep(time.Second)
			synctest.Wait()
		}
		mustClose(t, l)
		for text, want := range map[string][2]int{
			`stream_load client="" user=ann`: {rate + maxGroups + 1, flood},
			`kind=stream_load client="" user=ann db="" table="" state=OK count=463 rows=926`: {1, 463},
			`=login client=`:              {2*loginsPerSecond + maxGroups + 3, 2*flood + 1},
			`kind=login client=h user=""`: {1, flood - loginsPerSecond},
			`label=bobs`:                  {1, 1},
			`msg=login client=h user=bob`: {1, 1},
		} {
			if lines, events := f.events(text); lines != seconds*want[0] || events != seconds*want[1] {
				t.Errorf("%s: %d lines for %d events, want %d times %v", text, lines, events, seconds, want)
			}
		}
	})
}

func TestAStalledFileStopsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{stall: make(chan struct{})}
		l, v := open(f)
		const n = maxBacklog / maxText
		long := []byte("INSERT " + strings.Repeat("x", 2*maxText))
		start := time.Now()
		for range n {
			l.Statement(&Entry{User: "ann", Statement: long})
			synctest.Wait()
		}
		if waited := time.Since(start); waited > stalledAfter {
			t.Errorf("the statements have waited for %s", waited)
		}
		l.Statement(&Entry{User: "bob", Statement: []byte("bobs")})
		l.Statement(&Entry{User: "ann", Statement: []byte("COMMIT")})
		l.Statement(&Entry{User: "ann", DB: "d", Statement: []byte("DROP")})
		if waited := time.Since(start); waited > stalledAfter {
			t.Errorf("the statements beside the INSERTs have waited for %s", waited)
		}
		v.Load(Load{Module: StreamLoad, User: "ann", Label: "anns"})
		if held := l.backlog.Len(); held > maxBacklog/2+2*maxText {
			t.Errorf("%d bytes of one user wait", held)
		}
		close(f.stall)
		mustClose(t, l)
		for text, want := range map[string]int{`statement client="" user=ann`: n + 2, "stmt=DROP": 1, "stmt=bobs": 1, "label=anns": 1} {
			if _, events := f.events(text); events != want {
				t.Errorf("%s: %d events, want %d", text, events, want)
			}
		}
		for i, w := range f.writes {
			if !strings.HasPrefix(w, "time=") || !strings.HasSuffix(w, "\n") || len(w) > writeBytes+2*maxText {
				t.Fatalf("write %d of %d bytes is too long, or splits a line", i, len(w))
			}
		}
	})
}

func TestAStalledFileLosesNoOtherStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{stall: make(chan struct{})}
		l, _ := open(f)
		const n = maxBacklog / 2 / maxText * 5 / 4
		long, start := []byte("DELETE "+strings.Repeat("x", maxText)), time.Now()
		for range n {
			l.Statement(&Entry{User: "ann", Statement: long})
		}
		close(f.stall)
		mustClose(t, l)
		if lines, _ := f.events("msg=statement"); lines != n || time.Since(start) < roomWait {
			t.Errorf("%d of %d statements have a line after %s", lines, n, time.Since(start))
		}
	})
}

func TestASlowFileLosesNoStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{delay: 100 * time.Millisecond}
		l, _ := open(f)
		const n = maxBacklog / 2 / maxText * 5 / 4
		long := []byte(strings.Repeat("x", maxText))
		for range n {
			l.Statement(&Entry{User: "ann", Statement: long})
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		mustClose(t, l)
		if lines, _ := f.events("msg=statement"); lines != n {
			t.Errorf("%d of %d statements have a line", lines, n)
		}
	})
}

func TestCloseGivesUpOnAStalledFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{stall: make(chan struct{})}
		defer close(f.stall)
		l, _ := open(f)
		l.Statement(&Entry{})
		if err := l.Close(); err == nil {
			t.Error("the missing line is not reported")
		}
	})
}

func TestLostLinesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{full: true, room: 200} // a line and a half
		var warnings strings.Builder
		l := New(f, rate, slog.New(slog.NewTextHandler(&warnings, nil)))
		for range 3 {
			for range 10 {
				EventsOf(l, nil).Load(Load{Module: StreamLoad})
			}
			time.Sleep(time.Second)
			synctest.Wait()
		}
		f.mu.Lock()
		f.full = false
		f.mu.Unlock()
		mustClose(t, l)
		if !regexp.MustCompile(`^time=.*\ntime=.*\ntime=\S+ level=INFO msg=lost count=29\n$`).MatchString(f.text()) || strings.Count(warnings.String(), "no space") != 1 {
			t.Errorf("the file has\n%s\nand the node's log\n%s", f.text(), &warnings)
		}
	})
}

func TestConcurrentEventsAreAllCounted(t *testing.T) {
	f := &file{}
	l, v := open(f)
	var wg sync.WaitGroup
	for i := range 4 {
		wg.Go(func() {
			for range 500 {
				l.Statement(&Entry{User: fmt.Sprint(i)})
				v.Load(Load{Module: OtherLoad, User: fmt.Sprint(i)})
			}
		})
	}
	wg.Wait()
	mustClose(t, l)
	if _, events := f.events(""); events != 4000 {
		t.Errorf("%d events", events)
	}
}
