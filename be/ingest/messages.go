package ingest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta/routine"
	"dorisgo/meta/txn"
)

// Message is one of a topic. Its Value is not empty, unless it is a Tombstone.
type Message struct {
	Partition int32
	// Tombstone says that the message has no value. Value is its key then.
	Tombstone bool
	Offset    int64
	Value     []byte
}

// Messages takes the place of the body in a batch of a Routine Load.
type Messages struct {
	JobID int64
	Topic string
	// Filter is the clause PRECEDING FILTER.
	Filter string
	// Tombstones is delete_on_tombstone. LoadedBefore says that the task's earlier batches had rows.
	Tombstones, LoadedBefore bool
	// MaxBytes is the largest message that is not a bad row.
	MaxBytes int
	// Next waits for more messages, which stay valid until it is called again. All that it returns are
	// loaded. io.EOF ends the batch, but the batch may also end without that.
	Next func(context.Context, Tally) ([]Message, error)
	// Progress is called before the commit, which gets its result.
	Progress func(Tally) ([]byte, error)
}

// errBatchFailed is the reason that the transaction of a batch keeps. The real one may quote a message,
// and every user who may load into the table sees its transactions.
var errBatchFailed = errors.New("a batch of a routine load has failed: see SHOW ROUTINE LOAD")

// Tally is what has become of a batch's rows so far.
type Tally struct {
	load.Counts
	// Kept are the filtered rows that the table keeps.
	Kept int64
	// ErrorURL is only given to Progress.
	FirstError, ErrorURL string
}

func (l *Load) tally() Tally {
	t := Tally{Counts: l.source.rows.Counts(), FirstError: l.source.rows.FirstError()}
	if l.bad.list != nil {
		t.Kept = int64(l.bad.list.Len())
	}
	return t
}

func (l *Load) progress() ([]byte, error) {
	t := l.tally()
	t.ErrorURL = l.bad.errorURL()
	return l.d.Messages.Progress(t)
}

// Check refuses a load that would fail before its first row. It reads and stores nothing.
func (p *Pipeline) Check(ctx context.Context, d Description, u User) error {
	l := &Load{p: p, d: d, user: u, limits: p.o.Limits(), setup: &setup{}}
	if err := l.parse(); err != nil {
		return err
	}
	if err := l.resolve(ctx, time.Now()); err != nil {
		return err
	}
	_, err := l.newMapping(ctx, time.Now())
	return err
}

// BatchHeader is the Description.Header of a job with these clauses and properties. A batch is a
// transaction of its own, and never fails for its bad rows: the job counts them.
func BatchHeader(settings ...map[string]string) textproto.MIMEHeader {
	header := textproto.MIMEHeader{}
	for _, m := range settings {
		for key, value := range m {
			if _, ours := headerPlaces[textproto.CanonicalMIMEHeaderKey(key)]; ours {
				header.Set(key, value)
			}
		}
	}
	header.Set("group_commit", "off_mode")
	header.Set("max_filter_ratio", "1")
	return header
}

// propertyOf is how CREATE ROUTINE LOAD says what a header does.
func propertyOf(header, value string) string {
	switch header {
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
	if _, ours := routine.Defaults[header]; !ours || header == "format" && value == "parquet" {
		return fmt.Sprintf("a Stream Load with the header `%s:%s` (jobs have no such setting)", header, value)
	}
	return fmt.Sprintf("the property %q = %q", header, value)
}

// messageDecoder reads each message as a body of its own, so that damage stays within it. Messages
// that cannot affect their neighbours are read together, as the lines of one body, which is several
// times faster. It implements load.Decoder.
type messageDecoder struct {
	l   *Load
	ctx context.Context //nolint:containedctx // the load's, which Decode does not get
	m   *load.Mapping

	// messages are those of the last call of Next. lines has the first line of each that was opened,
	// counted through the whole batch, and nextLine that of the one to come.
	messages []Message
	lines    []int64
	nextLine int64

	// body reads in, which is joined or one message. It is nil between two bodies.
	body   load.Decoder
	in     *load.Input
	joined []byte
	// byLine, whole and keys are the decoders of JSON, once they are needed.
	byLine, whole, keys *json.Decoder
}

// openMessages makes s the source of a batch.
func (l *Load) openMessages(ctx context.Context, m *load.Mapping, o load.RowOptions) {
	d := &messageDecoder{l: l, ctx: ctx, m: m, nextLine: 1}
	o.Setting, o.Locate = propertyOf, d.locate
	l.source.dec, l.source.rows = d, load.NewRows(m, o)
	// The next attempt at a failed batch mostly finds the same bad rows, and must not keep them again.
	// Some of a partial update's have no offsets, so they cannot be told from those of other batches.
	if l.spec.update == "" {
		l.bad.token = txn.Token{Key: txn.TokenKey("routine load", l.d.Messages.JobID)}
	}
}

// locate is load.RowOptions.Locate.
func (d *messageDecoder) locate(line int64) (source string, offset int64) {
	i, first := slices.BinarySearch(d.lines, line)
	if !first {
		i--
	}
	return fmt.Sprintf("%s[%d]", d.l.d.Messages.Topic, d.messages[i].Partition), d.messages[i].Offset
}

// Decode implements load.Decoder.
func (d *messageDecoder) Decode(rows *load.Rows, maxBytes int) error {
	for d.body != nil || rows.Block().Bytes() < maxBytes {
		if d.body == nil {
			if err := d.open(rows); err != nil {
				return err
			}
			continue
		}
		switch err := d.body.Decode(rows, maxBytes); {
		case err == nil:
			return nil
		case errors.Is(err, io.EOF):
		case doriserr.Is(err, doriserr.DataQuality) && rows.Stopped() == nil && d.body == d.whole:
			d.rejectRest(rows, err)
		default:
			return err
		}
		d.body = nil
	}
	return nil
}

// rejectRest makes one bad row of a JSON message from its damage on.
func (d *messageDecoder) rejectRest(rows *load.Rows, damage error) {
	if rest := d.in.Bytes(); !errors.Is(damage, json.ErrArray) { // which has its bad row already
		rows.Reject(damage.Error(), rest)
	}
}

// open sets body, unless the next messages have no rows.
func (d *messageDecoder) open(rows *load.Rows) error {
	if len(d.lines) == len(d.messages) {
		return d.fetch(rows)
	}
	first, h := d.nextLine, d.l.spec
	if d.messages[len(d.lines)].Tombstone {
		separator := ""
		if !h.json {
			separator = cmp.Or(h.csv.Separator, "\t")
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
	switch most := d.l.d.Messages.MaxBytes; {
	case alone && len(text) > most:
		rows.RejectBody(d.in, fmt.Sprintf("the message has %d bytes, more than max_row_bytes (%d)", len(text), most))
	case !h.json:
		d.body = csv.NewDecoder(d.in, d.m.Fields(), h.csv)
	case alone:
		d.body = d.jsonDecoder(&d.whole, false)
	default:
		d.body = d.jsonDecoder(&d.byLine, true)
	}
	return nil
}

// fetch replaces the messages, which have all been read.
func (d *messageDecoder) fetch(rows *load.Rows) error {
	// Rows that wait for their expressions may yet need their messages' offsets.
	err := rows.Flush()
	if err != nil {
		return err
	}
	if list := d.l.bad.list; list != nil && list.HalfFull() {
		return io.EOF
	}
	d.lines = d.lines[:0]
	d.l.body.withoutSlot(func() { d.messages, err = d.l.d.Messages.Next(d.ctx, d.l.tally()) })
	return err
}

// take returns the next message.
func (d *messageDecoder) take() []byte {
	value := d.messages[len(d.lines)].Value
	d.l.body.bytes += int64(len(value))
	d.lines = append(d.lines, d.nextLine)
	d.nextLine += 1 + int64(bytes.Count(bytes.TrimSuffix(value, newline), newline))
	return value
}

var newline = []byte{'\n'}

// joins reports whether a message means the same as a part of a longer body.
func (d *messageDecoder) joins(value []byte) bool {
	const byteOrderMark = 0xEF
	switch h := d.l.spec; {
	case len(value) > d.l.d.Messages.MaxBytes || value[0] == byteOrderMark:
		return false
	case h.json:
		return bytes.IndexByte(value[:len(value)-1], '\n') < 0
	default:
		return h.csv.Enclose == 0 || bytes.IndexByte(value, h.csv.Enclose) < 0
	}
}

func (d *messageDecoder) jsonDecoder(kept **json.Decoder, byLine bool) *json.Decoder {
	if *kept == nil {
		o := d.l.spec.jsonForm
		o.ByLine = byLine
		*kept = json.NewDecoder(d.in, d.m, o)
	} else {
		(*kept).Reset(d.in)
	}
	return *kept
}
