package tablet

// Newest is the one of some rowsets with the latest schema, the last of equals. It need not be
// the last one: a load that began before a schema change may commit after it.
//
// Rows of any older schema can be read with its columns, and a merge takes them on. So all
// replicas find the same columns at a version, however they have merged.
func Newest(rowsets []*Rowset) *Rowset {
	newest := rowsets[0]
	for _, rs := range rowsets {
		if rs.SchemaVersion >= newest.SchemaVersion {
			newest = rs
		}
	}
	return newest
}
