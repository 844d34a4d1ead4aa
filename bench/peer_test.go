package bench

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestPeerReplies(t *testing.T) {
	const ready, row = "Z\x00\x00\x00\x05I", "D\x00\x00\x00\x0b\x00\x01\x00\x00\x00\x01Z"
	for _, c := range []struct {
		read         replyReader
		answer, want string
		rows         int64
	}{
		{postgresReply, "2\x00\x00\x00\x04" + row + row + ready, "", 2},
		{postgresReply, string(postgresMessage("E", "SERROR\x00Mno table\x00\x00")) + ready, "no table", 0},
		{HTTPReply, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "", 0},
		{HTTPReply, "HTTP/1.1 204 No Content\r\n\r\n", "", 0},
		{HTTPReply, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "", 0},
		{HTTPReply, "HTTP/1.1 500 Oh\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nfull\r\n0\r\n\r\n", "full", 0},
		{HTTPReply, "HTTP/1.1 429 Busy\r\nContent-Length: 5\r\n\r\nlater", "429 Busy: later", 0},
	} {
		for n := range len(c.answer) {
			if size, _, err := c.read([]byte(c.answer[:n])); size != 0 || err != nil {
				t.Errorf("%q is a whole answer: %d, %v", c.answer[:n], size, err)
			}
		}
		size, rows, err := c.read([]byte(c.answer))
		wantError(t, err, c.want)
		if size != len(c.answer) || rows != c.rows {
			t.Errorf("%q: %d bytes, %d rows", c.answer, size, rows)
		}
	}
}

func TestParseRocksDB(t *testing.T) {
	var r Result
	d, err := parseRocksDB([]byte("RocksDB:    version 7.8.3\nfillrandom   :     271.0 micros/op 2000 ops/sec 1.500 seconds 3000 operations;   14.0 MB/s\n"), &r)
	if err != nil || d != 1500*time.Millisecond || r.Rate != 2000 || r.Count != 3000 || r.Version != "7.8.3" {
		t.Errorf("%+v in %s, %v", r, d, err)
	}
	_, err = parseRocksDB([]byte("no space"), &r)
	wantError(t, err, "no space")
}

func TestFloor(t *testing.T) {
	for _, h := range []Headline{Headlines()[1], Headlines()[3]} {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		dir, drivers, ended := t.TempDir(), make(chan driver, 1), make(chan error, 1)
		go func() {
			defer close(drivers)
			ended <- ServeFloor(ctx, dir, func(mysql, http string) { drivers <- &floorDriver{mysql: loopback(mysql), http: loopback(http)} })
		}()
		d, ok := <-drivers
		if !ok {
			t.Fatal(<-ended)
		}
		h.Ingest.Connections = 4
		results, err := Run(ctx, []Target{{Name: "floor", driver: d}}, []Case{h}, once)
		stop()
		if err = errors.Join(err, <-ended, (&Report{Results: results}).Err()); err != nil {
			t.Fatal(err)
		}
		if r := results[0]; r.Count != int64(4*h.Ingest.batch()) || r.counted != 2*r.Count {
			t.Errorf("%s: %+v", h.Name, r)
		}
		log, err := os.ReadFile(filepath.Join(dir, "requests"))
		if row := NewGenerator(h.Ingest.Table, once.Seed).appendRow(nil, h.Ingest.Format); err != nil || !bytes.Contains(log, row) {
			t.Errorf("%s: the log lacks the first row: %v", h.Name, err)
		}
	}
}

func TestComparison(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	script := standIn(t, "echo no luck; exit 1")
	missing := &Peer{title: "Missing", program: "no-such-server"}
	broken := &Peer{title: "Broken", does: inserts, syncs: true, note: "ends at once."}
	broken.start = func(ctx context.Context, s *Server, program string, _ []string) error {
		return s.Serve(ctx, 0, func(context.Context) error { return errors.New("not yet") }, program)
	}
	steady := &Peer{title: "Steady", does: inserts, note: "is always the same.", measure: func(_ context.Context, _ string, _ Ingest, _ Options, r *Result) error {
		r.Count, r.Rate, r.VisibleRate, r.Version, r.unchecked = 1000, 1000, 1000, "1.2-beta", true
		r.charge(time.Second)
		return nil
	}}
	var c Comparison
	wantError(t, c.Add(missing, "/no/such/file"), "no such file")
	wantError(t, errors.Join(c.Add(missing, ""), c.Add(broken, script), c.Add(steady, script)), "")
	ours := func(context.Context) (*Server, error) {
		return startServer("", "fake", func(s *Server) error { s.Target = (&fake{}).target(t); return nil })
	}
	wantError(t, c.Run(t.Context(), ours, []Headline{Headlines()[0], Headlines()[2]}, nil, once), "no luck")
	wantError(t, c.Err(), "Broken")
	for _, r := range c.Results {
		if r.Server == "dorisgo" {
			r.Rate, r.P50, r.P99, r.Files, r.MostFiles, r.IdleAfter, r.CPUMicros, r.StillBusy = 2500, 2, 3, 7, 12, 4000, 8, r.Test == "INSERT, 1 row"
			r.VisibleRate, r.LongestLag = 2000, 1500
		}
	}
	var text bytes.Buffer
	wantError(t, c.WriteText(&text), "")
	golden(t, "comparison.md", text.Bytes())
}
