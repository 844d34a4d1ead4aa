package duck

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"dorisgo/internal/fulltext"
	"dorisgo/value"
)

// These are the functions of text search. text_match(text, query, mode, analyzer) is a MATCH
// operator, array_match the same for the canonical text of an ARRAY of texts, variant_match for a
// VARIANT, and text_words(text, analyzer) an ARRAY of words. Modes and analyzers are package fulltext's,
// and the same in all rows.

func textMatch(c call) { c.eachMatch((*fulltext.Query).Matches) }

func arrayMatch(c call) {
	c.eachMatch(func(q *fulltext.Query, array []byte) bool {
		return q.MatchesTogether(func(yield func([]byte) bool) {
			for e := value.NewEntries(value.Array, array); e.Next(); {
				if !value.IsNullToken(e.Value) && !yield(value.Unquote(e.Value)) {
					return
				}
			}
		})
	})
}

func variantMatch(c call) {
	c.eachMatch(func(q *fulltext.Query, v []byte) bool {
		if !value.BeginsDocument(v) {
			return q.Matches(value.Unquote(v))
		}
		return q.MatchesTogether(func(yield func([]byte) bool) { yieldScalars(v, yield) })
	})
}

// yieldScalars yields the texts of what a VARIANT holds at any depth, without keys and nulls.
func yieldScalars(v []byte, yield func([]byte) bool) bool {
	if !value.BeginsDocument(v) {
		return string(v) == "null" || yield(value.Unquote(v))
	}
	for _, member := range value.VariantFields(v) {
		if !yieldScalars(member, yield) {
			return false
		}
	}
	for e := value.NewEntries(value.Array, v); v[0] == '[' && e.Next(); {
		if !yieldScalars(e.Value, yield) {
			return false
		}
	}
	return true
}

// eachMatch asks matches about the rows in which neither the text nor the query is NULL.
func (c call) eachMatch(matches func(*fulltext.Query, []byte) bool) {
	out := writable(c.output)
	texts, queries, modes, analyzers := c.arg(0), c.arg(1), c.arg(2), c.arg(3)
	var s *search
	defer func() { s.release() }()
	for i := range c.rows {
		if texts.null(i) || queries.null(i) {
			out.setNull(i)
			continue
		}
		if text := bytesAt(queries.data, i); s == nil || s.text != string(text) {
			var err error
			if s, err = newSearch(searchKey{string(text), string(bytesAt(modes.data, i)), string(bytesAt(analyzers.data, i))}); err != nil {
				c.fail(err.Error())
				return
			}
		}
		*at[bool](out.data, i) = matches(s.Query, bytesAt(texts.data, i))
	}
}

type searchKey struct{ text, mode, analyzer string }

type search struct {
	searchKey
	*fulltext.Query
}

// idleSearches are patterns between two chunks of rows, the latest last. To read one anew, and to
// build its automaton, would take longer than the chunk.
var idleSearches struct {
	sync.Mutex
	all []*search
}

// maxIdleSearches bounds them; each takes a few megabytes at most.
const maxIdleSearches = 8

func newSearch(key searchKey) (*search, error) {
	if s := takeIdleSearch(key); s != nil {
		return s, nil
	}
	a, err := fulltext.ParseAnalyzer(key.analyzer)
	if err != nil {
		return nil, err
	}
	q, err := fulltext.NewQuery(a, fulltext.Mode(key.mode), key.text)
	if err == nil {
		err = q.Check()
	}
	if err == nil && strings.HasSuffix(key.analyzer, fulltext.Lossless) && q.Loss() != "" {
		err = fmt.Errorf("no row is changed, since %s '%.100s' does not search for all that it says: %s", key.mode, key.text, q.Loss())
	}
	if err != nil {
		return nil, err
	}
	return &search{key, q}, nil
}

func takeIdleSearch(key searchKey) *search {
	if key.mode != string(fulltext.Regexp) {
		return nil
	}
	idle := &idleSearches
	idle.Lock()
	defer idle.Unlock()
	i := slices.IndexFunc(idle.all, func(s *search) bool { return s.searchKey == key })
	if i < 0 {
		return nil
	}
	s := idle.all[i]
	idle.all = slices.Delete(idle.all, i, i+1)
	return s
}

// release may be called on nil.
func (s *search) release() {
	if s == nil || s.mode != string(fulltext.Regexp) || !s.Rest() {
		return
	}
	idle := &idleSearches
	idle.Lock()
	defer idle.Unlock()
	idle.all = append(slices.Delete(idle.all, 0, max(0, len(idle.all)+1-maxIdleSearches)), s)
}

func textWords(c call) {
	var s fulltext.Splitter
	var failed error
	c.eachText(func(a []string) (string, bool) {
		if s.Parser == "" {
			s.Analyzer, failed = fulltext.ParseAnalyzer(a[1])
		}
		array := []byte{'['}
		for word := range s.Words([]byte(a[0])) {
			if len(array) > 1 {
				array = append(array, ", "...)
			}
			if array = value.AppendQuoted(array, word); len(array) >= value.MaxStringLength {
				failed = fmt.Errorf("the result of tokenize is longer than %d bytes", value.MaxStringLength)
				break
			}
		}
		return string(append(array, ']')), failed == nil
	})
	if failed != nil {
		c.fail(failed.Error())
	}
}
