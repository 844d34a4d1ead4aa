package directwrite

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/snappy"

	"dorisgo/be/catalog"
	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load/influx"
	"dorisgo/load/loadtest"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

func smallPipeline(t *testing.T, spoolDir string) *ingest.Pipeline {
	spool, err := ingest.OpenSpool(spoolDir, func() int64 { return 1 << 30 })
	if err != nil {
		t.Fatal(err)
	}
	return ingest.NewPipeline(ingest.Config{Tables: &fakeStore{}, Spool: spool, MemoryBytes: 2 << 20})
}

// Senders stall one byte before the ends of bodies that together have several times the memory.
func TestSlowUploadsHoldUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		p := smallPipeline(t, dir)
		text := make([]byte, 500_000)
		rand.NewChaCha8([32]byte{}).Read(text)
		write := func(r io.Reader, length int64, want []byte) {
			var b requestBody
			defer b.release()
			err := b.receive(t.Context(), p, &Request{Head: &bepb.DirectHead{User: "root", Length: length}, Body: r})
			if err == nil {
				_, err = b.decode(t.Context(), func(records *record.Batch) error { return records.Reserve(0) })
			}
			if (err != nil) != (want == nil) || err == nil && !bytes.Equal(b.buffer.B, want) {
				t.Errorf("a body of length %d: %v", length, err)
			}
		}
		var senders sync.WaitGroup
		for i := range 12 {
			r, w := io.Pipe()
			want, end := text, error(nil)
			if i%3 == 0 {
				want, end = nil, io.ErrUnexpectedEOF
			}
			senders.Go(func() { write(r, []int64{-1, int64(len(text))}[i%2], want) })
			senders.Go(func() {
				w.Write(text[:len(text)-1])
				time.Sleep(time.Minute)
				w.Write(text[len(text)-1:])
				w.CloseWithError(end)
			})
		}
		synctest.Wait()
		start := time.Now()
		for _, n := range []int{0, 1, firstPiece - 1, firstPiece, 40_000, len(text)} {
			write(bytes.NewReader(text[:n]), int64(n), text[:n])
		}
		if waited, held := time.Since(start), p.Uploads.Held(); waited > 0 || held > 256<<10 {
			t.Errorf("the others waited for %s, and the uploads hold %d bytes", waited, held)
		}
		senders.Wait()
		if files, _ := os.ReadDir(dir); len(files) > 0 || p.Uploads.Held()+p.Bodies.Held() != 0 {
			t.Errorf("memory or files are still held: %v", files)
		}
	})
}

// Each request needs most of the memory, and finds that out while the others hold some.
func TestGrowingRequestsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := smallPipeline(t, t.TempDir())
		var senders sync.WaitGroup
		for i := range 20 {
			senders.Go(func() {
				var b requestBody
				defer b.release()
				text := bytes.Repeat([]byte{byte(i)}, 3000*i)
				if err := b.receive(t.Context(), p, &Request{Head: &bepb.DirectHead{User: "root", Length: -1}, Body: bytes.NewReader(text)}); err != nil {
					t.Error(err)
					return
				}
				records, err := b.decode(t.Context(), func(records *record.Batch) error {
					time.Sleep(time.Millisecond)
					return records.Reserve(500_000)
				})
				if err != nil || !bytes.Equal(records.Body(), text) || b.share.LargeBytes() < 500_000 {
					t.Errorf("request %d holds %d bytes: %v", i, b.share.LargeBytes(), err)
				}
			})
		}
		senders.Wait()
	})
}

func TestUnprivilegedUploadsAreNotRead(t *testing.T) {
	p := smallPipeline(t, t.TempDir())
	for _, h := range []*bepb.DirectHead{{Length: 34e6}, {Length: -1}, {Length: 100, Encoding: "gzip"}} {
		var b requestBody
		if err := b.receive(t.Context(), p, &Request{Head: h, Body: iotest.ErrReader(context.Canceled)}); !doriserr.Is(err, doriserr.NoPrivilege) {
			t.Errorf("%v: %v", h, err)
		}
	}
}

func TestSnappyBodiesStayWithinTheirMemory(t *testing.T) {
	p := smallPipeline(t, t.TempDir())
	text := bytes.Repeat([]byte("m v=1\n"), 50_000)
	var framed bytes.Buffer
	w := snappy.NewBufferedWriter(&framed)
	w.Write(text)
	w.Close()
	unpack := func(body string) error {
		var b requestBody
		defer b.release()
		if err := b.receive(t.Context(), p, &Request{Head: &bepb.DirectHead{User: "root", Length: -1, Encoding: "snappy"}, Body: bytes.NewBufferString(body)}); err != nil {
			return err
		}
		records, err := b.decode(t.Context(), func(*record.Batch) error { return nil })
		if err == nil && !bytes.Equal(records.Body(), text) {
			t.Errorf("%.20q gives %.20q", body, records.Body())
		}
		return err
	}
	raw := string(snappy.Encode(nil, text))
	for _, body := range []string{raw, framed.String()} {
		if err := unpack(body); err != nil {
			t.Errorf("%.20q: %v", body, err)
		}
	}
	for body, want := range map[string]doriserr.Kind{
		raw[:len(raw)-1]: doriserr.DataQuality, "\xff": doriserr.DataQuality,
		"\xff\xff\xff\x07\x00x": doriserr.PacketTooLarge, "\xff\xff\xff\x7f\x00x": doriserr.PacketTooLarge, // of 16 and 256 MiB
	} {
		if err := unpack(body); !doriserr.Is(err, want) {
			t.Errorf("%.20q: got %v, want %v", body, err, want)
		}
	}
}

// fakeStore has one table, into which only root may load. It notes the loads, and refuses those with the value 13.
type fakeStore struct {
	t *testing.T
	ingest.Store
	table *meta.Table
	loads []string
}

func (f *fakeStore) Authorize(_ context.Context, who priv.Who, _ *priv.Rule, _ meta.Scope) error {
	if who.User != "root" {
		return doriserr.New(doriserr.NoPrivilege, "denied")
	}
	return nil
}

func (*fakeStore) Refresh(context.Context, time.Duration) error { return nil }

func (f *fakeStore) Plan(context.Context, string, string) (*write.Plan, error) {
	return &write.Plan{Table: f.table}, nil
}

func (f *fakeStore) GroupCommit(_ context.Context, l *write.GroupLoad) (groupcommit.Ack, error) {
	rows := strings.ReplaceAll(strings.Join(loadtest.Dump(f.t, l.Block), ", "), "1970-01-01 00:00:01 | ", "")
	if strings.Contains(rows, "13") {
		return groupcommit.Ack{}, doriserr.New(doriserr.DataQuality, "unlucky")
	}
	f.loads = append(f.loads, fmt.Sprintf("async=%v urgent=%v: %s", l.Async, l.Urgent, rows))
	return groupcommit.Ack{Async: l.Async, Visible: true}, nil
}

// claimedTable belongs to the measurement m, and each column to the field of its name, so that no write needs a leader.
func claimedTable(t *testing.T, columns string) *meta.Table {
	table, claim := loadtest.Table(t, columns), &meta.ClaimNames{Sent: "m"}
	for _, c := range table.Columns {
		claim.Columns = append(claim.Columns, meta.Claim{Sent: c.Name, Name: c.Name})
	}
	return claim.Applied(table)
}

func TestWrite(t *testing.T) {
	for _, tt := range []struct{ name, user, mode, body, loads, outcome string }{
		{"async by default", "root", "", "m v=1i 1\nm v=2i 1", "async=true urgent=true: 1, 2", "0 bad"},
		{"the request's mode", "root", "sync_mode", "m v=1i 1", "async=false urgent=true: 1", "0 bad"},
		{"a bad row fails no other", "root", "", "m v=1i 1\nm v=\"a\" 1", "async=true urgent=true: 1", "1 bad"},
		{"bad rows alone begin no transaction", "root", "", "m v=9999999999i 1", "", "1 bad"},
		{"a permanent refusal makes bad rows", "root", "", "m v=13i 1", "", "1 bad"},
		{"an unknown mode", "root", "fast", "m v=1i 1", "", "found: fast"},
		{"no privilege", "u", "", "m v=1i 1", "", "denied"},
	} {
		f, outcome := &fakeStore{t: t, table: claimedTable(t, "time DATETIME NOT NULL, v INT")}, ""
		f.table.Props = meta.Properties{LightSchemaChange: true, GroupCommitIntervalMs: meta.DefaultIntervalMs}
		f.table.Partitions = []*meta.Partition{{}}
		w := write.NewWriter(write.Options{Tables: &write.Resolver{Catalog: catalog.New()}, Sink: &sink.Sink{}})
		err := NewService(ingest.NewPipeline(ingest.Config{Tables: f, Store: f, Logger: slog.Default()}), w, 0).Write(t.Context(), &Request{
			Head: &bepb.DirectHead{User: tt.user, Mode: tt.mode, Length: int64(len(tt.body))}, Body: strings.NewReader(tt.body),
			Decode: func(b *record.Batch) error { return influx.Decode(b, nil, time.Second, time.Now()) },
			Done: func(b *record.Batch) {
				bad, _ := b.Bad()
				outcome = fmt.Sprint(bad, " bad ", b.Err())
			},
		})
		if got := fmt.Sprint(outcome, err); strings.Join(f.loads, "; ") != tt.loads || !strings.Contains(got, tt.outcome) {
			t.Errorf("%s: the loads are %q, and the outcome is %s", tt.name, f.loads, got)
		}
	}
}
