package insert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// maxRoundings bounds the warnings of one statement.
const maxRoundings = 20

// rounding is the place of a warning in Result.Rounded.
type rounding struct{ col, row int }

// options are those for the current column. Only its first rounded value is looked for.
func (d *Decoder) options() block.ConvertOptions {
	o := d.target.opts
	o.NoRounding = len(d.res.roundings) > 0 && d.hasRounded()
	return o
}

func (d *Decoder) hasRounded() bool {
	return len(d.res.roundings) == maxRoundings || slices.ContainsFunc(d.res.roundings, func(r rounding) bool { return r.col == d.at })
}

// judged appends the value of a text, and notes in the Result if that is not stored as it was written.
func (d *Decoder) judged(c *block.Column, text []byte, o block.ConvertOptions) error {
	found, err := c.Convert(text, &o)
	if err == nil && found.Doubt != 0 {
		d.noteDoubt(found)
	}
	return err
}

func (d *Decoder) noteDoubt(found value.Misreading) {
	switch {
	case found.Doubt == value.ShortYear:
		d.res.ShortYear = cmp.Or(d.res.ShortYear, string(found.Text))
	case !d.hasRounded():
		what, advice := found.Explain()
		text := fmt.Sprintf("column '%s': the value '%.64s' in row %d is the first that %s. %s", d.target.table.Columns[d.at].Name, found.Text, d.row, what, advice)
		d.res.Rounded = append(d.res.Rounded, strings.ToValidUTF8(text, "?"))
		d.res.roundings = append(d.res.roundings, rounding{d.at, d.row})
	}
}

// dropRow takes back the row being read, with its warnings.
func (d *Decoder) dropRow(b *block.Block) {
	b.Truncate(b.Rows())
	if i := slices.IndexFunc(d.res.roundings, func(r rounding) bool { return r.row == d.row }); i >= 0 {
		d.res.Rounded, d.res.roundings = d.res.Rounded[:i], d.res.roundings[:i]
	}
}
