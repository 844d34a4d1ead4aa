package insert

import (
	"bytes"
	"slices"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/sql/token"
)

const (
	tokenName  = "group_commit_token"
	numberName = tokenName + "_number"
)

// CutToken takes the comment /* group_commit_token='text' */ out of a statement, wherever it
// stands, and returns the token's key, or 0 without one. The comment may also give
// group_commit_token_number=n, and other pairs, as ORMs write them. rest is a part of sql
// unless the comment stands in the middle.
func CutToken(sql []byte, noBackslash bool) (rest []byte, key uint64, err error) {
	if !bytes.Contains(sql, []byte(tokenName)) {
		return sql, 0, nil
	}
	from, to := tokenComment(sql, noBackslash)
	if from < 0 {
		return sql, 0, nil
	}
	if key, err = commentKey(sql[from:to], noBackslash); err != nil {
		return nil, 0, err
	}
	switch before, after := sql[:from], sql[to:]; {
	case token.OnlyBlank(before) && !bytes.Contains(before, []byte(tokenName)):
		rest = after
	case len(bytes.Trim(after, "; \t\r\n")) == 0:
		rest = before
	default:
		rest = slices.Concat(before, []byte(" "), after)
	}
	if bytes.Contains(rest, []byte(tokenName)) {
		if from, _ := tokenComment(rest, noBackslash); from >= 0 {
			return nil, 0, wrongToken("the statement has two such comments")
		}
	}
	return rest, key, nil
}

// tokenComment finds the first comment that mentions a token; from is -1 without one.
func tokenComment(sql []byte, noBackslash bool) (from, to int) {
	lex := token.Lexer{Src: sql, NoBackslash: noBackslash}
	for {
		p := lex.Pos
		t := lex.Next()
		for gap := sql[:t.Pos]; p < len(gap); p = to {
			end := "\n"
			switch to = p + 1; gap[p] {
			case '/':
				to, end = p+2, "*/"
			case '#', '-':
			default:
				continue
			}
			if n := bytes.Index(gap[to:], []byte(end)); n >= 0 {
				to += n + len(end)
			} else {
				to = len(gap)
			}
			if bytes.Contains(gap[p:to], []byte(tokenName)) {
				return p, to
			}
		}
		if t.Kind == token.EOF || t.Kind == token.Unterminated {
			return -1, -1
		}
	}
}

// commentKey reads a comment that mentions a token.
func commentKey(comment []byte, noBackslash bool) (uint64, error) {
	body := bytes.TrimSuffix(comment, []byte("*/"))
	lex := token.Lexer{Src: body, Pos: bytes.Index(body, []byte(tokenName)), NoBackslash: noBackslash}
	var buf [txn.MaxTokenText]byte
	text, number := buf[:0], int64(1)
	for t := lex.Next(); t.Kind != token.EOF && t.Kind != token.Unterminated; t = lex.Next() {
		name := body[t.Pos:t.End]
		if t.Kind != token.Word || !bytes.HasPrefix(name, []byte(tokenName)) {
			continue
		}
		equals, v := lex.Next(), lex.Next()
		switch value := body[v.Pos:v.End]; {
		case !equals.Is(body, '='):
			return 0, wrongToken("there is no = after " + token.Shown(name))
		case string(name) == tokenName && v.Kind == token.String:
			text = token.Unquote(text[:0], value, noBackslash)
		case string(name) == numberName:
			n, err := strconv.ParseInt(string(bytes.Trim(value, "'")), 10, 64)
			if number = n; err != nil || n < 1 {
				return 0, wrongToken(numberName + " must be a positive integer")
			}
		default:
			return 0, wrongToken("cannot read " + token.Shown(body[t.Pos:v.End]))
		}
	}
	if len(text) == 0 || len(text) > txn.MaxTokenText {
		return 0, wrongToken("the token must have 1 to " + strconv.Itoa(txn.MaxTokenText) + " bytes")
	}
	return txn.TokenKey(string(text), number), nil
}

func wrongToken(why string) error {
	return doriserr.New(doriserr.Parse, "a token in a comment is written /* %s='text' */: %s", tokenName, why)
}

// Sum is txn.TokenSum of an INSERT: of its text from valuesPos on, and of its parameters
// unless p is nil.
func Sum(sql []byte, valuesPos int, p *Params) uint32 {
	sum := txn.TokenSum(0, bytes.Trim(sql[valuesPos:], "; \t\r\n"))
	if p != nil {
		sum = txn.TokenSum(txn.TokenSum(sum, p.nulls), p.values)
		for _, long := range p.long {
			sum = txn.TokenSum(sum, long)
		}
	}
	return sum
}
