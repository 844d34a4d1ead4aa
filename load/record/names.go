package record

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// Stored rows are found by the names that this file makes, so its results must never change.

// Lengths of names, in bytes. MaxName is the longest that a sender may give, as in InfluxDB.
const (
	MaxName       = 65535
	maxTableName  = 64
	maxColumnName = 256
)

// PlainName is a sender's name for a database or table as SQL can have it: _ replaces each
// character that no name may contain, and precedes one that cannot be the first. A name that is
// too long is cut, and ends with a hash.
func PlainName(name string) string {
	if ddl.CheckTableName(name) == nil {
		return name
	}
	plain := withoutPunctuation(name)
	if len(plain) > maxTableName {
		return hashed(plain, maxTableName, name, 0)
	}
	return plain
}

func withoutPunctuation(name string) string {
	var plain strings.Builder
	for i, r := range name {
		switch {
		case unicode.IsLetter(r):
		case !unicode.IsNumber(r) && !unicode.IsMark(r) && r != '-':
			r = '_'
		case i == 0:
			plain.WriteByte('_')
		}
		plain.WriteRune(r)
	}
	return plain.String()
}

// hashed is a name of at most size bytes: the start of stem, and the nth hash of what was sent.
func hashed(stem string, size int, sent string, n int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", n, sent))
	suffix := fmt.Sprintf("_%x", sum[:4])
	return string(value.TruncateUTF8([]byte(stem), size-len(suffix))) + suffix
}

// claimName is a sender's name as the metadata can keep it: short, and in UTF-8.
func claimName(name string) string {
	if len(name) <= maxColumnName && utf8.ValidString(name) {
		return name
	}
	return fmt.Sprintf("%s %x", strings.ToValidUTF8(name[:min(len(name), maxColumnName)], "?"), sha256.Sum256([]byte(name)))
}

// Qualify adds the sender's name for the database, unless it is empty, to the names that claim the tables.
// Privileges go by a database's plain name, so my.db and my_db share a database, but no table.
func (b *Batch) Qualify(database string) {
	if database == "" {
		return
	}
	database = claimName(database)
	for _, t := range b.Tables {
		t.Sent = claimName(database + "/" + t.whole)
	}
}

// alias is the nth name, from 1 on, for a table whose plain name is taken.
func (t *Table) alias(n int) string { return hashed(t.plain, maxTableName, t.Sent, n) }

// alias is the nth name, from 1 on, for a tag or field whose own is taken or not allowed.
func (c *Column) alias(n int) string {
	name := c.Name + "__field"
	if c.Role == Tag {
		name = c.Name + "__tag"
	}
	// Of all spellings that SQL takes for one, only the one in lower case may do without a hash.
	if n == 1 && name == caseless(name) && ddl.CheckNewColumnName(name) == nil {
		return name
	}
	return hashed(strings.TrimLeft(withoutPunctuation(c.Name), "_"), maxColumnName, name, n)
}

// caseless is equal for two names that SQL, or a load, takes for one column.
func caseless(name string) string { return strings.ToLower(folded(name)) }

// folded is equal for two names exactly if strings.EqualFold holds, by which SQL compares columns.
func folded(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			least := r
			for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
				least = min(least, other)
			}
			r = least
		}
		if 'A' <= r && r <= 'Z' {
			r += 'a' - 'A'
		}
		return r
	}, name)
}
