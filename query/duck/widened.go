package duck

import (
	"maps"
	"slices"

	"dorisgo/value"
)

// A column that was widened after its file was written is read in the file's type, and then cast.
// DuckDB's reader would convert it too, but it converts the scan's filters the other way. That
// rounds their constants, so that 12:00 becomes a day, and fails on the Bloom filter of a join.
//
// Behind a cast, a constant skips no row groups. Lookups by key rely on that, so the reader still
// converts where neither fault can occur.

// earlierTypes has, by unique id, the file's types for those of cols that are read in them.
func (f *File) earlierTypes(cols []value.Column) map[int32]string {
	present := make(map[int32]*value.Type, len(cols))
	for i := range cols {
		present[cols[i].UniqueID] = &cols[i].Type
	}
	earlier := map[int32]string{}
	for i := range f.Columns {
		id, was := f.Columns[i].UniqueID, f.Columns[i].Type
		if now := present[id]; now != nil && *now != was && fileType(*now) != fileType(was) && (!f.unjoined || !sameUnit(was, *now)) {
			earlier[id] = fileType(was)
		}
	}
	return earlier
}

// readsLike reports whether two files give cols in the same types.
func (f *File) readsLike(o *File, cols []value.Column) bool {
	return value.SameColumns(f.Columns, o.Columns) || maps.Equal(f.earlierTypes(cols), o.earlierTypes(cols))
}

// sameUnit reports whether a type was widened in range alone, so that no new value lies between two
// old ones. That leaves out LARGEINT, which files have as text.
func sameUnit(was, now value.Type) bool {
	switch now.Kind {
	case value.SmallInt, value.Int, value.BigInt:
		return true
	case value.Decimal:
		return was.Scale == now.Scale
	}
	return false
}

// markUnjoined sets File.unjoined, in copies of the caller's lists.
func (in *TableInput) markUnjoined() {
	in.Files, in.Runs = slices.Clone(in.Files), slices.Clone(in.Runs)
	for i := range in.Files {
		in.Files[i].unjoined = true
	}
	for i := range in.Runs {
		in.Runs[i].File.unjoined = true
	}
}
