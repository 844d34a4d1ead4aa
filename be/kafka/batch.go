package kafka

import (
	"context"
	"io"
	"time"

	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/sql/badrows"
)

const (
	// A batch gives the pipeline one chunk of this size at a time, and checks its limits in between.
	chunkMessages, chunkBytes = 1024, 256 << 10
	// fetchWait is how long a batch that is due waits for messages which the brokers are known to have.
	fetchWait = 500 * time.Millisecond
	// errorWindow times max_batch_rows is the number of rows over which bad rows are counted, as in Doris.
	errorWindow = 10
)

// batch decides which messages go into one transaction. It ends at one of the job's limits, when its table
// changes, when other tasks have their turn, or when it is due and has caught up.
type batch struct {
	job               *job
	reader            *reader
	turn              *turn
	began, due, ended time.Time
	// bytes and messages count what the batch has taken, and most bounds messages.
	bytes, messages, most int64
	chunk                 []message
	last                  message
	// outdated reports whether the table has changed since the batch began.
	outdated func() bool
	// badRows is nil unless the table keeps its bad rows.
	badRows *badrows.List
	// unread says that the reader has failed.
	unread bool
}

// next waits for more messages, which stay valid until the next call. The caller must load all of them. io.EOF ends the
// batch, but the batch may also end without it.
func (b *batch) next(ctx context.Context, t load.Counts) ([]message, error) {
	s := &b.job.settings
	// A job with a wrong format must not run through its topic before it pauses.
	if t.Total >= s.Rows || b.bytes >= s.Bytes || b.messages >= b.most || b.limit(t).Exceeded(t.Filtered, t.Total) != "" {
		return nil, io.EOF
	}
	latest := b.began.Add(s.Interval)
	if b.bytes > 0 && !time.Now().Before(latest) {
		return nil, io.EOF
	}
	if len(b.reader.fetched) == 0 {
		if mayFetch := b.turn.renew(b.reader.isBehind()); !mayFetch {
			return nil, io.EOF
		}
		until := b.due
		if soon := time.Now().Add(fetchWait); b.reader.isBehind() && until.Before(soon) {
			until = soon
		}
		wait, cancel := context.WithTimeout(ctx, min(time.Until(until), time.Until(latest)))
		defer cancel()
		for len(b.reader.fetched) == 0 {
			if wait.Err() != nil || b.reader.oversized != nil {
				return nil, io.EOF
			}
			if err := b.reader.poll(ctx, wait); err != nil {
				b.unread = true
				return nil, err
			}
		}
	}
	// Later messages may need a new column or partition. And if the batch has made an old partition,
	// it must commit before retention drops that.
	if b.outdated() {
		return nil, io.EOF
	}
	var size int64
	b.chunk, size = b.reader.take(b.chunk[:0], min(chunkMessages, s.Rows-t.Total, b.most-b.messages), min(chunkBytes, s.Bytes-b.bytes))
	if n := len(b.chunk); n > 0 {
		b.bytes, b.messages, b.last = b.bytes+size, b.messages+int64(n), b.chunk[n-1]
	}
	return b.chunk, nil
}

// limit returns the job's limit on bad rows. By default it allows only the bad rows that the table keeps.
func (b *batch) limit(t load.Counts) meta.ErrorLimit {
	s := &b.job.settings
	l := meta.ErrorLimit{Window: errorWindow * s.Rows, Errors: s.Errors, Ratio: s.Ratio}
	if l.Errors < 0 && t.Filtered > 0 && (b.badRows == nil || t.Filtered > int64(b.badRows.Len())) {
		l.Errors = 0
	}
	return l
}

// progress encodes the offsets and counts that are committed with the batch's rows.
func (b *batch) progress(t load.Counts, firstError, errorURL string) ([]byte, error) {
	b.ended = time.Now()
	return meta.EncodeProgress(&meta.Progress{
		JobID: b.job.ID, Epoch: b.job.Epoch, Ranges: b.reader.ranges(), Limit: b.limit(t), FirstError: peer.Clip(firstError), ErrorURL: errorURL,
		Counts: meta.RoutineCounts{
			Batches: 1, Bytes: b.bytes, Ms: b.ended.Sub(b.began).Milliseconds(), Empty: b.reader.empty, Missed: b.reader.missed,
			Loaded: t.Loaded, Errors: t.Filtered, Unselected: t.Unselected, Unconverted: t.Unconverted,
		},
	})
}
