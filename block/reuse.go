package block

import "dorisgo/value"

// Reuse makes b an empty block of some types, which keeps the memory of its vectors.
func (b *Block) Reuse(types []value.Type) {
	if len(types) != len(b.cols) {
		*b = *New(types)
		return
	}
	b.rows = 0
	for i, t := range types {
		c := &b.cols[i]
		*c = Column{valid: c.valid[:0], offsets: c.offsets[:0], data: c.data[:0]}
		c.init(t)
	}
}
