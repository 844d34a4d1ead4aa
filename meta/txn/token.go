package txn

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"iter"

	"dorisgo/doriserr"
)

// MaxTokenText is the length of the longest group_commit_token, in bytes.
const MaxTokenText = 128

// Token identifies a load across the retries of its client. The zero Token is none.
// docs/internals/format/wal.md specifies both numbers, since they are stored.
type Token struct {
	// Key stands for the client's text and number.
	Key uint64
	// Sum is TokenSum of what the client sent.
	Sum uint32
	// Derived says that the client gave no token, and that both numbers are a hash of the rows. Such a token
	// never refuses a load: unless the table surely has those very rows, they are stored.
	Derived bool
}

// expiredBits is how many of the lowest bits of a derived token's Sum count its expired rows.
const expiredBits = 16

// DerivedToken makes a token from the two halves of a hash of some rows, of which a number are too old for their table.
// A try with more expired rows is a repeat, and one with fewer is not.
func DerivedToken(high, low uint64, expired int) Token {
	const mask = 1<<expiredBits - 1
	return Token{Key: max(high+uint64(expired>>expiredBits), 1), Sum: uint32(low)&^mask | uint32(expired&mask), Derived: true}
}

// Request is what all tries of a request have in common: a derived token without its count of expired rows.
func (t Token) Request() Token {
	if t.Derived {
		t.Sum = t.Sum >> expiredBits << expiredBits
	}
	return t
}

// TokenKey is the Key of a text and a number. It is never 0.
func TokenKey(text string, number int64) uint64 {
	var buf [MaxTokenText + 8]byte
	sum := sha256.Sum256(binary.LittleEndian.AppendUint64(append(buf[:0], text...), uint64(number)))
	return max(binary.LittleEndian.Uint64(sum[:]), 1)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// TokenSum continues a Sum, which begins at 0, with more of a load.
func TokenSum(sum uint32, sent []byte) uint32 { return crc32.Update(sum, castagnoli, sent) }

// tokenSize is the length of an encoded Token.
const tokenSize = 12

// These marks end the request id of a load with a token. A random id that happens to
// end so counts as a token that no one repeats.
const tokenMark, derivedMark = "\xffTKN", "\xffDRV"

// RequestID is the token as the id of its load, the form in which it travels and stands in a WAL.
func (t Token) RequestID() (id [16]byte) {
	mark := Tokens(id[:0]).Append(t)[tokenSize:16]
	if t.Derived {
		copy(mark, derivedMark)
	} else if t.Key != 0 {
		copy(mark, tokenMark)
	}
	return id
}

// TokenOf is the token that a request id stands for, or the zero Token.
func TokenOf(id []byte) Token {
	if len(id) != 16 || string(id[tokenSize:]) != tokenMark && string(id[tokenSize:]) != derivedMark {
		return Token{}
	}
	t := tokenAt(id)
	t.Derived = string(id[tokenSize:]) == derivedMark
	return t
}

func tokenAt(b []byte) Token {
	return Token{Key: binary.LittleEndian.Uint64(b), Sum: binary.LittleEndian.Uint32(b[8:])}
}

// Tokens is a list of tokens in the form that commits and snapshots store.
type Tokens []byte

// Append adds a token.
func (l Tokens) Append(t Token) Tokens {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(l, t.Key), t.Sum)
}

// Len is the number of tokens.
func (l Tokens) Len() int { return len(l) / tokenSize }

// All yields the tokens in order.
func (l Tokens) All() iter.Seq[Token] {
	return func(yield func(Token) bool) {
		for b := l; len(b) >= tokenSize && yield(tokenAt(b)); b = b[tokenSize:] {
		}
	}
}

// Claim is what a commit says about tokens.
type Claim struct {
	// Tokens and Derived are those of its loads.
	Tokens, Derived Tokens
	// Repeats counts the loads that it left out because Holders have their rows.
	Repeats int64
	Holders []int64
	// Stamp, unless it is 0, says that the commit brings back the rows that Holders have lost by the removals up to that one.
	Stamp int64
}

// Add notes the token of a load.
func (c *Claim) Add(t Token) {
	if t.Derived {
		c.Derived = c.Derived.Append(t)
	} else {
		c.Tokens = c.Tokens.Append(t)
	}
}

// LeaveOut notes a load that the commit does without. The caller removes its token.
func (c *Claim) LeaveOut(h *Holder) {
	if h.Match == SameRows {
		c.Repeats++
		c.Holders = append(c.Holders, h.TxnID)
	}
}

// Restore notes a load that keeps its token, since the commit has those of its rows that the holder has lost by some removals.
func (c *Claim) Restore(h *Holder, removals []*Removal) {
	c.Holders = append(c.Holders, h.TxnID)
	c.Stamp = removals[len(removals)-1].Stamp
}

// Match is how a load compares with the one that was committed under its token's key.
type Match uint8

// The matches, best first.
const (
	// SameRows: the load is a repeat.
	SameRows Match = iota
	// Truncated: it is a repeat, but the table has been emptied since.
	Truncated
	// OtherRows: the client used the token twice.
	OtherRows
)

// Holder is the transaction that has a token.
type Holder struct {
	// Key is the token's.
	Key   uint64
	TxnID int64
	Label string
	Match Match
	// Stamp, TableEpoch and SchemaVersion are those of the Held, if the token is derived.
	Stamp         int64
	TableEpoch    uint64
	SchemaVersion int32
}

// Err is the answer to a load that cannot count as a repeat, nil if it can.
func (h *Holder) Err() error {
	switch h.Match {
	case Truncated:
		return doriserr.New(doriserr.TokenUsed,
			"Duplicate group_commit_token: transaction [%d] stored its rows before the table was truncated. Use a new token to load them again", h.TxnID)
	case OtherRows:
		return doriserr.New(doriserr.TokenUsed,
			"Duplicate group_commit_token: transaction [%d] has it with other rows. Repeat a load byte for byte, and give each new one a new token", h.TxnID)
	}
	return nil
}

// ErrTokensTaken refuses a commit for which Book.Taken lists tokens. Clients see it only
// if their group could not be written again.
var ErrTokensTaken error = doriserr.New(doriserr.Conflict, "the load was not stored, because its group also held repeats of stored loads: send it again")
