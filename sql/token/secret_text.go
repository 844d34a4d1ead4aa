package token

import (
	"bytes"
	"iter"
	"math/bits"
	"regexp"
	"slices"
	"strings"
)

// This file finds secrets in text without tokens: in a comment, a string, an error or a statement that does not parse.

// clues are the texts of which one comes before any secret.
var clues = strings.Fields("PASSW PASSPHRASE PWD IDENTIFIED SECRET TOKEN KEY CREDENTIAL SIGNATURE JAAS AUTH SASL CRYPT ://")

// clueBytes has, for each of the first three positions and each byte, a bit for each clue with that byte there.
var clueBytes = func() (sets [3][256]uint32) {
	for n, clue := range clues {
		for i := range sets {
			sets[i][clue[i]] |= 1 << n
			sets[i][clue[i]|0x20] |= 1 << n
		}
	}
	return sets
}()

// nextClue is the position of the first clue from pos on, or -1. It spares most texts all other work.
func nextClue(text []byte, pos int) int {
	for p := pos; p+2 < len(text); p++ {
		for set := clueBytes[0][text[p]] & clueBytes[1][text[p+1]] & clueBytes[2][text[p+2]]; set != 0; set &= set - 1 {
			if clue := clues[bits.TrailingZeros32(set)]; EqualFold(text[p:min(len(text), p+len(clue))], clue) {
				return p
			}
		}
	}
	return -1
}

// maxSecretName bounds the name of a secret, and what comes between the name and the secret.
const maxSecretName = 128

var nameSeparators = strings.NewReplacer("_", "", ".", "", "-", "", " ", "")

// IsSecretName reports whether a property, a variable or a parameter of a URL with this name holds a secret.
func IsSecretName(name string) bool {
	if len(name) > maxSecretName {
		return false
	}
	name = nameSeparators.Replace(strings.ToLower(name))
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(name, part) })
	}
	ends := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.HasSuffix(name, part) })
	}
	switch {
	case ends("groupcommittoken", "file", "path", "location"):
		return false
	case strings.HasPrefix(name, "s3") && ends("key"), strings.HasPrefix(name, "property") && has("sasl", "auth") && !has("mechanism", "username"):
		return true
	}
	return has("secret", "accesskey", "privatekey", "accountkey", "apikey", "sslkey", "jaas") ||
		ends("password", "passwd", "passphrase", "pwd", "token", "credential", "credentials", "signature", "authorization")
}

// What leads from a word to its secret. The first group, if there is one, belongs to the secret.
var (
	afterIdentified = regexp.MustCompile(`(?i)^\s*(?:(?:with|via)\s+\S+\s+)?(?:by|as|using)?\s*(?:password)?[\s(]*(\\*['"])`)
	afterPassword   = regexp.MustCompile(`(?i)^(?:\s+for\s+[^\s=]+)?[\s=]*(?:\w*password)?[\s(]*(\\*['"])`)
	afterName       = regexp.MustCompile(`(?i)^(?:\\*["'\x60]*\s*[=:]+>?\s*(?:(?:basic|bearer)\s+)?|["']\s+(["']))`)
)

// secretsIn yields the secrets of a text in order, with their quotes.
func secretsIn(text []byte) iter.Seq[Span] {
	return func(yield func(Span) bool) {
		for p := nextClue(text, 0); p >= 0; p = nextClue(text, p) {
			secret := secretAt(text, p)
			if secret.End > secret.Pos && !yield(secret) {
				return
			}
			p = secret.End
		}
	}
}

// secretAt returns the secret that the clue at pos leads to, or else an empty span behind the clue.
func secretAt(text []byte, pos int) Span {
	if text[pos] == ':' {
		return urlPassword(text, pos+len("://"))
	}
	if head := "PRIVATE KEY-----"; bytes.HasPrefix(text[max(0, pos-len("PRIVATE ")):], []byte(head)) {
		return Span{pos + len("KEY-----"), len(text)}
	}
	inName := func(c byte) bool { return c < 0x80 && IsWordByte(c) || c == '.' || c == '-' }
	start, end := pos, pos
	for start > 0 && inName(text[start-1]) {
		start--
	}
	for end < len(text) && inName(text[end]) {
		end++
	}
	name, rest := bytes.TrimLeft(text[start:end], "-."), text[end:min(len(text), end+maxSecretName)]
	var lead []int
	switch quoted := start > 0 && isQuote(text[start-1]) && len(rest) > 0 && rest[0] == text[start-1]; {
	case quoted:
	case EqualFold(name, "IDENTIFIED"):
		lead = afterIdentified.FindSubmatchIndex(rest)
	case EqualFold(name, "PASSWORD"), EqualFold(name, "OLD_PASSWORD"):
		lead = afterPassword.FindSubmatchIndex(rest)
	}
	if lead == nil && IsSecretName(string(name)) {
		lead = afterName.FindSubmatchIndex(rest)
	}
	if lead == nil {
		return Span{end, end}
	}
	from := end + lead[1] - (lead[3] - lead[2])
	return Span{from, valueEnd(text, from)}
}

func isQuote(c byte) bool { return c == '\'' || c == '"' }

// valueEnd is the end of the value at pos. If the value's quotes are escaped or in doubt, it takes the rest of the text.
func valueEnd(text []byte, pos int) int {
	if pos == len(text) || text[pos] == '\\' {
		return len(text)
	}
	if isQuote(text[pos]) {
		end := StringEnd(text, pos, false)
		if end <= pos+len("''") || end < len(text) && IsWordByte(text[end]) {
			return len(text)
		}
		return end
	}
	if n := bytes.IndexAny(text[pos:], " \t\r\n&"); n >= 0 {
		return pos + n
	}
	return len(text)
}

// urlPassword returns the password in user:password@host at pos. It needs no @, since the text may be cut short.
func urlPassword(text []byte, pos int) Span {
	n := bytes.IndexAny(text[pos:], ":/[?'\", \t\r\n")
	if n < 0 || text[pos+n] != ':' {
		return Span{pos, pos}
	}
	from := pos + n + 1
	rest := text[from:]
	if after := bytes.TrimLeft(rest, "0123456789"); len(after) < len(rest) && (len(after) == 0 || strings.IndexByte("/?,;:)'\" \t\r\n", after[0]) >= 0) {
		return Span{from, from} // a port
	}
	if n := bytes.IndexAny(rest, " \t\r\n"); n >= 0 {
		rest = rest[:n]
	}
	if at := bytes.LastIndexByte(rest, '@'); at >= 0 {
		rest = rest[:at]
	}
	return Span{from, from + len(rest)}
}
