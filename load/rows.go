package load

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/sql/badrows"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// Missing is the value of a source field that a row does not have, unlike one
// that is NULL. It is told by identity, so no text of a body can be taken for
// it.
var Missing = []byte{0}

// stopAfter is how many rows after the first filtered one are still looked at
// when no row may be filtered: enough for the error log to show whether all
// rows are bad.
const stopAfter = 1024

// maxErrorLine is how much of a source row an error keeps, in bytes.
const maxErrorLine = 4096

// RowOptions are how Rows treats rows that do not fit.
type RowOptions struct {
	// Sink takes the filtered rows; nil drops them.
	Sink ErrorSink
	// Keep takes them as well, unless it is nil.
	Keep *badrows.List
	// Evaluate computes a program's results; it is needed if the mapping has
	// expressions. It carries the load's context.
	Evaluate func(p *Program, in *block.Block) (*block.Block, error)
	// Canceled, unless it is nil, is the Err of the load's context.
	Canceled func() error
	// StopEarly ends the load by ErrStopped soon after the first filtered row:
	// for a max_filter_ratio of 0.
	StopEarly bool
	// Partitions filters the rows that have none.
	Partitions partition.Filter
	// Check, unless it is nil, gives the reason to filter a row that Append has converted and would
	// keep, or "". It is not called if the mapping has expressions.
	Check func(b *block.Block, row int) (reason string)
	// Redact, unless it is nil, rewrites the reason why Append cannot convert a value. Like Check, it needs a mapping without expressions.
	Redact func(reason string) string
	// Omit, unless it is nil, says whether Append treats a value that its column refuses as missing. Like Check, it needs a mapping without expressions.
	Omit func(col int) bool
	// Line, unless it is nil, makes the text of a row that is filtered while it is appended without one.
	Line func() []byte
	// Setting replaces Rows.Setting for clients that do not send headers.
	Setting func(header, value string) string
	// Locate, unless it is nil, finds the message that has a line. It is asked before the next Flush returns.
	Locate func(line int64) (source string, offset int64)
}

// Rows converts source rows into a block and counts them. It is used by one
// goroutine.
type Rows struct {
	m        *Mapping
	b        *block.Block
	opts     block.ConvertOptions
	o        RowOptions
	counts   Counts
	firstBad int64
	firstMsg string
	// err fails the load. It is from FailOn, or the mapping's onOmission once a row has lacked a field.
	err error
	// stage has the rows that wait for their expressions, nil without any.
	stage *stage
	// unplaced counts the rows that were filtered for lack of a partition, and tooOld those that were for their age.
	unplaced, tooOld int64
	// deleting is set during Delete.
	deleting bool
	// unseen are the fields of conditions that no row has had, if any was surveyed.
	unseen   []int
	surveyed bool
	// omitted is the memory of appendOmitted.
	omitted []byte
	// kinds, one for each field, and floats are set by NoteKinds.
	kinds  []value.Kind
	floats []floatField
	typed  typedRow

	// in is the body of a format with lines, and firstLine the number of its first.
	in        *Input
	firstLine int64
	warnings  []string
	// unread are the keys that are no fields, and firstUnread names the place of the first.
	unread      []string
	firstUnread string
	// flaws are those of the rows that are not counted yet.
	flaws   []flaw
	tallies map[flawKey]*tally
}

// NewRows makes the row writer of one load.
func NewRows(m *Mapping, o RowOptions) *Rows {
	r := &Rows{m: m, opts: m.opts, o: o, unseen: slices.Clone(m.conditionFields)}
	if m.steps != nil {
		r.stage = newStage(m)
		if o.Keep != nil {
			r.stage.maxLine = badrows.MaxLine + utf8.UTFMax // so that the list sees what it cuts
		}
	}
	return r
}

// StopEarly changes the option of that name.
func (r *Rows) StopEarly(on bool) { r.o.StopEarly = on }

// Start lets rows go to b, whose types are the mapping's.
func (r *Rows) Start(b *block.Block) { r.b = b }

// Block is where rows go.
func (r *Rows) Block() *block.Block { return r.b }

// Counts are the rows so far, without those that wait for Flush.
func (r *Rows) Counts() Counts { return r.counts }

// FirstError is the first filtered row in the words of FirstErrorMsg, empty if
// there is none.
func (r *Rows) FirstError() string { return r.firstMsg }

// Mapping is the load's mapping.
func (r *Rows) Mapping() *Mapping { return r.m }

// Stopped is ErrStopped once enough rows were seen after one that may not be
// filtered, or why the load cannot go on.
func (r *Rows) Stopped() error {
	if r.err != nil {
		return r.err
	}
	if r.stage != nil && r.stage.err != nil {
		return r.stage.err
	}
	if r.o.StopEarly && r.firstBad > 0 && r.counts.Total-r.firstBad >= stopAfter {
		return ErrStopped
	}
	return nil
}

// Canceled is for a decoder that may work for long without reading or filling its block.
func (r *Rows) Canceled() error {
	if r.o.Canceled == nil {
		return nil
	}
	return r.o.Canceled()
}

// Append converts one row. Fields are in source order: nil is NULL, Missing is a
// field that the row does not have. The line is the row's source text for the
// error log. Nothing is kept of fields and line.
func (r *Rows) Append(fields [][]byte, line []byte) {
	if r.m.onOmission != nil && !r.deleting && r.omitsColumn(fields) {
		r.err = r.m.onOmission
		return
	}
	lacking := r.survey(func(f int) bool { return IsMissing(fields[f]) })
	if r.stage != nil {
		r.stageRow(fields, lacking, line)
		return
	}
	at := r.b.Rows()
	reason := r.convert(r.b, fields)
	if reason == "" {
		reason = r.checkKey(r.b, at, lacking)
	} else if r.o.Redact != nil {
		reason = r.o.Redact(reason)
	}
	if reason == "" {
		reason = r.checkPartition(r.b, at)
	}
	if reason == "" && r.o.Check != nil {
		reason = r.o.Check(r.b, at)
	}
	if reason != "" {
		r.b.Truncate(at)
		r.flaws = r.flaws[:0]
		if reason == unselected {
			r.Skip()
		} else {
			r.reject(reason, line, r.lineToLocate(line))
		}
		return
	}
	r.b.EndRow()
	r.counts.Total++
	r.counts.Loaded++
	if len(r.flaws) > 0 {
		r.count(func(int) place { return place{r.lineOf(line), r.counts.Total} })
	}
}

// omitsColumn reports whether a row lacks a field that a visible column is made of.
func (r *Rows) omitsColumn(fields [][]byte) bool {
	lacks := func(f int) bool { return IsMissing(fields[f]) }
	visible := len(r.m.table.Visible())
	for _, s := range r.m.steps {
		if slices.ContainsFunc(s.derived, func(d derivedColumn) bool {
			return d.col < visible && slices.ContainsFunc(s.prog.Uses[d.output], lacks)
		}) {
			return true
		}
	}
	return slices.ContainsFunc(r.m.targets, func(t target) bool { return t.col < visible && lacks(t.field) })
}

// convert appends a row's values to b, those of derived columns excepted. If the
// row is to be filtered it gives the reason, and leaves b with a part of the row.
func (r *Rows) convert(b *block.Block, fields [][]byte) (reason string) {
	for _, f := range r.m.marks {
		if !r.deleting && MarksDelete(fields[f]) {
			return r.IgnoredDelete(r.m.FieldName(f))
		}
	}
	if r.m.kept != nil {
		if reason := r.appendOmitted(b, func(f int) bool { return IsMissing(fields[f]) }); reason != "" {
			return reason
		}
	}
	if r.floats != nil {
		if reason := r.checkFloats(fields); reason != "" {
			return reason
		}
	}
	size := 0
	for _, t := range r.m.targets {
		f := fields[t.field]
		c := b.Col(t.col)
		switch hasValue := f != nil && !IsMissing(f); {
		case r.deleting && r.appendToDelete(c, t.col, hasValue):
		case t.maker != nil:
			if reason := r.appendSet(c, t, f); reason != "" && !r.deleting {
				return reason
			}
		case hasValue:
			if reason := r.appendValue(c, t, f); reason != "" && !r.appendInstead(c, t.col) {
				return reason
			}
			if t.varies {
				size += len(c.Raw(c.Len() - 1))
			}
			if size > r.m.maxRow {
				return r.m.TooLarge()
			}
		case r.appendNothing(c, t.col, f != nil):
		case f == nil && !r.deleting && r.appendInstead(c, t.col):
		case f != nil && r.m.parts != nil && r.m.table.Columns[t.col].Key:
			return r.nullReason(t.col) + ": the row lacks this key column, so " + r.keyCure(t.col)
		default:
			return r.nullReason(t.col)
		}
	}
	for _, f := range r.m.fills {
		switch {
		case r.deleting && f.col == r.m.sign:
			appendSign(b.Col(f.col), true)
		case f.from == nil:
			b.Col(f.col).AppendNull()
		default:
			b.Col(f.col).AppendFrom(f.from, 0)
		}
	}
	return ""
}

// appendValue is appendText for a field that is neither NULL nor missing.
func (r *Rows) appendValue(c *block.Column, t target, f []byte) (reason string) {
	if r.typed.isValue(t.field) {
		if c.AppendExact(&r.typed.types[t.field], f, &r.opts) {
			return ""
		}
		f = r.typed.textOf(t.field)
	}
	if r.kinds != nil {
		f = value.RoundFor(f, r.kinds[t.field], c.Kind())
	}
	return r.appendText(c, t.col, f, r.m.strict)
}

// appendInstead appends what stands for a value that its column refuses; false if the row is to be filtered.
func (r *Rows) appendInstead(c *block.Column, col int) bool {
	if r.deleting {
		return r.appendToDelete(c, col, false)
	}
	return r.o.Omit != nil && r.o.Omit(col) && r.appendNothing(c, col, true)
}

// appendNothing appends what a NULL or missing field becomes; false if the
// column does not take it.
func (r *Rows) appendNothing(c *block.Column, col int, missing bool) bool {
	switch {
	case missing && (r.m.keeps(col) || r.m.hasDefault(col)):
		c.AppendFrom(r.m.templates.Col(col), 0)
	case r.m.table.Columns[col].TakesNull():
		c.AppendNull()
	default:
		return false
	}
	return true
}

func (r *Rows) nullReason(col int) string {
	return fmt.Sprintf("column_name[%s], null value for not null column, type=%s", r.m.table.Columns[col].Name, r.m.typeName(col))
}

// Reject counts a source row that could not even be cut into fields.
func (r *Rows) Reject(reason string, line []byte) {
	if r.stage != nil {
		r.stageBad(reason, line)
		return
	}
	r.reject(reason, line, r.lineToLocate(line))
}

// RejectBody is Reject for all of a body that no decoder has begun.
func (r *Rows) RejectBody(in *Input, reason string) {
	r.in = in
	r.Reject(reason, in.Bytes())
}

// lineToLocate spares the search for a line whose number nobody needs.
func (r *Rows) lineToLocate(text []byte) int64 {
	if r.o.Locate == nil {
		return 0
	}
	return r.lineOf(text)
}

func (r *Rows) reject(reason string, text []byte, line int64) {
	if text == nil && r.typed.types != nil {
		text = r.typed.makeLine()
	} else if text == nil && r.o.Line != nil {
		text = r.o.Line()
	}
	r.counts.Total++
	r.filter(place{line, r.counts.Total}, reason, text)
}

// filter notes a row that Total counts already.
func (r *Rows) filter(at place, reason string, line []byte) {
	r.counts.Filtered++
	source, number := "", at.row
	if r.o.Locate != nil && at.line > 0 {
		source, number = r.o.Locate(at.line)
	}
	if r.o.Keep != nil {
		r.o.Keep.AddFrom(source, number, reason, line)
	}
	if source != "" {
		reason = fmt.Sprintf("%s, at offset %d of %s", strings.TrimSuffix(reason, "."), number, source)
	}
	line = value.TruncateUTF8(line, maxErrorLine)
	if r.firstBad == 0 {
		r.firstBad = r.counts.Total
		r.firstMsg = fmt.Sprintf("%s. Src line: %s", reason, line)
	}
	if r.o.Sink != nil {
		r.o.Sink.RowError(reason, line)
	}
}

// IsMissing reports whether a field is Missing.
func IsMissing(f []byte) bool { return len(f) == 1 && &f[0] == &Missing[0] }
