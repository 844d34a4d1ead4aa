package record

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/google/uuid"

	"dorisgo/storage/rowset"
)

var (
	testID   = rowset.ID{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}
	testUUID = uuid.UUID{0x6f, 0x1c, 0x0d, 0x9e, 0x3a, 0x7b, 0x4c, 0x55, 0x8e, 0x21, 0x0a, 0x9d, 0x5b, 0x7c, 0x4f, 0x10}
)

// TestRecords pins the keys and records of docs/internals/format/storage.md.
func TestRecords(t *testing.T) {
	tab := Tablet{PartitionID: 200, Base: 1, Gen: 3, DroppedMs: 1_700_000_000_000, Replica: 700, Hole: 9, Cloned: 8, Added: true}
	par := Partition{Base: 1, Floor: 300}
	entry := Entry{TxnID: 500, Rowsets: []Rowset{{TabletID: 11, RowsetID: testID}, {TabletID: 12, RowsetID: testID}}}
	root := Root{1, testUUID}
	var sb strings.Builder
	fmt.Fprintf(&sb, "key root %x\nkey columns %x\nkey tablet %x\nkey partition %x\nkey entry %x\nkey pending %x\nkey owner %x\n",
		Key(KeyIdentity), ColumnsKey(rowset.ColumnsID(testID)), Key(KeyTablet, 11), Key(KeyPartition, 200), Key(KeyEntry, 200, 7),
		PendingKey(500, 11, testID), Key(KeyOwner, 500))
	fmt.Fprintf(&sb, "key live %x\nkey replaced %x\nkey data %x\n", LiveKey(11, 3, 7, 1), ReplacedKey(11, 3, testID), DataKey(11, 500, testID))
	fmt.Fprintf(&sb, "root %x\ntablet %x\npartition %x\nentry %x\nowner %x\n",
		root.Encode(), tab.Encode(), par.Encode(), entry.Encode(), EncodeNumber(4))
	fmt.Fprintf(&sb, "key removed %x\nremoved %x\n", Key(KeyRemoved, 11, 700), EncodeNumber(200))
	lost := Lost{1_700_000_000_000, []Published{{PartitionID: 200, Version: 7}}}
	fmt.Fprintf(&sb, "key lost root %x\nlost root %x\n", LostKey(testUUID), lost.Encode())

	want, err := os.ReadFile("../testdata/records.txt")
	if err != nil {
		t.Fatal(err)
	}
	want, _, _ = bytes.Cut(want, []byte("dorisgo storage root")) // package disk checks the rest
	if sb.String() != string(want) {
		t.Errorf("the format changed: got\n%s\nwant\n%s", sb.String(), want)
	}

	checkDecode(t, tab, tab.Encode(), DecodeTablet)
	checkOld(t, "01c801010380d095ffbc31", Tablet{PartitionID: 200, Base: 1, Gen: 3, DroppedMs: 1_700_000_000_000}, DecodeTablet)
	tab.SupersededBy, tab.SupersededAt = 77, 10
	checkDecode(t, tab, tab.Encode(), DecodeTablet)
	checkOld(t, "03c801010380d095ffbc31bc0509084d0a01", tab, DecodeTablet)
	checkDecode(t, par, par.Encode(), DecodePartition)
	checkDecode(t, entry, entry.Encode(), DecodeEntry)
	checkDecode(t, Entry{TxnID: 1}, Entry{TxnID: 1}.Encode(), DecodeEntry)
	checkDecode(t, root, root.Encode(), DecodeRoot)
	entry.CountsAs, entry.Forget = 5, 3
	checkDecode(t, entry, entry.Encode(), DecodeEntry)
	for _, n := range []int64{2, 4, 200} {
		checkDecode(t, n, EncodeNumber(n), func(b []byte) (int64, error) { return DecodeNumber("test", b) })
	}
	checkDecode(t, lost, lost.Encode(), DecodeLost)
}

func checkDecode[T any](t *testing.T, want T, b []byte, decode func([]byte) (T, error)) {
	t.Helper()
	if got, err := decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	for i := range b {
		if _, err := decode(b[:i]); err == nil {
			t.Errorf("%T cut at %d: no error", want, i)
		}
	}
	newer := append([]byte{b[0] + 1}, b[1:]...)
	for _, bad := range [][]byte{append(bytes.Clone(b), 0), newer} {
		if _, err := decode(bad); err == nil {
			t.Errorf("%T %x: no error", want, bad)
		}
	}
}

// checkOld reads a record that an earlier build wrote.
func checkOld[T any](t *testing.T, old string, want T, decode func([]byte) (T, error)) {
	t.Helper()
	b, err := hex.DecodeString(old)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, %v, want %+v", old, got, err, want)
	}
}

func TestPrefixEnd(t *testing.T) {
	for in, want := range map[string]string{"a": "b", "a\xff": "b", "a\x00": "a\x01"} {
		if got := string(PrefixEnd([]byte(in))); got != want {
			t.Errorf("%q: %q", in, got)
		}
	}
}

func FuzzEntry(f *testing.F) {
	f.Add(Entry{TxnID: 500, Rowsets: []Rowset{{TabletID: 11, RowsetID: testID}}}.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := DecodeEntry(b)
		if err != nil {
			return
		}
		if again, err := DecodeEntry(r.Encode()); err != nil || !reflect.DeepEqual(again, r) {
			t.Errorf("%x: %+v, %v", b, again, err)
		}
	})
}
