package token

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// WithoutSecrets is a statement's text for logs and lists. It masks passwords and keys, also inside of comments
// and strings, and keeps all else: nothing in a comment or a string can hide what comes behind it.
func WithoutSecrets(sql []byte, noBackslash bool) []byte {
	m := masker{lex: Lexer{Src: sql, NoBackslash: noBackslash}}
	return m.run()
}

// WithoutKeys masks only the keys in s3(…) and PROPERTIES (…). It is for texts that a client gets back, such as the name of a column.
func WithoutKeys(sql []byte) []byte {
	m := masker{lex: Lexer{Src: sql}, onlyKeys: true}
	return m.run()
}

// BeforeSecrets is WithoutSecrets for a statement that may not parse. A lost quote turns its strings
// into words, so the text ends where its first secret may begin.
func BeforeSecrets(sql []byte, noBackslash bool) []byte {
	end := secretPos(sql, noBackslash)
	text := WithoutSecrets(sql[:end], noBackslash)
	if end == len(sql) {
		return text
	}
	return slices.Concat(bytes.TrimRight(text, " "), []byte(" "+stars))
}

// Unclosed reports whether a text ends inside a quote or a comment.
func Unclosed(sql []byte, noBackslash bool) bool {
	l := Lexer{Src: sql, NoBackslash: noBackslash}
	t := l.Next()
	for t.Kind != EOF && t.Kind != Unterminated {
		t = l.Next()
	}
	return t.Kind == Unterminated
}

// ErrorWithoutSecrets masks in the text of an error what it quotes of its statement's secrets.
func ErrorWithoutSecrets(message string, sql []byte, noBackslash bool) string {
	m := masker{lex: Lexer{Src: sql, NoBackslash: noBackslash}}
	if bytes.Equal(m.run(), sql) {
		return message
	}
	for _, secret := range m.secrets {
		message = withoutEchoes(message, secret)
	}
	return string(m.scrub([]byte(message)))
}

const (
	stars = "***"
	// A secret of less than minEcho bytes would match the words of any error. echoBytes of its start identify a longer one.
	minEcho, echoBytes = 3, 8
	// maxEchoes bounds the secrets that are looked for in an error.
	maxEchoes = 256
)

// withoutEchoes masks a secret in a message, which may have only the start of the secret.
func withoutEchoes(message, secret string) string {
	var out strings.Builder
	for start := secret[:min(len(secret), echoBytes)]; ; {
		at := strings.Index(message, start)
		if at < 0 {
			return out.String() + message
		}
		end := at
		for end < len(message) && end-at < len(secret) && message[end] == secret[end-at] {
			end++
		}
		out.WriteString(message[:at] + stars)
		message = message[end:]
	}
}

// secretPos is from where on a statement that may not parse may have a secret, outside of its comments. It is the
// statement's length if there is none.
func secretPos(sql []byte, noBackslash bool) int {
	if !mayHaveSecret(sql) {
		return len(sql)
	}
	m := masker{lex: Lexer{Src: sql, NoBackslash: noBackslash}}
	m.run()
	end := cmp.Or(m.firstSecret, len(sql))
	code := bytes.Clone(sql[:min(end+1, len(sql))])
	for c := range Comments(code, noBackslash) {
		copy(code[c.Pos:], bytes.Repeat([]byte(" "), c.End-c.Pos))
	}
	for secret := range secretsIn(code) {
		end = min(end, secret.Pos)
	}
	return end
}

// mayHaveSecret is false for most statements. A misspelled CREATE USER has a password without a clue.
func mayHaveSecret(sql []byte) bool {
	return nextClue(sql, 0) >= 0 || (&Lexer{Src: sql}).Next().isAny(sql, "CREATE", "ALTER")
}

// masker replaces the secrets of one text.
type masker struct {
	lex      Lexer
	onlyKeys bool

	// out is the result for the text before done.
	out  []byte
	done int
	// secrets are the values that were masked, and firstSecret is where the first token that may be one begins, or 0.
	secrets     []string
	firstSecret int

	place
}

// place is what a masker knows of the current statement.
type place struct {
	// last and beforeLast are the latest tokens, and tokens counts all.
	last, beforeLast Token
	tokens           int
	// named says that the name of a secret has come, and assigned that = has followed it.
	named, assigned bool
	// account says that the statement is about a user, so that a string is a password unless it is known as something else.
	account bool
	// depth counts the open parentheses. properties and secretCall are the depths of a list of properties and of
	// the arguments of PASSWORD() or the like, or 0.
	depth, properties, secretCall int
}

func (m *masker) run() []byte {
	src := m.lex.Src
	if !mayHaveSecret(src) {
		return src
	}
	for {
		gap := m.lex.Pos
		t := m.lex.Next()
		for c := range commentsBetween(src, gap, t.Pos) {
			m.scrubComment(c)
		}
		if t.Kind == EOF {
			break
		}
		secret := m.isSecret(t)
		if secret {
			m.mask(t)
		} else if t.Kind == String || t.Kind == Unterminated {
			m.scrubString(t)
		}
		m.pass(t, secret)
	}
	if m.out == nil {
		return src
	}
	return append(m.out, src[m.done:]...)
}

func (m *masker) isSecret(t Token) bool {
	src := m.lex.Src
	text := t.Kind == String || t.Kind == HexString || t.Kind == HexNumber || t.Kind == Unterminated && src[t.Pos] != '/'
	number := t.Kind == Integer || t.Kind == Number
	switch {
	case m.properties > 0 && m.named:
		return text || m.assigned && t.Kind != Punct && t.Kind != Param
	case m.onlyKeys:
		return false
	case m.assigned, m.secretCall > 0:
		return text || number
	case m.account:
		return text && !m.last.isAny(src, "USER", "EXISTS", "FOR", "ROLE", "WITH", "COMMENT") && !m.last.Is(src, ',') && !m.last.Is(src, '@')
	}
	return text && m.named
}

// pass moves on over t.
func (m *masker) pass(t Token, secret bool) {
	src := m.lex.Src
	// What should be a password may lack its quotes.
	bare := m.account && (m.last.isAny(src, "IDENTIFIED", "BY", "PASSWORD") || m.last.Is(src, '=')) && !t.isAny(src, "BY", "FOR") && !t.Is(src, '=')
	if m.firstSecret == 0 && (secret || bare) {
		m.firstSecret = t.Pos
	}
	switch {
	case t.Is(src, ';'):
		m.place = place{}
		return
	case secret && t.Kind == String: // a string may go on in a second one
	case m.named && (t.Is(src, '=') || t.Is(src, ':') || m.assigned && t.Is(src, '>')):
		m.assigned = true
	case m.assigned && t.Kind == Word && m.lex.Peek().Kind == String && (src[t.Pos] == '_' || t.isAny(src, "N", "BINARY")):
	default:
		m.passParenthesis(t)
		m.named, m.assigned = !secret && m.namesSecret(t), false
	}
	m.account = m.account || m.beginsAccount(t)
	m.beforeLast, m.last = m.last, t
	m.tokens++
}

func (m *masker) passParenthesis(t Token) {
	switch src := m.lex.Src; {
	case t.Is(src, '('):
		m.depth++
		if m.last.isAny(src, "S3", "PROPERTIES", "KAFKA", "CONFIG") || m.beforeLast.IsWord(src, "OUTFILE") {
			m.properties = m.depth
		}
		if m.last.isAny(src, "PASSWORD", "OLD_PASSWORD", "AES_ENCRYPT", "AES_DECRYPT", "SM4_ENCRYPT", "SM4_DECRYPT") && !m.beforeLast.isAny(src, "TABLE", "EXISTS", "INTO") {
			m.secretCall = cmp.Or(m.secretCall, m.depth)
		}
	case t.Is(src, ')'):
		if m.properties == m.depth {
			m.properties = 0
		}
		if m.secretCall == m.depth {
			m.secretCall = 0
		}
		m.depth = max(0, m.depth-1)
	}
}

func (m *masker) beginsAccount(t Token) bool {
	src := m.lex.Src
	switch {
	case m.last.IsWord(src, "IDENTIFIED"):
		return t.IsWord(src, "BY")
	case m.last.IsWord(src, "PASSWORD"):
		return m.beforeLast.IsWord(src, "SET") && t.IsWord(src, "FOR")
	case m.last.IsWord(src, "CREATE"), m.tokens == 1 && m.last.IsWord(src, "ALTER"):
		return t.isAny(src, "USER", "ROLE", "ENCRYPTKEY") && !m.beforeLast.Is(src, '.')
	}
	return m.tokens == 1 && m.last.IsWord(src, "SET") && t.IsWord(src, "PASSWORD")
}

// namesSecret reports whether t names a secret property or variable, or a column of passwords.
func (m *masker) namesSecret(t Token) bool {
	text := m.lex.Src[t.Pos:t.End]
	if len(text) > maxSecretName || t.Kind == Unterminated || nextClue(text, 0) < 0 {
		return false
	}
	name := Name(bytes.TrimLeft(text, "@"))
	if (t.Kind == Word || t.Kind == Quoted) && m.properties == 0 {
		lower := strings.ToLower(name)
		return IsSecretName(name) && (strings.Contains(lower, "passw") || strings.Contains(lower, "_"))
	}
	return IsSecretName(name)
}

func (m *masker) replace(pos, end int, text []byte) {
	m.out = append(append(m.out, m.lex.Src[m.done:pos]...), text...)
	m.done = end
}

func (m *masker) remember(secret []byte) {
	secret = bytes.Trim(secret, "'\"`")
	if len(secret) >= minEcho && len(m.secrets) < maxEchoes {
		m.secrets = append(m.secrets, string(secret))
	}
}

func (m *masker) mask(t Token) {
	text, quote := m.lex.Src[t.Pos:t.End], "'"
	m.remember(text)
	if t.Kind == String {
		m.remember(Unquote(nil, text, m.lex.NoBackslash))
	}
	if m.properties > 0 {
		quote = `"`
	}
	m.replace(t.Pos, t.End, []byte(quote+stars+quote))
}

// scrub masks the secrets in a text without tokens.
func (m *masker) scrub(text []byte) []byte {
	if m.onlyKeys && m.properties == 0 {
		return text
	}
	var out []byte
	done := 0
	for secret := range secretsIn(text) {
		m.remember(text[secret.Pos:secret.End])
		out = append(append(out, text[done:secret.Pos]...), stars...)
		done = secret.End
	}
	if out == nil {
		return text
	}
	return append(out, text[done:]...)
}

func (m *masker) scrubComment(c Span) {
	text, closer := m.lex.Src[c.Pos:c.End], "\n"
	if text[0] == '/' {
		closer = "*/"
	}
	text = bytes.TrimSuffix(text, []byte(closer))
	if clean := m.scrub(text); !bytes.Equal(clean, text) {
		m.replace(c.Pos, c.Pos+len(text), bytes.ReplaceAll(clean, []byte(stars+"/"), []byte(stars+" /"))) // the stars must not end the comment
	}
}

// login matches a quoted address with a password, but without a scheme.
var login = regexp.MustCompile(`^.[\w.-]+:([^/\s]\S*)@[\w.:,-]+/?.$`)

func (m *masker) scrubString(t Token) {
	text := m.lex.Src[t.Pos:t.End]
	if m.properties > 0 && t.Kind == String {
		if at := login.FindSubmatchIndex(text); at != nil {
			m.remember(text[at[2]:at[3]])
			m.replace(t.Pos+at[2], t.Pos+at[3], []byte(stars))
			return
		}
	}
	if nextClue(text, 0) < 0 {
		return
	}
	quote := text[0]
	if t.Kind == String {
		text = Unquote(nil, text, m.lex.NoBackslash)
	}
	clean := m.scrub(text)
	if bytes.Equal(clean, text) {
		return
	}
	if t.Kind == String {
		clean = appendQuoted(nil, clean, quote, m.lex.NoBackslash)
	}
	m.replace(t.Pos, t.End, clean)
}
