package parquet

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/internal/bin"
	"dorisgo/value"
)

const (
	magic = "PAR1"
	// createdBy changes when a Writer begins to write what older Readers cannot read. They leave
	// such files to DuckDB.
	createdBy = "dorisgo version 1"
	// The footer's entries of our own: the columns that the row groups are sorted by, and each
	// group's summary.
	sortKeyEntry = "dorisgo.sort_key"
	groupsEntry  = "dorisgo.row_groups"
)

var compact = new(thrift.CompactProtocol)

// These are the structs of parquet.thrift with only the fields that we write. Those of package
// format take four times the memory, and leave out a field_id of 0.
type (
	footer struct {
		Version   int32                `thrift:"1,required"`
		Schema    []field              `thrift:"2,required"`
		Rows      int64                `thrift:"3,required"`
		Groups    []rowGroup           `thrift:"4,required"`
		Entries   []format.KeyValue    `thrift:"5,optional"`
		CreatedBy string               `thrift:"6,optional"`
		Orders    []format.ColumnOrder `thrift:"7,optional"`
	}
	field struct {
		Type       thrift.Null[format.Type]                `thrift:"1,optional"`
		Length     int32                                   `thrift:"2,optional"`
		Repetition thrift.Null[format.FieldRepetitionType] `thrift:"3,optional"`
		Name       string                                  `thrift:"4,required"`
		Children   int32                                   `thrift:"5,optional"`
		Converted  thrift.Null[deprecated.ConvertedType]   `thrift:"6,optional"`
		Scale      thrift.Null[int32]                      `thrift:"7,optional"`
		Precision  int32                                   `thrift:"8,optional"`
		ID         thrift.Null[int32]                      `thrift:"9,optional"`
		Logical    format.LogicalType                      `thrift:"10,optional"`
	}
	rowGroup struct {
		Chunks []chunk `thrift:"1,required"`
		Size   int64   `thrift:"2,required"`
		Rows   int64   `thrift:"3,required"`
	}
	chunk struct {
		Offset int64     `thrift:"2,required"` // obsolete, always 0
		Meta   chunkMeta `thrift:"3,required"`
	}
	chunkMeta struct {
		Type        format.Type             `thrift:"1,required"`
		Encodings   []format.Encoding       `thrift:"2,required"`
		Path        []string                `thrift:"3,required"`
		Codec       format.CompressionCodec `thrift:"4,required"`
		Values      int64                   `thrift:"5,required"`
		PlainSize   int64                   `thrift:"6,required"`
		Size        int64                   `thrift:"7,required"`
		DataAt      int64                   `thrift:"9,required"`
		WordsAt     int64                   `thrift:"11,optional"` // the dictionary page
		Statistics  statistics              `thrift:"12,required"`
		BloomAt     int64                   `thrift:"14,optional"`
		BloomLength int32                   `thrift:"15,optional"`
	}
	statistics struct {
		Nulls int64               `thrift:"3,required"`
		Max   thrift.Null[string] `thrift:"5,optional"`
		Min   thrift.Null[string] `thrift:"6,optional"`
	}
	pageHeader struct {
		Type       format.PageType             `thrift:"1,required"`
		PlainSize  int32                       `thrift:"2,required"`
		Size       int32                       `thrift:"3,required"`
		CRC        int32                       `thrift:"4,required"`
		Data       thrift.Null[dataPage]       `thrift:"5,optional"`
		Dictionary thrift.Null[dictionaryPage] `thrift:"7,optional"`
	}
	dataPage struct {
		Values      int32           `thrift:"1,required"`
		Encoding    format.Encoding `thrift:"2,required"`
		Definitions format.Encoding `thrift:"3,required"`
		Repetitions format.Encoding `thrift:"4,required"`
	}
	dictionaryPage struct {
		Values   int32           `thrift:"1,required"`
		Encoding format.Encoding `thrift:"2,required"`
	}
)

// start is where a chunk's pages begin.
func (m *chunkMeta) start() int64 { return cmp.Or(m.WordsAt, m.DataAt) }

// physical is how values of a type are stored. Parquet has no integers of 128 bits, so a LARGEINT
// is its decimal text. Nested values are their texts too.
func physical(t value.Type) format.Type {
	switch t.Kind {
	case value.Boolean:
		return format.Boolean
	case value.TinyInt, value.SmallInt, value.Int, value.Date:
		return format.Int32
	case value.BigInt, value.DateTime, value.Time:
		return format.Int64
	case value.Float:
		return format.Float
	case value.Double:
		return format.Double
	case value.Decimal:
		if t.Precision <= 9 {
			return format.Int32
		} else if t.Precision <= 18 {
			return format.Int64
		}
		return format.FixedLenByteArray
	default:
		return format.ByteArray
	}
}

// wideDecimal is the length of a decimal of more than 18 digits.
const wideDecimal = 16

// wordSize is the length of a number in a plain page.
func wordSize(t format.Type) int {
	if t == format.Int32 || t == format.Float {
		return 4
	}
	return 8
}

func fieldOf(c *value.Column) field {
	t := c.Type
	f := field{Type: thrift.New(physical(t)), Repetition: thrift.New(format.Optional), Name: c.Name, ID: thrift.New(c.UniqueID)}
	annotate := func(old deprecated.ConvertedType, logical format.LogicalTypeValue) {
		f.Converted, f.Logical.Value = thrift.New(old), logical
	}
	switch t.Kind {
	case value.Boolean, value.Int, value.BigInt, value.Time, value.Float, value.Double:
	case value.TinyInt:
		annotate(deprecated.Int8, &format.IntType{BitWidth: 8, IsSigned: true})
	case value.SmallInt:
		annotate(deprecated.Int16, &format.IntType{BitWidth: 16, IsSigned: true})
	case value.Date:
		annotate(deprecated.Date, &format.DateType{})
	case value.DateTime:
		annotate(deprecated.TimestampMicros, &format.TimestampType{Unit: format.TimeUnit{Value: &format.MicroSeconds{}}})
	case value.Decimal:
		f.Scale, f.Precision = thrift.New(int32(t.Scale)), int32(t.Precision)
		annotate(deprecated.Decimal, &format.DecimalType{Scale: f.Scale.V, Precision: f.Precision})
		if f.Type.V == format.FixedLenByteArray {
			f.Length = wideDecimal
		}
	default:
		annotate(deprecated.UTF8, &format.StringType{})
	}
	return f
}

// Group describes a row group.
type Group struct {
	Rows int
	// Bytes is the memory that its rows take in a block.
	Bytes int
	// Low and High are its least and its greatest key, as block.Column.AppendKey makes them of the
	// file's key columns.
	Low, High string
}

// sortKey names the key columns so that two files whose keys compare have the same text.
func sortKey(cols []value.Column) string {
	var keys []string
	for _, c := range cols {
		if c.Key {
			keys = append(keys, fmt.Sprintf("%d:%d:%d", c.UniqueID, c.Type.Kind, c.Type.Scale))
		}
	}
	return strings.Join(keys, ",")
}

func encodeGroups(groups []Group) string {
	var p []byte
	for _, g := range groups {
		p = binary.AppendUvarint(p, uint64(g.Bytes))
		p = append(binary.AppendUvarint(p, uint64(len(g.Low))), g.Low...)
		p = append(binary.AppendUvarint(p, uint64(len(g.High))), g.High...)
	}
	return base64.StdEncoding.EncodeToString(p)
}

func decodeGroups(text string, of []rowGroup) ([]Group, error) {
	p, err := base64.StdEncoding.DecodeString(text)
	in := bin.NewReader(p)
	groups := make([]Group, len(of))
	for i := range groups {
		groups[i] = Group{Rows: int(of[i].Rows), Bytes: int(in.AtMost(1 << 40)), Low: in.Text(), High: in.Text()}
	}
	if err != nil || in.Done() != nil {
		return nil, corrupt("the summaries of its row groups are unreadable")
	}
	return groups, nil
}
