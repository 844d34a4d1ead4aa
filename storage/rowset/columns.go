package rowset

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/internal/bin"
	"dorisgo/value"
)

// ColumnsID names a list of columns by its contents: the first half of the
// SHA-256 of its encoding. Records carry it in the place of the list, which a
// storage root keeps once.
type ColumnsID [16]byte

// String is the id in hexadecimal.
func (id ColumnsID) String() string { return hex.EncodeToString(id[:]) }

const columnsVersion = 1

const (
	flagNullable = 1 << iota
	flagKey
	flagDeleteSign
	flagSequence
	flagRowStore
	flagDefault
	flagAggregation
)

func flagIf(set bool, flag byte) byte {
	if set {
		return flag
	}
	return 0
}

// AppendColumns appends the encoding of a column list (docs/internals/format/rowset.md).
func AppendColumns(dst []byte, cols []value.Column) []byte {
	dst = append(dst, columnsVersion)
	dst = binary.AppendUvarint(dst, uint64(len(cols)))
	for i := range cols {
		c := &cols[i]
		flags := flagIf(c.Nullable, flagNullable) | flagIf(c.Key, flagKey) | flagIf(c.DeleteSign, flagDeleteSign) |
			flagIf(c.Sequence, flagSequence) | flagIf(c.RowStore, flagRowStore) | flagIf(c.Default != nil, flagDefault) |
			flagIf(c.Aggregation != value.NoAggregation, flagAggregation)
		dst = binary.AppendUvarint(dst, uint64(uint32(c.UniqueID)))
		dst = append(dst, byte(c.Type.Kind), c.Type.Precision, c.Type.Scale)
		dst = binary.AppendUvarint(dst, uint64(c.Type.Length))
		dst = append(dst, flags)
		dst = binary.AppendUvarint(dst, uint64(len(c.Name)))
		dst = append(dst, c.Name...)
		if flags&flagDefault != 0 {
			dst = append(binary.AppendUvarint(dst, uint64(len(*c.Default))), *c.Default...)
		}
		if flags&flagAggregation != 0 {
			dst = append(dst, byte(c.Aggregation))
		}
		if c.Type.IsNested() {
			dst = append(binary.AppendUvarint(dst, uint64(len(c.Type.Of))), c.Type.Of...)
		}
	}
	return dst
}

// DecodeColumns is the inverse of AppendColumns.
func DecodeColumns(src []byte) ([]value.Column, error) {
	r := bin.NewReader(src)
	if v := r.Byte(); r.Err() == nil && v != columnsVersion {
		return nil, fmt.Errorf("cannot read columns: format version %d is newer than %d", v, columnsVersion)
	}
	n := r.Uvarint()
	// Seven bytes is the least that a column takes.
	if n > uint64(r.Len())/7 {
		return nil, fmt.Errorf("cannot read columns: %d of them: %w", n, bin.ErrShort)
	}
	cols := make([]value.Column, n)
	for i := range cols {
		c := &cols[i]
		c.UniqueID = int32(r.Uvarint())
		c.Type.Kind = value.Kind(r.Byte())
		c.Type.Precision, c.Type.Scale = r.Byte(), r.Byte()
		c.Type.Length = uint32(r.Uvarint())
		flags := r.Byte()
		if flags&^(flagNullable|flagKey|flagDeleteSign|flagSequence|flagRowStore|flagDefault|flagAggregation) != 0 {
			r.Fail(errors.New("unknown column flags"))
		}
		c.Nullable, c.Key = flags&flagNullable != 0, flags&flagKey != 0
		c.DeleteSign, c.Sequence = flags&flagDeleteSign != 0, flags&flagSequence != 0
		c.RowStore = flags&flagRowStore != 0
		if c.Name = r.Text(); flags&flagDefault != 0 {
			c.Default = new(r.Text())
		}
		if flags&flagAggregation != 0 {
			if c.Aggregation = value.Aggregation(r.Byte()); c.Aggregation == value.NoAggregation || !c.Aggregation.Known() {
				r.Fail(errors.New("unknown aggregation"))
			}
		}
		if c.Type.IsNested() {
			c.Type.Of = r.Text()
		}
	}
	if err := r.Done(); err != nil {
		return nil, fmt.Errorf("cannot read columns: %w", err)
	}
	return cols, nil
}

// HashColumns is the id of an encoded column list.
func HashColumns(encoded []byte) ColumnsID {
	sum := sha256.Sum256(encoded)
	return ColumnsID(sum[:16])
}

// KeyColumns are the indexes of the key columns, in order.
func KeyColumns(cols []value.Column) []int {
	var keys []int
	for i := range cols {
		if cols[i].Key {
			keys = append(keys, i)
		}
	}
	return keys
}

// Keys are the key columns among cols, and those that have the unique id of one of also.
func Keys(cols []value.Column, also ...value.Column) []value.Column {
	return slices.DeleteFunc(slices.Clone(cols), func(c value.Column) bool { return !c.Key && block.PlaceOf(also, c.UniqueID) < 0 })
}
