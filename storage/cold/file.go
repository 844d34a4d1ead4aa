package cold

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"sort"
	"sync/atomic"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowset"
)

const (
	// pieceBlocks is the most that one request asks for: 1 MiB.
	pieceBlocks = 64
	// maxGap is how many unwanted bytes cost less than another request.
	maxGap = 64 << 10
	// firstAhead is how far a reader without a plan is read ahead of at first.
	firstAhead = 256 << 10
)

// File is a cold rowset's Parquet file. It reads what the stub keeps from the disk, and the rest from S3.
// No read returns a damaged byte. It is safe for concurrent use.
type File struct {
	// Planned says that the reader calls Prefetch. Otherwise the file reads ahead by itself, as for
	// one pass from the first read on. It is set before any read.
	Planned bool

	ctx    context.Context
	client *Client
	rec    *rowset.Record
	stub   stub
	// The file has read ahead from the offset start-1 up to asked.
	start, asked atomic.Int64
}

// Open makes a File of a rowset's stub, whose reads are checked and which the File then owns. It sends no
// request. ctx ends the File's requests.
func (c *Client) Open(ctx context.Context, rec *rowset.Record, checked filesum.File) (*File, error) {
	s, err := readStub(checked, rec.Object.Bytes)
	if err != nil {
		return nil, errors.Join(err, checked.Close())
	}
	return &File{ctx: ctx, client: c, rec: rec, stub: s}, nil
}

// OpenUploaded is Open for an object that has no stub yet. sums are those that Upload has returned.
func (c *Client) OpenUploaded(ctx context.Context, rec *rowset.Record, sums filesum.Sums) *File {
	return &File{Planned: true, ctx: ctx, client: c, rec: rec, stub: stub{File: inMemory{bytes.NewReader(sums.Blocks)}}}
}

type inMemory struct{ io.ReaderAt }

// Close implements io.Closer.
func (inMemory) Close() error { return nil }

// Close implements io.Closer. What was asked for still arrives.
func (f *File) Close() error { return f.stub.Close() }

// Window is how many bytes a reader may ask for ahead of its reads.
func (c *Client) Window() int64 { return c.cacheBytes() / 4 }

func (c *Client) cacheBytes() int64 { return cmp.Or(c.CacheBytes, 64<<20) }

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, at int64) (n int, _ error) {
	if at < 0 {
		return 0, fs.ErrInvalid
	}
	for size := f.rec.Object.Bytes; n < len(p); {
		if at >= size {
			return n, io.EOF
		}
		read, err := f.readSome(p[n:n+int(min(int64(len(p)-n), size-at))], at)
		if err != nil {
			return n, err
		}
		n, at = n+read, at+int64(read)
	}
	return n, nil
}

// Kept reports whether the stub has a range.
func (f *File) Kept(from, to int64) bool {
	kept := f.stub.kept
	i := sort.Search(len(kept), func(i int) bool { return kept[i].To > from })
	return i < len(kept) && kept[i].From <= from && to <= kept[i].To
}

func (f *File) readSome(p []byte, at int64) (int, error) {
	kept := f.stub.kept
	if i := sort.Search(len(kept), func(i int) bool { return kept[i].To > at }); i < len(kept) {
		r := kept[i]
		if r.From <= at {
			return f.stub.ReadAt(p[:min(int64(len(p)), r.To-at)], r.at+at-r.From)
		}
		p = p[:min(int64(len(p)), r.From-at)]
	}
	for {
		piece, err := f.ask(at, at+f.wanted(at, int64(len(p))))
		if err != nil {
			return 0, err
		}
		select {
		case <-piece.done:
		case <-f.ctx.Done():
		}
		switch {
		case f.ctx.Err() != nil:
			return 0, context.Cause(f.ctx)
		case !piece.abandoned:
			return piece.copyTo(p, at)
		}
	}
}

// wanted is how many bytes to ask for when n are needed at an offset. Reading ahead grows with the distance that the reader has come.
func (f *File) wanted(at, n int64) int64 {
	lacks := func(at int64) bool { return f.client.pieces.lacks(f.rec.Object.ID, min(at, f.rec.Object.Bytes-1)) }
	window := f.client.Window()
	if f.Planned {
		return min(n, window)
	}
	// If other readers have displaced what was read ahead, all must ask for less.
	if f.start.Load() == 0 || at < f.asked.Load() && lacks(at) {
		f.start.Store(at + 1)
	}
	// Asking in steps keeps the pieces large.
	if ahead := min(max(firstAhead, 2*(at-f.start.Load())), window); lacks(at) || lacks(at+ahead/2) {
		n = max(n, ahead)
		f.asked.Store(at + n)
	}
	return min(n, window)
}

// Prefetch asks for ranges that will be read, and does not wait for them.
func (f *File) Prefetch(ranges []parquet.ByteRange) (err error) {
	room := 2 * f.client.Window() // more would displace the first pieces
	for ranges = joined(ranges); len(ranges) > 0 && room > 0 && err == nil; ranges = ranges[1:] {
		r := ranges[0]
		_, err = f.ask(r.From, min(r.To, r.From+room))
		room -= r.To - r.From
	}
	return err
}

// FetchedBytes is about how much Prefetch asks for.
func FetchedBytes(ranges []parquet.ByteRange) (n int64) {
	for _, r := range joined(ranges) {
		n += r.To - r.From + filesum.BlockBytes
	}
	return n
}

// joined sorts ranges, and joins those that are worth one request.
func joined(ranges []parquet.ByteRange) (out []parquet.ByteRange) {
	for _, r := range slices.SortedFunc(slices.Values(ranges), func(a, b parquet.ByteRange) int { return cmp.Compare(a.From, b.From) }) {
		if last := len(out) - 1; last >= 0 && r.From-out[last].To <= maxGap {
			out[last].To = max(out[last].To, r.To)
		} else {
			out = append(out, r)
		}
	}
	return out
}

// ask starts the requests that a range needs, and returns the piece with its first byte.
func (f *File) ask(from, to int64) (first *piece, _ error) {
	c, object := f.client, f.rec.Object
	for block, end := from/filesum.BlockBytes, blocksOf(min(to, object.Bytes)); block < end; {
		p, fresh := c.pieces.claim(object.ID, block, min(end, block+pieceBlocks), c.cacheBytes())
		if fresh {
			sums, err := f.stub.sums(p.first, p.end)
			if err != nil { // another replica's reader may wait for the piece, and must not get this error
				c.pieces.finish(p, nil, nil, true)
				return nil, err
			}
			c.fetches.Go(func() { c.fill(f.ctx, f.rec, p, sums) })
		}
		first, block = cmp.Or(first, p), p.end
	}
	return first, nil
}

func (c *Client) fill(ctx context.Context, rec *rowset.Record, p *piece, sums []byte) {
	from, to := p.first*filesum.BlockBytes, min(p.end*filesum.BlockBytes, rec.Object.Bytes)
	data, err := c.fetch(ctx, rec, from, to, sums)
	if _, damaged := errors.AsType[damagedError](err); damaged { // perhaps only on its way
		data, err = c.fetch(ctx, rec, from, to, sums)
	}
	err = c.noted(ctx, rec, err, func(ctx context.Context) error {
		_, err := c.fetch(ctx, rec, from, to, sums)
		return err
	})
	c.pieces.finish(p, data, err, err != nil && ctx.Err() != nil)
}

// fetch reads whole blocks of an object, and compares them with their sums.
func (c *Client) fetch(ctx context.Context, rec *rowset.Record, from, to int64, sums []byte) ([]byte, error) {
	b, err := c.bucket(rec)
	if err != nil {
		return nil, err
	}
	var data []byte
	err = b.inTurn(ctx, func() error {
		body, err := c.get(ctx, b, b.name(rec, Rows), rec.Object.Bytes, from, to-from)
		if err != nil {
			return err
		}
		defer body.Close()
		data = make([]byte, to-from)
		_, err = io.ReadFull(body, data)
		return err
	})
	if err != nil {
		return nil, err
	}
	var got filesum.Sums
	_, _ = got.Write(data) // it never fails
	if !bytes.Equal(got.Blocks, sums) {
		return nil, damagedError(b.name(rec, Rows))
	}
	return data, nil
}
