package signer

import (
	"encoding/hex"
	"testing"
)

func TestSign(t *testing.T) {
	// The second test case of RFC 4231.
	const want = "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
	issue := func(key []byte) string {
		return hex.EncodeToString(Sign(key, "what do ya want for %s?", []byte("nothing")))
	}
	keys := [][]byte{[]byte("new"), []byte("Jefe")}
	if key := Issuer(keys, want, issue); string(key) != "Jefe" {
		t.Errorf("the issuer is %q", key)
	}
	for _, forged := range []string{"", want[:32], want + "0", issue([]byte("other"))} {
		if key := Issuer(keys, forged, issue); key != nil {
			t.Errorf("%q passes with %q", forged, key)
		}
	}
}
