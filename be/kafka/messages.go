package kafka

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"dorisgo/be/ingest"
	"dorisgo/be/streamload"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/meta/txn"
)

// errBatchFailed is the reason that a failed batch's transaction shows. The real error may quote a message, and every
// user who may load into the table sees the table's transactions.
var errBatchFailed = errors.New("a batch of a routine load has failed: see SHOW ROUTINE LOAD")

// describeAsProperty says how CREATE ROUTINE LOAD spells a setting, for the advice in warnings and errors.
func describeAsProperty(name, value string) string {
	switch name {
	case "column_separator":
		return fmt.Sprintf("COLUMNS TERMINATED BY %q", value)
	case "columns":
		return fmt.Sprintf("COLUMNS(%s)", value)
	case "hidden_columns":
		return fmt.Sprintf("COLUMNS(…, %s)", value)
	case "merge_type":
		return "WITH " + value
	case "delete":
		return "DELETE ON " + value
	}
	if _, isProperty := routine.Defaults[name]; !isProperty || name == "format" && value == "parquet" {
		return fmt.Sprintf("a Stream Load with the header `%s:%s` (jobs have no such setting)", name, value)
	}
	return fmt.Sprintf("the property %q = %q", name, value)
}

// batchSource gives the messages of a batch to the pipeline. It implements ingest.Source and load.Decoder.
//
// It reads each message as a body of its own, so that damage stays within the message. Messages that cannot affect
// their neighbours are read together, as the lines of one body, which is several times faster.
type batchSource struct {
	job      *job
	settings streamload.Settings
	// maxBytes is the size of the largest message that is not a bad row.
	maxBytes int
	// batch and kept are nil if the job is only checked.
	batch *batch
	kept  *ingest.KeptMapping

	l   *ingest.Load
	ctx context.Context //nolint:containedctx // the load's, which Decode does not get
	m   *load.Mapping

	// messages is the batch's current chunk. lines has the number of the first line of each message that was taken
	// from the chunk, counted through the whole batch. nextLine is that number for the next message.
	messages []message
	lines    []int64
	nextLine int64

	// body decodes the input in, which reads either joined or a single message. body is nil between two inputs.
	body   load.Decoder
	in     *load.Input
	joined []byte
	// byLine, whole and keys are the decoders of JSON, once they are needed.
	byLine, whole, keys *json.Decoder
}

// parse fills the settings. A job stores the clauses and properties that say how to read messages under the names of
// streamload.Settings, and Parse ignores the other properties. parse then overrides what is the same for every batch:
// a batch is a transaction of its own, and never fails for its bad rows, since the job counts those itself.
func (d *batchSource) parse(limits ingest.Limits) error {
	s := &d.settings
	err := s.Parse(routine.Merged(d.job.Clauses, d.job.Properties), limits)
	s.Mode, s.Ratio, s.RatioSet = meta.OffMode.String(), 1, true
	s.OnlyForErrorLog = true // SHOW LOAD WARNINGS needs a record only to find a batch's error log
	s.Job = write.Job{Source: txn.RoutineLoadTask, Failure: errBatchFailed, Progress: func() ([]byte, error) {
		return d.batch.progress(d.l.Rows().Counts(), d.l.Rows().FirstError(), d.l.ErrorURL())
	}}
	// The next attempt at a failed batch mostly finds the same bad rows, and must not keep them again. Some bad
	// rows of a partial update have no offsets, so they cannot be told from the bad rows of other batches.
	if !s.Partial {
		s.BadRowsToken = func() txn.Token { return txn.Token{Key: txn.TokenKey("routine load", d.job.ID)} }
	}
	return err
}

// Map implements ingest.Source.
func (d *batchSource) Map(ctx context.Context, l *ingest.Load) (*load.Mapping, error) {
	d.l = l
	s, t := &d.settings, l.Plan.Table
	if err := s.CheckTable(t); err != nil {
		return nil, err
	}
	if d.job.settings.Tombstones {
		s.Replaces = true
		if err := streamload.CheckDeletes(t, routine.DeleteOnTombstone); err != nil {
			return nil, err
		}
		if s.JSONForm.Feed != "" && s.JSONForm.SourceTable != "" {
			return nil, doriserr.New(doriserr.BadProperty, "%s cannot be combined with source_table, since a tombstone names no table", routine.DeleteOnTombstone)
		}
	}
	return l.NewMapping(ctx, d.kept, func(o load.MappingOptions) (*load.Mapping, error) {
		o.Filter, o.Origin = d.job.Clauses[routine.PrecedingFilter], "COLUMNS or PRECEDING FILTER"
		// A job from release 0.8.0 or earlier may lack the property, and then keeps the default of its release.
		_, stated := d.job.Properties[routine.StrictMode]
		o.Lossless = stated || t.Props.BadRows.Keep
		return s.NewMapping(t, o)
	})
}

// Open implements ingest.Source.
func (d *batchSource) Open(ctx context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error) {
	d.ctx, d.m, d.batch.badRows, d.nextLine = ctx, m, o.Keep, 1
	o.Setting, o.Locate = describeAsProperty, d.locate
	return d, o, nil
}

// locate returns the partition and the offset of the message that contains a line.
func (d *batchSource) locate(line int64) (source string, offset int64) {
	i, first := slices.BinarySearch(d.lines, line)
	if !first {
		i--
	}
	return fmt.Sprintf("%s[%d]", d.job.Source[routine.Topic], d.messages[i].Partition), d.messages[i].Offset
}

// Decode implements load.Decoder.
func (d *batchSource) Decode(rows *load.Rows, maxBytes int) error {
	for d.body != nil || rows.Block().Bytes() < maxBytes {
		if d.body == nil {
			if err := d.openBody(rows); err != nil {
				return err
			}
			continue
		}
		switch err := d.body.Decode(rows, maxBytes); {
		case err == nil:
			return nil
		case errors.Is(err, io.EOF):
		case !doriserr.Is(err, doriserr.DataQuality) || rows.Stopped() != nil || d.body != d.whole:
			return err
		case !errors.Is(err, json.ErrArray): // that error has its bad row already
			rows.Reject(err.Error(), d.in.Bytes()) // the rest of a JSON message, from the damage on
		}
		d.body = nil
	}
	return nil
}

// openBody sets body to a decoder of the next messages. It leaves body nil after a fetch, a tombstone or a refusal.
func (d *batchSource) openBody(rows *load.Rows) error {
	if len(d.lines) == len(d.messages) {
		return d.fetch(rows)
	}
	first, s := d.nextLine, &d.settings
	if d.messages[len(d.lines)].Tombstone {
		separator := ""
		if !s.JSON {
			separator = cmp.Or(s.CSV.Separator, "\t")
		}
		d.in = load.InputOf(d.take(), first)
		return d.jsonDecoder(&d.keys, false).DecodeKey(rows, separator)
	}
	d.joined = d.joined[:0]
	for len(d.lines) < len(d.messages) && !d.messages[len(d.lines)].Tombstone && d.joins(d.messages[len(d.lines)].Value) {
		d.joined = append(append(d.joined, bytes.TrimSuffix(d.take(), newline)...), '\n')
	}
	text, alone := d.joined, len(d.joined) == 0
	if alone {
		text = d.take()
	}
	d.in = load.InputOf(text, first)
	switch {
	case alone && len(text) > d.maxBytes:
		rows.RejectBody(d.in, fmt.Sprintf("the message has %d bytes, more than max_row_bytes (%d)", len(text), d.maxBytes))
	case !s.JSON:
		d.body = csv.NewDecoder(d.in, d.m.Fields(), s.CSV)
	case alone:
		d.body = d.jsonDecoder(&d.whole, false)
	default:
		d.body = d.jsonDecoder(&d.byLine, true)
	}
	return nil
}

// fetch gets more messages, once all earlier messages have been read.
func (d *batchSource) fetch(rows *load.Rows) (err error) {
	// Rows that wait for their expressions may yet need their messages' offsets.
	if err := rows.Flush(); err != nil {
		return err
	}
	if d.batch.badRows != nil && d.batch.badRows.HalfFull() {
		return io.EOF
	}
	d.lines = d.lines[:0]
	d.l.Idle(func() { d.messages, err = d.batch.next(d.ctx, d.l.Rows().Counts()) })
	return err
}

// take returns the next message.
func (d *batchSource) take() []byte {
	value := d.messages[len(d.lines)].Value
	d.l.Received += int64(len(value))
	d.lines = append(d.lines, d.nextLine)
	d.nextLine += 1 + int64(bytes.Count(bytes.TrimSuffix(value, newline), newline))
	return value
}

var newline = []byte{'\n'}

// joins reports whether a message keeps its meaning as a part of a longer body.
func (d *batchSource) joins(value []byte) bool {
	const byteOrderMark = 0xEF
	switch s := &d.settings; {
	case len(value) > d.maxBytes || value[0] == byteOrderMark:
		return false
	case s.JSON:
		return bytes.IndexByte(value[:len(value)-1], '\n') < 0
	default:
		return s.CSV.Enclose == 0 || bytes.IndexByte(value, s.CSV.Enclose) < 0
	}
}

func (d *batchSource) jsonDecoder(kept **json.Decoder, byLine bool) *json.Decoder {
	if *kept == nil {
		o := d.settings.JSONForm
		o.ByLine = byLine
		*kept = json.NewDecoder(d.in, d.m, o)
	} else {
		(*kept).Reset(d.in)
	}
	return *kept
}
