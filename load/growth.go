package load

import (
	"fmt"

	"dorisgo/value"
)

// A row may take far more memory than its source text: columns get defaults, one field fills many
// columns, and a STRUCT spells out the fields that its text omits. A mapping knows the worst case.

// growthStep is how many bytes rows may take in the worst case, both for being rows and for their
// text, before their real size is looked at.
const growthStep = 1 << 20

// growth is the most bytes of converted values for each row, and for each byte of source text.
type growth struct {
	perRow, perByte int
	// derived is what expressions that keep a text's size make of each byte of their input.
	derived int
}

// measureGrowth is called once the mapping is complete.
func (m *Mapping) measureGrowth() {
	const offsetAndNull = 5
	g := growth{perRow: 1, perByte: 1}
	for col := range m.table.Columns {
		g.perRow += m.types[col].Width() + offsetAndNull
		if m.hasDefault(col) {
			g.perRow += len(m.templates.Col(col).Raw(0))
		}
	}
	for _, f := range m.fills {
		if f.from != nil && f.from != m.templates.Col(f.col) && !f.from.IsNull(0) { // a constant of the load
			g.perRow += len(f.from.Raw(0))
		}
	}
	for _, t := range m.targets {
		g.perByte += growthOf(m.types[t.col])
	}
	for _, s := range m.steps {
		g.perByte += len(s.prog.Sources)
		for _, d := range s.derived {
			g.derived += growthOf(m.types[d.col])
		}
	}
	m.growth = g
}

// growthOf is the most bytes that each byte of a text adds to a column.
func growthOf(t value.Type) int {
	const widestNumber = 24 // "1," as a DECIMAL(38,37)
	switch {
	case t.IsNested():
		return widestNumber + len(t.String()) // which has the names of all fields
	case t.IsSet():
		return widestNumber
	case t.IsVar():
		return 1
	}
	return 0
}

// step is how many of some rows, and of their source bytes, may pass before their size is looked at.
func (g *growth) step(rows int) (mostRows, mostBytes int) {
	return min(rows, growthStep/g.perRow+1), min(checkBytes, growthStep/g.perByte+1)
}

// MaxRow is the option of that name, or the largest int.
func (m *Mapping) MaxRow() int { return m.maxRow }

// TooLarge is the reason to filter a row that outgrows MaxRow.
func (m *Mapping) TooLarge() string {
	return fmt.Sprintf("the row's values have more than %d bytes once they are decoded: shorten them, or raise max_row_bytes and mem_limit of the backends", m.maxRow)
}
