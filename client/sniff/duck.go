package sniff

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"dorisgo/block"
	"dorisgo/client/streamload"
	"dorisgo/query/duck"
	"dorisgo/value"
)

// texts reads up to n rows of texts. NULL is nil.
func texts(ctx context.Context, n int, next func(context.Context) (*block.Block, error)) (rows [][]*string, _ error) {
	for len(rows) < n {
		b, err := next(ctx)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		for i := range min(b.Rows(), n-len(rows)) {
			row := make([]*string, b.NumCols())
			for c := range row {
				if !b.Col(c).IsNull(i) {
					row[c] = new(string(b.Col(c).Raw(i)))
				}
			}
			rows = append(rows, row)
		}
	}
	return rows, nil
}

// bindParquet fills the columns that a Parquet file lacks from its folders, and warns of the others.
func (p *Plan) bindParquet(columns []streamload.Column) error {
	t, err := newTable(columns, p.Headers)
	if err != nil {
		return err
	}
	var names []string
	if p.file.source.IsFile() {
		names = duck.ForeignColumns(p.file.source.Name)
	}
	p.addFolders(columns, names)
	rows := plan{headers: p.Headers}
	for _, name := range names {
		if c := t.folded[strings.ToLower(name)]; c != nil {
			rows.fields = append(rows.fields, &field{column: c.name})
		}
	}
	if rows.fields != nil {
		rows.lacking(t)
	}
	p.Warnings = append(p.Warnings, rows.warnings...)
	return nil
}

func (f *File) parquetColumns(ctx context.Context) (columns []streamload.Column, _ error) {
	if !f.source.IsFile() {
		return nil, errors.New("a table is made from Parquet only if that is a plain file: save or unpack it first")
	}
	err := f.readParquet(ctx, func(file *duck.ForeignFile, _ *duck.ForeignRows) error {
		for _, c := range file.Schema() {
			typ := strings.ToUpper(c.Type.String())
			if c.Type.Kind == value.String {
				typ = "STRING"
			}
			if c.Type.HasLocalZone() {
				typ += withLocalZone
			}
			columns = append(columns, streamload.Column{Name: c.Name, Type: typ})
		}
		return nil
	})
	return columns, err
}

func (f *File) parquetRows(ctx context.Context, n int) (names []string, rows [][]*string, err error) {
	if !f.source.IsFile() {
		return nil, nil, nil
	}
	err = f.readParquet(ctx, func(file *duck.ForeignFile, result *duck.ForeignRows) (err error) {
		names = file.Columns()
		rows, err = texts(ctx, n, result.Next)
		return err
	})
	return names, rows, err
}

// readParquet starts to read all columns as the server does, and so refuses those that it would.
func (f *File) readParquet(ctx context.Context, use func(*duck.ForeignFile, *duck.ForeignRows) error) (err error) {
	scratch, err := filepath.Abs(os.TempDir())
	if err != nil {
		return err
	}
	path, err := filepath.Abs(f.source.Name)
	if err != nil {
		return err
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return err
	}
	db, err := duck.Open(duck.Options{Dirs: []string{scratch, filepath.Dir(path)}, MemoryLimitBytes: 512 << 20, Threads: 1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	file, err := db.OpenForeign(ctx, path, f.source.Name)
	if err != nil {
		return err
	}
	file.Scratch = scratch
	result, err := file.ReadAs(ctx, block.ColumnNumbers(len(file.Columns())), nil)
	if err != nil {
		return err
	}
	defer result.Close()
	return use(file, result)
}
