package txn

import (
	"math/rand/v2"
	"runtime"
	"testing"
)

// BenchmarkFullWindow is what a token costs each frontend when there are as many as it may keep:
// the first check, the commit's check, holding it, and forgetting an old one.
func BenchmarkFullWindow(b *testing.B) {
	const group = 1000
	lim := DefaultLimits()
	book, t := NewBook(), &Txn{TableID: 1}
	commit := func() {
		var c Claim
		for range group {
			token := Token{Key: rand.Uint64()}
			book.Holder(t.TableID, token, nil)
			c.Tokens = c.Tokens.Append(token)
		}
		book.Taken(t, &c, nil)
		book.claim(t, &c)
		book.clock += lim.reach(givenTokens) * group / int64(lim.TokenMax)
		book.expireTokens(givenTokens, &lim)
	}
	for range 2 * lim.TokenMax / group {
		commit()
	}
	for b.Loop() {
		commit()
	}
	var mem runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&mem)
	b.ReportMetric(float64(mem.HeapAlloc)/float64(book.held[givenTokens].tokens), "bytes/token")
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*group), "ns/token")
	runtime.KeepAlive(book)
}
