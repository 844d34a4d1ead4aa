package sniff

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"dorisgo/block"
	"dorisgo/client/streamload"
	"dorisgo/duck"
)

// withEngine calls use with a DuckDB that can read the file at a path, which it is given in
// its absolute form.
func withEngine(path string, use func(db *duck.DB, path string) error) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return err
	}
	db, err := duck.Open(duck.Options{Dirs: []string{filepath.Dir(path)}, MemoryLimitBytes: 512 << 20, Threads: 1})
	if err != nil {
		return err
	}
	return errors.Join(use(db, path), db.Close())
}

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

// askAbout runs a query, in which %s stands for the path of a file.
func askAbout(ctx context.Context, path, query string) (rows [][]*string, err error) {
	err = withEngine(path, func(db *duck.DB, path string) error {
		result, err := db.Query(ctx, &duck.Query{SQL: fmt.Sprintf(query, "'"+strings.ReplaceAll(path, "'", "''")+"'")})
		if err != nil {
			return err
		}
		defer result.Close()
		rows, err = texts(ctx, 1<<16, result.Next)
		return err
	})
	return rows, err
}

// sniffSeparator is the separator that DuckDB finds in a sample, "" if it finds none.
func sniffSeparator(ctx context.Context, sample []byte) string {
	dir, err := os.MkdirTemp("", "dorisgo-load-")
	if err != nil {
		return ""
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "sample.csv")
	if err := os.WriteFile(path, sample, 0o600); err != nil {
		return ""
	}
	rows, err := askAbout(ctx, path, "SELECT Delimiter FROM sniff_csv(%s, ignore_errors = true, all_varchar = true, sample_size = 2048)")
	if err != nil || len(rows) == 0 || rows[0][0] == nil {
		return ""
	}
	return *rows[0][0]
}

// parquetTypes are the types for those of DuckDB that have another name here.
var parquetTypes = map[string]string{
	"INTEGER": "INT", "UTINYINT": "SMALLINT", "USMALLINT": "INT", "UINTEGER": "BIGINT", "UBIGINT": "LARGEINT", "HUGEINT": "LARGEINT", "TIME": "TIME(6)",
}

func parquetType(typ string) string {
	switch {
	case strings.HasSuffix(typ, "]"), strings.HasPrefix(typ, "STRUCT"), strings.HasPrefix(typ, "MAP"), typ == "JSON":
		return "JSON"
	case parquetTypes[typ] != "":
		return parquetTypes[typ]
	case strings.HasPrefix(typ, "TIMESTAMP"):
		return "DATETIME(6)"
	case kindOf(typ) != anyText:
		return typ
	}
	return "STRING"
}

// onDisk reports whether DuckDB can read the file where it lies.
func (f *File) onDisk() bool { return !f.source.Once() && f.source.Unpack == "" }

func (f *File) parquetColumns(ctx context.Context) (columns []streamload.Column, _ error) {
	if !f.onDisk() {
		return nil, errors.New("a table is made from Parquet only if that is a plain file: save or unpack it first")
	}
	rows, err := askAbout(ctx, f.source.Name, "SELECT column_name, column_type FROM (DESCRIBE SELECT * FROM read_parquet(%s))")
	if err != nil {
		return nil, fmt.Errorf("cannot read %s as Parquet: %w", f.source.Name, err)
	}
	for _, row := range rows {
		columns = append(columns, streamload.Column{Name: *row[0], Type: parquetType(*row[1])})
	}
	return columns, nil
}

func (f *File) parquetRows(ctx context.Context, n int) (names []string, rows [][]*string, err error) {
	if !f.onDisk() {
		return nil, nil, nil
	}
	err = withEngine(f.source.Name, func(db *duck.DB, path string) error {
		file, err := db.OpenForeign(ctx, path, f.source.Name)
		if err != nil {
			return err
		}
		names = file.Columns()
		all := make([]int, len(names))
		for i := range all {
			all[i] = i
		}
		result, err := file.Read(ctx, all)
		if err != nil {
			return err
		}
		defer result.Close()
		rows, err = texts(ctx, n, result.Next)
		return err
	})
	return names, rows, err
}
