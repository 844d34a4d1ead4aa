package ingest

import (
	"context"
	"errors"
	"io"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/buffer"
	"dorisgo/load"
)

const (
	// mostBatchBytes keeps the texts of a batch within the 31 bits of their offsets.
	mostBatchBytes = 512 << 20
	// growWait is how long a batch that has memory waits for more. If all wait for each other,
	// some must give up soon.
	growWait = time.Second
	// unpackedGuess is the expected ratio of compression, unknownGuess the expected size of a chunked body.
	unpackedGuess = 8
	unknownGuess  = 16 << 10
)

// batchBody is the whole body of a direct write, and the memory of what is decoded from it.
type batchBody struct {
	ctx    context.Context
	buffer *buffer.Buffer
	share  share
}

func (b *batchBody) read(p *Pipeline, w *BatchWrite) error {
	b.share.of(p.batchBudget)
	limit := min(p.o.Limits().StreamingLoadJSONMaxMB<<20, mostBatchBytes)
	tooLarge := func() error {
		return doriserr.New(doriserr.PacketTooLarge, "the body has more than %d bytes, packed or unpacked (streaming_load_json_max_mb): send smaller batches", limit)
	}
	guess := w.Head.Length
	if guess > limit {
		return tooLarge()
	} else if guess < 0 {
		guess = unknownGuess
	}
	sent := &io.LimitedReader{R: w.Body, N: limit + 1}
	var r io.Reader = sent
	packed, err := compressionOf(w.Head.Encoding)
	if err != nil {
		return err
	}
	if packed != "" {
		unpacked, err := load.Decompress(packed, sent, 2*mostBatchBytes)
		if err != nil {
			return err
		}
		defer func() { _ = unpacked.Close() }() // reading has reported its errors
		r, guess = unpacked, min(guess*unpackedGuess, limit, p.batchBudget.bulk.total/4)
	}
	// The decoded rows mostly take less than twice their body, so most requests ask only once.
	if err := b.share.grow(b.ctx, 3*guess+8192); err != nil {
		return err
	}
	if err := b.reserve(int(guess)); err != nil {
		return err
	}
	b.buffer = buffer.Get(int(guess) + 1)
	for {
		body := b.buffer.B
		n, err := r.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		b.buffer.B = body
		switch {
		case int64(len(body)) > limit || sent.N == 0:
			return tooLarge()
		case errors.Is(err, io.EOF):
			return nil
		case doriserr.Is(err, doriserr.DataQuality):
			return err
		case err != nil:
			return doriserr.New(doriserr.Timeout, "cannot read the body: %s", err)
		case len(body) == cap(body):
			if err := b.reserve(len(body) + len(body)/4); err != nil {
				return err
			}
			b.buffer.Grow(1)
		}
	}
}

func compressionOf(encoding string) (string, error) {
	if encoding == "" {
		return "", nil
	}
	return load.EncodingCompression(encoding)
}

// reserveBeside makes room for the body and n bytes more.
func (b *batchBody) reserveBeside(n int) error { return b.reserve(len(b.buffer.B) + n) }

// reserve makes room for n bytes in all.
func (b *batchBody) reserve(n int) error {
	if most := min(b.share.b.bulk.total, 2*mostBatchBytes); int64(n) > most {
		return doriserr.New(doriserr.PacketTooLarge, "the request needs more than the %d bytes of memory that direct writes have (group_commit_body_mem_limit): send smaller batches", most)
	}
	if b.share.tryGrow(int64(n)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(b.ctx, growWait)
	defer cancel()
	if b.share.grow(ctx, int64(n)) != nil {
		return doriserr.New(doriserr.ExceededLimit, "other requests use all of this backend's memory for direct writes; try again later")
	}
	return nil
}

func (b *batchBody) release() {
	if b.buffer != nil {
		b.buffer.Release()
	}
	b.share.release()
}
