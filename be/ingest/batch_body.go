package ingest

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"

	"dorisgo/doriserr"
	"dorisgo/internal/buffer"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	// mostBatchBytes keeps the texts of a batch within the 31 bits of their offsets.
	mostBatchBytes = 512 << 20
	// unpackedGuess is the expected ratio of compression.
	unpackedGuess = 8
	// snappyFrame begins the framed form of snappy. A raw block that began so would hold NUL, which begins no body.
	snappyFrame = "\xff\x06\x00\x00"
)

// batchBody is the whole body of a direct write, and the memory of what is decoded from it.
//
// A request asks for that memory only when its body is complete, so no sender decides how long it is
// held. And it waits only while it holds none, so no two requests wait for each other.
type batchBody struct {
	p    *Pipeline
	sent upload
	// packed is the compression of sent, and limit the most bytes before and after it.
	packed string
	limit  int64
	// buffer has the text, unless that is the head of sent.
	buffer *buffer.Buffer
	share  share
	// needed is the memory that was last asked for.
	needed int64
}

// errOutgrown says that a request needs more memory than it can get at once.
var errOutgrown = errors.New("the request has outgrown its memory")

// receive reads the body from its sender.
func (b *batchBody) receive(ctx context.Context, p *Pipeline, w *BatchWrite) (err error) {
	b.share.of(p.batchBudget)
	b.p, b.limit = p, min(p.o.Limits().StreamingLoadJSONMaxMB<<20, mostBatchBytes)
	length := w.Head.Length
	if length > b.limit {
		return bodyTooLarge(b.limit)
	} else if length < 0 {
		length = b.limit
	}
	if b.packed, err = compressionOf(w.Head.Encoding); err != nil {
		return err
	}
	if length >= firstPiece || b.packed != "" { // a small body costs nothing until its tables are checked
		if err := p.o.Tables.Authorize(ctx, priv.Who{User: w.Head.User}, loadRules[StreamLoad].AnyTable(), meta.Scope{DB: w.Head.Db}); err != nil {
			return err
		}
	}
	if err := b.sent.receive(p, w.Body, length+1); err != nil {
		return cannotRead(err)
	}
	if b.sent.size > length {
		return bodyTooLarge(length)
	}
	return nil
}

// decode makes a batch of the body. If that outgrows its memory, it gives all back, waits for twice
// as much, and begins again.
func (b *batchBody) decode(ctx context.Context, fill func(*record.Batch) error) (*record.Batch, error) {
	guess := b.sent.size
	if b.packed != "" {
		guess = min(guess*unpackedGuess, b.limit, b.share.b.bulk.total/4)
	}
	// The decoded rows mostly take less than three times their body.
	for want := 4*guess + 8192; ; want = 2 * b.needed {
		if err := b.share.grow(ctx, want); err != nil {
			return nil, err
		}
		batch, err := b.tryDecode(int(guess), fill)
		if !errors.Is(err, errOutgrown) {
			b.trim()
			return batch, err
		}
		b.releaseDecoded()
	}
}

func (b *batchBody) tryDecode(guess int, fill func(*record.Batch) error) (*record.Batch, error) {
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
	batch := record.NewBatch(text, func(n int) error { return b.reserve(size + n) })
	return batch, fill(batch)
}

// trim gives back what the request does not need while its loads run.
func (b *batchBody) trim() {
	if b.buffer == nil {
		b.buffer, b.sent.head = b.sent.head, nil
	}
	b.sent.release(b.p)
	if b.share.bulk() > 0 {
		b.share.shrink(b.needed)
	}
}

func bodyTooLarge(limit int64) error {
	return doriserr.New(doriserr.PacketTooLarge, "the body has more than %d bytes, packed or unpacked (streaming_load_json_max_mb): send smaller batches", limit)
}

func cannotRead(err error) error {
	return doriserr.New(doriserr.Timeout, "cannot read the body: %s", err)
}

// unpack fills the buffer.
func (b *batchBody) unpack() error {
	r := b.sent.reader()
	if b.packed != "" {
		unpacked, err := load.Decompress(b.packed, r, 2*mostBatchBytes)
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

// unpackBlock is unpack for one raw block of snappy, which senders call by the same name as the
// framed form. It cannot be read in pieces, so it needs memory for all of it, packed and unpacked.
func (b *batchBody) unpackBlock() error {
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

func compressionOf(encoding string) (string, error) {
	if encoding == "" {
		return "", nil
	}
	return load.EncodingCompression(encoding)
}

// reserve makes room for n bytes in all.
func (b *batchBody) reserve(n int) error {
	if most := min(b.share.b.bulk.total, 2*mostBatchBytes); int64(n) > most {
		return doriserr.New(doriserr.PacketTooLarge, "the request needs more than the %d bytes of memory that direct writes have (group_commit_body_mem_limit): send smaller batches", most)
	}
	if b.needed = int64(n); !b.share.tryGrow(b.needed) {
		return errOutgrown
	}
	return nil
}

func (b *batchBody) releaseDecoded() {
	if b.buffer != nil {
		b.buffer.Release()
		b.buffer = nil
	}
	b.share.release()
}

func (b *batchBody) release() {
	b.sent.release(b.p)
	b.releaseDecoded()
}
