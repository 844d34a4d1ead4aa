package bench

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

const groupBytes = 16 << 20

// rowsOf are the first n rows of a table, with its columns and the numbers of its keys.
func rowsOf(b *testing.B, t *Table, n int) (rows *block.Block, cols []value.Column, keys []int) {
	b.Helper()
	_, types := metaOf(b, t)
	for i, typ := range types {
		if cols = append(cols, value.Column{UniqueID: int32(i), Name: t.columns[i].name, Type: typ, Key: i < t.keys}); i < t.keys {
			keys = append(keys, i)
		}
	}
	var text bytes.Buffer
	err := NewGenerator(t, 1).WriteCSV(&text, n)
	rows = block.New(types)
	for line := range bytes.Lines(text.Bytes()) {
		for i, field := range bytes.Split(line[:len(line)-1], []byte(",")) {
			err = errors.Join(err, rows.Col(i).AppendText(field, &block.ConvertOptions{}))
		}
		rows.EndRow()
	}
	if err != nil {
		b.Fatal(err)
	}
	return rows, cols, keys
}

func writeFile(b *testing.B, out io.Writer, cols []value.Column, write func(*parquet.Writer) error) parquet.Info {
	b.Helper()
	w := parquet.NewWriter(out, cols, groupBytes)
	err := write(w)
	info, closed := w.Close()
	if err := errors.Join(err, closed); err != nil {
		b.Fatal(err)
	}
	return info
}

// BenchmarkBlockToFile: from a group's rows to its sorted Parquet file.
func BenchmarkBlockToFile(b *testing.B) {
	each(b, []int{10_000, 400_000}, func(b *testing.B, t *Table, n int) {
		rows, cols, keys := rowsOf(b, t, n)
		var info parquet.Info
		start := cpu(b)
		for b.Loop() {
			info = writeFile(b, io.Discard, cols, func(w *parquet.Writer) error { return w.WriteRows(rows, rows.SortPermutation(keys)) })
		}
		perCore(b, cpu(b)-start, n, rows.Bytes())
		b.ReportMetric(float64(info.Bytes)/float64(n), "file-B/row")
	})
}

// BenchmarkMergeFiles: 8 files into one, whose keys follow each other or take turns.
func BenchmarkMergeFiles(b *testing.B) {
	const files = 8
	for _, turns := range []bool{false, true} {
		b.Run(fmt.Sprint("overlap=", turns), func(b *testing.B) {
			each(b, []int{400_000}, func(b *testing.B, t *Table, n int) {
				rows, cols, keys := rowsOf(b, t, n)
				var parts [files][]int32
				for i, row := range rows.SortPermutation(keys) {
					file := i * files / n
					if turns {
						file = int(uint32(i) * 2654435761 >> 29)
					}
					parts[file] = append(parts[file], row)
				}
				inputs := make([]parquet.Input, files)
				for i, part := range parts {
					var file bytes.Buffer
					info := writeFile(b, &file, cols, func(w *parquet.Writer) error { return w.WriteRows(rows, part) })
					var err error
					if inputs[i].Reader, err = parquet.Open(bytes.NewReader(file.Bytes()), info.Bytes, cols); err != nil {
						b.Fatal(err)
					}
				}
				start := cpu(b)
				for b.Loop() {
					writeFile(b, io.Discard, cols, func(w *parquet.Writer) error { return w.Merge(b.Context(), inputs) })
				}
				perCore(b, cpu(b)-start, n, rows.Bytes())
			})
		})
	}
}
