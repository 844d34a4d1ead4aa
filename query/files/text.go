package files

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"path"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta"
)

const blockBytes = 1 << 20

var compressionBySuffix = map[string]string{".gz": "gz", ".bz2": "bz2", ".lz4": "lz4", ".deflate": "deflate", ".zst": "zstd", ".zstd": "zstd", ".snappy": "snappy_block"}

// withText calls use with the unpacked content of a CSV or JSON file.
func (r *reading) withText(ctx context.Context, name string, f filestore.File, use func(*load.Input) error) error {
	body, err := f.Range(ctx, 0, f.Size())
	if err != nil {
		return err
	}
	defer body.Close()
	if c := cmp.Or(r.compression, compressionBySuffix[strings.ToLower(path.Ext(name))], "plain"); c != "plain" {
		if body, err = load.Decompress(c, body, math.MaxInt64); err != nil {
			return err
		}
		defer body.Close()
	}
	in := load.NewInput(body, -1, 0)
	defer in.Close()
	return use(in)
}

// fieldNames are the names of the fields in the first row of a CSV file; nil if there is no row.
func (r *reading) fieldNames(in *load.Input) (names []string, err error) {
	names, err = csv.FirstRow(in, maxColumns+1, r.csv)
	if r.format == "csv" {
		clear(names)
	}
	for i := range names {
		names[i] = columnName(names[i], i)
	}
	return names, err
}

func (r *reading) readText(in *load.Input) error {
	o := r.csv
	if lines := headerLines[r.format]; lines > 0 {
		// Fields are found by position, so another header would mix up columns.
		names, err := r.fieldNames(in)
		if err != nil || names == nil {
			return err
		}
		if got, want := strings.Join(names, ", "), strings.Join(r.names, ", "); r.columns == nil && !strings.EqualFold(got, want) {
			return doriserr.New(doriserr.DataQuality, "its columns (%.200s) differ from those of the first file (%.200s)", got, want)
		}
		o.SkipLines = lines
	}
	wanted, from := make([]string, len(r.want)), make([]int, len(r.want))
	for i, c := range r.want {
		wanted[i], from[i] = c.Name, i
	}
	return decode(r.names, wanted, r.format == "json", func(m *load.Mapping) load.Decoder {
		if r.format == "json" {
			return json.NewDecoder(in, m, r.json)
		}
		return csv.NewDecoder(in, len(r.names), o)
	}, func(b *block.Block, rows *load.Rows) error {
		if keys := rows.Unread(); keys != nil && r.wantsAll() {
			return doriserr.New(doriserr.DataQuality, "it has the key %q, which the sampled objects lack: name the keys in jsonpaths", keys[0])
		}
		return r.emit(b, from)
	})
}

// decode reads the wanted fields of rows as texts. A row that a load would filter is an error.
func decode(fields, wanted []string, lossless bool, decoder func(*load.Mapping) load.Decoder, take func(*block.Block, *load.Rows) error) error {
	t := &meta.Table{}
	for _, name := range wanted {
		t.Columns = append(t.Columns, meta.Column{Name: name, Type: stringType, Nullable: true})
	}
	m, err := load.NewMapping(t, load.MappingOptions{Columns: fields, Strict: true, Lossless: lossless, MaxRow: 2 * load.DefaultMaxRow})
	if err != nil {
		return err
	}
	d, rows, b := decoder(m), load.NewRows(m, load.RowOptions{StopEarly: true}), block.New(t.Types())
	for end := false; !end; b.Reset() {
		rows.Start(b)
		err := d.Decode(rows, blockBytes)
		if reason := rows.FirstError(); reason != "" {
			return doriserr.New(doriserr.DataQuality, "%.400s", reason)
		}
		if end = errors.Is(err, io.EOF); err != nil && !end {
			return err
		}
		if b.Rows() > 0 {
			if err := take(b, rows); err != nil {
				return err
			}
		}
	}
	return nil
}
