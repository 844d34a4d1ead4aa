package duck

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

var operators = map[block.Op]string{
	block.In: "IN", block.NotIn: "NOT IN", block.Less: "<", block.LessEqual: "<=", block.Greater: ">", block.GreaterEqual: ">=",
	block.IsNull: "IS NULL", block.NotNull: "IS NOT NULL",
}

// scanWithout is the SELECT over a file without the rows that match one of f.Without.
func scanWithout(cols []value.Column, f File) string {
	read := slices.Clone(cols)
	var names, kept []string
	for _, c := range cols {
		names = append(names, quoteIdent(c.Name))
	}
	for _, p := range f.Without {
		var terms []string
		var before string
		for n, t := range p {
			i := withID(read, t.Column.UniqueID)
			if i < 0 {
				i, read = len(read), append(read, t.Column)
				read[i].Name = fmt.Sprintf("__DORIS_TESTED_%d__", i)
			}
			if t.Op == block.Paired {
				terms = append(terms, pairsSQL(before, read[i].Name, p[n-1], t))
			} else {
				terms = append(terms, termSQL(read[i].Name, t))
			}
			before = read[i].Name
		}
		kept = append(kept, "("+strings.Join(terms, " AND ")+") IS NOT TRUE")
	}
	return fmt.Sprintf("SELECT %s FROM (%s) WHERE %s", strings.Join(names, ", "), scanFiles(read, []File{f}, false), strings.Join(kept, " AND "))
}

func termSQL(column string, t block.Term) string {
	test := quoteIdent(column) + " " + operators[t.Op]
	if t.Values.Rows() == 0 {
		return test
	}
	return test + " (" + strings.Join(valuesSQL(t), ", ") + ")"
}

func pairsSQL(first, second string, in, paired block.Term) string {
	pairs := valuesSQL(in)
	for i, v := range valuesSQL(paired) {
		pairs[i] = "row(" + pairs[i] + ", " + v + ")"
	}
	return fmt.Sprintf("row(%s, %s) IN (%s)", quoteIdent(first), quoteIdent(second), strings.Join(pairs, ", "))
}

func valuesSQL(t block.Term) []string {
	typ, values := t.Values.Col(0).Type(), make([]string, t.Values.Rows())
	for i := range values {
		text := engineText(typ, string(value.AppendText(nil, typ, t.Values.Col(0).Raw(i))))
		values[i] = fmt.Sprintf("CAST(%s AS %s)", textSQL(text), typ.EngineName())
	}
	return values
}

// textSQL is an expression for any text. A NUL would end the statement.
func textSQL(text string) string {
	if strings.Contains(text, "\x00") {
		return fmt.Sprintf("decode(unhex('%x'))", text)
	}
	return quoteString(text)
}
