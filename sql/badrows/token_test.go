package badrows

import (
	"testing"

	"dorisgo/meta/txn"
)

func TestTheTokenOfBadRowsIsThatOfEarlierReleases(t *testing.T) {
	if got, want := (&List{}).token(txn.Token{Key: 1, Sum: 2}), (txn.Token{Key: txn.TokenKey("{1 2} []", 1)}); got != want {
		t.Errorf("the token is %v, want %v", got, want)
	}
}
