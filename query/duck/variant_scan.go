package duck

import (
	"context"
	"fmt"
	"os"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/value"
)

// A relation's column with a value.Path is read from the files that have the path as a column, and
// looked up in the documents of the others. The engine cannot read split documents.

func hasPath(c value.Column) bool { return c.Path != "" }

func isVariant(c value.Column) bool { return c.Type.Kind == value.Variant }

// asStored replaces the paths among cols that the file stores by its columns, under their names in
// the relation.
func (f *File) asStored(ctx context.Context, cols []value.Column) ([]value.Column, error) {
	if !slices.ContainsFunc(cols, isVariant) && !slices.ContainsFunc(block.Tested(f.Without), isVariant) {
		return cols, nil
	}
	names, err := f.columnNames(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", f.Path, err)
	}
	out := slices.Clone(cols)
	for i, col := range cols {
		if stored := parquet.PathColumn(col.UniqueID, col.Path); hasPath(col) && slices.Contains(names, stored.Name) {
			out[i], out[i].Name = stored, col.Name
		}
	}
	if slices.ContainsFunc(slices.Concat(out, block.Tested(f.Without)), func(c value.Column) bool { return parquet.PartsOf(names, &c) != nil }) {
		return nil, fmt.Errorf("BUG: the engine was given the split documents of %s", f.Path)
	}
	return out, nil
}

func (f *File) columnNames(ctx context.Context) ([]string, error) {
	file, err := filesum.Open(ctx, f.Path, f.Source)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	st, err := os.Stat(f.Path)
	if err != nil {
		return nil, err
	}
	return parquet.ColumnNames(file, st.Size())
}

// withDocuments adds the column that has a path to those that are read, unless it is among them, and returns its name.
func withDocuments(read []value.Column, path value.Column) (_ []value.Column, name string) {
	if at := withID(read, path.UniqueID); at >= 0 {
		return read, read[at].Name
	}
	path.Name, path.Path = fmt.Sprintf("__DORIS_READ_%d__", path.UniqueID), ""
	return append(read, path), path.Name
}

// withID is the place of the whole column that has a unique id, or -1.
func withID(cols []value.Column, id int32) int {
	return slices.IndexFunc(cols, func(c value.Column) bool { return c.UniqueID == id && !hasPath(c) })
}
