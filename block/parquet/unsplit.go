package parquet

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"

	"dorisgo/doriserr"
)

// DuckDB reads the encoding BYTE_STREAM_SPLIT only for numbers of 4 and 8 bytes. Other programs also
// use it for FIXED_LEN_BYTE_ARRAY, which holds wide decimals, UUIDs and FLOAT16.

const (
	// maxSplitPage bounds a page, and maxUnsplit all pages of a file, after decompression.
	maxSplitPage = 64 << 20
	maxUnsplit   = 4 << 30
	// maxPageHeader leaves room for the bounds of the page's values.
	maxPageHeader = 64 << 10
)

// Unsplit copies some columns of another program's file, by their numbers among the leaves of its schema.
// The copy has holes in place of the others, and PLAIN pages where the file has fixed-length values in BYTE_STREAM_SPLIT.
func Unsplit(ctx context.Context, to, from *os.File, leaves []int) error {
	meta, end, err := foreignFooter(from)
	if err != nil {
		return err
	}
	u := &unsplitter{to: to, from: from, end: end, limit: end + maxUnsplit}
	shapes := leafShapes(meta.Schema)
	for _, group := range meta.RowGroups {
		for _, i := range leaves {
			if i >= min(len(group.Columns), len(shapes)) {
				return unreadable("a row group lacks a column")
			}
			if err := u.chunk(ctx, &group.Columns[i].MetaData, shapes[i]); err != nil {
				return err
			}
		}
	}
	footer, err := thrift.Marshal(compact, meta)
	if err != nil {
		return err
	}
	if _, err := to.WriteAt([]byte("PAR1"), 0); err != nil {
		return err
	}
	return u.append(append(binary.LittleEndian.AppendUint32(footer, uint32(len(footer))), "PAR1"...))
}

func unreadable(why string, args ...any) error {
	return doriserr.New(doriserr.DataQuality, "%s: write the file without BYTE_STREAM_SPLIT", fmt.Sprintf(why, args...))
}

// foreignFooter reads the footer of a file that DuckDB has opened, and returns its offset.
func foreignFooter(f *os.File) (*format.FileMetaData, int64, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, 0, err
	}
	p, at, err := readFooter(f, size)
	if err != nil {
		return nil, 0, err
	}
	meta := new(format.FileMetaData)
	if err := decodeStruct(p, meta); err != nil {
		return nil, 0, unreadable("the footer is unreadable (%v)", err)
	}
	return meta, at, nil
}

// leafShape is what locates the values in a page: their width, and which levels come before them.
type leafShape struct {
	width              int
	repeated, optional bool
}

func leafShapes(schema []format.SchemaElement) (shapes []leafShape) {
	type group struct {
		leafShape
		missing int32
	}
	var open []group
	for _, e := range schema {
		var s leafShape
		for len(open) > 0 && open[len(open)-1].missing == 0 {
			open = open[:len(open)-1]
		}
		if len(open) > 0 {
			parent := &open[len(open)-1]
			parent.missing--
			s = leafShape{int(e.TypeLength.V), parent.repeated || e.RepetitionType.V == format.Repeated, parent.optional || e.RepetitionType.V != format.Required}
		}
		if e.NumChildren.V > 0 {
			open = append(open, group{s, e.NumChildren.V})
		} else {
			shapes = append(shapes, s)
		}
	}
	return shapes
}

// unsplitter writes the copy. Chunks that stay as they are keep their offsets, and the others follow them.
type unsplitter struct {
	to, from *os.File
	// end is that of the copy, and may reach limit.
	end, limit int64
}

func (u *unsplitter) append(p []byte) error {
	if u.end+int64(len(p)) > u.limit {
		return unreadable("the split columns have more than %d bytes", int64(maxUnsplit))
	}
	n, err := u.to.WriteAt(p, u.end)
	u.end += int64(n)
	return err
}

// chunk copies a column of a row group, and updates m.
func (u *unsplitter) chunk(ctx context.Context, m *format.ColumnMetaData, shape leafShape) error {
	at := m.DataPageOffset
	if m.DictionaryPageOffset > 0 {
		at = min(at, m.DictionaryPageOffset)
	}
	in := io.NewSectionReader(u.from, at, m.TotalCompressedSize)
	if m.Type != format.FixedLenByteArray || !slices.Contains(m.Encoding, format.ByteStreamSplit) {
		_, err := io.Copy(io.NewOffsetWriter(u.to, at), in)
		return errors.Join(err, ctx.Err())
	}
	start := u.end
	for offset := int64(0); offset < in.Size(); {
		h, stored, size, err := foreignPage(in, offset)
		if err != nil {
			return err
		}
		page, err := plainPage(h, stored, m.Codec, shape)
		if err != nil {
			return err
		}
		header, err := thrift.Marshal(compact, h)
		if err != nil {
			return err
		}
		if err := errors.Join(u.append(append(header, page...)), ctx.Err()); err != nil {
			return err
		}
		offset += size
	}
	// The engine also finds a dictionary at the offset of the data.
	m.Codec, m.DataPageOffset, m.DictionaryPageOffset, m.IndexPageOffset = format.Uncompressed, start, 0, 0
	m.TotalCompressedSize, m.TotalUncompressedSize = u.end-start, u.end-start
	return nil
}

// foreignPage reads the page at an offset of a chunk. size includes its header.
func foreignPage(in *io.SectionReader, offset int64) (h *format.PageHeader, stored []byte, size int64, err error) {
	p := make([]byte, min(maxPageHeader, in.Size()-offset))
	if _, err := in.ReadAt(p, offset); err != nil {
		return nil, nil, 0, unreadable("a page is cut off (%v)", err)
	}
	r, h := compact.NewReaderFromBytes(p), new(format.PageHeader)
	if err := thrift.NewDecoder(boundedLists{r, len(p)}).Decode(h); err != nil {
		return nil, nil, 0, unreadable("a page header is unreadable (%v)", err)
	}
	if min(h.CompressedPageSize, h.UncompressedPageSize) < 0 || max(h.CompressedPageSize, h.UncompressedPageSize) > maxSplitPage {
		return nil, nil, 0, unreadable("a page has more than %d bytes", maxSplitPage)
	}
	stored = make([]byte, h.CompressedPageSize)
	if n, err := in.ReadAt(stored, offset+int64(r.BytesRead())); n < len(stored) {
		return nil, nil, 0, unreadable("a page is cut off (%v)", err)
	}
	return h, stored, int64(r.BytesRead() + len(stored)), nil
}

// plainPage decompresses a page, makes its split values PLAIN, and updates h.
func plainPage(h *format.PageHeader, stored []byte, codec format.CompressionCodec, shape leafShape) ([]byte, error) {
	page, levels, encoding := make([]byte, h.UncompressedPageSize), 0, &h.DataPageHeader.V.Encoding
	if v2 := &h.DataPageHeaderV2.V; h.Type == format.DataPageV2 { // its levels are never compressed
		levels, encoding = int(v2.RepetitionLevelsByteLength)+int(v2.DefinitionLevelsByteLength), &v2.Encoding
		if v2.IsCompressed.Valid && !v2.IsCompressed.V {
			codec = format.Uncompressed
		}
	}
	if levels < 0 || levels > min(len(stored), len(page)) {
		return nil, unreadable("the levels of a page are cut off")
	}
	copy(page, stored[:levels])
	if n, err := decompress(page[levels:], stored[levels:], codec); err != nil || levels+n != len(page) {
		return nil, unreadable("a page in %v has %d bytes instead of %d (%v)", codec, levels+n, len(page), err)
	}
	h.CompressedPageSize, h.CRC = h.UncompressedPageSize, 0
	if *encoding != format.ByteStreamSplit {
		return page, nil
	}
	values := page[levels:]
	for _, has := range []bool{shape.repeated, shape.optional} {
		if has && h.Type == format.DataPage {
			if len(values) < 4 || int64(binary.LittleEndian.Uint32(values)) > int64(len(values)-4) {
				return nil, unreadable("the levels of a page are cut off")
			}
			values = values[4+binary.LittleEndian.Uint32(values):]
		}
	}
	if shape.width <= 0 || len(values)%shape.width != 0 {
		return nil, unreadable("a page has %d bytes for values of %d", len(values), shape.width)
	}
	count := len(values) / shape.width
	for i, b := range slices.Clone(values) {
		values[i%count*shape.width+i/count] = b
	}
	*encoding = format.Plain
	return page, nil
}

// decompress writes up to len(to) bytes.
func decompress(to, from []byte, codec format.CompressionCodec) (int, error) {
	switch {
	case codec == format.Uncompressed, len(to) == 0:
		return copy(to, from), nil
	case codec == format.Lz4Raw:
		return lz4.UncompressBlock(from, to)
	case codec == format.Snappy:
		if n, err := s2.DecodedLen(from); err != nil || n != len(to) {
			return n, err
		}
		out, err := s2.Decode(to, from)
		return len(out), err
	case codec == format.Gzip:
		r, err := gzip.NewReader(bytes.NewReader(from))
		if err != nil {
			return 0, err
		}
		return io.ReadFull(r, to)
	case codec == format.Zstd:
		r, err := zstd.NewReader(bytes.NewReader(from), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxSplitPage))
		if err != nil {
			return 0, err
		}
		defer r.Close()
		return io.ReadFull(r, to)
	}
	return 0, errors.ErrUnsupported
}
