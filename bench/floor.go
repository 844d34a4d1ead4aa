package bench

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// Floor shows what a durable answer costs at the least, in Go and with a goroutine for each
// connection. Its program is this one, which runs ServeFloor.
var Floor = &Peer{
	Name: "floor", title: "floor", does: inserts | loads, syncs: true,
	note: "is a Go server that only appends each request to a shared log and syncs it. Its requests are counted, not its rows.",
	start: func(ctx context.Context, s *Server, program string, _ []string) error {
		p, err := s.start(ctx, program, "floor", []string{"bench", "floor", s.dir})
		if err != nil {
			return err
		}
		s.Target.driver = &floorDriver{mysql: loopback(p.Field("mysql")), http: loopback(p.Field("http"))}
		s.Target.Metrics = []string{loopback(p.Field("http"))}
		return nil
	},
}

// floorDriver sends what dorisgo gets, but without logging in or preparing.
type floorDriver struct {
	disposable
	mysql, http string
	batch       int64
}

func (*floorDriver) version(context.Context) (string, error)             { return "", nil }
func (*floorDriver) create(context.Context, string, *Table, model) error { return nil }
func (*floorDriver) size(context.Context, string) (int64, error)         { return 0, nil }

func (d *floorDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	if d.batch = int64(w.batch); w.format != Prepared {
		return w.post(ctx, d.http, w.loadHead(d.http, "/api/db/"+w.name+"/_stream_load", "cm9vdDo="), l, n, loadReply)
	}
	return dial(ctx, d.mysql, l, n, mysqlReply, func(net.Conn) (script, error) {
		return w.executes(&statement{types: bytes.Repeat(w.table.paramTypes(), w.batch)}), nil
	})
}

func (d *floorDriver) count(ctx context.Context, _ string) (int64, error) {
	text, err := Fetch(ctx, d.http, "/metrics", "")
	return metric(text, "floor_requests_total") * d.batch, err
}

const (
	// floorRing is the size of the log. It is written once beforehand, so that a sync changes no metadata.
	floorRing = 64 << 20
	// floorRequest is the size of the largest request.
	floorRequest = 16 << 20
)

// ServeFloor answers MySQL packets and HTTP requests on two ports of loopback, each once it is
// synced to a log in dir, until ctx ends. It tells ready the ports.
func ServeFloor(ctx context.Context, dir string, ready func(mysql, http string)) error {
	f, err := os.OpenFile(filepath.Join(dir, "requests"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	// In small pieces: the kernel caches a large one in large folios, each of which is dear to sync.
	for piece, n := make([]byte, 4096), 0; n < floorRing; n += len(piece) {
		if _, err := f.Write(piece); err != nil {
			return err
		}
	}
	if err := f.Sync(); err != nil {
		return err
	}
	packets, mysqlPort, err := listen(ctx)
	if err != nil {
		return err
	}
	defer packets.Close()
	requests, httpPort, err := listen(ctx)
	if err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	log := &floorLog{open: newFloorGroup(nil), wake: make(chan struct{}, 1), ended: ctx.Done()}
	server := &http.Server{Handler: log, ReadHeaderTimeout: setupTimeout}
	var running sync.WaitGroup
	running.Go(func() { fail(log.write(f)) })
	running.Go(func() { fail(server.Serve(requests)) })
	running.Go(func() {
		for {
			nc, err := packets.Accept()
			if err != nil {
				fail(err)
				return
			}
			running.Go(func() {
				defer nc.Close()
				defer context.AfterFunc(ctx, func() { nc.Close() })()
				log.servePackets(nc)
			})
		}
	})
	ready(mysqlPort, httpPort)
	<-ctx.Done()
	err = errors.Join(packets.Close(), server.Close())
	running.Wait()
	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		return cause
	}
	return err
}

// floorLog gathers the requests that arrive during one sync for the next.
type floorLog struct {
	wake   chan struct{}
	ended  <-chan struct{}
	bodies sync.Pool // of *[]byte

	mu     sync.Mutex
	open   *floorGroup
	synced int64 // requests
}

type floorGroup struct {
	bytes    []byte
	requests int64
	synced   chan struct{}
}

func newFloorGroup(buf []byte) *floorGroup {
	return &floorGroup{bytes: buf[:0], synced: make(chan struct{})}
}

// append reports whether a request was synced before the server ended.
func (l *floorLog) append(request []byte) bool {
	l.mu.Lock()
	g := l.open
	g.bytes = append(g.bytes, request...)
	if g.requests++; g.requests == 1 {
		l.wake <- struct{}{} // there is room: the group before was taken after its signal
	}
	l.mu.Unlock()
	select {
	case <-g.synced:
		return true
	case <-l.ended:
		return false
	}
}

func (l *floorLog) write(f *os.File) error {
	var spare []byte
	for at := 0; ; {
		select {
		case <-l.wake:
		case <-l.ended:
			return nil
		}
		l.mu.Lock()
		g := l.open
		l.open = newFloorGroup(spare)
		l.mu.Unlock()
		if at+len(g.bytes) > floorRing {
			at = 0
		}
		if _, err := f.WriteAt(g.bytes, int64(at)); err != nil {
			return err
		}
		if err := syncData(f); err != nil {
			return err
		}
		l.mu.Lock()
		l.synced += g.requests
		l.mu.Unlock()
		close(g.synced)
		at, spare = at+len(g.bytes), g.bytes
	}
}

// readInto reads n bytes into buf's memory.
func readInto(r io.Reader, buf []byte, n int) ([]byte, error) {
	buf = slices.Grow(buf[:0], n)[:n]
	_, err := io.ReadFull(r, buf)
	return buf, err
}

func (l *floorLog) servePackets(nc net.Conn) {
	ok := []byte{7, 0, 0, 1, 0, 1, 0, 2, 0, 0, 0}
	r := bufio.NewReaderSize(nc, 32<<10)
	for b, err := readInto(r, nil, 4); err == nil; b, err = readInto(r, b, 4) {
		if b, err = readInto(r, b, int(b[0])|int(b[1])<<8|int(b[2])<<16); err != nil || !l.append(b) {
			return
		}
		if _, err := nc.Write(ok); err != nil {
			return
		}
	}
}

func (l *floorLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		l.mu.Lock()
		synced := l.synced
		l.mu.Unlock()
		fmt.Fprintln(w, "floor_requests_total", synced)
		return
	}
	if r.ContentLength < 0 || r.ContentLength > floorRequest {
		http.Error(w, fmt.Sprint("give a Content-Length of at most ", floorRequest), http.StatusBadRequest)
		return
	}
	b, ok := l.bodies.Get().(*[]byte)
	if !ok {
		b = new([]byte)
	}
	defer l.bodies.Put(b)
	var err error
	if *b, err = readInto(r.Body, *b, int(r.ContentLength)); err != nil || !l.append(*b) {
		http.Error(w, "the request is not in the log", http.StatusServiceUnavailable)
		return
	}
	fmt.Fprint(w, `{"Status": "Success", "NumberLoadedRows": 1}`)
}
