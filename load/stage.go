package load

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// stageBytes is how many bytes of source rows, their texts and their converted
// columns together, wait before they are evaluated, however few rows they are.
const stageBytes = 1 << 20

// derivedBytes is the same for what their expressions are expected to give at most.
const derivedBytes = 16 << 20

// stage collects the rows of a load with expressions until they are evaluated
// together. All its parts have one entry for each row, also for rows that will
// be filtered: their values are NULL.
type stage struct {
	// in are the source fields that expressions use, cols the table's columns;
	// those that are derived are empty until Flush.
	in, cols *block.Block
	rows     []stagedRow
	lines    []byte
	// maxLine is how many bytes of each are there.
	maxLine int
	// out are the rows that are chosen, while Flush runs.
	out []int32
	err error
}

type stagedRow struct {
	// end is where the row's text ends in lines.
	end int
	// line is the number of its line in the body.
	line int64
	// reason is set for a row that is to be filtered.
	reason string
	// damaged rows have no source fields that a filter could look at.
	damaged bool
	// deletes marks a row of Delete. It passes a condition whose fields it does not have.
	deletes, passesFilter, passesWhere bool
	lacking                            partSet
}

func newStage(m *Mapping) *stage {
	return &stage{in: block.New(textTypes(len(m.steps[0].prog.Sources))), cols: block.New(m.types), maxLine: maxErrorLine}
}

func textTypes(n int) []value.Type { return slices.Repeat([]value.Type{{Kind: value.String}}, n) }

// stageRow takes one row.
func (r *Rows) stageRow(fields [][]byte, lacking partSet, line []byte) {
	s := r.stage
	at := s.cols.Rows()
	reason := r.convert(s.cols, fields)
	if reason != "" {
		s.cols.Truncate(at)
		r.appendNulls(s.cols)
	}
	s.cols.EndRow()
	damaged, size := false, -len(line) // only copies beyond the source text count
	for i, f := range r.m.steps[0].prog.Sources {
		c, text := s.in.Col(i), fields[f]
		switch size += len(text); {
		case text == nil || IsMissing(text):
			c.AppendNull()
		case size > r.m.maxRow:
			c.AppendNull()
			damaged, reason = true, r.m.TooLarge()
		case !utf8.Valid(text):
			c.AppendNull()
			if damaged = true; reason == "" {
				reason = fmt.Sprintf("column_name[%s], the value is not valid UTF-8", r.m.FieldName(f))
			}
		default:
			c.AppendBytes(r.m.input(i, text))
		}
	}
	s.in.EndRow()
	row := stagedRow{reason: reason, damaged: damaged, lacking: lacking, deletes: r.deleting}
	if r.deleting {
		unknown := func(f int) bool { return fields[f] == nil || IsMissing(fields[f]) }
		row.passesFilter, row.passesWhere = slices.ContainsFunc(r.m.filterFields, unknown), slices.ContainsFunc(r.m.whereFields, unknown)
	}
	r.staged(row, line)
}

// input is a field's text as source i of the first program gets it.
func (m *Mapping) input(i int, text []byte) []byte {
	if s := m.steps[0]; s.twins != nil && s.twins[i] {
		return m.twinOf(s.prog.Sources[i], text)
	}
	return text
}

// stageBad takes a row that could not be cut into fields.
func (r *Rows) stageBad(reason string, line []byte) {
	s := r.stage
	r.appendNulls(s.cols)
	s.cols.EndRow()
	for i := range s.in.NumCols() {
		s.in.Col(i).AppendNull()
	}
	s.in.EndRow()
	r.staged(stagedRow{reason: reason, damaged: true}, line)
}

// appendNulls appends a row of NULLs but for the derived columns.
func (r *Rows) appendNulls(b *block.Block) {
	for _, t := range r.m.targets {
		b.Col(t.col).AppendNull()
	}
	for _, f := range r.m.fills {
		b.Col(f.col).AppendNull()
	}
	if r.m.kept != nil {
		b.Col(len(r.m.kept)).AppendNull()
	}
}

func (r *Rows) staged(row stagedRow, line []byte) {
	row.line = r.lineOf(line)
	r.stage.note(row, line)
	r.flushFull()
}

// note adds a row whose values are there.
func (s *stage) note(row stagedRow, line []byte) {
	s.lines = append(s.lines, value.TruncateUTF8(line, s.maxLine)...)
	row.end = len(s.lines)
	s.rows = append(s.rows, row)
}

func (r *Rows) flushFull() {
	s := r.stage
	if len(s.rows) >= MaxBatch || s.in.Bytes()+s.cols.Bytes()+len(s.lines) >= stageBytes || s.in.Bytes()*r.m.growth.derived >= derivedBytes {
		// Its error is told by Stopped, which decoders ask after every row.
		_ = r.Flush()
	}
}

// Flush evaluates the rows that wait for their expressions and appends those
// that are chosen to the block. It is called when a decoder has returned, before
// the block or the counts are looked at. After an error the load has failed.
func (r *Rows) Flush() error {
	s := r.stage
	if s == nil {
		return nil
	}
	if s.err != nil || len(s.rows) == 0 {
		return s.err
	}
	if s.err = r.evaluate(); s.err != nil {
		return s.err
	}
	r.emitStaged()
	s.in.Reset()
	s.cols.Reset()
	s.rows, s.lines, s.out = s.rows[:0], s.lines[:0], s.out[:0]
	return nil
}

// askForNull is the advice for a row whose expression has turned a value into NULL.
const askForNull = "where NULL is meant, use TRY_CAST or nullif, or test the conversion with IS NULL"

// unselected is the reason of a row that was not chosen.
const unselected = "\x00unselected"

// evaluate runs the steps and marks the rows that are not to be loaded.
func (r *Rows) evaluate() error {
	for n, step := range r.m.steps {
		in := r.programInput(n, step)
		out, err := r.o.Evaluate(step.prog, in)
		if err != nil {
			return err
		}
		found, err := r.probe(step, in, out)
		if err != nil {
			return err
		}
		choose := func(i, output int) {
			row, f := &r.stage.rows[i], found[result{i, output}]
			if !isTrue(out.Col(output), i) {
				row.reason = unselected
			}
			switch {
			case f.text == nil, f.how == Fraction:
			case f.how == Unreadable && r.m.lossless:
				row.reason = fmt.Sprintf("the condition that chooses rows cannot convert '%s', or divides by zero: %s", value.TruncateUTF8(f.text, maxFlawText), askForNull)
			default:
				r.note(i, inCondition, f.how.flaw(), f.text)
			}
		}
		for i := range r.stage.rows {
			row := &r.stage.rows[i]
			if step.filter >= 0 && !row.damaged && !row.passesFilter {
				choose(i, step.filter)
			}
			for _, d := range step.derived {
				f := found[result{i, d.output}]
				r.appendDerived(row, d, out.Col(d.output), i, f, r.hasNoSet(step.prog, d, out, i, f.text != nil && f.how == Unreadable))
			}
			if row.reason == "" && step.where >= 0 && !row.passesWhere {
				choose(i, step.where)
			}
		}
	}
	return nil
}

func isTrue(c *block.Column, i int) bool { return !c.IsNull(i) && c.Int64(i) != 0 }

// programInput puts a program's inputs side by side.
func (r *Rows) programInput(n int, step *step) *block.Block {
	s, prog := r.stage, step.prog
	if n == 0 && len(prog.Columns) == 0 {
		return s.in
	}
	types := textTypes(len(prog.Sources))
	for _, c := range prog.Columns {
		types = append(types, r.m.types[c])
	}
	b := block.New(types)
	for i := range prog.Sources {
		b.Col(i).AppendColumn(s.in.Col(i))
	}
	for i, c := range prog.Columns {
		b.Col(len(prog.Sources) + i).AppendColumn(s.cols.Col(c))
	}
	b.EndRows(len(s.rows))
	return b
}

// appendDerived converts a result to its column. Strict mode does not
// apply: a computed value is not malformed input. noSet is that of hasNoSet.
func (r *Rows) appendDerived(row *stagedRow, d derivedColumn, from *block.Column, i int, found misreading, noSet bool) {
	c := r.stage.cols.Col(d.col)
	if row.deletes && r.appendToDelete(c, d.col, !from.IsNull(i)) {
		return
	}
	switch {
	case row.reason != "" || found.text == nil:
	case noSet && found.how == Unreadable && !row.deletes:
		row.reason = r.loseMember(i, d.col, found.text)
	default:
		row.reason = r.misread(i, d.col, found, from.IsNull(i))
	}
	switch {
	case row.reason != "", noSet && r.m.skipsNull(d.col):
	case r.omitsDerived(i, d.col, from.IsNull(i) || noSet):
		c.AppendFrom(r.m.templates.Col(d.col), 0)
		return
	case d.condition:
		appendSign(c, isTrue(from, i))
		return
	case !from.IsNull(i) && from.Type() == c.Type() && c.Type().Kind != value.String && !value.HasOwnRule(c.Type(), r.m.table.Columns[d.col].Declared):
		c.AppendFrom(from, i)
		return
	case !from.IsNull(i):
		if row.reason = r.appendText(c, d.col, value.AppendText(nil, from.Type(), from.Raw(i)), false); row.reason == "" {
			return
		}
	case !r.m.table.Columns[d.col].TakesNull():
		row.reason = r.nullReason(d.col)
	}
	c.AppendNull()
}

// misread decides about a value that a column's expression has misread. null says that the
// result is NULL.
func (r *Rows) misread(row, col int, found misreading, null bool) (reason string) {
	switch c := &r.m.table.Columns[col]; {
	case found.how == Unreadable && c.Name == meta.DeleteSignColumn:
		return fmt.Sprintf("cannot tell whether the row is a delete: the condition cannot read the value '%s'; compare a text with a text in quotes",
			value.TruncateUTF8(found.text, maxFlawText))
	case found.how == Fraction:
		if !r.opts.Lossy {
			return r.cannotConvert(col, string(value.TruncateUTF8(found.text, maxFlawText)), "its expression casts a text with a fraction to an integer; apply round() or truncate() first")
		}
	case found.how == Unreadable && !null && r.m.lossless:
		return r.cannotConvert(col, string(value.TruncateUTF8(found.text, maxFlawText)), "a part of its expression gave NULL or went out of range; "+askForNull)
	case !null:
		r.note(row, col, found.how.flaw(), found.text)
	case found.how == Unreadable && c.TakesNull():
		return r.lose(row, col, failedExpression, found.text, "its expression gave NULL")
	}
	return ""
}

// matters reports whether a flaw is in a row that is loaded, or in a column for whose
// sake the row may have been left out.
func (r *Rows) matters(f flaw) bool {
	reason := r.stage.rows[f.row].reason
	return reason == "" || reason == unselected && (f.col == inCondition || slices.Contains(r.m.steps[len(r.m.steps)-1].prog.Columns, f.col))
}

// emitStaged counts the rows and appends those without a reason to the block.
func (r *Rows) emitStaged() {
	s := r.stage
	start, before := 0, r.counts.Total
	for i := range s.rows {
		row := &s.rows[i]
		line := s.lines[start:row.end]
		start = row.end
		if row.reason == "" {
			row.reason = r.checkKey(s.cols, i, row.lacking)
		}
		if row.reason == "" {
			row.reason = r.checkPartition(s.cols, i)
		}
		switch row.reason {
		case "":
			r.counts.Total++
			r.counts.Loaded++
			s.out = append(s.out, int32(i))
		case unselected:
			r.Skip()
		default:
			r.reject(row.reason, line, row.line)
		}
	}
	r.flaws = slices.DeleteFunc(r.flaws, func(f flaw) bool { return !r.matters(f) })
	r.count(func(row int) place { return place{s.rows[row].line, before + int64(row) + 1} })
	switch {
	case len(s.out) == len(s.rows):
		r.b.AppendBlock(s.cols)
	case len(s.out) > 0:
		r.b.AppendBlock(s.cols.Gather(s.out))
	}
}
