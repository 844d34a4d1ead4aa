package streamload

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/parquet"
	"dorisgo/meta/txn"
)

const (
	// deadlineSlack is how long a connection's read deadline lies after the load's deadline. A read
	// that meets its deadline cancels the load's context, which would hide the timeout.
	deadlineSlack = 200 * time.Millisecond
	// failedIdle is how long a load that has failed waits for a sender who pauses.
	failedIdle = time.Second
)

// body reads a load's bytes as the transport delivers them. It counts, times and limits the bytes, and turns the
// transport's errors into errors for the client.
type body struct {
	r    io.Reader
	load *ingest.Load
	// wholeJSON chooses the limit, as for ingest.Limits.BodyLimit.
	wholeJSON bool
	// ctx, unless it is nil, ends the reading.
	ctx context.Context
	// input is the reader for the decoder. It wraps the body in any decompressor, and repeats what peekNames has read.
	input io.Reader
	// closer is nil, the decompressor or the Parquet decoder.
	closer io.Closer
}

// setDeadline bounds blocked reads, if the transport can.
func (b *body) setDeadline(t time.Time) {
	if conn, ok := b.r.(interface{ SetReadDeadline(time.Time) error }); ok {
		_ = conn.SetReadDeadline(t) // without a deadline, the context alone bounds the load
	}
}

// Watch lets ctx end the reading, until stop is called.
func (b *body) Watch(ctx context.Context) (stop func()) {
	outer := b.ctx
	b.ctx = ctx
	undo := context.AfterFunc(ctx, func() { b.setDeadline(time.Now().Add(failedIdle)) })
	return func() {
		b.ctx = outer
		undo()
	}
}

func (b *body) Read(p []byte) (n int, err error) {
	if b.ctx != nil && b.ctx.Err() != nil {
		return 0, b.ctx.Err()
	}
	b.load.Idle(func() {
		start := time.Now()
		n, err = b.r.Read(p)
		b.load.Waited += time.Since(start)
	})
	b.load.Received += int64(n)
	if err := b.load.Limits.CheckBody(b.load.Received, b.wholeJSON); err != nil {
		return 0, err
	}
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return n, err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return n, doriserr.New(doriserr.Timeout, "load timeout: the body did not arrive in time%s", b.load.TimeoutHint)
	case b.load.Length >= 0 && errors.Is(err, io.ErrUnexpectedEOF):
		return n, &ingest.CodedError{Code: "NETWORK_ERROR", Text: "receive body don't equal with body bytes"}
	}
	return n, &ingest.CodedError{Code: "NETWORK_ERROR", Text: "sender is gone: " + err.Error()}
}

// limit returns the most bytes of the body, before and after decompression.
func (b *body) limit() int64 {
	_, most := b.load.Limits.BodyLimit(b.wholeJSON)
	return most
}

// decompress puts the decompressor that s asks for in front of the input. A second call does nothing.
func (b *body) decompress(s *Settings) error {
	if s.compress == "" {
		return nil
	}
	r, err := load.Decompress(s.compress, b.input, b.limit())
	if err == nil {
		b.input, b.closer, s.compress = r, r, ""
	}
	return err
}

// maxNamesLine bounds the line of names in bytes.
const maxNamesLine = 1 << 20

// peekNames returns the names in the first line of the body, and leaves that line for the decoder to read.
func (b *body) peekNames(ctx context.Context, s *Settings) ([]string, error) {
	defer b.Watch(ctx)()
	if err := b.decompress(s); err != nil {
		return nil, err
	}
	delimiter, separator := []byte(cmp.Or(s.CSV.Delimiter, "\n")), cmp.Or(s.CSV.Separator, "\t")
	var seen []byte
	end := -1
	for buf := make([]byte, 4096); end < 0 && len(seen) < maxNamesLine; {
		n, err := b.input.Read(buf)
		seen = append(seen, buf[:n]...)
		end = bytes.Index(seen, delimiter)
		if end < 0 && errors.Is(err, io.EOF) {
			end = len(seen)
		} else if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
	}
	if end < 0 {
		return nil, invalid("the line of names is longer than %d bytes", maxNamesLine)
	}
	b.input = io.MultiReader(bytes.NewReader(seen), b.input)
	line := strings.TrimSuffix(strings.TrimPrefix(string(seen[:end]), "\ufeff"), "\r")
	names := strings.Split(line, separator)
	for i, name := range names {
		if len(name) > 1 && (name[0] == '"' && s.CSV.TrimDoubleQuotes || name[0] == s.CSV.Enclose) && name[len(name)-1] == name[0] {
			name = name[1 : len(name)-1]
		}
		names[i] = strings.TrimSpace(name)
	}
	return names, nil
}

// checkDistinct refuses a line of names with an empty or repeated name.
func checkDistinct(names []string) error {
	known := map[string]bool{"": true}
	for _, name := range names {
		key := strings.ToLower(name)
		if known[key] {
			return doriserr.New(doriserr.DataQuality, "the line of names has an empty name or one twice: %.200q", strings.Join(names, ","))
		}
		known[key] = true
	}
	return nil
}

type checksumReader struct {
	r   io.Reader
	sum uint32
}

func (s *checksumReader) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	s.sum = txn.TokenSum(s.sum, p[:n])
	return n, err
}

// spooledFile is a Parquet file in the spool, which Close removes.
type spooledFile struct {
	parquet.File
	body *ingest.Spooled
}

func (f spooledFile) Close() error { return errors.Join(f.File.Close(), f.body.Drop()) }

// parquetDecoder returns a decoder that writes the whole body to a file when it is asked for the first rows.
func (b *body) parquetDecoder(ctx context.Context, p *ingest.Pipeline, m *load.Mapping) *parquet.Decoder {
	return parquet.NewDecoder(m, func() (parquet.File, error) {
		sp, err := p.Spool.Take(b.input)
		if err != nil {
			return nil, err
		}
		var f parquet.File
		// OpenParquet may wait for other loads, which may need the decoder slot.
		b.load.Idle(func() { f, err = p.OpenParquet(ctx, sp.Path) })
		if err != nil {
			return nil, errors.Join(err, sp.Drop())
		}
		return spooledFile{f, sp}, nil
	})
}
