package block

import (
	"encoding/binary"
	"slices"
	"time"

	"dorisgo/value"
)

func (c *Column) appendInstant(b []byte, o *ConvertOptions) error {
	clock := value.Clock{Zone: o.Loc}
	v, err := clock.ParseExisting(b, c.typ.Scale)
	if err != nil && o.Lossy {
		v, err = clock.Parse(b, c.typ.Scale)
	}
	return c.appendParsedInt64(v, err)
}

func (c *Column) instants(dst []byte, cs *Cells, at []Cell, n int, o *ConvertOptions) int {
	clock := value.Clock{Zone: o.Loc}
	for i := range n {
		text := cs.Field(at[i*cs.Stride])
		if text == nil || value.MayBeginWithDay(text) {
			return i
		}
		v, err := clock.ParseExisting(text, c.typ.Scale)
		if err != nil {
			return i
		}
		binary.LittleEndian.PutUint64(dst[i*8:], uint64(v))
	}
	return n
}

// InZone is the block as a client without instants sees it in a zone: a DATETIME WITH LOCAL TIME ZONE becomes a DATETIME,
// and a TIMESTAMPTZ a text. The other columns share b's memory.
func (b *Block) InZone(zone *time.Location) *Block {
	out := b
	for i := range b.cols {
		c := &b.cols[i]
		if !c.typ.IsInstant() {
			continue
		}
		if out == b {
			out = &Block{cols: slices.Clone(b.cols), rows: b.rows}
		}
		out.cols[i] = c.inZone(zone)
	}
	return out
}

func (c *Column) inZone(zone *time.Location) (out Column) {
	typ, clock := c.typ.Local(), value.Clock{Zone: zone}
	if c.typ.ShowsOffset() {
		typ = value.Type{Kind: value.String}
	} else if zone == time.UTC {
		out = *c
		out.typ = typ
		return out
	}
	out.init(typ)
	var text []byte
	for row := range c.rows {
		switch {
		case c.IsNull(row):
			out.AppendNull()
		case typ.IsVar():
			text = clock.Append(text[:0], c.Int64(row), c.typ.Scale)
			out.AppendBytes(text)
		default:
			out.AppendInt64(clock.Local(c.Int64(row)))
		}
	}
	return out
}
