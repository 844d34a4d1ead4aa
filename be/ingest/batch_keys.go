package ingest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
)

// nanosColumn is the key column that keeps apart the points of one microsecond, in a table that has it.
const nanosColumn = "time__ns"

// mergeKeys are the columns by which a table's rows replace or join each other, nil if they never do.
func mergeKeys(t *meta.Table) []int {
	if t.Keys == meta.DuplicateKeys {
		return nil
	}
	return t.KeyColumns()
}

// tagOutsideKey gives the reason to filter a point that the key cannot tell from those of other series, or "".
func (p *tablePart) tagOutsideKey(values []record.Value) (reason string) {
	if p.keys == nil {
		return ""
	}
	i := slices.IndexFunc(values, func(v record.Value) bool {
		return p.table.Columns[v.Column].Role == record.Tag && !slices.Contains(p.keys, p.Places[v.Column])
	})
	if i < 0 || p.getsNewID(values) {
		return ""
	}
	column := int(values[i].Column)
	name := p.columnName(column)
	cure := fmt.Sprintf("run ALTER TABLE `%s` ADD COLUMN `%s` VARCHAR(255) KEY DEFAULT ''", p.stored.Name, name)
	if p.Places[column] >= 0 {
		cure = "rename or drop the column, and " + cure
	}
	return fmt.Sprintf("column_name[%s], the tag is not in the table's key, so one series would overwrite another: send it as a field, or %s", name, cure)
}

// rejectDeletes makes bad rows of the deletes, unless the table's key lets them find their rows.
func (p *tablePart) rejectDeletes() {
	reason := p.documents.RefusesDeletes()
	for _, i := range p.rows {
		if row := &p.batch.Rows[i]; row.Deletes && row.Reason == "" && reason != "" {
			row.Reason = reason
			p.table.Good--
		}
	}
}

// getsNewID reports whether AUTO_INCREMENT gives a row a key of its own.
func (p *tablePart) getsNewID(values []record.Value) bool {
	auto := p.stored.AutoColumn()
	return slices.Contains(p.keys, auto) && !slices.ContainsFunc(values, func(v record.Value) bool { return p.Places[v.Column] == auto })
}

// completeKey gives the reason to filter a row whose fields lack a part of its key, or "".
func (d *partDecoder) completeKey(row *record.Row) (reason string) {
	for _, at := range d.keys {
		c, field := &d.columns[at], d.fields[at]
		switch missing := len(field) == 1 && &field[0] == &load.Missing[0]; {
		case field != nil && !missing:
		case c.AutoIncrement:
			return ""
		case strings.EqualFold(c.Name, nanosColumn):
			d.fields[at] = strconv.AppendInt(d.nanos[:0], int64(row.Nanos), 10)
		case reason == "" && (!missing || c.Default == nil || c.Default.Kind == meta.DefaultNull):
			reason = fmt.Sprintf("column_name[%s], the row has no value for this key column, so it could overwrite a different row: send one, or give the column a DEFAULT", c.Name)
		}
	}
	return reason
}
