package directwrite

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/internal/buffer"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

const (
	// mostBodyBytes keeps the texts of a request within the 31 bits of their offsets.
	mostBodyBytes = 512 << 20
	// unpackedGuess is the expected ratio of compression.
	unpackedGuess = 8
	// snappyFrame begins the framed form of snappy. A raw block that began so would hold NUL, which begins no body.
	snappyFrame = "\xff\x06\x00\x00"
)

// Request is a direct write: a request whose body names its tables and columns.
type Request struct {
	Head *bepb.DirectHead
	// Body must fail a Read that blocks when the request's time is up.
	Body io.Reader
	// Decode reads the rows of the body. It may be called again, with a new record.Batch.
	Decode func(*record.Batch) error
	// Done gets the rows and their outcomes when the loads have ended, and must not keep them.
	Done func(*record.Batch)
}

// requestBody holds the whole body of a direct write, and the memory of what is decoded from it.
//
// A request asks for that memory only when its body is complete, so no sender decides how long the memory is
// held. A request waits only while it holds no memory, so no two requests wait for each other.
type requestBody struct {
	p    *ingest.Pipeline
	sent upload
	// packed names the compression of sent. limit bounds the bytes of the body, both packed and unpacked.
	packed string
	limit  int64
	// buffer has the unpacked body. It is nil while sent.head holds the whole body in plain text.
	buffer *buffer.Buffer
	share  ingest.Share
	// needed is the memory that was last asked for.
	needed int64
}

// errOutgrown says that a request needs more memory than it can get at once.
var errOutgrown = errors.New("the request has outgrown its memory")

// receive reads the body from its sender.
func (b *requestBody) receive(ctx context.Context, p *ingest.Pipeline, r *Request) (err error) {
	b.share.Init(p.Bodies)
	b.p, b.limit = p, min(p.Limits().StreamingLoadJSONMaxMB<<20, mostBodyBytes)
	length := r.Head.Length
	if length > b.limit {
		return bodyTooLarge(b.limit)
	} else if length < 0 {
		length = b.limit
	}
	if r.Head.Encoding != "" {
		if b.packed, err = load.EncodingCompression(r.Head.Encoding); err != nil {
			return err
		}
	}
	if length >= firstPiece || b.packed != "" { // a small body costs nothing until its tables are checked
		if err := p.Tables.Authorize(ctx, priv.Who{User: r.Head.User}, ingest.LoadRule.AnyTable(), meta.Scope{DB: r.Head.Db}); err != nil {
			return err
		}
	}
	if err := b.sent.receive(p, r.Body, length+1); err != nil {
		return cannotRead(err)
	}
	if b.sent.size > length {
		return bodyTooLarge(length)
	}
	return nil
}

// decode reads the rows of the body. If they outgrow their memory, decode gives all memory back, waits for twice as
// much, and begins again.
func (b *requestBody) decode(ctx context.Context, fill func(*record.Batch) error) (*record.Batch, error) {
	guess := b.sent.size
	if b.packed != "" {
		guess = min(guess*unpackedGuess, b.limit, b.p.Bodies.LargeLimit()/4)
	}
	// The decoded rows mostly take less than three times their body.
	for want := 4*guess + 8192; ; want = 2 * b.needed {
		if err := b.share.Grow(ctx, want); err != nil {
			return nil, err
		}
		records, err := b.tryDecode(int(guess), fill)
		if !errors.Is(err, errOutgrown) {
			b.trim()
			return records, err
		}
		b.releaseDecoded()
	}
}

func (b *requestBody) tryDecode(guess int, fill func(*record.Batch) error) (*record.Batch, error) {
	if err := b.reserve(guess); err != nil {
		return nil, err
	}
	text := b.sent.head.B
	if b.packed != "" || b.sent.tail != nil {
		b.buffer = buffer.Get(guess + 1)
		unpack := b.unpack
		if b.packed == "snappy" && len(text) > 0 && !bytes.HasPrefix(text, []byte(snappyFrame)) {
			unpack = b.unpackBlock
		}
		if err := unpack(); err != nil {
			return nil, err
		}
		text = b.buffer.B
	}
	size := len(text)
	records := record.NewBatch(text, func(n int) error { return b.reserve(size + n) })
	return records, fill(records)
}

// trim gives back the memory that the request does not need while its loads run.
func (b *requestBody) trim() {
	if b.buffer == nil {
		b.buffer, b.sent.head = b.sent.head, nil
	}
	b.sent.release(b.p)
	if b.share.LargeBytes() > 0 {
		b.share.Shrink(b.needed)
	}
}

func bodyTooLarge(limit int64) error {
	return doriserr.New(doriserr.PacketTooLarge, "the body has more than %d bytes, packed or unpacked (streaming_load_json_max_mb): send smaller batches", limit)
}

func cannotRead(err error) error {
	return doriserr.New(doriserr.Timeout, "cannot read the body: %s", err)
}

// unpack reads the body, unpacked, into the buffer.
func (b *requestBody) unpack() error {
	r := b.sent.reader()
	if b.packed != "" {
		unpacked, err := load.Decompress(b.packed, r, 2*mostBodyBytes)
		if err != nil {
			return err
		}
		defer func() { _ = unpacked.Close() }() // reading has reported its errors
		r = unpacked
	}
	for {
		body := b.buffer.B
		n, err := r.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		b.buffer.B = body
		switch {
		case int64(len(body)) > b.limit:
			return bodyTooLarge(b.limit)
		case errors.Is(err, io.EOF):
			return nil
		case doriserr.Is(err, doriserr.DataQuality):
			return err
		case err != nil:
			return cannotRead(err)
		case len(body) == cap(body):
			if err := b.reserve(len(body) + len(body)/4); err != nil {
				return err
			}
			b.buffer.Grow(1)
		}
	}
}

// unpackBlock unpacks one raw block of snappy, which senders call by the same name as the framed form. A block cannot
// be read in pieces, so it needs memory for all of its bytes, packed and unpacked.
func (b *requestBody) unpackBlock() error {
	n, _ := s2.DecodedLen(b.sent.head.B) // Decode gives the same error
	if int64(n) > b.limit {
		return bodyTooLarge(b.limit)
	}
	if err := b.reserve(int(b.sent.size) + n); err != nil {
		return err
	}
	block := make([]byte, b.sent.size)
	if _, err := io.ReadFull(b.sent.reader(), block); err != nil {
		return cannotRead(err)
	}
	b.buffer.Grow(n)
	text, err := s2.Decode(b.buffer.B[:n], block)
	if err != nil {
		return doriserr.Wrap(doriserr.DataQuality, err, "cannot unpack the body as snappy")
	}
	b.buffer.B = text
	return nil
}

// reserve makes room for n bytes in all.
func (b *requestBody) reserve(n int) error {
	if most := min(b.p.Bodies.LargeLimit(), 2*mostBodyBytes); int64(n) > most {
		return doriserr.New(doriserr.PacketTooLarge, "the request needs more than the %d bytes of memory that direct writes have (group_commit_body_mem_limit): send smaller batches", most)
	}
	b.needed = int64(n)
	if granted := b.share.TryGrow(b.needed); !granted {
		return errOutgrown
	}
	return nil
}

func (b *requestBody) releaseDecoded() {
	if b.buffer != nil {
		b.buffer.Release()
		b.buffer = nil
	}
	b.share.Release()
}

func (b *requestBody) release() {
	b.sent.release(b.p)
	b.releaseDecoded()
}
