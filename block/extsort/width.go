package extsort

import "dorisgo/block"

// Fitting is how many of n rows, from the first on, fit into most bytes. One always does.
func Fitting(n, most int, width func(row int) int) int {
	for i := range n {
		most -= width(i)
		if most < 0 {
			return max(i, 1)
		}
	}
	return n
}

// RowWidths returns a function for the size of a row of b.
func RowWidths(b *block.Block) func(row int) int {
	fixed, texts := 0, []*block.Column(nil)
	for i := range b.NumCols() {
		if c := b.Col(i); c.Type().IsVar() {
			fixed, texts = fixed+4, append(texts, c)
		} else {
			fixed += c.Type().Width()
		}
	}
	return func(row int) int {
		n := fixed
		for _, c := range texts {
			n += len(c.Raw(row))
		}
		return n
	}
}
