package witness

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/groupcommit/wal"
)

// recorder is a wal.Mirror that keeps what it is sent.
type recorder []string

func (r *recorder) Send(p []byte) { *r = append(*r, string(p)) }
func (*recorder) Wait() error     { return nil }

func openWALs(t testing.TB) *wal.Manager {
	wals, err := wal.Open(vfs.NewMem(), []string{"/wal"}, wal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return wals
}

// messages are those that create copy 1 for backend 5 in boot epoch 3, and append a frame.
func messages(t testing.TB) (create, frame []byte) {
	var r recorder
	w, err := openWALs(t).CreateMirrored(t.Context(), &wal.Header{Label: "g", BackendID: 5}, &r, nil)
	if err == nil {
		_, err = w.Enqueue([16]byte{1}, 1, []byte("row"))
	}
	if err != nil {
		t.Fatal(err)
	}
	w.Seal()
	<-w.Finished()
	return encode(Create, 1, 3, r[0]), encode(Append, 1, 0, r[1])
}

// bench is a server with one origin.
type bench struct {
	*Server
	*peer
	closed chan Closed
}

func withServer(t *testing.T, test func(t *testing.T, b *bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{closed: make(chan Closed, 8)}
		b.Server = NewServer(t.Context(), openWALs(t), 1, func(c Closed) { b.closed <- c })
		b.peer = b.connect()
		defer b.Stop()
		defer b.Close()
		test(t, b)
	})
}

func (b *bench) connect() *peer {
	p := newPeer()
	go b.Serve(p)
	return p
}

func TestWhatAWitnessAnswers(t *testing.T) {
	create, frame := messages(t)
	begun, done := encode(Begun, 1, 1000, ""), encode(Done, 1, 9, "")
	for name, tc := range map[string]struct {
		says [][]byte
		then func(*bench)
		want []Kind
		// copies are those that are handed over, and txnID that of the first.
		copies int
		txnID  int64
	}{
		"a whole group":       {[][]byte{create, begun, frame, done}, nil, []Kind{Stored, Stored}, 1, 9},
		"an open one":         {[][]byte{create, begun}, func(*bench) { time.Sleep(time.Second) }, []Kind{Stored}, 0, 0},
		"its lifetime ends":   {[][]byte{create, begun}, func(*bench) { time.Sleep(time.Second + commitGrace) }, []Kind{Stored, Expired}, 1, 0},
		"its origin is gone":  {[][]byte{create}, func(b *bench) { b.Review(func(h Holder) bool { return h == Holder{5, 3} }) }, []Kind{Stored, Expired}, 1, 0},
		"another one is":      {[][]byte{create}, func(b *bench) { b.Review(func(h Holder) bool { return h.ID == 6 }) }, []Kind{Stored}, 0, 0},
		"no such copy":        {[][]byte{begun, done, frame}, nil, []Kind{Expired}, 0, 0},
		"no header":           {[][]byte{encode(Create, 1, 3, "x")}, nil, []Kind{Failed}, 0, 0},
		"no frame":            {[][]byte{create, encode(Append, 1, 0, "x")}, nil, []Kind{Stored, Failed}, 1, 0},
		"a frame twice":       {[][]byte{create, frame, frame}, nil, []Kind{Stored, Stored, Failed}, 1, 0},
		"an id twice":         {[][]byte{create, create}, nil, []Kind{Stored, Expired}, 1, 0},
		"a fetch":             {[][]byte{create, encode(Fetch, 1, 1<<63, "g"), encode(Fetch, 1, 0, "other")}, nil, []Kind{Stored, Frames, Frames}, 0, 0},
		"message 0":           {[][]byte{create, encode(0, 1, 9, "")}, nil, []Kind{Stored, Expired}, 1, 0},
		"a witness's message": {[][]byte{create, encode(Stored, 1, 9, "")}, nil, []Kind{Stored, Expired}, 1, 0},
		"a stop":              {[][]byte{create}, func(b *bench) { go b.Stop(); synctest.Wait(); b.say(done) }, []Kind{Stored, Failed}, 1, 9},
		"after the stop":      {nil, func(b *bench) { b.Stop(); b.say(create) }, []Kind{Failed}, 0, 0},
	} {
		withServer(t, func(t *testing.T, b *bench) {
			if b.say(tc.says...); tc.then != nil {
				tc.then(b)
			}
			synctest.Wait()
			if got := b.heard(); !slices.Equal(got, tc.want) || len(b.closed) != tc.copies {
				t.Fatalf("%s: answers %v, %d copies are handed over", name, got, len(b.closed))
			}
			if tc.copies > 0 {
				if c := <-b.closed; c.TxnID != tc.txnID || c.Done != (tc.txnID != 0) {
					t.Errorf("%s: %+v", name, c)
				}
			}
		})
	}
}

func TestACopyBelongsToItsConnection(t *testing.T) {
	create, frame := messages(t)
	withServer(t, func(t *testing.T, b *bench) {
		other := b.connect()
		b.say(create)
		other.say(frame, create)
		other.Close()
		if b.say(frame); !slices.Equal(other.heard(), []Kind{Expired, Failed}) || !slices.Equal(b.heard(), []Kind{Stored, Stored}) {
			t.Error("another connection has reached the copy")
		}
	})
}

// FuzzServe: no message ends the process, or keeps the server from stopping.
func FuzzServe(f *testing.F) {
	create, frame := messages(f)
	f.Add(create, frame)
	f.Add(frame, create[:headBytes])
	f.Add(frame[:3], []byte{})
	f.Fuzz(func(t *testing.T, x, y []byte) {
		withServer(t, func(_ *testing.T, b *bench) { b.say(create, x, y) })
	})
}
