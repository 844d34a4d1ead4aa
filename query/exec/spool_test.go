package exec

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"testing"

	"dorisgo/block"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
)

// TestSpool: blocks come out whole and in order, by whatever way they went, and
// nothing stays behind.
func TestSpool(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	for round := range uint64(50) {
		rnd := rand.New(rand.NewPCG(seed, round))
		room := rnd.Int64N(100_000)
		s := &Spool{Dir: t.TempDir(), Files: func() int64 { return room }}
		taken := spoolMemory - rnd.Int64N(50_000) // by others
		s.memory.Add(taken)
		r := s.result(t.Context())
		r.ofUser.Add(userMemory)
		sizes := make([]int, rnd.IntN(200))
		for i := range sizes {
			sizes[i] = 8 + rnd.IntN(5000)
		}
		go func() {
			for i, size := range sizes {
				if err := r.add(t.Context(), block8(i, size)); err != nil {
					r.end(err)
					return
				}
			}
			r.end(nil)
		}()
		for i, size := range sizes {
			if p, err := r.next(); err != nil || !bytes.Equal(p, block8(i, size)) {
				t.Fatalf("round %d, block %d of %d: %d bytes, %v", round, i, len(sizes), len(p), err)
			}
		}
		if p, err := r.next(); err != io.EOF {
			t.Fatalf("%d bytes, %v behind the last block", len(p), err)
		}
		r.close()
		if m, d := s.memory.Load()-taken, s.disk.Load(); m != 0 || d != 0 {
			t.Fatalf("%d bytes of memory and %d of files are still taken", m, d)
		}
		if left, _ := os.ReadDir(s.Dir); len(left) != 0 {
			t.Fatalf("%v is left", left)
		}
	}
}

// block8 is a block of its own for each number.
func block8(i, size int) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(i)), bytes.Repeat([]byte{byte(i)}, size-8)...)
}

// TestSpoolIsShared: one result leaves room for others, and waits at its bound.
func TestSpoolIsShared(t *testing.T) {
	s := &Spool{Dir: t.TempDir(), Files: func() int64 { return 1000 }}
	s.memory.Add(spoolMemory)
	greedy := s.result(t.Context())
	greedy.ofUser.Add(userMemory)
	ctx, cancel := context.WithCancelCause(t.Context())
	full := errors.New("full")
	for range 6 { // one in memory, five of up to 500 bytes in the file
		if err := greedy.add(ctx, make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
	}
	cancel(full)
	if err := greedy.add(ctx, make([]byte, 100)); !errors.Is(err, full) {
		t.Errorf("the seventh block: %v", err)
	}
	other := s.result(t.Context())
	for range 3 {
		if err := other.add(t.Context(), make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
	}
	stranger := s.result(share.WithUser(t.Context(), "stranger"))
	for range 4 {
		if kept, err := stranger.keep(make([]byte, userMemory/4)); !kept || err != nil {
			t.Fatalf("another user's result has no room: %v", err)
		}
	}
	stranger.close()
	greedy.end(full)
	if p, err := greedy.next(); !errors.Is(err, full) {
		t.Errorf("a failure comes behind %d bytes: %v", len(p), err)
	}
	greedy.close()
	other.close()
	if m, d := s.memory.Load()-spoolMemory, s.disk.Load(); m != 0 || d != 0 {
		t.Errorf("%d bytes of memory and %d of files are still taken", m, d)
	}
}

// TestSlowReaders: clients that take nothing keep no place, no engine and no tablet.
func TestSlowReaders(t *testing.T) {
	b := newBoxes(t, 1, 2)[0]
	b.Queue.Slots = 1
	b.Spool.Dir, b.Spool.Files = t.TempDir(), func() int64 { return 1 << 30 }
	b.Spool.memory.Add(spoolMemory) // taken by others
	b.load(101, schema1, numbered(t, 1, 20_000))
	in := table("t", columnsPB(id1, name), b.on(101))
	read, ended := make(chan struct{}), make(chan int, 4)
	began := make(chan struct{}, 4)
	for range cap(ended) {
		go func() {
			rows := 0
			err := b.Query(t.Context(), &bepb.QueryRequest{Sql: `SELECT * FROM t`, Tables: []*bepb.QueryTable{in}}, func(c *bepb.QueryChunk) error {
				if c.Columns != nil {
					began <- struct{}{}
					<-read
				}
				if c.Block == nil {
					return nil
				}
				n, err := block.DecodeRows(c.Block)
				rows += n
				return err
			})
			if err != nil {
				t.Error(err)
			}
			ended <- rows
		}()
	}
	for range cap(ended) {
		<-began
	}
	b.want(`SELECT count(*) FROM t`, []*bepb.QueryTable{in}, "20000")
	close(read)
	for range cap(ended) {
		if rows := <-ended; rows != 20_000 {
			t.Errorf("%d rows", rows)
		}
	}
}
