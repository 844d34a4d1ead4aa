package write

import (
	"cmp"
	"context"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/autoid"
	"dorisgo/meta"
	"dorisgo/value"
)

// Readers and merges copy whole rows, so max_row_bytes keeps a backend within its memory. The limit is checked
// where a client's rows arrive. Replays and schema changes skip the check: acknowledged rows stay, whatever their size.

const raiseRowLimit = "or raise max_row_bytes and mem_limit of the backends"

// isLong reports whether a column takes values of megabytes.
func isLong(t value.Type) bool { return t.IsVar() && t.Kind != value.Char && t.Kind != value.VarChar }

// outlastsLoad reports whether a long value of the column may stay in its row while later loads fill other columns.
func outlastsLoad(c *value.Column) bool {
	return c.Aggregation != value.NoAggregation && c.Aggregation != value.Replace && isLong(c.Type)
}

// rowLimits returns the most bytes of a row, and of a value that outlasts its load. The rest of an aggregated row is
// not known before the row is read, so such values get equal shares of the limit.
func (w *Writer) rowLimits(t *meta.Table) (row, share int) {
	row, n := w.MaxRowBytes(), 0
	if t.Keys == meta.AggregateKeys {
		cols := t.Stored()
		for i := range cols {
			if outlastsLoad(&cols[i]) {
				n++
			}
		}
	}
	return row, row / max(n, 1)
}

// checkSize refuses a block with a row that is too large. Most blocks are too small to have one.
func (w *Writer) checkSize(t *meta.Table, b *block.Block) error {
	limit, share := w.rowLimits(t)
	if b.Bytes() <= share {
		return nil
	}
	cols := t.Stored()
	for row := range b.Rows() {
		size := 0
		for i := range cols {
			n := len(b.Col(i).Raw(row))
			size += n
			if n > share && outlastsLoad(&cols[i]) {
				return doriserr.New(doriserr.DataQuality, "a value of column `%s` has %d bytes, more than its share of %d in a row of table %s: shorten it, %s",
					cols[i].Name, n, share, t.Name, raiseRowLimit)
			}
		}
		if size > limit {
			return rowTooLarge(t, size, limit)
		}
	}
	return nil
}

func rowTooLarge(t *meta.Table, size, limit int) error {
	return doriserr.New(doriserr.DataQuality, "a row of table %s would have %d bytes, more than %d: shorten it, %s", t.Name, size, limit, raiseRowLimit)
}

// checkRowsFit refuses rows that the table's schema change could not convert, and that would later fail a whole group.
func checkRowsFit(t *meta.Table, rows *block.Block) (err error) {
	if t.Rewrite != nil {
		_, err = sink.Convert(rows, t.Stored(), t.Rewrite.To)
	}
	return err
}

// CheckRows refuses rows that are too large, or that the table's schema change could not convert.
func (w *Writer) CheckRows(t *meta.Table, rows *block.Block) error {
	return cmp.Or(w.checkSize(t, rows), checkRowsFit(t, rows))
}

// checkAndNumber refuses a block that has too large a row or is beyond its quota, or else fills its AUTO_INCREMENT column.
func (w *Writer) checkAndNumber(ctx context.Context, t *meta.Table, rows *block.Block) (autoid.IDs, error) {
	if err := w.admit(t, rows); err != nil {
		return autoid.IDs{}, err
	}
	return w.ids.Fill(ctx, t, rows, false)
}
