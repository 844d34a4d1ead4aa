package session

import (
	"slices"
	"strings"

	"dorisgo/fe/result"
)

// charsets are the character sets that a client may name. All text travels as
// UTF-8: the others are taken from clients that send plain ASCII.
var charsets = []string{"utf8mb4", "utf8", "utf8mb3", "latin1", "ascii", "binary", "gbk", "gb2312", "gb18030", "big5", "ucs2", "utf16", "utf32", "cp1250", "cp1251", "cp1252", "latin2"}

// foreignCollations are character sets, by the collation id in a login. latin1 is
// left out: clients name it when nobody has chosen one, and then send UTF-8.
var foreignCollations = map[uint8]string{
	1: "big5", 7: "koi8r", 9: "latin2", 12: "ujis", 13: "sjis", 19: "euckr", 24: "gb2312", 26: "cp1250",
	28: "gbk", 51: "cp1251", 84: "big5", 86: "gb2312", 87: "gbk", 95: "cp932", 248: "gb18030",
}

var clientCharsetID = mustID("character_set_client")

// SetLoginCollation takes the character set of a login as the client's, until the session sets one.
func (s *Session) SetLoginCollation(id uint8) {
	s.loginCharset = foreignCollations[id]
	s.setClientCharset(s.value(clientCharsetID))
}

func (s *Session) setClientCharset(v Value) {
	_, chosen := s.over[clientCharsetID]
	switch {
	case !chosen: // a global value says nothing of this client
		s.foreignCharset = s.loginCharset
	case strings.HasPrefix(v.Str, "utf8"), v.Str == "binary", v.Str == "latin1": // real latin1 text is refused as invalid UTF-8
		s.foreignCharset = ""
	default:
		s.foreignCharset = v.Str
	}
}

// ForeignCharset is the character set in which the client sends texts, unless that is UTF-8.
func (s *Session) ForeignCharset() string { return s.foreignCharset }

func checkCharset(_, text string) (string, error) {
	if name := strings.ToLower(text); slices.Contains(charsets, name) {
		return name, nil
	}
	return "", result.Errorf(1115, "42000", "Unknown character set: '%s': expected %s", text, Charset)
}

// checkCollation takes the collations of the character sets by their prefix.
func checkCollation(name, text string) (string, error) {
	lower := strings.ToLower(text)
	set, _, _ := strings.Cut(lower, "_")
	if !slices.Contains(charsets, set) {
		return "", errWrongValue(name, text, "a collation such as "+Collation)
	}
	return lower, nil
}
