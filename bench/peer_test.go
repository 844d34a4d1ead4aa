package bench

import (
	"bytes"
	"context"
	"errors"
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

func TestComparison(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	script := standIn(t, "echo no luck; exit 1")
	missing := &Peer{title: "Missing", program: "no-such-server"}
	broken := &Peer{title: "Broken", does: inserts, syncs: true, note: "ends at once."}
	broken.start = func(ctx context.Context, s *Server, program string, _ []string) error {
		return s.Serve(ctx, 0, func(context.Context) error { return errors.New("not yet") }, program)
	}
	steady := &Peer{title: "Steady", does: inserts, note: "is always the same."}
	steady.start = func(_ context.Context, s *Server, _ string, _ []string) error {
		s.Target = (&fake{}).target(t)
		return nil
	}
	var c Comparison
	wantError(t, c.Add(missing, "/no/such/file", nil), "no such file")
	wantError(t, errors.Join(c.Add(missing, "", nil), c.Add(broken, script, nil), c.Add(steady, script, nil)), "")
	ours := Contender{Name: "dorisgo", Start: steady.Contender("", nil).Start}
	wantError(t, c.Run(t.Context(), ours, []Headline{Headlines()[0], Headlines()[2]}, once), "no luck")
	wantError(t, c.Err(), "Broken")
	for _, r := range c.Results {
		if r.Server == "dorisgo" {
			r.Rate, r.P50, r.P99, r.Files, r.MostFiles, r.IdleAfter, r.CPUMicros, r.StillBusy = 2500, 2, 3, 7, 12, 4000, 8, r.Test == "INSERT, 1 row"
			r.VisibleRate, r.LongestLag = 2000, 1500
		}
		if r.Server == "Steady" {
			r.Count, r.Rate, r.VisibleRate, r.P50, r.P99, r.Version = 1000, 1000, 1000, 0, 0, "1.2-beta"
			r.charge(time.Second)
		}
	}
	var text bytes.Buffer
	c.WriteText(&text)
	golden(t, "comparison.md", text.Bytes())
}
