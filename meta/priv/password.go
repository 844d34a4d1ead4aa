package priv

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// Hashes are what an account keeps of a password: SHA1(SHA1(p)) for
// mysql_native_password and SHA256(SHA256(p)) for caching_sha2_password. Both
// are nil for the empty password.
func Hashes(password string) (native, sha2 []byte) {
	if password == "" {
		return nil, nil
	}
	n1 := sha1.Sum([]byte(password))
	n2 := sha1.Sum(n1[:])
	s1 := sha256.Sum256([]byte(password))
	s2 := sha256.Sum256(s1[:])
	return n2[:], s2[:]
}

// ParseHashText reads a native hash as MySQL prints it, '*' and 40 hex digits, for
// IDENTIFIED BY PASSWORD '*...'. Such an account can log in by mysql_native_password alone.
func ParseHashText(s string) (native []byte, err error) {
	if s == "" {
		return nil, nil
	}
	native, err = hex.DecodeString(strings.TrimPrefix(s, "*"))
	if err != nil || len(native) != sha1.Size || s[0] != '*' {
		return nil, doriserr.New(doriserr.Analysis, "Password hash should be a 41-digit hexadecimal number")
	}
	return native, nil
}

// HashesOf is Hashes of a password that may be given as ParseHashText reads it.
func HashesOf(text string) (native, sha2 []byte) {
	if native, err := ParseHashText(text); err == nil {
		return native, nil
	}
	return Hashes(text)
}

// CheckPassword checks a password as text, for HTTP and for the full exchange
// of caching_sha2_password. A nil user never passes; the time taken does not
// tell whether the user exists.
func CheckPassword(u *meta.User, password string) bool {
	native, sha2 := Hashes(password)
	if u == nil {
		return false
	}
	if len(u.SHA2Hash) > 0 {
		return subtle.ConstantTimeCompare(u.SHA2Hash, sha2) == 1
	}
	return subtle.ConstantTimeCompare(u.NativeHash, native) == 1
}

// StrongPolicy is the value of validate_password_policy that demands strong passwords.
const StrongPolicy = "STRONG"

// CheckStrength refuses a password that StrongPolicy forbids. hashed says that only its hash is known.
func CheckStrength(password string, hashed bool) error {
	const violates = "Violate password validation policy: STRONG. "
	special := func(r rune) bool { return !unicode.IsDigit(r) && !unicode.IsUpper(r) && !unicode.IsLower(r) }
	kinds := 0
	for _, is := range []func(rune) bool{unicode.IsDigit, unicode.IsUpper, unicode.IsLower, special} {
		if strings.ContainsFunc(password, is) {
			kinds++
		}
	}
	switch {
	case hashed:
		return doriserr.New(doriserr.Analysis, violates+"A hash cannot be checked: give the password itself")
	case utf8.RuneCountInString(password) < 8:
		return doriserr.New(doriserr.Analysis, violates+"The password must be at least 8 characters")
	case kinds < 3:
		return doriserr.New(doriserr.Analysis, violates+"The password must contain at least 3 types of numbers, uppercase letters, lowercase letters and special characters.")
	}
	return nil
}

// CheckHistory refuses a user's new password if its native hash is among the recent ones.
func CheckHistory(user string, recent [][]byte, native []byte) error {
	if slices.ContainsFunc(recent, func(old []byte) bool { return subtle.ConstantTimeCompare(old, native) == 1 }) {
		return &refusal{code: 3638, cause: doriserr.New(doriserr.Analysis, "Cannot use these credentials for '%s'@'%%' because they contradict the password history policy", user)}
	}
	return nil
}
