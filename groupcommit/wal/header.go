package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"dorisgo/internal/bin"
	"dorisgo/value"
)

const (
	magic = "DGWL"
	// FormatVersion is the version of the file format that is written. Files of
	// every version from 1 on are read.
	FormatVersion = 3
	// paddedFrom is the first version whose files may end in padding, firstFrom
	// the first whose files are made before their group begins, and end with a
	// whole block.
	paddedFrom = 2
	firstFrom  = 3
	prefixLen  = 16
	// maxHeader bounds the memory that a damaged length can ask for.
	maxHeader = 16 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Header is everything that a replay must know about a file without asking
// anybody. The FSM knows the group by its label, which is random and refused from
// clients.
type Header struct {
	ClusterID   string
	MetaEpoch   uint64
	BackendUUID string
	BackendID   int64
	// TxnID and OwnerEpoch are those at creation in files of versions 1 and 2;
	// later ones are made before the transaction begins.
	TxnID         int64
	OwnerEpoch    uint64
	Label         string
	DBID          int64
	TableID       int64
	TableEpoch    uint64
	SchemaVersion int32
	// Ordered says that the table's groups commit in opening order, in replay too.
	Ordered bool
	// Columns are the table's columns as the blocks of this file hold them. The file
	// keeps neither Key nor Default.
	Columns []value.Column
	// Facts are named notes about the file. Its witness is one, what a salvaged file lost another.
	Facts []Fact
	// CreatedMs is the wall clock at creation, for ages in metrics.
	CreatedMs int64
	// Version is the file's format, set by OpenReader.
	Version uint16
	// Salt makes the frames' checksums private to this file, so that no row's
	// contents can pass for a frame. Create draws it.
	Salt uint64
}

// Fact is one named setting.
type Fact struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// FileName is the name that the header's file bears.
func (h *Header) FileName() string {
	return fmt.Sprintf("%d_%d_%s", FormatVersion, h.BackendID, h.Label)
}

// parseFileName takes a name apart by its underscores, of which the label has
// more. Versions 1 and 2 have the transaction before the label.
func parseFileName(name string) (version uint64, backendID int64, label string, ok bool) {
	first, rest, _ := strings.Cut(name, "_")
	second, label, _ := strings.Cut(rest, "_")
	version, err1 := strconv.ParseUint(first, 10, 16)
	backendID, err2 := strconv.ParseInt(second, 10, 64)
	if version < firstFrom {
		var txn string
		txn, label, _ = strings.Cut(label, "_")
		if _, err := strconv.ParseInt(txn, 10, 64); err != nil {
			return 0, 0, "", false
		}
	}
	return version, backendID, label, label != "" && errors.Join(err1, err2) == nil
}

// appendHeader appends the encoded header and returns the body's checksum,
// which seeds the checksums of all frames.
func appendHeader(dst []byte, h *Header) ([]byte, uint32) {
	body := appendBody(nil, h)
	start := len(dst)
	dst = append(dst, magic...)
	dst = binary.LittleEndian.AppendUint16(dst, FormatVersion)
	dst = binary.LittleEndian.AppendUint16(dst, 0)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(body)))
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli))
	dst = append(dst, body...)
	seed := crc32.Checksum(body, castagnoli)
	return binary.LittleEndian.AppendUint32(dst, seed), seed
}

func appendBody(b []byte, h *Header) []byte {
	b = protowire.AppendString(b, h.ClusterID)
	b = binary.AppendUvarint(b, h.MetaEpoch)
	b = protowire.AppendString(b, h.BackendUUID)
	b = binary.AppendVarint(b, h.BackendID)
	b = binary.AppendVarint(b, h.TxnID)
	b = binary.AppendUvarint(b, h.OwnerEpoch)
	b = protowire.AppendString(b, h.Label)
	b = binary.AppendVarint(b, h.DBID)
	b = binary.AppendVarint(b, h.TableID)
	b = binary.AppendUvarint(b, h.TableEpoch)
	b = binary.AppendVarint(b, int64(h.SchemaVersion))
	b = append(b, byte(protowire.EncodeBool(h.Ordered)))
	b = binary.AppendVarint(b, h.CreatedMs)
	b = binary.LittleEndian.AppendUint64(b, h.Salt)
	b = binary.AppendUvarint(b, uint64(len(h.Columns)))
	for i := range h.Columns {
		c := &h.Columns[i]
		b = binary.AppendVarint(b, int64(c.UniqueID))
		b = protowire.AppendString(b, c.Name)
		b = append(b, byte(c.Type.Kind), c.Type.Precision, c.Type.Scale)
		b = binary.AppendUvarint(b, uint64(c.Type.Length))
		if c.Type.IsNested() {
			b = protowire.AppendString(b, c.Type.Of)
		}
		b = append(b, byte(protowire.EncodeBool(c.Nullable)))
	}
	b = binary.AppendUvarint(b, uint64(len(h.Facts)))
	for _, f := range h.Facts {
		b = protowire.AppendString(b, f.Name)
		b = protowire.AppendString(b, f.Value)
	}
	return b
}

func parseBody(b []byte) (Header, error) {
	r := bin.NewReader(b)
	var h Header
	h.ClusterID = r.Text()
	h.MetaEpoch = r.Uvarint()
	h.BackendUUID = r.Text()
	h.BackendID = r.Varint()
	h.TxnID = r.Varint()
	h.OwnerEpoch = r.Uvarint()
	h.Label = r.Text()
	h.DBID = r.Varint()
	h.TableID = r.Varint()
	h.TableEpoch = r.Uvarint()
	h.SchemaVersion = int32(r.Varint())
	h.Ordered = r.Byte() != 0
	h.CreatedMs = r.Varint()
	if p := r.Bytes(8); p != nil {
		h.Salt = binary.LittleEndian.Uint64(p)
	}
	for n := r.Uvarint(); n > 0 && r.Err() == nil; n-- {
		c := value.Column{UniqueID: int32(r.Varint()), Name: r.Text()}
		c.Type = value.Type{Kind: value.Kind(r.Byte()), Precision: r.Byte(), Scale: r.Byte()}
		if c.Type.Length = uint32(r.Uvarint()); c.Type.IsNested() {
			c.Type.Of = r.Text()
		}
		c.Nullable = r.Byte() != 0
		h.Columns = append(h.Columns, c)
	}
	for n := r.Uvarint(); n > 0 && r.Err() == nil; n-- {
		h.Facts = append(h.Facts, Fact{Name: r.Text(), Value: r.Text()})
	}
	if r.Done() != nil {
		return Header{}, errors.New("header body does not parse")
	}
	return h, nil
}
