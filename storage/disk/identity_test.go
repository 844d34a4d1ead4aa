package disk

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

var testUUID = UUID{0x6f, 0x1c, 0x0d, 0x9e, 0x3a, 0x7b, 0x4c, 0x55, 0x8e, 0x21, 0x0a, 0x9d, 0x5b, 0x7c, 0x4f, 0x10}

// The golden file of records ends with an IDENTITY file.
func TestIdentityBytes(t *testing.T) {
	golden, err := os.ReadFile("../testdata/records.txt")
	must(t, err)
	if got := (identity{uuid: testUUID, bootEpoch: 12, ready: true}).encode(); !bytes.HasSuffix(golden, got) {
		t.Errorf("the format changed: got\n%s", got)
	}
}

func TestUUID(t *testing.T) {
	if u, err := ParseUUID(testUUID.String()); err != nil || u != testUUID {
		t.Errorf("%s: %v", u, err)
	}
	for _, s := range []string{"", "6f1c0d9e", strings.ToUpper(testUUID.String()), testUUID.String() + "0", strings.ReplaceAll(testUUID.String(), "-", "")} {
		if _, err := ParseUUID(s); err == nil {
			t.Errorf("%q: no error", s)
		}
	}
}

func FuzzIdentity(f *testing.F) {
	f.Add(identity{uuid: testUUID, bootEpoch: 12, ready: true}.encode())
	f.Add([]byte(identityMagic + "2\nwhatever"))
	f.Fuzz(func(t *testing.T, b []byte) {
		id, err := decodeIdentity(b)
		if err == nil && !bytes.Equal(id.encode(), b) {
			t.Errorf("%q was read as %+v", b, id)
		}
	})
}
