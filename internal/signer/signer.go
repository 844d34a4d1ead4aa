// Package signer signs and checks the credentials that nodes issue and store nowhere: tickets, tokens
// and S3 keys. Each has its own text, which stays as it is so that it is valid during an upgrade.
package signer

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
)

// Size is that of a signature.
const Size = sha256.Size

// Sign is the HMAC-SHA256 of a message, given as for fmt.Sprintf. The message should begin with its purpose.
func Sign(key []byte, format string, args ...any) []byte {
	m := hmac.New(sha256.New, key)
	fmt.Fprintf(m, format, args...)
	return m.Sum(nil)
}

// Equal compares a credential with the right one, in a time that tells nothing of their bytes.
func Equal[T string | []byte](got, want T) bool { return hmac.Equal([]byte(got), []byte(want)) }

// Issuer returns the key with which issue makes the credential, and nil if there is none. A cluster has
// several keys while its token is being changed.
func Issuer[T string | []byte](keys [][]byte, credential T, issue func(key []byte) T) []byte {
	for _, key := range keys {
		if Equal(credential, issue(key)) {
			return key
		}
	}
	return nil
}
