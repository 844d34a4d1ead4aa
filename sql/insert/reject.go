package insert

import (
	"errors"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/sql/badrows"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// ErrExpression says that a value is neither a literal nor a parameter. The
// statement then makes a normal load, with Decoder.Expressions set.
var ErrExpression = errors.New("a value is an expression")

// errNull is NULL for a column without NULLs.
var errNull = errors.New("null value for not null column")

// rejected decides about a value that its column refused with err. In strict
// mode the statement fails, or the row is bad if such rows are kept. Else the value
// becomes NULL, or the row bad if the column has no NULLs or that NULL would destroy
// other data. Errors of the statement itself pass unchanged.
func (d *Decoder) rejected(c *block.Column, err error, bad *bool) error {
	conv, ok := errors.AsType[*value.ConvError](err)
	if !ok && !errors.Is(err, errNull) {
		return err
	}
	if d.target.strict && d.Rejected == nil {
		return d.valueError(conv)
	}
	if d.res.FirstError == "" {
		d.res.FirstError = d.valueError(conv).Error()
	}
	if t := d.target; !t.strict && !c.Type().IsSet() && t.table.Columns[d.at].Nullable && t.table.NullHarm(d.at, len(t.kept) > 0) == "" {
		c.AppendNull()
		d.altered(conv)
		return nil
	}
	if *bad = true; d.Rejected != nil && d.flaw == nil {
		d.flaw = d.valueError(conv)
	}
	return nil
}

// altered counts a value that a target which is not strict has made NULL, or cut.
func (d *Decoder) altered(conv *value.ConvError) {
	if d.rowUnconverted++; d.res.Unconverted == 0 && d.rowUnconverted == 1 {
		d.res.FirstUnconverted = d.valueError(conv).Error()
	}
}

func (d *Decoder) noPartition(reason string) error {
	return doriserr.New(doriserr.DataQuality, "%s, row=%d", reason, d.row)
}

// place is how far the text and the parameters have been read.
type place struct{ pos, param, off int }

func (d *Decoder) place() place {
	if d.params == nil {
		return place{pos: d.pos}
	}
	return place{d.pos, d.params.at, d.params.off}
}

// back returns to a place.
func (d *Decoder) back(to place) {
	if d.pos = to.pos; d.params != nil {
		d.params.at, d.params.off = to.param, to.off
	}
}

// keep adds the row that was just filtered to the Result, with its parameters written in.
func (d *Decoder) keep(start place) {
	if d.res.Bad == nil {
		d.res.Bad, d.res.Refusal = badrows.New(d.target.table, d.Rejected), d.flaw
	}
	number, line := int64(d.row), d.src[start.pos:d.pos]
	if d.params != nil {
		p := *d.params
		p.at, p.off = start.param, start.off
		if filled, err := p.AppendSQL(nil, line, d.NoBackslashEscapes); err == nil {
			line = filled
		} else {
			number = 0 // SQL has no literal for NaN
		}
	}
	d.res.Bad.Add(number, d.flaw.Error(), line)
	d.flaw = nil
}

// valueError words the refusal of a value; conv is nil for a NULL.
func (d *Decoder) valueError(conv *value.ConvError) error {
	err := d.columnError(conv)
	if d.inDump() {
		return doriserr.Wrap(doriserr.KindOf(err), err, "table '%s'", d.target.table.Name)
	}
	return err
}

func (d *Decoder) columnError(conv *value.ConvError) error {
	c := &d.target.table.Columns[d.at]
	if conv == nil {
		return doriserr.New(doriserr.NullViolation, "column_name[%s], null value for not null column, type=%s, row=%d",
			c.Name, c.Type, d.row)
	}
	if conv.Reason != "" {
		return doriserr.New(doriserr.DataQuality, "column_name[%s], invalid value '%s': %s, type=%s, row=%d",
			c.Name, conv.Text, conv.Reason, c.Type, d.row)
	}
	switch conv.Kind {
	case value.OutOfRange:
		return doriserr.New(doriserr.OutOfRange, "column_name[%s], value '%s' is out of range, type=%s, row=%d",
			c.Name, token.Shown([]byte(conv.Text)), c.Type, d.row)
	case value.TooLong:
		return doriserr.New(doriserr.DataQuality, "column_name[%s], the length of input is too long than schema. "+
			"first 32 bytes of input str: [%s] schema length: %d; actual length: %d; row=%d",
			c.Name, value.TruncateUTF8([]byte(conv.Text), 32), lengthLimit(c.Type), conv.Length, d.row)
	case value.BadUTF8:
		return doriserr.New(doriserr.DataQuality, "column_name[%s], value is not valid UTF-8: %q, type=%s, row=%d",
			c.Name, conv.Text, c.Type, d.row)
	}
	return doriserr.New(doriserr.DataQuality, "column_name[%s], invalid value '%s', type=%s, row=%d",
		c.Name, conv.Text, c.Type, d.row)
}

func lengthLimit(t value.Type) int {
	if t.Length > 0 {
		return int(t.Length)
	}
	return value.MaxStringLength
}
