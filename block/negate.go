package block

import "dorisgo/value"

// Negate changes the sign of a numeric column's values from row from on. The lowest integer
// stays as it is, which cancels it in a sum that wraps around.
func (c *Column) Negate(from int) {
	for i := from; i < c.rows; i++ {
		p := c.Raw(i)
		switch {
		case c.IsNull(i):
		case c.typ.Kind == value.Float || c.typ.Kind == value.Double:
			p[len(p)-1] ^= 0x80
		default:
			carry := 1
			for j := range p {
				carry += int(^p[j])
				p[j], carry = byte(carry), carry>>8
			}
		}
	}
}
