package behttp

import (
	"io"
	"strings"
	"testing"
	"time"

	"dorisgo/be/ingest"
)

// slowBody sends head and then waits until more is closed for the rest.
type slowBody struct {
	head, rest io.Reader
	sent       chan<- struct{}
	more       <-chan struct{}
}

func (b *slowBody) Read(p []byte) (int, error) {
	if n, err := b.head.Read(p); err == nil {
		return n, nil
	}
	if b.sent != nil {
		b.sent <- struct{}{}
		b.sent = nil
	}
	<-b.more
	return b.rest.Read(p)
}

// TestSlowSendersLeaveRoom: more large bodies that pause than there is memory
// for do not stop small loads, and come through themselves.
func TestSlowSendersLeaveRoom(t *testing.T) {
	r := newRig(t, func(o *options) { o.MemoryBytes, o.MemoryWait = 4<<20, 5*time.Minute }) // some senders wait for the whole test
	sent, more, done := make(chan struct{}), make(chan struct{}), make(chan reply)
	const senders, each = 30, 40000
	body := rows(each, 0)
	for i := range senders {
		headers := []string{"column_separator", ",", "group_commit", []string{"async_mode", "sync_mode", "off_mode"}[i%3]}
		go func() {
			done <- r.do(r.request("PUT", t3Path, &slowBody{strings.NewReader(body[:len(body)/2]), strings.NewReader(body[len(body)/2:]), sent, more}, headers...))
		}()
	}
	for range senders {
		<-sent
	}
	for i := range 200 {
		if rep := r.put("1,a,2\n", "group_commit", "async_mode"); rep.load.Status != ingest.StatusSuccess {
			t.Fatalf("small load %d: %s", i, rep.text)
		}
	}
	close(more)
	for range senders {
		if rep := <-done; rep.load.Status != ingest.StatusSuccess || rep.load.NumberLoadedRows != each {
			t.Errorf("%s", rep.text)
		}
	}
	if n := r.heldBytes(); n != 0 {
		t.Errorf("%d bytes are still held", n)
	}
	if n := len(r.f.taken()); n != 200+senders*each {
		t.Errorf("%d rows", n)
	}
}
