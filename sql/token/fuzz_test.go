package token

import (
	"bytes"
	"strings"
	"testing"
)

func FuzzLexer(f *testing.F) {
	for _, s := range []string{"", "select 'a;b' ; x", "0x1F x'1' 1e+5 @@a @'b", "/* -- # `", `'\`, "1.e5.6", "--", "?;?", `@'\';'`, `1.x'\'?'`, `ax'\';'`} {
		f.Add([]byte(s), false)
	}
	f.Fuzz(func(t *testing.T, sql []byte, noBackslash bool) {
		l := Lexer{Src: sql, NoBackslash: noBackslash}
		last, next := 0, map[byte]int{';': 0, '?': 0}
		for {
			tok := l.Next()
			if tok.Pos < last || tok.End < tok.Pos || tok.End > len(sql) || l.Pos != tok.End {
				t.Fatalf("token %+v after %d, lexer at %d of %d", tok, last, l.Pos, len(sql))
			}
			for sign, from := range next {
				want := -1
				if tok.Kind != EOF {
					if want = tok.Pos; sql[want] != sign {
						continue
					}
				}
				if got := Index(sql, from, sign, noBackslash); got != want {
					t.Fatalf("the next %c from %d is at %d, not at %d", sign, from, want, got)
				}
				next[sign] = tok.End
			}
			if tok.Kind == EOF {
				break
			}
			if tok.End == tok.Pos {
				t.Fatalf("empty token %+v", tok)
			}
			if tok.Kind == String || tok.Kind == Quoted {
				Unquote(nil, sql[tok.Pos:tok.End], noBackslash)
			}
			last = tok.End
		}
		Classify(sql)
		Params(sql, noBackslash)
	})
}

func FuzzNormalize(f *testing.F) {
	for _, c := range dashCases {
		f.Add([]byte(strings.ReplaceAll(c.sql, "§", "--")), false)
	}
	f.Fuzz(func(t *testing.T, sql []byte, noBackslash bool) {
		if hasDashPair(sql) != bytes.Contains(sql, []byte("--")) {
			t.Fatal("hasDashPair is wrong")
		}
		text, _, _ := Normalize(sql, noBackslash)
		s, l := Scanner{Lexer: Lexer{Src: sql, NoBackslash: noBackslash}}, Lexer{Src: text, NoBackslash: noBackslash}
		end := -1
		for {
			a, b := s.Next(), l.Next()
			if !bytes.Equal(sql[a.Pos:a.End], text[b.Pos:b.End]) {
				t.Fatalf("%q has %q in place of %q", text, text[b.Pos:b.End], sql[a.Pos:a.End])
			}
			if end < 0 && a.Is(sql, ';') {
				end = a.Pos
			}
			if a.Kind == EOF {
				break
			}
		}
		if got := StatementEnd(sql, noBackslash); got != end {
			t.Fatalf("the statement ends at %d, not at %d", end, got)
		}
		shown := ForClient(string(sql))
		if back, d, _ := Normalize([]byte(shown), false); string(back) != shown || d != NoDoubt {
			t.Fatalf("%q comes back as %q", shown, back)
		}
	})
}

// FuzzSecrets puts any text into the comments, strings and secrets of statements.
func FuzzSecrets(f *testing.F) {
	for _, s := range []string{"", "identified by '", `s3 secret='\`, "pwd='a'/", "://a:", "PRIVATE KEY-----", strings.Repeat("'", 999), strings.Repeat(`é\`, 999)} {
		f.Add(s, false)
		f.Add(s, true)
	}
	f.Fuzz(func(t *testing.T, noise string, noBackslash bool) {
		BeforeSecrets(Shorten([]byte(noise), noBackslash, 300), noBackslash)
		ErrorWithoutSecrets(noise, []byte(noise), noBackslash)
		if strings.Contains(noise, "hush") {
			return
		}
		fill := strings.NewReplacer(
			"/**/", "/* "+strings.ReplaceAll(noise, "*/", "* /")+" */", "#", "#"+strings.ReplaceAll(noise, "\n", " ")+"\n",
			"$text", string(AppendString(nil, []byte(noise), noBackslash)), "$secret", string(AppendString(nil, []byte("hush"+noise+"hush"), noBackslash)))
		for _, form := range []string{
			"/**/ TRUNCATE # TABLE t",
			"SELECT $text, PASSWORD /**/ ($secret) FROM t",
			"CREATE USER $text IDENTIFIED /**/ BY # $secret DEFAULT ROLE 'admin'",
			"SET PASSWORD FOR $text /**/ = $secret ; DROP TABLE t",
			"SELECT * FROM s3('uri' = $text, 's3.secret_key' /**/ = # $secret) JOIN t",
		} {
			sql := []byte(fill.Replace(form))
			short := Shorten(sql, noBackslash, 2048)
			got := WithoutSecrets(short, noBackslash)
			if bytes.Contains(got, []byte("hush")) || bytes.Contains(BeforeSecrets(short, noBackslash), []byte("hush")) {
				t.Fatalf("%q shows its secret: %q", sql, got)
			}
			if wordsOf(got, noBackslash) != wordsOf(sql, noBackslash) || !bytes.HasSuffix(got, sql[len(sql)-2:]) {
				t.Fatalf("%q is logged as %q", sql, got)
			}
		}
	})
}

// wordsOf joins all tokens but the strings.
func wordsOf(sql []byte, noBackslash bool) (words string) {
	l := Lexer{Src: sql, NoBackslash: noBackslash}
	for t := l.Next(); t.Kind != EOF; t = l.Next() {
		if t.Kind != String {
			words += string(sql[t.Pos:t.End]) + " "
		}
	}
	return words
}
