package sink

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

// Convert is block.Project for a heavy schema change, in which a value may not fit. That is a
// DataQuality error, which does not quote the value: those who list jobs may not be allowed
// to read it.
//
// A UNIQUE KEY or AGGREGATE KEY must convert back to what it was, or two keys could become one.
// Of a delete only key and sequence value matter; it is left out if no converted row can have its key.
func Convert(rows *block.Block, have []value.Column, to *meta.Table) (*block.Block, error) {
	want := to.Stored()
	before := slices.Clone(want)
	for i := range before {
		if at := slices.IndexFunc(have, func(c value.Column) bool { return c.UniqueID == want[i].UniqueID }); at >= 0 {
			before[i].Type = have[at].Type
		}
	}
	rows, err := rows.Project(have, before)
	if err != nil {
		return nil, err
	}
	sign := slices.IndexFunc(want, func(c value.Column) bool { return c.DeleteSign })
	out, void := block.New(value.Types(want)), map[int32]bool{}
	for i, c := range want {
		zone := time.UTC
		if before[i].Type.IsInstant() {
			zone, err = value.ParseZone(cmp.Or(to.Columns[i].ConvertedIn, "UTC"))
		}
		if err != nil {
			return nil, doriserr.Wrap(doriserr.Unsupported, err, "cannot convert column %s in time zone %s", c.Name, to.Columns[i].ConvertedIn)
		}
		for _, row := range retype(out.Col(i), rows.Col(i), zone, c.Nullable, c.Key && (sign >= 0 || value.Aggregated(want))) {
			switch deletes := sign >= 0 && rows.Col(sign).Int64(row) != 0; {
			case !deletes && rows.Col(i).IsNull(row):
				return nil, doriserr.New(doriserr.DataQuality, "%s: the schema change makes column %s NOT NULL, and a row has NULL there", meta.NullFailure, c.Name)
			case !deletes:
				return nil, doriserr.New(doriserr.DataQuality, "a value of column %s does not survive the schema change from %s to %s", c.Name, before[i].Type, c.Type)
			case c.Key:
				void[int32(row)] = true
			}
		}
	}
	if out.EndRows(rows.Rows()); len(void) > 0 {
		out = out.Gather(slices.DeleteFunc(out.SortPermutation(nil), func(row int32) bool { return void[row] }))
	}
	return out, nil
}

// retype fills dst as a load of the texts of src would, and returns the rows that do not fit.
func retype(dst, src *block.Column, zone *time.Location, nullable, exact bool) (unfit []int) {
	for row := 0; !nullable && row < src.Len(); row++ {
		if src.IsNull(row) {
			unfit = append(unfit, row)
		}
	}
	if dst.Type() == src.Type() {
		dst.AppendColumn(src)
		return unfit
	}
	var text []byte
	opts, clock := block.ConvertOptions{ByPosition: src.Type().IsNested(), Loc: zone}, value.Clock{Zone: zone}
	move := func(to, from *block.Column, row int) bool {
		switch t := from.Type(); {
		case !t.IsInstant():
			text = value.AppendTextFor(text[:0], t, to.Type(), from.Raw(row))
		case exact, t.ShowsOffset():
			text = clock.AppendExactly(text[:0], from.Int64(row), t)
		default:
			text = value.AppendDateTime(text[:0], clock.Local(from.Int64(row)), t.Scale)
		}
		return to.AppendText(text, &opts) == nil
	}
	back := block.New([]value.Type{src.Type()}).Col(0)
	for row := range src.Len() {
		switch {
		case src.IsNull(row):
			dst.AppendNull()
		case !move(dst, src, row):
			dst.AppendNull()
			unfit = append(unfit, row)
		case exact && !(move(back, dst, row) && bytes.Equal(back.Raw(back.Len()-1), src.Raw(row))):
			unfit = append(unfit, row)
		}
	}
	return unfit
}
