package load

import (
	"dorisgo/block"
	"dorisgo/sql/syntax"
	"dorisgo/value/sets"
)

// bindMaker binds an expression such as to_bitmap(field), which is several times faster without the engine.
// It reports false for any other expression.
func (m *Mapping) bindMaker(col int, e syntax.Expr) bool {
	call, ok := e.(*syntax.Call)
	if !ok || len(call.Args) != 1 || call.Over != nil {
		return false
	}
	maker := sets.Makers[call.Name]
	arg, ok := call.Args[0].(*syntax.Column)
	if !ok || maker == nil || maker.Kind != m.types[col].Kind || arg.Table != "" || m.FieldOf(arg.Name) < 0 {
		return false
	}
	m.targets = append(m.targets, target{field: m.FieldOf(arg.Name), col: col, maker: maker})
	return true
}

// appendSet appends the set of a field. As in Doris, that is empty if the field is nil or stands for no member.
func (r *Rows) appendSet(c *block.Column, t target, field []byte) {
	if field == nil || IsMissing(field) {
		c.AppendBytes([]byte(sets.Empty))
		return
	}
	var buf [16]byte
	set, ok := t.maker.Append(buf[:0], field)
	if !ok && !saysNull(field) {
		r.note(c.Len(), t.col, hiddenByExpression, field)
	}
	c.AppendBytes(set)
}
