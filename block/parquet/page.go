package parquet

import (
	"fmt"
	"hash/crc32"
	"math/bits"

	"github.com/DataDog/zstd"
	"github.com/parquet-go/parquet-go/bloom"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// zstdLevel gives files of the size that DuckDB writes. Its default, 3, is slower and gains at most 4 %.
const zstdLevel = 1

// Level 2 gains a tenth in a large page of texts, at the same speed. For a smaller page, zstd gives that level a slower method.
const textLevel, largePageBytes = 2, 256 << 10

// pages is the memory that compressing and decompressing take.
type pages struct {
	zstd                         zstd.Ctx
	packedData, packedDictionary []byte
}

func (p *pages) context() zstd.Ctx {
	if p.zstd == nil {
		p.zstd = zstd.NewCtx()
	}
	return p.zstd
}

// compress returns the pages of a chunk as they are stored. If compression gains next to
// nothing they stay as they are, and are read faster.
func (p *pages) compress(dictionary, data []byte, encoding format.Encoding) (_, _ []byte, _ format.CompressionCodec, err error) {
	if p.packedDictionary = p.packedDictionary[:0]; len(dictionary) > 0 {
		p.packedDictionary, err = p.context().CompressLevel(p.packedDictionary, dictionary, zstdLevel)
	}
	level := zstdLevel
	if encoding == format.DeltaLengthByteArray && len(data) > largePageBytes {
		level = textLevel
	}
	if err == nil {
		p.packedData, err = p.context().CompressLevel(p.packedData, data, level)
	}
	if err != nil {
		return nil, nil, 0, fmt.Errorf("cannot compress a page: %w", err)
	}
	if plain := len(dictionary) + len(data); len(p.packedDictionary)+len(p.packedData) > plain-plain/50 {
		return dictionary, data, format.Uncompressed, nil
	}
	return p.packedDictionary, p.packedData, format.Zstd, nil
}

// writeChunk writes what e has encoded of so many rows.
func (w *Writer) writeChunk(e *encoder, column, rows int) chunk {
	m := chunkMeta{
		Type: w.footer.Schema[column+1].Type.V, Path: w.paths[column], Values: int64(rows), Statistics: e.stats,
		Encodings: []format.Encoding{format.RLE, e.encoding},
	}
	dictionary, data, codec, err := e.compress(e.dictionaryData, e.data, e.encoding)
	w.fail(err)
	m.Codec = codec
	if e.encoding == format.RLEDictionary {
		m.WordsAt, m.Encodings = w.at, append(m.Encodings, format.Plain)
		h := pageHeader{Type: format.DictionaryPage, Dictionary: thrift.New(dictionaryPage{int32(len(e.dict.words)), format.Plain})}
		w.writePage(&m, &h, len(e.dictionaryData), dictionary)
	}
	m.DataAt = w.at
	h := pageHeader{Type: format.DataPage, Data: thrift.New(dataPage{int32(rows), e.encoding, format.RLE, format.RLE})}
	w.writePage(&m, &h, len(e.data), data)
	if len(e.hashes) > 1 {
		w.writeBloom(&m, e.hashes)
	}
	return chunk{Meta: m}
}

func (w *Writer) writePage(m *chunkMeta, h *pageHeader, plainSize int, stored []byte) {
	h.PlainSize, h.Size, h.CRC = int32(plainSize), int32(len(stored)), int32(crc32.ChecksumIEEE(stored))
	n := w.writeStruct(h)
	w.write(stored)
	m.PlainSize += int64(n + plainSize)
	m.Size += int64(n + len(stored))
}

// bloomBits for each value, at least, let at most one lookup in a hundred pass in vain.
const bloomBits = 10

// writeBloom writes a filter right after its chunk, so that the two are copied as one.
func (w *Writer) writeBloom(m *chunkMeta, hashes []uint64) {
	// Some readers take only powers of two.
	filter := make(bloom.SplitBlockFilter, 1<<bits.Len(uint(bloom.NumSplitBlocksOf(int64(len(hashes)), bloomBits)-1)))
	filter.InsertBulk(hashes)
	m.BloomAt = w.at
	w.writeStruct(&format.BloomFilterHeader{
		NumBytes:    int32(len(filter.Bytes())),
		Algorithm:   format.BloomFilterAlgorithm{Value: &format.SplitBlockAlgorithm{}},
		Hash:        format.BloomFilterHash{Value: &format.XxHash{}},
		Compression: format.BloomFilterCompression{Value: &format.BloomFilterUncompressed{}},
	})
	w.write(filter.Bytes())
	m.BloomLength = int32(w.at - m.BloomAt)
}

// readPage returns the page that p begins with, decompressed into *buf if need be, and what follows it.
func (p *pages) readPage(stored []byte, m *chunkMeta, buf *[]byte) (h pageHeader, page, rest []byte, err error) {
	in := compact.NewReaderFromBytes(stored)
	if err := thrift.NewDecoder(in).Decode(&h); err != nil {
		return h, nil, nil, corrupt("a page header is unreadable: %v", err)
	}
	rest = stored[in.BytesRead():]
	if h.Size <= 0 || int(h.Size) > len(rest) || h.PlainSize <= 0 || int64(h.PlainSize) > m.PlainSize ||
		int32(crc32.ChecksumIEEE(rest[:h.Size])) != h.CRC {
		return h, nil, nil, corrupt("the length or the checksum of a page differs")
	}
	page, rest = rest[:h.Size], rest[h.Size:]
	if m.Codec == format.Uncompressed {
		return h, page, rest, nil
	}
	*buf = resize(*buf, int(h.PlainSize)+slack)
	n, err := p.context().DecompressInto((*buf)[:h.PlainSize], page)
	if err != nil || n != int(h.PlainSize) {
		return h, nil, nil, corrupt("a page has %d bytes instead of %d: %v", n, h.PlainSize, err)
	}
	return h, (*buf)[:n], rest, nil
}

// slack is room behind a page, which vector instructions may read.
const slack = 64
