package kafka

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAFetchInflatesOnlySoFar(t *testing.T) {
	f := &inflater{Decompressor: kgo.DefaultDecompressor(), mostRecords: leastRecords}
	f.room.Store(10)
	for i, want := range []error{nil, nil, errNoRoom} {
		if _, err := f.Decompress([]byte("123456"), kgo.CodecNone); !errors.Is(err, want) {
			t.Errorf("batch %d: %v", i, err)
		}
	}
}

// stored stands for a codec that changes nothing.
type stored struct{}

func (stored) Decompress(b []byte, _ kgo.CompressionCodecType) ([]byte, error) {
	return bytes.Clone(b), nil
}

func encoded(r kmsg.Record) []byte {
	r.Length = int32(len(r.AppendTo(nil)) - 1)
	return r.AppendTo(nil)
}

// decoded is what Kafka's client makes of a packed batch.
func decoded(records []byte, n int32, d kgo.Decompressor) kgo.FetchPartition {
	raw := (&kmsg.RecordBatch{Magic: 2, Attributes: 1, LastOffsetDelta: n - 1, NumRecords: n, Records: records}).AppendTo(nil)
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-12))
	p, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{DisableCRCValidation: true}, &kmsg.FetchResponseTopicPartition{RecordBatches: raw}, d, nil)
	return p
}

func roomy() *inflater {
	f := &inflater{Decompressor: stored{}, mostRecords: leastRecords}
	f.room.Store(mostBatch)
	return f
}

func TestTinyRecordsCount(t *testing.T) {
	f, tiny := roomy(), encoded(kmsg.Record{})
	decoded(bytes.Repeat(tiny, 10), 10, f)
	if mostBatch-f.room.Load() < 10*recordBytes {
		t.Errorf("ten records count as %d bytes", mostBatch-f.room.Load())
	}
	old := (&kmsg.MessageV1{Magic: 1, MessageSize: 22}).AppendTo(nil)
	for _, record := range [][]byte{tiny, old} {
		if _, err := roomy().Decompress(bytes.Repeat(record, leastRecords+1), kgo.CodecGzip); !errors.Is(err, kgo.ErrMaxDecompress) {
			t.Errorf("too many of %x: %v", record, err)
		}
		large := roomy()
		large.mostRecords++
		if _, err := large.Decompress(bytes.Repeat(record, leastRecords+1), kgo.CodecGzip); err != nil {
			t.Errorf("as many of %x with more memory: %v", record, err)
		}
	}
}

// FuzzDropHeaders: the client gets the same messages, without headers.
func FuzzDropHeaders(f *testing.F) {
	f.Add(slices.Concat(
		encoded(kmsg.Record{Key: []byte("k"), Value: []byte("v"), Headers: make([]kmsg.Header, 200)}),
		encoded(kmsg.Record{OffsetDelta: 1, TimestampDelta64: 1 << 40, Headers: []kmsg.Header{{Key: "a", Value: []byte("b")}}}),
		encoded(kmsg.Record{OffsetDelta: 2, Value: make([]byte, 300)})))
	f.Fuzz(func(t *testing.T, records []byte) {
		want, got := decoded(records, 3, stored{}).Records, decoded(records, 3, roomy()).Records
		if !slices.EqualFunc(want, got[:min(len(got), len(want))], func(w, g *kgo.Record) bool {
			return w.Offset == g.Offset && bytes.Equal(w.Key, g.Key) && bytes.Equal(w.Value, g.Value) && g.Headers == nil
		}) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
