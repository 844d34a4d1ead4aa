package duck

import (
	"context"
	"os"
	"slices"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/value"
)

// A relation's column with a value.Path is read from the files that have the path as a column, and
// looked up in the documents of the others.

func hasPath(c value.Column) bool { return c.Path != "" }

// asStoredIn replaces the paths among cols that a file stores by its columns, under their names in
// the relation.
func asStoredIn(ctx context.Context, f File, cols []value.Column) []value.Column {
	if !slices.ContainsFunc(cols, hasPath) {
		return cols
	}
	stores, out := storedPaths(ctx, f), slices.Clone(cols)
	for i, col := range cols {
		if !hasPath(col) {
			continue
		}
		if stored := parquet.PathColumn(col.UniqueID, col.Path); stores(stored) {
			out[i], out[i].Name = stored, col.Name
		}
	}
	return out
}

// storedPaths finds none in a file that cannot be read: the scan will tell why.
func storedPaths(ctx context.Context, f File) func(value.Column) bool {
	var names []string
	if file, err := filesum.Open(ctx, f.Path, f.Source); err == nil {
		defer file.Close()
		if st, err := os.Stat(f.Path); err == nil {
			names = parquet.ColumnNames(file, st.Size())
		}
	}
	return func(c value.Column) bool { return slices.Contains(names, c.Name) }
}

// withDocuments returns what is read of files to give cols: each id once, and no path. It has the
// documents in which the paths are looked up.
func withDocuments(cols []value.Column) []value.Column {
	read := slices.DeleteFunc(slices.Clone(cols), hasPath)
	for _, c := range cols {
		if hasPath(c) && withID(read, c.UniqueID) < 0 {
			c.Path = ""
			read = append(read, c)
		}
	}
	return read
}

// withID is the place of the whole column that has a unique id, or -1.
func withID(cols []value.Column, id int32) int {
	return slices.IndexFunc(cols, func(c value.Column) bool { return c.UniqueID == id && !hasPath(c) })
}
