package prometheus

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"math"
	"strconv"
	"time"

	promvalue "github.com/prometheus/prometheus/model/value"
	"google.golang.org/protobuf/encoding/protowire"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta/prop"
)

// maxExpandedBytes bounds the labels and names of a request, with every repetition spelled out.
const maxExpandedBytes = 256 << 20

// About what the decoder needs for a symbol and for a new series, in bytes.
const (
	symbolBytes    = 16
	newSeriesBytes = 64
)

type decoder struct {
	b  *record.Batch
	v2 bool
	// expired is the time before which the tables' ttl would erase a sample at once.
	expired int64
	symbols []record.Text
	// expanded counts towards maxExpandedBytes.
	expanded   int
	added      newSeries
	histograms []int32

	// labels, id and idText are those of the current series.
	labels labelSet
	id     uint64
	idText record.Text
	// labelName is set while a reference to a name waits for the one to its value.
	labelName []byte
}

// Decode reads a request of version 1.0, or with v2 of version 2.0. It needs b.Find and b.KnowsSeries.
func Decode(b *record.Batch, v2 bool, now time.Time) error {
	d := decoder{b: b, v2: v2, expired: MinTime, added: newSeries{}}
	for _, name := range []string{SamplesTable, SeriesTable} {
		t := b.Find(name)
		if err := CheckTable(t); err != nil {
			return record.TableError{Table: name, Err: err}
		}
		ttl := b.DatabaseTTL
		if t != nil {
			ttl = t.Props.Dynamic.TTL
		}
		if ttl != "" {
			d.expired = max(d.expired, now.Add(-prop.TTLDuration(ttl)).UnixMilli())
		}
	}
	if err := d.readSymbols(); err != nil {
		return err
	}
	request := fields{rest: b.Body()}
	for request.next() {
		if request.tag != seriesV1Tag && request.tag != seriesV2Tag {
			continue
		}
		if v2 != (request.tag == seriesV2Tag) {
			return damaged("it is not of the version that the Content-Type names")
		}
		if err := d.readSeries(request.data); err != nil {
			return err
		}
	}
	for _, t := range b.Tables {
		if t.Layout == SeriesLayout {
			t.Notes = d.added
		} else {
			t.Notes = d.histograms
		}
	}
	return request.err()
}

func damaged(cause string) error {
	return doriserr.New(doriserr.DataQuality, "cannot read the body as a remote write: %s", cause)
}

// readSymbols makes a pass of its own, since the symbols may follow the series.
func (d *decoder) readSymbols() error {
	if !d.v2 {
		return nil
	}
	request := fields{rest: d.b.Body()}
	for request.next() {
		if request.tag != symbolTag {
			continue
		}
		if err := d.b.Reserve(symbolBytes); err != nil {
			return err
		}
		d.symbols = append(d.symbols, d.b.Within(request.data))
	}
	return request.err()
}

func (d *decoder) expand(n int) error {
	d.expanded += n
	if d.expanded > maxExpandedBytes {
		return doriserr.New(doriserr.PacketTooLarge, "the labels of the request expand to more than %d bytes: send smaller batches", maxExpandedBytes)
	}
	return nil
}

func (d *decoder) readSeries(message []byte) error {
	samples, err := d.readLabels(message)
	if err != nil {
		return err
	}
	d.id, d.idText = d.labels.id(), record.Text{}
	for series := (fields{rest: samples}); series.next(); {
		switch {
		case series.tag == sampleTag:
			err = d.addFloat(series.data)
		case series.tag == histogramV1Tag && !d.v2, series.tag == histogramV2Tag && d.v2:
			err = d.addHistogram(series.data)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readLabels returns the rest of the message, starting at the first field other than a label.
func (d *decoder) readLabels(message []byte) (samples []byte, err error) {
	d.labels.reset()
	series := fields{rest: message}
	for from := message; series.next(); from = series.rest {
		switch {
		case d.v2 && (series.tag == labelsTag || series.tag == referenceTag):
			err = d.readReferences(series.data)
		case series.tag == labelsTag:
			err = d.readLabel(series.data)
		case samples == nil:
			samples = from
		}
		if err != nil {
			return nil, err
		}
	}
	if d.labelName != nil {
		return nil, damaged("a series has an odd number of references to symbols")
	}
	return samples, cmp.Or(series.err(), d.expand(d.labels.size))
}

func (d *decoder) readLabel(message []byte) error {
	var name, value []byte
	label := fields{rest: message}
	for label.next() {
		switch label.tag {
		case labelNameTag:
			name = label.data
		case labelValueTag:
			value = label.data
		}
	}
	d.labels.add(name, value)
	return label.err()
}

func (d *decoder) readReferences(packed []byte) error {
	for len(packed) > 0 {
		at, n := protowire.ConsumeVarint(packed)
		if n < 0 || at >= uint64(len(d.symbols)) {
			return damaged("a label refers to a missing symbol")
		}
		packed = packed[n:]
		if symbol := d.b.Bytes(d.symbols[at]); d.labelName == nil {
			d.labelName = symbol
		} else {
			d.labels.add(d.labelName, symbol)
			d.labelName = nil
		}
	}
	return nil
}

func (d *decoder) addFloat(message []byte) error {
	var bits, ms uint64
	sample := fields{rest: message}
	for sample.next() {
		switch sample.tag {
		case valueTag:
			bits = binary.LittleEndian.Uint64(sample.data)
		case timeTag:
			ms, _ = protowire.ConsumeVarint(sample.data)
		}
	}
	if err := sample.err(); err != nil {
		return err
	}
	var text record.Text
	if bits != promvalue.StaleNaN { // which is NULL, so that it spoils no sum in SQL
		text = d.b.Make(func(dst []byte) []byte { return appendFloat(dst, math.Float64frombits(bits)) })
	}
	return d.addSample(int64(ms), "value", record.Float, text, "")
}

// appendFloat takes a faster way for whole numbers, as most samples are.
func appendFloat(dst []byte, v float64) []byte {
	if v < 1e15 && !math.Signbit(v) && v == math.Trunc(v) {
		return strconv.AppendInt(dst, int64(v), 10)
	}
	return strconv.AppendFloat(dst, v, 'g', -1, 64)
}

func (d *decoder) addHistogram(message []byte) error {
	var text record.Text
	ms, stored, err := readHistogram(message)
	if err != nil {
		return d.addSample(ms, "histogram", record.String, text, "the histogram is not valid: "+err.Error())
	}
	if stored != nil {
		text = d.b.Make(func(dst []byte) []byte { return base64.StdEncoding.AppendEncode(dst, stored) })
	}
	err = d.addSample(ms, "histogram", record.String, text, "")
	d.histograms = append(d.histograms, int32(len(d.b.Rows)-1))
	return err
}

// addSample adds a row of samples, which has text in a column unless text is zero. fault, unless it is empty, makes the row bad.
func (d *decoder) addSample(ms int64, column string, kind record.Kind, text record.Text, fault string) (err error) {
	b, note := d.b, int32(0)
	switch {
	case fault != "":
	case ms < MinTime || ms > MaxTime:
		fault = "the time is outside the years 1680 to 2259: send milliseconds"
	case ms < d.expired:
		fault = "the sample is older than the table's ttl: check the clocks of the sender and of this server"
	case d.labels.size > maxLabelBytes: // the id is then that of fewer labels
		fault = d.labels.fault()
	default:
		if note, err = d.addSeries(DayEnd(ms)); err != nil {
			return err
		}
	}
	if note > 0 {
		fault = b.Rows[note-1].Reason
	}
	d.begin(SamplesTable, samplesLayout, min(max(ms, MinTime), MaxTime))
	b.Open().Note = note
	if text != (record.Text{}) {
		b.Put([]byte(column), kind, text)
	}
	return d.end(len(d.labels.name), fault)
}

// addSeries adds a row of series, unless the table or the batch has one. It returns the Note for a sample of that day.
func (d *decoder) addSeries(day int64) (note int32, err error) {
	b, key := d.b, SeriesDay{d.id, day}
	if b.KnowsSeries(d.id, day) {
		return 0, nil
	}
	if row, ok := d.added[key]; ok {
		return row + 1, nil
	}
	if err := b.Reserve(newSeriesBytes); err != nil {
		return 0, err
	}
	d.added[key] = int32(len(b.Rows))
	d.begin(SeriesTable, SeriesLayout, day)
	b.Put([]byte("labels"), record.Document, b.Make(d.labels.appendJSON))
	return d.added[key] + 1, d.end(d.labels.size, d.labels.fault())
}

// begin opens a row with the columns that both tables have.
func (d *decoder) begin(table string, l *record.Layout, ms int64) {
	b := d.b
	if d.idText == (record.Text{}) {
		d.idText = b.Make(func(dst []byte) []byte { return strconv.AppendInt(dst, int64(d.id), 10) })
	}
	b.Begin([]byte(table), l)
	if d.labels.name != nil {
		b.Put([]byte("name"), record.String, b.Within(d.labels.name))
	}
	b.Put([]byte("id"), record.Integer, d.idText)
	b.PutTime(ms * 1000)
}

// end closes a row that repeats some bytes of its series.
func (d *decoder) end(repeated int, fault string) error {
	if fault != "" {
		d.b.Reject("%s", fault)
	}
	return cmp.Or(d.b.End(record.Text{}), d.expand(repeated))
}
