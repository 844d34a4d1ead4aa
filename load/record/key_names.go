package record

import (
	"bytes"
	"strings"
	"unicode"
)

// This file tells from a field's name whether the sender may mean a key column by it.

// idWords end the names of identifiers, as in order_no and sensorId.
var idWords = []string{"id", "no", "nr", "num", "number", "key", "serial"}

// AppendLetters appends a name without its punctuation, and with ASCII letters in lower case.
func AppendLetters(dst, name []byte) []byte {
	for _, b := range name {
		switch r := rune(b); {
		case r > unicode.MaxASCII:
			dst = append(dst, b)
		case unicode.IsLetter(r), unicode.IsDigit(r):
			dst = append(dst, byte(unicode.ToLower(r)))
		}
	}
	return dst
}

// SameStem reports whether two results of AppendLetters name the same thing, as those of order, order_no and orderId do.
func SameStem(a, b []byte) bool {
	return len(a) > 0 && len(b) > 0 && a[0] == b[0] && bytes.Equal(stem(a), stem(b))
}

func stem(letters []byte) []byte {
	for _, word := range idWords {
		if rest, ok := bytes.CutSuffix(letters, []byte(word)); ok {
			return rest
		}
	}
	return letters
}

// lastWord returns the last word of a name such as read_at, eventTime or sensorID, in lower case.
func lastWord(name string) string {
	word := name[strings.LastIndexAny(name, "_.@-")+1:]
	for i := len(word) - 1; i > 0; i-- {
		lowerFollows := i+1 < len(word) && unicode.IsLower(rune(word[i+1]))
		if unicode.IsUpper(rune(word[i])) && (lowerFollows || unicode.IsLower(rune(word[i-1]))) {
			return strings.ToLower(word[i:])
		}
	}
	return strings.ToLower(word)
}
