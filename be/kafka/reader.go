package kafka

import (
	"bytes"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/rpc/bepb"
)

// A fetch may inflate to mostInflation times its size. Two such are in memory at a time, and
// their records may take as much again.
const (
	leastFetch, mostFetch = 64 << 10, 2 << 20
	mostInflation         = 16
	memoryPerFetch        = 4 * mostInflation
	// mostBatch bounds a producer's batch, packed or not. Brokers send a whole one however little is asked for.
	mostBatch = 64 << 20
)

// reader hands out the messages of a task's partitions in order, and refuses to go on where some may be
// missing or repeated. One goroutine reads; the client is safe for concurrent use.
type reader struct {
	*client
	topicID [16]byte
	// memory returns the task's share of the memory, in bytes.
	memory   func() int64
	inflater inflater
	// epochs says that the brokers can tell whether a log was truncated.
	epochs bool
	// tombstones says that the reader hands out tombstones too.
	tombstones bool

	partitions map[int32]*position
	// fetched has the records that have not been handed out yet.
	fetched []fetched
	// empty counts the messages without a value, and missed the offsets that a reset has skipped.
	empty, missed int64
	// oversized is the error of the next poll. The messages before its offsets are loaded first, since the
	// user will move the cursor past those.
	oversized error
}

// position is where a reader stands in a partition.
type position struct {
	// From is the committed offset, To that after the last record that was handed out.
	meta.OffsetRange
	// expected is the offset after the last fetched record, and end that after the last one that the broker had then.
	expected, end int64
}

type fetched struct {
	at      *position
	records []*kgo.Record
}

func openReader(j *job, dial DialFunc, memory func() int64, batchMemory int64) (*reader, error) {
	source, err := routine.ParseSource(j.Source, j.Secrets)
	if err != nil {
		return nil, err
	}
	r := &reader{topicID: j.TopicID, tombstones: j.settings.Tombstones, memory: memory, partitions: map[int32]*position{}}
	for _, c := range j.Cursors {
		r.partitions[c.Partition] = &position{OffsetRange: meta.OffsetRange{Partition: c.Partition, From: c.Next, To: c.Next, LeaderEpoch: c.LeaderEpoch}}
	}
	// Only a client can make a decompressor with a limit.
	limited, err := connect(source, j.whiteList, dial, kgo.MaxDecompressBatchBytes(mostBatch))
	if err != nil {
		return nil, err
	}
	r.inflater.Decompressor = limited.OptValue(kgo.WithDecompressor).(kgo.Decompressor)
	r.inflater.mostRecords = max(int(batchMemory/recordBytes), leastRecords)
	limited.Close()
	isolation := kgo.ReadCommitted()
	if source.Uncommitted {
		isolation = kgo.ReadUncommitted()
	}
	// Without the markers of transactions, a job would never reach the end of a log that ends in one.
	r.client, err = connect(source, j.whiteList, dial, kgo.FetchIsolationLevel(isolation), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.WithDecompressor(&r.inflater))
	return r, err
}

// start begins to fetch, unless the topic no longer has what the cursors point to.
func (r *reader) start(ctx context.Context, topic *bepb.KafkaTopic) (err error) {
	if err := r.checkID(topic.Id); err != nil {
		return err
	}
	if r.epochs, err = r.checksEpochs(ctx); err != nil {
		return err
	}
	offsets := map[int32]kgo.Offset{}
	for n, at := range r.partitions {
		if int(n) >= len(topic.Partitions) {
			return r.unavailableError(kerr.UnknownTopicOrPartition)
		}
		if p := topic.Partitions[n]; at.From < p.Start {
			if r.source.Reset == routine.NoReset {
				return r.gapError("the messages from offset %d to %d of partition %d were deleted before the job could load them", at.From, p.Start-1, at.Partition)
			}
			at.To, at.LeaderEpoch = p.Start, meta.NoLeaderEpoch
			if r.source.Reset == routine.ResetToEnd {
				at.To = max(p.Start, p.End)
			}
			r.missed += at.To - at.From
		}
		at.expected, offsets[n] = at.To, kgo.NewOffset().At(at.To)
		if r.epochs {
			offsets[n] = offsets[n].WithEpoch(at.LeaderEpoch)
		}
	}
	r.resize()
	r.AddConsumePartitions(map[string]map[int32]kgo.Offset{r.source.Topic: offsets})
	return nil
}

// gapError returns the error for messages that may be missing or repeated. The kind of the error pauses the job.
func (r *reader) gapError(format string, args ...any) error {
	return doriserr.New(doriserr.DataQuality, "topic %s: "+format+". Say where to continue with ALTER ROUTINE LOAD, then RESUME", append([]any{r.source.Topic}, args...)...)
}

// checkID fails if the topic's id differs from the id that the job has stored. A missing id matches every id.
func (r *reader) checkID(id []byte) error {
	var none [16]byte
	if r.topicID == none || len(id) == 0 || bytes.Equal(id, none[:]) || bytes.Equal(id, r.topicID[:]) {
		return nil
	}
	return r.gapError("it was deleted and created again, or the brokers are those of another cluster, so the job's offsets mean nothing in it")
}

// resize fits the next fetch into the task's memory.
func (r *reader) resize() {
	size := min(max(r.memory()/memoryPerFetch, leastFetch), mostFetch)
	r.UpdateFetchMaxBytes(int32(size), int32(size))
	r.inflater.room.Store(mostInflation * size)
}

// poll waits for a fetch for as long as wait lasts. ctx is the task's.
func (r *reader) poll(ctx, wait context.Context) error {
	if r.oversized != nil {
		return r.oversized
	}
	fetches := r.PollFetches(wait)
	r.resize()
	for _, f := range fetches {
		for _, t := range f.Topics {
			for i := range t.Partitions {
				if err := r.accept(ctx, t.TopicID, &t.Partitions[i]); err != nil {
					return err
				}
			}
		}
	}
	return ctx.Err()
}

func (r *reader) accept(ctx context.Context, topicID [16]byte, p *kgo.FetchPartition) error {
	if errors.Is(p.Err, context.DeadlineExceeded) || errors.Is(p.Err, context.Canceled) {
		return nil
	}
	if err := r.checkID(topicID[:]); err != nil {
		return err
	}
	at := r.partitions[p.Partition]
	if large, ok := errors.AsType[*kgo.ErrDecompressTooLarge](p.Err); ok {
		r.oversized = r.gapError("the messages from offset %d to %d of partition %d take more than %d bytes unpacked, or are more than %d in one record batch",
			large.Offset, large.NextOffset-1, large.Partition, mostBatch, r.inflater.mostRecords)
	} else if p.Err != nil && !errors.Is(p.Err, errNoRoom) {
		return r.explain(ctx, at, p.Err)
	}
	if at == nil || len(p.Records) == 0 {
		return nil
	}
	switch first := p.Records[0].Offset; {
	case first < at.expected:
		return r.truncatedError(at.Partition, first, at.expected)
	case first > at.expected && p.LogStartOffset > at.expected:
		return doriserr.New(doriserr.Conflict, "retention has passed the job in partition %d", at.Partition) // see start
	}
	at.expected, at.end = p.Records[len(p.Records)-1].Offset+1, p.LastStableOffset
	if r.source.Uncommitted {
		at.end = p.HighWatermark
	}
	r.fetched = append(r.fetched, fetched{at, p.Records})
	return nil
}

func (r *reader) truncatedError(partition int32, end, read int64) error {
	if at := r.partitions[partition]; at.From <= end && at.From < read { // nothing that is loaded was cut
		return doriserr.New(doriserr.Conflict, "the log of partition %d was truncated during a batch, which is read again", partition)
	}
	return r.gapError("the log of partition %d was truncated to offset %d, and the job has read up to %d: other messages may have taken the offsets in between", partition, end, read)
}

// explain turns the error of a fetch into the error of the task. at is nil unless the error is about one partition.
func (r *reader) explain(ctx context.Context, at *position, err error) error {
	if loss, ok := errors.AsType[*kgo.ErrDataLoss](err); ok {
		if !r.epochs { // the client asks by itself when a partition gets another leader
			return doriserr.New(doriserr.Conflict, "partition %d has another leader", loss.Partition)
		}
		err = r.truncatedError(loss.Partition, loss.ResetTo, loss.ConsumedTo)
		return doriserr.New(doriserr.KindOf(err), "%s. If the brokers are wrong about this, set %s to false", err, routine.CheckTruncation)
	}
	if at == nil || !errors.Is(err, kerr.OffsetOutOfRange) && !errors.Is(err, kerr.UnknownTopicID) {
		return r.unavailableError(err)
	}
	topic, failed := r.describe(ctx, nil)
	if failed == nil {
		failed = r.checkID(topic.Id)
	}
	switch {
	case failed != nil:
		return failed
	case !errors.Is(err, kerr.OffsetOutOfRange) || topic.Problem != "" || int(at.Partition) >= len(topic.Partitions):
		return r.unavailableError(err)
	case at.expected < topic.Partitions[at.Partition].Start:
		return doriserr.New(doriserr.Conflict, "retention has passed the job in partition %d", at.Partition) // see start
	}
	return r.truncatedError(at.Partition, topic.Partitions[at.Partition].End, at.expected)
}

// message is one message of a topic. Value is not empty, unless the message is a tombstone.
type message struct {
	Partition int32
	// Tombstone says that the message has no value. Value then holds its key.
	Tombstone bool
	Offset    int64
	Value     []byte
}

// take appends fetched messages to a list until it has mostMessages or mostBytes. It returns the bytes.
func (r *reader) take(list []message, mostMessages, mostBytes int64) (_ []message, size int64) {
	for len(r.fetched) > 0 && int64(len(list)) < mostMessages && size < mostBytes {
		f := &r.fetched[0]
		record := f.records[0]
		f.at.To, f.at.LeaderEpoch = record.Offset+1, record.LeaderEpoch
		f.records = f.records[1:]
		if len(f.records) == 0 {
			r.fetched[0], r.fetched = fetched{}, r.fetched[1:]
		}
		switch {
		case record.Attrs.IsControl():
		case record.Value == nil && r.tombstones:
			list, size = append(list, message{Partition: record.Partition, Offset: record.Offset, Value: record.Key, Tombstone: true}), size+int64(len(record.Key))
		case len(record.Value) == 0:
			r.empty++
		default:
			list, size = append(list, message{Partition: record.Partition, Offset: record.Offset, Value: record.Value}), size+int64(len(record.Value))
		}
	}
	return list, size
}

// isBehind reports whether the brokers had more than they sent.
func (r *reader) isBehind() bool {
	for _, at := range r.partitions {
		if at.expected < at.end {
			return true
		}
	}
	return false
}

// ranges returns the offsets that were handed out since the last commit.
func (r *reader) ranges() (moved []meta.OffsetRange) {
	for _, at := range r.partitions {
		if at.To != at.From {
			moved = append(moved, at.OffsetRange)
		}
	}
	return moved
}

// markCommitted notes that the ranges are loaded, and returns the cursors.
func (r *reader) markCommitted() (cursors []meta.Cursor) {
	r.empty, r.missed = 0, 0
	for _, at := range r.partitions {
		at.From = at.To
		cursors = append(cursors, meta.Cursor{Partition: at.Partition, Next: at.To, LeaderEpoch: at.LeaderEpoch})
	}
	return cursors
}
