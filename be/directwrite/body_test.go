package directwrite

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/snappy"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/load/record"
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
				if err != nil || !bytes.Equal(records.Body(), text) || b.share.Large() < 500_000 {
					t.Errorf("request %d holds %d bytes: %v", i, b.share.Large(), err)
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
