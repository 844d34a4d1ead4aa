package duck

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/value"
)

// A relation's column with a value.Path is read from the files that have the path as a column, and
// looked up in the documents of the others. Split documents are put together by variant_fill.

func hasPath(c value.Column) bool { return c.Path != "" }

func isVariant(c value.Column) bool { return c.Type.Kind == value.Variant }

// asStored replaces the paths among cols that the file stores by its columns, under their names in
// the relation. It sets f.split.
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
		f.split = names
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

// fileColumns are what is read of some files, which have the same split: each id once, and no path.
type fileColumns struct {
	read  []value.Column
	split []string
}

// newFileColumns begins with those of cols that the files store as they are, which so keep their names.
func newFileColumns(cols []value.Column, split []string) *fileColumns {
	return &fileColumns{slices.DeleteFunc(slices.Clone(cols), func(c value.Column) bool { return hasPath(c) || parquet.PartsOf(split, &c) != nil }), split}
}

// name returns what SQL calls the whole column with the id of c, and has it read.
func (f *fileColumns) name(c value.Column) string {
	at := withID(f.read, c.UniqueID)
	if at < 0 {
		c.Name, c.Path = fmt.Sprintf("__DORIS_READ_%d__", c.UniqueID), ""
		at, f.read = len(f.read), append(f.read, c)
	}
	return "f." + quoteIdent(f.read[at].Name)
}

// variant is the expression for a VARIANT column or one of its paths.
func (f *fileColumns) variant(c value.Column) string {
	atPath := func(docs value.Column) string {
		if !hasPath(c) {
			return f.name(docs)
		}
		return fmt.Sprintf("variant_at(%s, %s)", f.name(docs), quoteString(string(c.Path)))
	}
	parts := parquet.PartsOf(f.split, &c)
	if parts == nil {
		return atPath(c)
	}
	micros, values := "''", []string{"''"}
	if parts.HasTime {
		micros = fmt.Sprintf("COALESCE(CAST(epoch_us(%s) AS VARCHAR), '')", f.name(parts.Columns[1]))
	}
	for _, path := range parts.Columns[parts.FirstPath():] {
		values = append(values, f.name(path))
	}
	return fmt.Sprintf("variant_fill(%s, %s, concat_ws(chr(1), %s))", atPath(parts.Columns[0]), micros, strings.Join(values, ", "))
}

// withID is the place of the whole column that has a unique id, or -1.
func withID(cols []value.Column, id int32) int {
	return slices.IndexFunc(cols, func(c value.Column) bool { return c.UniqueID == id && !hasPath(c) })
}
