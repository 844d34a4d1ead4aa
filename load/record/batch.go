package record

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// The most tables of a batch, and the most columns of each. Rows that would bring more are bad.
const (
	MaxTables  = 1000
	MaxColumns = 4096
)

// About what the parts of a batch take of memory, in bytes, with the spare room of their slices.
const (
	rowBytes    = 88
	valueBytes  = 16
	columnBytes = 112
)

// Text is where a text lies: in the body, or among those that the batch has made.
type Text = block.Cell

// Value is what a row has for one column.
type Value struct {
	Text Text
	// Column is an index in Table.Columns.
	Column uint16
	Kind   Kind
}

// Row is a line, a document or a data point.
type Row struct {
	// Table is nil for a bad row that names none.
	Table *Table
	// Source is the row as it was sent, or zero if that was not text.
	Source Text
	// Micros is its time, since 1970, and Nanos what that leaves of a time in nanoseconds.
	Micros int64
	// Series is a hash of what identifies the series of a point.
	Series  uint64
	Nanos   uint16
	Action  Action
	Outcome Outcome
	// Untimed says that the row came without a time, so Micros is that of its arrival.
	Untimed bool
	// Expired says of a bad row that it is only too old for its table.
	Expired bool
	// Note is for the decoder's own use, with Table.Notes.
	Note int32
	// Reason is set if the row is bad. The table's load adds to those that the decoder has set.
	Reason string

	first, end int32 // of its values
}

// Batch is a decoded body. A decoder calls Begin, Put and End for each row.
type Batch struct {
	// Rows and Tables are in the order of the body.
	Rows   []Row
	Tables []*Table
	// Nameless are the indexes of the rows without a Table.
	Nameless []int32
	// Find, unless it is nil, gives a decoder the stored table of a name, or nil.
	Find func(table string) *meta.Table
	// KnowsSeries reports whether a series' labels are already stored for a day. It is set only for remote writes.
	KnowsSeries func(id uint64, day int64) bool
	// DatabaseTTL is the ttl that a new table would get. It is set only for remote writes.
	DatabaseTTL string
	// SharesQueue says that a retry of the blocked rows would hold up the sender's rows for other tables.
	SharesQueue bool

	texts  block.Cells
	values []Value
	byName map[string]*Table
	// reserve is asked when the batch outgrows reserved. other is its memory outside the slices.
	reserve         func(bytes int) error
	reserved, other int

	// row is the open row. known is how many columns its table had before it, and previous the
	// column of the last value.
	row             Row
	known, previous int
	// time is the text of micros, the last time that a row had. The points of one scrape share it.
	time   Text
	micros int64
	// last is the last table that a row named.
	last *Table
	// spare is the first table of the batch whose memory this one has, until a row needs a table.
	spare *Table
}

// smallBytes is an amount of memory that any request may inherit.
const smallBytes = 32 << 10

// releasedBits says that the batches of bodies below 8 MiB are used again.
const releasedBits = 23

// released has them by the bits of their bodies' lengths, so that a request gets about the memory that it needs.
var released [releasedBits + 1]sync.Pool

// NewBatch returns an empty batch for a body of less than 1 GiB. reserve is told how many bytes
// the batch takes in all, and its error ends the decoding.
func NewBatch(body []byte, reserve func(bytes int) error) *Batch {
	b, ok := released[min(bits.Len(uint(len(body))), releasedBits)].Get().(*Batch)
	if !ok {
		b = &Batch{texts: block.Cells{Extra: []byte{}}, byName: map[string]*Table{}}
	}
	b.texts.Text, b.reserve = body, reserve
	return b
}

// Release gives up the batch and its tables. One that is far larger than its body is not used again.
func (b *Batch) Release() {
	class := bits.Len(uint(len(b.Body())))
	if class > releasedBits || b.reserved > 4*len(b.Body())+smallBytes || len(b.Tables) == 0 {
		return
	}
	if cap(b.texts.Extra) > smallBytes { // Reserve would charge the next request for it
		b.texts.Extra = []byte{}
	}
	clear(b.Tables[1:])
	clear(b.Rows)
	clear(b.byName)
	*b = Batch{Rows: b.Rows[:0], Tables: b.Tables[:0], texts: block.Cells{Extra: b.texts.Extra[:0]}, values: b.values[:0], byName: b.byName, spare: b.Tables[0]}
	released[class].Put(b)
}

// Body is what is decoded.
func (b *Batch) Body() []byte { return b.texts.Text }

// Bytes is a text, and never nil.
func (b *Batch) Bytes(t Text) []byte { return b.texts.Field(t) }

// Values are those of a good row.
func (b *Batch) Values(r *Row) []Value { return b.values[r.first:r.end] }

// Within is a text that was cut from the body, and has kept its capacity.
func (b *Batch) Within(part []byte) Text {
	start := cap(b.texts.Text) - cap(part)
	return Text{Start: int32(start), End: int32(start + len(part))}
}

// Make keeps a text that is not in the body.
func (b *Batch) Make(appendTo func(dst []byte) []byte) Text {
	start := len(b.texts.Extra)
	b.texts.Extra = appendTo(b.texts.Extra)
	return Text{Start: ^int32(start), End: int32(len(b.texts.Extra))}
}

// Copy is Make for a text as it is.
func (b *Batch) Copy(text []byte) Text {
	return b.Make(func(dst []byte) []byte { return append(dst, text...) })
}

// Line is a row as it was sent. One without a source is spelled as a JSON object, in scratch.
func (b *Batch) Line(r *Row, scratch *[]byte) []byte {
	if r.Source != (Text{}) {
		return b.Bytes(r.Source)
	}
	*scratch = b.appendObject((*scratch)[:0], r)
	return *scratch
}

func (b *Batch) appendObject(dst []byte, r *Row) []byte {
	dst = append(dst, '{')
	for i, v := range b.Values(r) {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(value.AppendQuoted(dst, []byte(r.Table.Columns[v.Column].Name)), ':')
		if v.Kind == String {
			dst = value.AppendQuoted(dst, b.Bytes(v.Text))
		} else {
			dst = append(dst, b.Bytes(v.Text)...)
		}
	}
	return append(dst, '}')
}

// Begin opens a row of the table that a sender's name stands for. All rows of a table have the same layout.
func (b *Batch) Begin(name []byte, l *Layout) {
	b.row = Row{first: int32(len(b.values))}
	if len(name) == 0 || len(name) > MaxName {
		b.Reject("the name of a measurement or index must have 1 to %d bytes", MaxName)
		return
	}
	if b.last == nil || b.last.whole != string(name) {
		b.last, b.previous = b.table(name, l), 0
	}
	if b.row.Table = b.last; b.last != nil {
		b.known = len(b.last.Columns)
	}
}

// table rejects the open row if it returns nil.
func (b *Batch) table(name []byte, l *Layout) *Table {
	if t := b.byName[string(name)]; t != nil {
		return t
	}
	if len(b.Tables) == MaxTables {
		b.Reject("a request may write to at most %d tables", MaxTables)
		return nil
	}
	t := b.spare
	if b.spare = nil; t == nil {
		t = &Table{}
	}
	t.reset(name, l)
	b.byName[t.whole], b.Tables = t, append(b.Tables, t)
	b.other += usualColumns*columnBytes + len(name)
	return t
}

// Reject makes the open row bad. Its first reason counts.
func (b *Batch) Reject(format string, args ...any) {
	if b.row.Reason == "" {
		b.row.Reason = strings.ToValidUTF8(fmt.Sprintf(format, args...), "?")
	}
}

// Open is the open row.
func (b *Batch) Open() *Row { return &b.row }

// Put gives the open row a value. The first value of a new column decides its type.
func (b *Batch) Put(name []byte, k Kind, text Text) { b.PutAs(ByName, name, k, text) }

// PutAs is Put for a name of any role. Of two values for a Field the last counts, as in InfluxDB.
func (b *Batch) PutAs(role Role, name []byte, k Kind, text Text) {
	if b.row.Reason != "" {
		return
	}
	t := b.row.Table
	at := int(t.uses[b.previous].next)
	if at >= len(t.Columns) || t.Columns[at].Name != string(name) || t.Columns[at].Role != role {
		if at = b.column(role, name, k); at < 0 {
			return
		}
		t.uses[b.previous].next = int32(at)
	}
	number := int32(len(b.Rows) + 1)
	if t.uses[at].row == number {
		b.putAgain(Value{text, uint16(at), k})
		return
	}
	t.uses[at].row, b.previous = number, at
	t.Bytes += int64(len(b.Bytes(text))) + 1
	b.values = append(b.values, Value{text, uint16(at), k})
}

func (b *Batch) putAgain(v Value) {
	values := b.values[b.row.first:]
	old := &values[slices.IndexFunc(values, func(old Value) bool { return old.Column == v.Column })]
	if c := &b.row.Table.Columns[v.Column]; c.Role != Field || old.Kind != v.Kind {
		b.Reject("column_name[%.256s], the row has two values for it", c.Name)
	}
	*old = v
}

// column finds or adds a column of the open row's table. It rejects the row if it returns -1.
func (b *Batch) column(role Role, sent []byte, k Kind) int {
	t := b.row.Table
	if f := t.former(); len(f) > 0 && f[0].Name == string(sent) && f[0].Role == role && f[0].kind == k {
		t.restore()
		b.other += columnBytes + 2*len(sent)
		return len(t.Columns) - 1
	}
	if at, ok := t.byName[columnKey{string(sent), role}]; ok && at < len(t.Columns) {
		return at
	}
	c := Column{string(sent), kinds[k].column, role, k}
	if role == ByName {
		if at, ok := t.byName[c.key()]; ok && at < len(t.Columns) {
			return at
		}
	}
	switch {
	case len(sent) > MaxName:
		b.Reject("the name of a tag or field may have at most %d bytes", MaxName)
	case role == ByName && ddl.CheckNewColumnName(c.Name) != nil:
		b.Reject("%.80q cannot name a column: it is reserved, has more than 256 bytes, or has a back quote or a character that cannot be printed", c.Name)
	case len(t.Columns) == MaxColumns:
		b.Reject("a request may write to at most %d columns of a table", MaxColumns)
	default:
		t.add(c)
		b.other += columnBytes + 2*len(sent)
		return len(t.Columns) - 1
	}
	return -1
}

// PutTime gives the open row its time, in microseconds since 1970.
func (b *Batch) PutTime(micros int64) {
	if micros < math.MinInt64/1000-1 || micros > math.MaxInt64/1000 {
		b.Reject("the time is outside the years 1677 to 2262")
	}
	if b.row.Reason != "" {
		return
	}
	if micros != b.micros || b.time == (Text{}) {
		b.micros, b.time = micros, b.Make(func(dst []byte) []byte { return AppendTime(dst, micros) })
	}
	b.row.Micros = micros
	b.Put([]byte(b.row.Table.Layout.Time), String, b.time)
}

// PutNanos is PutTime for nanoseconds.
func (b *Batch) PutNanos(nanos int64) {
	rest := (nanos%1000 + 1000) % 1000
	b.row.Nanos = uint16(rest)
	b.PutTime(time.Unix(0, nanos).UnixMicro())
}

// AppendTime spells microseconds since 1970 so that a load converts them to its time zone.
func AppendTime(dst []byte, micros int64) []byte {
	return append(value.AppendDateTime(dst, micros, value.MaxDateTimeScale), 'Z')
}

// End closes the open row.
func (b *Batch) End(source Text) error {
	r, t := &b.row, b.row.Table
	if t != nil {
		t.Rows = append(t.Rows, int32(len(b.Rows)))
	} else {
		b.Nameless = append(b.Nameless, int32(len(b.Rows)))
	}
	switch {
	case r.Reason == "":
		t.Good++
		t.actions |= 1 << r.Action
	case t != nil:
		if source == (Text{}) {
			r.end = int32(len(b.values))
			source = b.Make(func(dst []byte) []byte { return b.appendObject(dst, r) })
		}
		t.truncate(b.known)
		b.values, b.previous = b.values[:r.first], 0
	}
	r.Source, r.end = source, int32(len(b.values))
	b.Rows, b.other = append(b.Rows, *r), b.other+len(r.Reason)
	if len(b.Rows) == sampleRows && source.Start > 0 {
		b.expect(len(b.Body()) / int(source.End))
	}
	return b.Reserve(0)
}

// sampleRows is how many rows must have been read to foresee the rest.
const sampleRows = 64

// expect makes room for some times as many rows as there are, within twice the size of the body.
// Growing step by step would take a third of the time of decoding.
func (b *Batch) expect(times int) {
	times = min(times, 2*len(b.Body())/(len(b.Rows)*rowBytes+len(b.values)*valueBytes))
	b.Rows, b.values = slices.Grow(b.Rows, times*len(b.Rows)), slices.Grow(b.values, times*len(b.values))
	b.texts.Extra = slices.Grow(b.texts.Extra, min(times*len(b.texts.Extra), len(b.Body()), 1<<20))
}

// Reserve asks for the memory that the batch has taken, and for some that its decoder needs.
func (b *Batch) Reserve(more int) error {
	b.other += more
	size := b.other + cap(b.texts.Extra) + len(b.Rows)*rowBytes + len(b.values)*valueBytes
	if size <= b.reserved {
		return nil
	}
	b.reserved = size + size/16
	return b.reserve(b.reserved)
}

// Bad counts the bad rows, and returns the first, if there is one.
func (b *Batch) Bad() (n int, first *Row) {
	for i := len(b.Rows) - 1; i >= 0; i-- {
		if b.Rows[i].Reason != "" {
			n, first = n+1, &b.Rows[i]
		}
	}
	return n, first
}

// Err is the error of the first table whose load failed.
func (b *Batch) Err() error {
	for _, t := range b.Tables {
		if t.Err != nil {
			return t.Err
		}
	}
	return nil
}
