package token

import (
	"bytes"
	"regexp"
	"slices"
)

// secret is what comes before a password, as in IDENTIFIED BY 'x' and SET PASSWORD = 'x',
// the token between nodes, a property of Kafka's client that may hold a secret, or the head of a PEM key.
// It looks at the text and not at tokens: a quote that is missing moves those.
var secret = regexp.MustCompile(`(?i)\bidentified\b|\bpassword\b[^=]*=|\bcluster_token\b|\bproperty\.[\w.]*(?:sasl|ssl\.key|secret|auth)[\w.]*|private key-----`)

// WithoutSecrets is a statement's text for logs and lists: of one that is not a query or a
// change of rows, what follows the first sign of a password is left out. Keys are masked in all.
func WithoutSecrets(sql []byte) []byte {
	sql = WithoutKeys(sql)
	if at := secretPos(sql); at < len(sql) {
		return append(sql[:at:at], " ***"...)
	}
	return sql
}

// secretPos is from where on a statement may have a secret, its length if it has none.
func secretPos(sql []byte) int {
	if Classify(sql) != Command {
		return len(sql)
	}
	// A statement may have megabytes, over which the expression takes seconds.
	low := bytes.ToLower(sql)
	has := func(word string) bool { return bytes.Contains(low, []byte(word)) }
	if has("identified") || has("password") || has("cluster_token") || has("property.") || has("private key") {
		if at := secret.FindIndex(sql); at != nil {
			return at[1]
		}
	}
	return len(sql)
}

// gap matches the blanks and comments between two tokens.
const gap = `(?:\s|/\*.*?\*/|(?:#|--)[^\n]*\n)*`

// storeKey is a property with a key of an object store, and its value, whose end may be
// missing.
var storeKey = regexp.MustCompile(`(?is)((?:secret|access.?key|(?:session|aws).?token|s3\.\w*key)\w*(?:["'\x60]?` + gap + `[=:]+|["']\s)` + gap + `)` +
	`(?:"(?:[^"\\]|\\.|"")*"?|'(?:[^'\\]|\\.|'')*'?|[^\s,)]+)`)

// HasKeys reports whether a statement may have keys of an object store.
func HasKeys(sql []byte) bool { return mentionsStore(sql) && storeKey.Match(sql) }

// WithoutKeys is a statement with the keys of object stores masked. Paths and endpoints stay:
// they are what an audit looks for.
func WithoutKeys(sql []byte) []byte {
	if !mentionsStore(sql) {
		return sql
	}
	return storeKey.ReplaceAll(sql, []byte(`${1}"***"`))
}

// mentionsStore spares most statements the regular expression.
func mentionsStore(sql []byte) bool {
	// ALTER RESOURCE may have nothing but keys.
	if !slices.ContainsFunc([]string{"s3", "S3", "://", "ESOURCE", "esource"}, func(hint string) bool { return bytes.Contains(sql, []byte(hint)) }) {
		return false
	}
	low := bytes.ToLower(sql)
	return bytes.Contains(low, []byte("key")) || bytes.Contains(low, []byte("secret")) || bytes.Contains(low, []byte("token"))
}
