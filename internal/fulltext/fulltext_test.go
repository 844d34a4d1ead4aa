package fulltext

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

var (
	english  = Analyzer{Parser: English}
	unicodes = Analyzer{Parser: Unicode}
)

func TestWords(t *testing.T) {
	for _, tc := range []struct{ analyzer, text, want string }{
		// What Doris answers.
		{"parser=english", "I love Doris", "i|love|doris"},
		{"parser=unicode", "大厦A座，是12345678901,邮箱是12345678@qq.com，,ip是1.1.1.1，this information is created automatically.",
			"大|厦|座|是|12345678901|邮|箱|是|12345678|qq.com|ip|是|1.1.1.1|information|created|automatically"},
		{"parser=unicode&char_filter_type=char_replace&char_filter_pattern=._%3D:,", "GET /images/hm_bg.jpg HTTP/1.0 test:abc=bcd", "get|images|hm|bg|jpg|http|1|0|test|abc|bcd"},

		{"", "The Whole, text", "The Whole, text"},
		{"parser=none", "", ""},
		{"parser=English", "the café_au-LAIT 10.0.0.1", "the|caf|au|lait|10|0|0|1"},
		{"parser=english&lower_case=false", "The End", "The|End"},
		{"parser=unicode", "The CAFÉ_au-lait isn't ___ 1,000.5 a.1 Привет", "café_au|lait|isn't|1,000.5|1|привет"},
		{"parser=unicode", "\x1b[32mINFO\x1b[0m up", "32minfo|0m|up"},
		{"parser=unicode&ansi_escapes=ignore", "\x1b[1;32mINFO\x1b(B\x1b[m Ü\x1b[38:5:9m\x1b[Kber", "info|über"},
		{"parser=english&ansi_escapes=ignore", "a\x1bb \x1b\x1b[m[1mc \x1b[3 d\x1b[31", "a|b|1mc|3|d|31"},
		{"parser=none&ansi_escapes=ignore", "\x1b[mA", "\x1b[mA"},
		{"parser=unicode&stopwords=none", "To be, or not", "to|be|or|not"},
		{"parser=unicode&lower_case=false", "The the É", "The|É"},
		{"parser=unicode", "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with", ""},
		{"parser=icu", "", `parser "icu" is not supported: use none, english, unicode or chinese`},
		{"analyzer=mine", "", `parser "mine" is not supported: use none, english, unicode or chinese`},
		{"parser=english&char_filter_type=html", "", `char_filter_type "html" is not supported: use char_replace`},
	} {
		a, err := ParseAnalyzer(tc.analyzer)
		got := fmt.Sprint(err)
		if err == nil {
			got = strings.Join(a.Words(tc.text), "|")
			if again, err := ParseAnalyzer(a.String()); again != a || err != nil {
				t.Errorf("%s comes back as %+v, %v", a, again, err)
			}
		}
		if got != tc.want {
			t.Errorf("%s, %q: got %s, want %s", tc.analyzer, tc.text, got, tc.want)
		}
	}
}

var asciiRun = regexp.MustCompile("[a-zA-Z0-9]+")

// checkSplit holds the fast paths against a regular expression and against the library.
func checkSplit(t *testing.T, text string) {
	t.Helper()
	if got, want := strings.Join(english.Words(text), " "), strings.ToLower(strings.Join(asciiRun.FindAllString(text, -1), " ")); got != want {
		t.Fatalf("english, %q: got %q, want %q", text, got, want)
	}
	s := Splitter{Analyzer: unicodes}
	s.set([]byte(strings.ToLower(text)))
	s.segment()
	var want []string
	for edge := range slices.Chunk(s.edges, 2) {
		want = append(want, string(s.text[edge[0]:edge[1]]))
	}
	if got := unicodes.Words(text); !slices.Equal(got, want) {
		t.Fatalf("unicode, %q: got %q, want %q", text, got, want)
	}
	var c Collector
	c.Reset(unicodes)
	c.Add([]byte(text))
	hashes := c.Words()
	for _, word := range want {
		if !slices.Contains(hashes, Hash([]byte(word))) {
			t.Fatalf("%q: the filter would lack %q", text, word)
		}
	}
}

func TestSplitCharactersOfTwoBytes(t *testing.T) {
	for r := rune(0x80); r < 0x800; r += effort.Pick[rune](25, 5, 1) {
		for _, text := range []string{string(r), string(r) + "ж", "ж" + string(r), string(r) + string(r)} {
			checkSplit(t, text)
		}
	}
}

func TestSplitRandomTexts(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for i := range effort.Pick(200, 1000, 5000) {
		const frequent = "aAzZtoin0099__..::,;'\"  -"
		text := make([]byte, r.IntN(200))
		for n := range text {
			if text[n] = frequent[r.IntN(len(frequent))]; r.IntN(8) == 0 {
				text[n] = byte(r.IntN(128 << (i % 2)))
			}
		}
		checkSplit(t, string(text))
	}
}

func FuzzSplit(f *testing.F) {
	f.Add("GET /a_b.c?d=1,2 isn't É " + strings.Repeat("x", 64))
	f.Fuzz(checkSplit)
}

// Stored filters must have the words that a scan finds. If this fails, raise revision.
func TestRevision(t *testing.T) {
	sum := crc32.NewIEEE()
	s := Splitter{Analyzer: unicodes}
	var text []byte
	for r := rune(0); r < 0x34000; r++ {
		if text = fmt.Appendf(text, "b%cb 1%[1]c1 ", r); r%256 == 255 {
			for word := range s.Words(text) {
				sum.Write(append(word[:len(word):len(word)], ' '))
			}
			text = text[:0]
		}
	}
	got := fmt.Sprintf("%s %x %x %x", Field{Analyzer: unicodes}.Name(), sum.Sum32(), Hash([]byte("error")), Hash([]byte("more than eight bytes")))
	if want := "1:parser=unicode 93b60c53 2f9bfdc8cd01331c 63d4051a4a2c18d3"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMatches(t *testing.T) {
	for _, tc := range []struct {
		mode           Mode
		query, yes, no string
	}{
		{Any, "Error 404", "an ERROR|http/404", "errors|4040|"},
		{Any, "a b c d e f g h i j", "x j", "x y"},
		{Any, " - ", "", "a| - |"},
		{All, "a b a", "b x a", "a a|ab"},
		{Phrase, "a b", "a b|x a-b y|a a b", "b a|a x b|a"},
		// The examples of Doris' manual.
		{Phrase, "k1 k2 ~3", "k1 k2|k1 a k2|k1 a b c k2|k2 k1|k2 a b c k1", "k1 a b c d k2"},
		{Phrase, "k1 k2 ~3+", "k1 a b c k2", "k2 a b c k1|k2 k1"},
		{PhrasePrefix, "k1 k2", "k1 k2abc|k1 k2", "k1 k3|k1 x k2|k1x k2"},
		{Phrase, "a ~b", "a b", "a"},
		{PhrasePrefix, "err", "x errors", "terror"},
		{Regexp, "^err.*s$", "x Errors y", "terrors|err s"},
		{Regexp, "rr", "error", "r r"},
		{Regexp, "", "", "a|"},
		{Regexp, "dvToken", "dvToken:123|DVTOKEN", "dv token"},
	} {
		q, err := NewQuery(english, tc.mode, tc.query)
		if err != nil {
			t.Fatal(err)
		}
		for text := range strings.SplitSeq(tc.yes, "|") {
			if text != "" && !q.Matches([]byte(text)) {
				t.Errorf("%q %s %q is false", text, tc.mode, tc.query)
			}
		}
		for text := range strings.SplitSeq(tc.no, "|") {
			if q.Matches([]byte(text)) {
				t.Errorf("%q %s %q is true", text, tc.mode, tc.query)
			}
		}
	}
	if _, err := NewQuery(english, Any, strings.Repeat("a ", MaxWords+1)); err == nil {
		t.Error("a query of too many words passes")
	}
}

func TestPhrasesKeepStopWords(t *testing.T) {
	for _, tc := range []struct {
		mode                  Mode
		query, yes, no, needs string
	}{
		{Phrase, "user not found", "User not found", "user found", "user found"},
		{Phrase, "user found", "user found", "user not found", "user found"},
		{Phrase, "to be", "not to be", "be", ""},
		{PhrasePrefix, "connection to in", "connection to internal host", "connection reset", "connection"},
	} {
		q, _ := NewQuery(unicodes, tc.mode, tc.query)
		var needs []string
		if c := q.Condition(1); c != nil {
			c.Holds(func(c *Condition) bool {
				needs = append(needs, strings.TrimPrefix(c.Filter, "1:parser=unicode")+string(c.Word))
				return true
			})
		}
		if !q.Matches([]byte(tc.yes)) || q.Matches([]byte(tc.no)) || strings.Join(needs, " ") != tc.needs || q.Loss() != "" {
			t.Errorf("%+v: filters are asked for %q, and the loss is %q", tc, needs, q.Loss())
		}
	}
}

// Spellings that have the same capitals find each other, also through filters, which have each as it was written.
func TestCaseIsFolded(t *testing.T) {
	for _, spellings := range [][]string{
		{"οδος", "ΟΔΟΣ", "οδοσ"}, {"ο σεισμος ηρθε", "Ο ΣΕΙΣΜΟΣ ΗΡΘΕ"}, {"straße", "STRASSE", "STRAẞE"}, {"maßstab", "MASSSTAB"}, {"5µs", "5μs", "5ΜS"},
		{"İzmir", "izmir"}, {strings.Repeat("ς", 40), strings.Repeat("Σ", 40)},
	} {
		for _, text := range spellings {
			stored := unicodes.Words(text)
			for _, query := range spellings {
				for _, mode := range []Mode{Any, All, Phrase, PhrasePrefix} {
					q, _ := NewQuery(unicodes, mode, query)
					if !q.Matches([]byte(text)) || !q.MatchesTogether(slices.Values([][]byte{[]byte(text)})) {
						t.Errorf("%q %s %q is false", text, mode, query)
					}
					c := q.Condition(1)
					if c != nil && !(c.Holds(func(c *Condition) bool { return slices.Contains(stored, string(c.Word)) }) &&
						passes(t, c, &text)) {
						t.Errorf("%q %s %q: the filter rules it out", text, mode, query)
					}
				}
			}
		}
	}
	for _, a := range []Analyzer{{Parser: None}, {Parser: Unicode, KeepCase: true}, english} {
		if q, _ := NewQuery(a, Any, "strasse"); q.Matches([]byte("straße")) || q.Condition(1).Operands != nil {
			t.Errorf("%s folds", a)
		}
	}
}

func TestPhrasesLieInOneElement(t *testing.T) {
	elements := slices.Values([][]byte{[]byte("low disk"), []byte("full moon")})
	for query, want := range map[string]bool{"disk full": false, "disk full ~999999999": false, "moon disk ~9+": false, "moon full ~1": true} {
		if q, _ := NewQuery(english, Phrase, query); q.MatchesTogether(elements) != want {
			t.Errorf("%s: want %t", query, want)
		}
	}
}

func TestDropped(t *testing.T) {
	for _, tc := range []struct {
		a           Analyzer
		mode        Mode
		query, want string
	}{
		{english, Phrase, "支付失败 order ~2", "支付失败"},
		{english, All, "café ✅ ok", "é ✅"},
		{english, Any, "C++ $5 err* -7 a != b", "++ $ * - ="},
		{english, All, `GET /a?b=c, "don't" (x-y) - a@b.c: --force 1.5!`, ""},
		{english, Phrase, "a>b x!=5 us*r t:-5 !ok", "> = * - !"},
		{unicodes, All, "The user is NOT here，支付", "the is not"},
		{unicodes, Phrase, "is not ❌", "❌"},
		{Analyzer{Parser: None}, Any, "the C++ ✅", ""},
		{english, Regexp, `^a b|c\.d|é|x\sy|(z z)?q`, "a b c.d é  "},
		{unicodes, Regexp, `^not$|qq\.com|1,0|the.`, "not"},
		{english, Regexp, `[α-ε]+|a[./]b|[A-F]|[^a]`, "[Α-Εα-εϐϵ] [\\./]"},
		{unicodes, Regexp, `[α-ε]+|a[./]b`, ""},
		{Analyzer{Parser: None}, Regexp, "a b", ""},
	} {
		q, err := NewQuery(tc.a, tc.mode, tc.query)
		if err != nil || strings.Join(q.dropped, " ") != tc.want || (q.Loss() == "") != (tc.want == "") {
			t.Errorf("%s %q drops %q, want %q: %v", tc.mode, tc.query, q.dropped, tc.want, err)
		}
	}
}

// A pattern of letters and digits spares the splitting, and finds what it does in parentheses.
func TestPlainPattern(t *testing.T) {
	for _, a := range []Analyzer{english, unicodes, {Parser: None}, {Parser: Unicode, KeepCase: true}, {Parser: Unicode, KeepStopWords: true}} {
		for _, pattern := range []string{"he", "HE", "Err", "a1", "s", "r_a"} {
			plain, _ := NewQuery(a, Regexp, pattern)
			grouped, _ := NewQuery(a, Regexp, "("+pattern+")")
			for _, text := range []string{"the", "THE", "hello", "err_a1", "éErr中a1", "a 1", "ſ"} {
				if got := plain.Matches([]byte(text)); got != grouped.Matches([]byte(text)) {
					t.Errorf("%s: %q in %q is %v", a, pattern, text, got)
				}
			}
		}
	}
}

func TestDoubt(t *testing.T) {
	for want, props := range map[string]map[string]string{
		"":                       {"parser": "unicode", "support_phrase": "true", "lower_case": "TRUE", "stopwords": "none"},
		`"praser" is not known`:  {"praser": "english"},
		`"no" has no effect`:     {"parser": "english", "lower_case": "no"},
		`only "ignore" has one`:  {"parser": "english", "ansi_escapes": "true"},
		"with the parser none":   {"lower_case": "true"},
		"no effect without both": {"parser": "english", "char_filter_pattern": "."},
	} {
		if got := Doubt(props); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%v: %q, want %q", props, got, want)
		}
	}
}

// TestRandomPatterns holds the automaton against package regexp.
func TestRandomPatterns(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	text := func(n int, parts ...string) (s string) {
		for range r.IntN(n) {
			s += parts[r.IntN(len(parts))]
		}
		return s
	}
	check := func(pattern string, words, length int) {
		want, err := regexp.Compile("(?s)" + pattern)
		if err != nil || pattern == "" {
			return
		}
		q, _ := NewQuery(Analyzer{Parser: None}, Regexp, pattern)
		for range words {
			if word := text(length, "a", "a", "b", "B", "é", " ", "\n", "\xff"); word != "" && q.Matches([]byte(word)) != want.MatchString(word) {
				t.Fatalf("%q in %q: want %t", pattern, word, want.MatchString(word))
			}
		}
		if q.pattern.size > 2*maxPatternBytes {
			t.Fatalf("%q takes %d bytes", pattern, q.pattern.size)
		}
	}
	for range 1000 {
		check(text(7, "a", "b", "é", ".", "[^a]", "*", "+?", "{2}", "|", "^", "$", `\b`, `\B`, "(a|b)", "(?i)", "(?m)", "(?-s)", `\z`), 20, 7)
	}
	check("a.{14}$", 500, 100) // with more states than are kept
}

// The scout misses no word, whatever the parser makes of the signs around it.
func TestRandomPatternsInTexts(t *testing.T) {
	r := rand.New(rand.NewPCG(6, 6))
	text := func(n int, parts ...string) (s string) {
		for range r.IntN(n) {
			s += parts[r.IntN(len(parts))]
		}
		return s
	}
	analyzers := []Analyzer{
		english, unicodes, {Parser: Unicode, KeepCase: true}, {Parser: English, KeepCase: true}, {Parser: Unicode, IgnoreEscapes: true},
		{Parser: Unicode, Replaced: ".B", Replacement: ' '}, {Parser: Unicode, Replaced: "-", Replacement: 'B'}, {Parser: English, Replaced: " ", Replacement: 'a'},
	}
	for i := range 3000 {
		a := analyzers[i%len(analyzers)]
		pattern := text(6, "a", "b", "i", "k", "я", "1", ".", "[^a]", `\.`, "*", "+", "{2}", "|", "^", "^", "$", "$", `\b`, `\B`, "(?m)")
		flags := "(?si)"
		if a.KeepCase {
			flags = "(?s)"
		}
		want, err := regexp.Compile(flags + pattern)
		q, bad := NewQuery(a, Regexp, pattern)
		if err != nil || bad != nil || pattern == "" {
			continue
		}
		for range 20 {
			line := text(9, "a", "a", "b", "B", "1", "Я", "中", "İ", "\u212a", "א", " ", " ", " ", ".", ",", "_", "-", `"`, "\n", "\xff", "\u0301", "\uff9e", "\u200dℹ", "\x1b[1m", "\x1b[", "\x1b")
			if want := slices.ContainsFunc(a.Words(line), want.MatchString); q.Matches([]byte(line)) != want {
				t.Fatalf("%s: %q in %q: want %t", a, pattern, line, want)
			}
		}
	}
}

// What the scout assumes of characters holds for all of them.
func TestScoutKnowsCharacters(t *testing.T) {
	a := Analyzer{Parser: Unicode, KeepCase: true}
	for r := rune(0x80); r < 0x1f000; r++ {
		if word := "b" + string(r) + "b"; a.sticks(r) && !slices.Equal(a.Words(word), []string{word}) {
			t.Errorf("%U does not stick", r)
		}
		if words := a.Words(" " + string(r)); words != nil && words[0][0] == ' ' && !strings.ContainsRune(mayJoinSigns, r) {
			t.Errorf("%U joins a blank", r)
		}
	}
}

// The texts that a pattern needs are looked for first, which must not lose a word of another case.
func TestPatternsIgnoreCase(t *testing.T) {
	for pattern, text := range map[string]string{`^W1[0-9]+9X`: "a w129x", `(?i)TOKEN$`: "dvToken", `^ΟΔΟΣ$`: "οδος", `(ab)+c?D`: "AbaBd", `x*(y|z)`: "Z"} {
		if q, err := NewQuery(unicodes, Regexp, pattern); err != nil || !q.Matches([]byte(text)) {
			t.Errorf("%s is not found in %q: %v", pattern, text, err)
		}
	}
}

func BenchmarkPattern(b *testing.B) {
	r := rand.New(rand.NewPCG(5, 5))
	var alternatives []string
	for range 100 {
		alternatives = append(alternatives, fmt.Sprintf("%06x", r.IntN(1<<24)))
	}
	q, _ := NewQuery(english, Regexp, strings.Join(alternatives, "|"))
	line := fmt.Appendf(nil, "GET /api/v2/orders/%d HTTP/1.1 status=200 took 12 ms for the request=%016x", r.IntN(1e5), r.Uint64())
	b.SetBytes(int64(len(line)))
	for b.Loop() {
		q.Matches(line)
	}
}

// near tries all ways to give each word of a phrase a place of its own in a text.
func near(text, phrase []string, slop int, ordered, prefix bool, places ...int) bool {
	n := len(places)
	if n == len(phrase) {
		return slices.Max(places)-slices.Min(places) < n+slop && (!ordered || slices.IsSorted(places))
	}
	for i, word := range text {
		fits := word == phrase[n] || prefix && n == len(phrase)-1 && strings.HasPrefix(word, phrase[n])
		if fits && !slices.Contains(places, i) && near(text, phrase, slop, ordered, prefix, append(places[:n:n], i)...) {
			return true
		}
	}
	return false
}

func TestRandomPhrases(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 2))
	words := func(n int) (out []string) {
		for range n {
			out = append(out, []string{"a", "ab", "b", "c"}[r.IntN(4)])
		}
		return out
	}
	for range 5000 {
		text, phrase, slop := words(r.IntN(10)), words(1+r.IntN(4)), r.IntN(4)
		for _, tc := range []struct {
			mode   Mode
			suffix string
			want   bool
		}{
			{Phrase, fmt.Sprintf(" ~%d", slop), near(text, phrase, slop, slop == 0, false)},
			{Phrase, fmt.Sprintf(" ~%d+", slop), near(text, phrase, slop, true, false)},
			{PhrasePrefix, "", near(text, phrase, 0, true, true)},
		} {
			q, _ := NewQuery(english, tc.mode, strings.Join(phrase, " ")+tc.suffix)
			if q.Matches([]byte(strings.Join(text, " "))) != tc.want {
				t.Fatalf("%q %s %q%s is not %t", text, tc.mode, phrase, tc.suffix, tc.want)
			}
		}
	}
}

func BenchmarkCollector(b *testing.B) {
	r := rand.New(rand.NewPCG(3, 3))
	lines := make([][]byte, 16384)
	for i := range lines {
		lines[i] = fmt.Appendf(nil, "10.0.%d.%d GET /api/v2/orders/%d HTTP/1.1 status=200 took %d ms for the request=%016x", r.IntN(16), r.IntN(256), r.IntN(1e5), r.IntN(200), r.Uint64())
	}
	for _, a := range []Analyzer{english, unicodes} {
		b.Run(string(a.Parser), func(b *testing.B) {
			var c Collector
			for i := 0; b.Loop(); i++ {
				if i%len(lines) == 0 {
					c.Reset(a)
				}
				c.Add(lines[i%len(lines)])
				if i%len(lines) == len(lines)-1 {
					c.Words()
					c.Grams()
					c.AppendLists(nil)
				}
			}
		})
	}
}
