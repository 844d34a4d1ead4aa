package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"dorisgo/block"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

func walExportCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "export FILE…", Short: "Write the rows of WAL files as CSV or JSON lines, for dorisgo load", Args: cobra.MinimumNArgs(1),
		Long: `Write the rows of WAL files of one table to standard output, as CSV with a line of names or
as JSON with a line for each row. Older files come first. No node has to run. Pass the
.doubtful files of all backends at once: the copies that replicas keep are then written once.

Standard error shows the command that loads the rows, with the headers that a Stream Load
needs. In a UNIQUE KEY table, deletes and sequence values are hidden columns.

Of a damaged file it writes what is sound, says what is not, and ends with exit code 4.

Load only rows of files that were quarantined, or whose backend was dropped: those of open
ones are committed by their backend.`,
		Example: `  dorisgo wal export /data/be/wal/tmp/10002_10003_….unknown > rows.csv
  dorisgo load --db shop --table orders rows.csv

  dorisgo wal export -o json /data/be/wal/tmp/10002_10003_….unknown > rows.json
  dorisgo load --db shop --table orders rows.json`,
	}
	format := output.OneOf(c, "csv", "json")
	c.RunE = func(cmd *cobra.Command, files []string) error {
		return exportWALs(cmd.OutOrStdout(), cmd.ErrOrStderr(), vfs.Default, files, format.String() == "json")
	}
	return c
}

// oldestFirst sorts files of the same columns, which it returns too. Their names are random, and
// an upsert must not come after the delete that followed it. Of the copies of a doubtful file it keeps one.
func oldestFirst(fs vfs.FS, files []string) (sorted []string, columns []value.Column, err error) {
	created := map[string]string{}
	for i, path := range files {
		r, h, err := wal.OpenReader(fs, path)
		if err != nil {
			return nil, nil, err
		}
		if err := r.Close(); err != nil {
			return nil, nil, err
		}
		if i == 0 {
			columns = h.Columns
		}
		if !value.SameColumns(columns, h.Columns) {
			return nil, nil, fmt.Errorf("%s has other columns than %s: export them one by one", path, files[0])
		}
		created[path] = fmt.Sprintf("%019d %s", h.CreatedMs, h.Label) // doubtful files have no time, but numbered labels
	}
	sorted = slices.SortedStableFunc(slices.Values(files), func(a, b string) int { return cmp.Compare(created[a], created[b]) })
	isCopy := func(a, b string) bool { return created[a] == created[b] && strings.HasSuffix(a, string(wal.Doubtful)) }
	return slices.CompactFunc(sorted, isCopy), columns, nil
}

// loadAdvice is the command that loads an export. Its headers suffice for any client of Stream Load.
func loadAdvice(columns []value.Column, asJSON bool) string {
	headers := []string{"format: csv_with_names", "column_separator: ,", `enclose: "`}
	if asJSON {
		headers = []string{"format: json", "read_json_by_line: true"}
	}
	var hidden []string
	for _, c := range columns {
		if c.Name == meta.DeleteSignColumn || c.Name == meta.SequenceColumn {
			hidden = append(hidden, c.Name)
		}
	}
	if hidden != nil {
		headers = append(headers, "hidden_columns: "+strings.Join(hidden, ","))
	}
	return "dorisgo load --db DB --table TABLE -H '" + strings.Join(headers, "' -H '") + "' FILE"
}

func exportWALs(w, notes io.Writer, fs vfs.FS, files []string, asJSON bool) error {
	files, columns, err := oldestFirst(fs, files)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(w)
	writeNames(out, columns, asJSON)
	var unsound []error
	for _, path := range files {
		rows := block.New(value.Types(columns))
		_, err = wal.Rows(fs, path, func(r wal.Record) error {
			if strings.HasSuffix(path, string(wal.Doubtful)) && (r.Rows == 0 || columns[len(columns)-1].Name == rowset.GivenColumn.Name) {
				unsound = append(unsound, fmt.Errorf("%s has a DELETE, a partial update or damaged rows, which cannot be loaded", path))
				return nil
			}
			rows.Reset()
			if _, err := block.DecodeAppend(rows, r.Encoded); err != nil {
				return fmt.Errorf("cannot read the rows of load %x in %s: %w", r.RequestID, path, err)
			}
			return writeRows(out, rows, columns, asJSON)
		})
		switch {
		case errors.Is(err, wal.ErrTorn) || errors.Is(err, wal.ErrDamaged):
			unsound = append(unsound, fmt.Errorf("%s: %w", path, err))
		case err != nil:
			return err
		}
	}
	if err := out.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(notes, "To load these rows:\n  %s\n", loadAdvice(columns, asJSON))
	return partly(unsound)
}

func writeRows(out *bufio.Writer, rows *block.Block, columns []value.Column, asJSON bool) (err error) {
	for i := 0; i < rows.Rows() && err == nil; i++ {
		if asJSON {
			_, err = out.Write(appendJSONRow(out.AvailableBuffer(), rows, columns, i))
		} else {
			_, err = out.Write(appendCSVRow(out.AvailableBuffer(), rows, i))
		}
	}
	return err
}

// writeNames writes the first line of a CSV. out keeps an error for its next write.
func writeNames(out *bufio.Writer, columns []value.Column, asJSON bool) {
	if !asJSON {
		enclosed := func(c value.Column) string { return string(appendEnclosed(nil, []byte(c.Name))) }
		fmt.Fprintln(out, strings.Join(namesOf(columns, enclosed), ","))
	}
}

// appendCSVRow encloses all texts, so that none of them is taken for NULL.
func appendCSVRow(line []byte, rows *block.Block, row int) []byte {
	for i := range rows.NumCols() {
		if i > 0 {
			line = append(line, ',')
		}
		switch c := rows.Col(i); {
		case c.IsNull(row):
			line = append(line, `\N`...)
		case c.Type().IsVar():
			line = appendEnclosed(line, c.Raw(row))
		default:
			line = value.AppendText(line, c.Type(), c.Raw(row))
		}
	}
	return append(line, '\n')
}

func appendEnclosed(line, text []byte) []byte {
	line = append(line, '"')
	for _, c := range text {
		if c == '"' {
			line = append(line, c)
		}
		line = append(line, c)
	}
	return append(line, '"')
}

func appendJSONRow(line []byte, rows *block.Block, columns []value.Column, row int) []byte {
	line = append(line, '{')
	for i := range columns {
		if i > 0 {
			line = append(line, ',')
		}
		line = append(appendJSONString(line, []byte(columns[i].Name)), ':')
		switch c := rows.Col(i); {
		case c.IsNull(row):
			line = append(line, "null"...)
		case c.Type().Kind == value.Variant:
			line = append(line, c.Raw(row)...)
		case c.Type().IsVar():
			line = appendJSONString(line, c.Raw(row))
		default:
			// As a text it is exact for every reader, and may be NaN.
			line = append(value.AppendText(append(line, '"'), c.Type(), c.Raw(row)), '"')
		}
	}
	return append(line, "}\n"...)
}

func appendJSONString(line, text []byte) []byte {
	quoted, _ := json.Marshal(string(text)) // exact, since a block with invalid UTF-8 does not decode
	return append(line, quoted...)
}
