package sqltest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/value"
)

// BenchmarkMatchRegexp reports the CPU time of MATCH_REGEXP as a multiple of that of REGEXP.
func BenchmarkMatchRegexp(b *testing.B) {
	db, err := duck.Open(duck.Options{Dirs: []string{b.TempDir()}, MemoryLimitBytes: 256 << 20, Threads: 1})
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	r := rand.New(rand.NewPCG(1, 1))
	hex := func(n int, between string) string {
		words := make([]string, n)
		for i := range words {
			words[i] = fmt.Sprintf("%06x", r.IntN(1<<24))
		}
		return strings.Join(words, between)
	}
	const rows = 100_000
	for _, text := range []struct{ name, parser, start string }{{"ascii", "english", ""}, {"ascii", "unicode", ""}, {"other", "unicode", "Ошибка сети "}} {
		in := duck.TableInput{Name: "logs", Columns: []value.Column{{Name: "m", UniqueID: 1, Type: value.Type{Kind: value.String}}}}
		in.Blocks = []*block.Block{block.New(value.Types(in.Columns))}
		for range rows {
			in.Blocks[0].Col(0).AppendBytes([]byte(text.start + hex(12, " ")))
			in.Blocks[0].EndRow()
		}
		cost := func(b *testing.B, condition string) time.Duration {
			var before, after syscall.Rusage
			_ = syscall.Getrusage(syscall.RUSAGE_SELF, &before) // it cannot fail
			result, err := db.Query(b.Context(), &duck.Query{SQL: "SELECT count(*) FROM logs WHERE " + condition, Tables: []duck.TableInput{in}})
			if err == nil {
				defer result.Close()
				_, err = result.Next(b.Context())
			}
			if err != nil {
				b.Fatal(err)
			}
			_ = syscall.Getrusage(syscall.RUSAGE_SELF, &after)
			return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
		}
		for _, pattern := range []string{"^ab.*f$", "^abc", "abc$", "^a.*f$", "^[a-f]+$", "^[0-9]{3}[x-z]", "^(ab|cd)e", "^ош.*а$", "^[0-9]", "abc", "a.c.e", "[0-9]{5}x", hex(100, "|")} {
			b.Run(fmt.Sprintf("%s/%s/%.15s", text.name, text.parser, pattern), func(b *testing.B) {
				var plain, match time.Duration
				for b.Loop() {
					plain += cost(b, "regexp_matches(m, '(?s)"+pattern+"')")
					match += cost(b, "text_match(m, '"+pattern+"', 'MATCH_REGEXP', 'parser="+text.parser+"')")
				}
				b.ReportMetric(float64(match)/float64(b.N*rows), "cpu-ns/row")
				b.ReportMetric(float64(match)/float64(plain), "x-REGEXP")
			})
		}
	}
}
