package fulltext

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// exactIndex is that of column 1, with filters that let no absent word pass.
type exactIndex struct {
	hashes map[string][]uint64
	lists  []byte
}

// indexOf takes nil for NULL.
func indexOf(a Analyzer, texts []*string) exactIndex {
	var c Collector
	c.Reset(a)
	for _, text := range texts {
		if text == nil {
			c.AddNull()
		} else {
			c.Add([]byte(*text))
		}
	}
	grams, _ := c.Grams()
	name := Field{1, a}.Name()
	x := exactIndex{hashes: map[string][]uint64{name: c.Words(), GramsPrefix + name: grams}}
	if a.Parser != None {
		x.lists = c.AppendLists(nil)
	}
	return x
}

func (x exactIndex) MayHave(c *Condition) bool {
	have, known := x.hashes[c.Filter]
	return !known || !slices.ContainsFunc(c.Hashes(), func(h uint64) bool { return !slices.Contains(have, h) })
}

func (x exactIndex) Lists(_ int32, name string) *io.SectionReader {
	if x.hashes[name] == nil {
		return nil
	}
	return io.NewSectionReader(bytes.NewReader(x.lists), 0, int64(len(x.lists)))
}

func decider(t *testing.T, c *Condition) *Decider {
	d, err := NewDecider(c, []int32{1})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func rowOf(text *string) func(int) ([]byte, bool) {
	return func(int) ([]byte, bool) {
		if text == nil {
			return nil, true
		}
		return []byte(*text), false
	}
}

func passes(t *testing.T, c *Condition, text *string) bool {
	d := decider(t, c)
	return d.Passes(rowOf(text)) && !sievedOut(d, text)
}

func sievedOut(d *Decider, text *string) bool {
	s := d.Sieve()
	return s != nil && (text == nil || s.Skip([]byte(*text+strings.Repeat("~", len(s)+16))) >= len(*text))
}

func TestLongWordsAreFoundInAnySpelling(t *testing.T) {
	for _, a := range indexedBy {
		for _, text := range []string{"0123456789ABCDEF01", "0123.456789a.bcdef01", "01234\x1b[1m56789abcdef01", "012\u212a456789abcdef01", "012ß456789abcdef01"} {
			q, err := NewQuery(a, All, text)
			if err != nil {
				t.Fatal(err)
			}
			if c := q.Decided(1, Outcome{}); !c.Holds(indexOf(a, []*string{&text}).MayHave) || !passes(t, c, &text) {
				t.Errorf("%s does not find %q", a, text)
			}
		}
	}
}

func TestSieveSkipsToItsWord(t *testing.T) {
	for _, found := range []string{"f00d9e8d", "F00D9E8D", "\x1b", "é"} {
		for at := range 20 {
			if got := Sieve("f00d9e8d").Skip([]byte(strings.Repeat("f", at) + found + strings.Repeat(" ", 20))); got != at {
				t.Errorf("%q is at %d, but %d bytes are skipped", found, at, got)
			}
		}
	}
}

var indexedBy = []Analyzer{
	english, unicodes, {Parser: None}, {Parser: English, KeepCase: true, Replaced: ".", Replacement: 'x'}, {Parser: Unicode, Replaced: " ", Replacement: '_'},
	{Parser: Unicode, KeepStopWords: true, IgnoreEscapes: true, Replaced: ".:", Replacement: ' '}, {Parser: English, IgnoreEscapes: true},
}

// randomText has mostly a few words, so that those and their pairs get lists.
func randomText(r *rand.Rand, words int) string {
	frequent := []string{"a", "the", "Ab", "ss", "ß", "7"}
	rare := []string{"Straße", "strasse", "ΟΔΟΣ", "中", "\u212aelvin77", "kelvin77", "0123456789abc", "F00D-f00d_9e8d7c", "\x1b[31m", "\x1b[=5h", "\x1b(B", "\x1b", "\u0301", "\xff", `\`, "%"}
	var b strings.Builder
	for range words {
		if r.IntN(5) == 0 {
			b.WriteString(rare[r.IntN(len(rare))])
		} else {
			b.WriteString(frequent[r.IntN(len(frequent))])
		}
		b.WriteString([]string{" ", " ", " ", " ", " ", " ", "", "", ".", "/", "=", "_", ":"}[r.IntN(13)])
	}
	return b.String()
}

func randomTexts(r *rand.Rand, n int) []*string {
	texts := make([]*string, n)
	for i := range texts {
		if r.IntN(20) > 0 {
			texts[i] = new(randomText(r, r.IntN(9)))
		}
	}
	return texts
}

func TestIndexAgreesWithTexts(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	for _, a := range indexedBy {
		texts := randomTexts(r, 400)
		x := indexOf(a, texts)
		for range 150 {
			mode := []Mode{Any, All, Phrase, Phrase, Phrase, PhrasePrefix, Regexp}[r.IntN(7)]
			query := strings.TrimSpace(randomText(r, r.IntN(4))) + []string{"", "", "", " ~1", " ~1+"}[r.IntN(5)]
			q, err := NewQuery(a, mode, query)
			if err != nil {
				continue // no pattern
			}
			want := Outcome{Negated: r.IntN(3) == 0, OrNull: r.IntN(3) == 0}
			c := q.Decided(1, want)
			d := decider(t, c)
			b, excluded := d.Bounds(x, len(texts)), !c.Holds(x.MayHave)
			for row, text := range texts {
				meets := text == nil && want.OrNull || text != nil && q.Matches([]byte(*text)) != want.Negated
				if d.Passes(rowOf(text)) != meets || meets && (excluded || sievedOut(d, text) || !b.Possible.Has(row)) || !meets && b.Sure.Has(row) {
					t.Fatalf("%s: %s %q, %+v: row %d should give %t", a, mode, query, want, row, meets)
				}
			}
		}
	}
}

func TestLiteralsRuleOutNoMatch(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 5))
	for _, a := range indexedBy {
		for range effort.Pick(30, 150, 600) {
			text := randomText(r, 8)
			from := r.IntN(len(text))
			literal := strings.ToValidUTF8(text[from:from+r.IntN(len(text)-from+1)], "\x00")
			literal, _, _ = strings.Cut(literal, "\x00")
			head, tail, _ := strings.Cut(literal, "a")
			head += literal[len(head) : len(literal)-len(tail)]
			f, like := Field{1, a}, strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace
			x := indexOf(a, []*string{&text})
			for i, c := range []*Condition{
				f.Like("%" + like(literal) + "%"), f.Like(like(text[:from]) + "%"), f.Like("%" + like(text[from:])), f.Regexp("(zzzzzzzzzz|" + regexp.QuoteMeta(literal) + ")+"),
				f.Regexp(regexp.QuoteMeta(head) + "( x | y|" + regexp.QuoteMeta(tail) + ")"),
				f.Regexp("(?i)" + regexp.QuoteMeta(strings.ReplaceAll(literal, "\u212a", "k"))),
			} {
				if c != nil && !(c.Holds(x.MayHave) && passes(t, c, &text) && decider(t, c).Bounds(x, 1).Possible.Has(0)) {
					t.Fatalf("%s: pattern %d of %q, cut at %d, rules out %q", a, i, literal, from, text)
				}
			}
		}
	}
}

// These texts lack a part that their patterns spell out.
func TestPartsThatAreWrittenOtherwise(t *testing.T) {
	joining := Analyzer{Parser: English, Replaced: ".", Replacement: 'x'}
	prefix, _ := NewQuery(joining, PhrasePrefix, "01234x56789")
	f := Field{1, joining}
	for text, c := range map[string]*Condition{
		"01234.567890":     prefix.Decided(1, Outcome{}),
		"01234\u017f56789": f.Regexp("(?i)01234s56789"),
		"id":               f.Regexp("id(0123456789){0,2}"),
	} {
		if c != nil && !c.Holds(indexOf(joining, []*string{&text}).MayHave) {
			t.Errorf("%q is ruled out", text)
		}
	}
}

func TestIndexLeavesTextsUnread(t *testing.T) {
	var texts []*string
	for i := range 300 {
		lines := []string{"Connection reset by peer", "peer reset the connection", "disk full", "full disk, STRASSE 5"}
		texts = append(texts, new(fmt.Sprintf("%s id=%016x", lines[i%4], uint64(i+1)*0x9e3779b97f4a7c15)), nil)
	}
	f, x := Field{1, unicodes}, indexOf(unicodes, texts)
	match := func(mode Mode, text string, o Outcome) *Condition {
		q, _ := NewQuery(unicodes, mode, text)
		return q.Decided(1, o)
	}
	for name, c := range map[string]struct {
		cond           *Condition
		sure, possible int
	}{
		"any":             {match(Any, "peer absent", Outcome{}), 150, 150},
		"all":             {match(All, "disk straße", Outcome{}), 75, 75},
		"pair":            {match(Phrase, "disk full", Outcome{}), 75, 75},
		"stop word":       {match(Phrase, "connection reset by peer", Outcome{}), 75, 75},
		"unlisted pair":   {match(Phrase, "peer connection", Outcome{}), 0, 150},
		"not":             {match(Any, "straße", Outcome{Negated: true}), 225, 225},
		"not or NULL":     {match(Any, "straße", Outcome{Negated: true, OrNull: true}), 525, 525},
		"rare word":       {match(All, "peer 9e3779b97f4a7c15", Outcome{}), 0, 150},
		"absent prefix":   {match(PhrasePrefix, "00112233445566", Outcome{}), 0, 0},
		"absent pattern":  {match(Regexp, "0011223344.*", Outcome{}), 0, 0},
		"words in LIKE":   {f.Like("%r reset the%"), 150, 150},
		"words in REGEXP": {f.Regexp(`\w (peer|disk) \d*`), 300, 300},
		"part":            {f.Like("%79b97f4a7c%"), 0, 600},
		"absent part":     {f.Regexp("(?i)79B97F4A7D00112"), 0, 0},
		"later revision":  {&Condition{Column: 1, Filter: "99:parser=unicode", Word: []byte("z")}, 600, 600},
	} {
		if b := decider(t, c.cond).Bounds(x, len(texts)); b.Sure.Count() != c.sure || b.Possible.Count() != c.possible {
			t.Errorf("%s: %d to %d rows, want %d to %d", name, b.Sure.Count(), b.Possible.Count(), c.sure, c.possible)
		}
	}
}

func TestAnyTenBytesHaveAGram(t *testing.T) {
	r := rand.New(rand.NewPCG(6, 6))
	for i := range 3000 {
		const letters = "0aA_-z19f"
		run := make([]byte, 10)
		for n := range run {
			run[n] = letters[r.IntN(1+i%len(letters))]
		}
		if len(gramsOf(run)) == 0 {
			t.Fatalf("%s has none", run)
		}
	}
}

func TestWordsWithOneHashGetNoList(t *testing.T) {
	// The second eight bytes undo what the first ones did to the hash.
	word := func(head uint64) string {
		return string(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, head), mix(16<<56^head)))
	}
	first, second := word(1), word(2)
	var c Collector
	c.Reset(Analyzer{Parser: None})
	for range 2 * leastListed {
		c.Add([]byte(first))
		c.Add([]byte(second))
	}
	if len(c.Words()) != 1 || c.AppendLists(nil) != nil {
		t.Errorf("%d hashes, and the lists %x", len(c.Words()), c.AppendLists(nil))
	}
}

func FuzzLists(f *testing.F) {
	const rows = 100
	x := indexOf(english, randomTexts(rand.New(rand.NewPCG(7, 7)), rows))
	f.Add(x.lists, "a the ab")
	f.Fuzz(func(t *testing.T, lists []byte, query string) {
		if q, err := NewQuery(english, Phrase, query); err == nil {
			b := decider(t, q.Decided(1, Outcome{Negated: true})).Bounds(exactIndex{x.hashes, lists}, rows)
			if b.Sure.Without(b.Possible).Count() > 0 || b.Possible.Count() > rows {
				t.Fatalf("%x is not within %x", b.Sure, b.Possible)
			}
		}
	})
}

func FuzzLiterals(f *testing.F) {
	f.Add("GET /api/v2/0123456789 \x1b[31mok", 3, 20)
	f.Fuzz(func(t *testing.T, text string, from, to int) {
		if from < 0 || from > to || to > len(text) || strings.ContainsAny(text, `\%_`) {
			return
		}
		for _, a := range indexedBy {
			Field{1, a}.Regexp(text)
			if c := (Field{1, a}).Like("%" + text[from:to] + "%"); c != nil && !(c.Holds(indexOf(a, []*string{&text}).MayHave) && passes(t, c, &text)) {
				t.Fatalf("%s rules out the text", a)
			}
		}
	})
}
