package record

import (
	"encoding/binary"

	"github.com/google/uuid"

	"dorisgo/storage/rowset"
)

// The key space of a root's Pebble (docs/internals/format/storage.md). Numbers are
// big-endian, so that keys sort by them.
const (
	KeyIdentity  = 'i' // the root's UUID and format version
	KeyColumns   = 'c' // columns id -> column list
	KeyTablet    = 't' // tablet -> partition, base, generation, dropped, replica, hole, cloned
	KeyRemoved   = 'g' // tablet, replica -> partition
	KeyPartition = 'q' // partition -> base, floor, dropped
	KeyEntry     = 'v' // partition, version -> which rowsets were published
	KeyPending   = 'p' // txn, tablet, rowset -> record
	KeyOwner     = 'o' // txn -> owner epoch that fences off older owners
	KeyLive      = 'r' // tablet, generation, end, seq -> record
	KeyReplaced  = 'x' // tablet, generation, rowset -> record
	KeyData      = 'd' // tablet, txn, rowset -> rows in the block codec, or the sums of a file
	KeyLost      = 'l' // UUID of a root that the others continued without -> when, where
	KeyIndex     = 'k' // tablet, index generation, then package pk's keys
	KeyIndexGen  = 'b' // tablet -> index generation, 0 without the record
	KeyRepaired  = 'm' // the last damage whose gaps were closed
)

// TabletLetters start the keys that go with a tablet, besides its record.
var TabletLetters = []byte{KeyLive, KeyReplaced, KeyData, KeyIndex, KeyIndexGen}

// Key is a letter and some numbers.
func Key(letter byte, nums ...int64) []byte {
	k := make([]byte, 1, 1+8*len(nums)+16)
	k[0] = letter
	for _, n := range nums {
		k = binary.BigEndian.AppendUint64(k, uint64(n))
	}
	return k
}

// KeyNum is the i-th number of a key.
func KeyNum(k []byte, i int) int64 {
	return int64(binary.BigEndian.Uint64(k[1+8*i:]))
}

// PendingKey is that of a rowset whose transaction is undecided.
func PendingKey(txnID, tabletID int64, id rowset.ID) []byte {
	return append(Key(KeyPending, txnID, tabletID), id[:]...)
}

// DataKey is that of a rowset's inline rows, or of the sums of its file.
func DataKey(tabletID, txnID int64, id rowset.ID) []byte {
	return append(Key(KeyData, tabletID, txnID), id[:]...)
}

// ColumnsKey is that of a column list.
func ColumnsKey(id rowset.ColumnsID) []byte { return append(Key(KeyColumns), id[:]...) }

// LiveKey is that of a published rowset.
func LiveKey(tabletID int64, gen uint32, end int64, seq uint32) []byte {
	k := binary.BigEndian.AppendUint32(Key(KeyLive, tabletID), gen)
	k = binary.BigEndian.AppendUint64(k, uint64(end))
	return binary.BigEndian.AppendUint32(k, seq)
}

// ReplacedKey is that of a rowset that a merge has replaced.
func ReplacedKey(tabletID int64, gen uint32, id rowset.ID) []byte {
	return append(binary.BigEndian.AppendUint32(Key(KeyReplaced, tabletID), gen), id[:]...)
}

// KeyLengths are the lengths that keys of a letter have.
var KeyLengths = map[byte]int{
	KeyIdentity: 1, KeyColumns: 17, KeyTablet: 9, KeyRemoved: 17, KeyPartition: 9, KeyEntry: 17, KeyPending: 33,
	KeyOwner: 9, KeyLive: 25, KeyReplaced: 29, KeyData: 33, KeyLost: 17, KeyIndexGen: 9,
}

// PrefixEnd is the least key that is greater than all keys that start with p.
// No prefix of ours consists of 0xff bytes only.
func PrefixEnd(p []byte) []byte {
	end := append([]byte(nil), p...)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i]++; end[i] != 0 {
			return end[:i+1]
		}
	}
	return nil
}

// LostKey is that of the note that the other roots continued without one.
func LostKey(id uuid.UUID) []byte { return append(Key(KeyLost), id[:]...) }
