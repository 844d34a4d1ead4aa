package insert

import (
	"bytes"
	"encoding/binary"
	"strconv"
	"strings"

	"dorisgo/block"
	"dorisgo/sql/function"
	"dorisgo/value"
)

// numeral appends the text of a number of a kind. As in MySQL, it chooses a member of an ENUM by its
// place, from 1, and members of a SET by its bits.
func (d *Decoder) numeral(c *block.Column, text []byte, from value.Kind) error {
	if c.Kind() != value.VarChar {
		return d.unquoted(c, value.RoundFor(text, from, c.Kind()))
	}
	declared := d.target.table.Columns[d.at].Declared
	isEnum := strings.HasPrefix(declared, "enum(")
	if !isEnum && !strings.HasPrefix(declared, "set(") {
		return d.text(c, text)
	}
	n, err := value.ParseInteger(text, value.BigInt)
	members := d.target.membersOf(d.at)
	switch {
	case err != nil:
	case isEnum && n >= 1 && n <= int64(len(members)):
		return d.text(c, members[n-1])
	case !isEnum && n >= 0 && n>>len(members) == 0:
		var chosen [][]byte
		for i, m := range members {
			if n>>i&1 != 0 {
				chosen = append(chosen, m)
			}
		}
		return d.text(c, bytes.Join(chosen, []byte(",")))
	}
	return value.NewConvError(value.OutOfRange, c.Type(), text)
}

// membersOf are the strings in the declared type of a column.
func (g *Target) membersOf(col int) [][]byte {
	if g.members == nil {
		g.members = map[int][][]byte{}
	}
	if g.members[col] == nil {
		g.members[col] = function.Members(g.table.Columns[col].Declared)
	}
	return g.members[col]
}

// ownRules are those of the target's columns for which value.HasOwnRule.
func (d *Decoder) ownRules() []int {
	if t := d.target.table; d.ruledOf != t {
		d.ruledOf, d.ruled = t, nil
		for i := range t.Columns {
			if value.HasOwnRule(t.Columns[i].Type, t.Columns[i].Declared) {
				d.ruled = append(d.ruled, i)
			}
		}
	}
	return d.ruled
}

// completeYear makes 1999 of the 99 that was just appended to a YEAR.
func completeYear(c *block.Column) {
	row := c.Len() - 1
	if year, ok := value.FullYear(strconv.FormatInt(c.Int64(row), 10), false); ok && !c.IsNull(row) {
		binary.LittleEndian.PutUint16(c.Raw(row), uint16(year))
	}
}
