package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

const (
	day      = 24 * hour
	podCount = 200
)

var (
	services = strings.Fields("gateway search catalog cart checkout payment auth orders shipping billing mailer stock reviews media pricing accounts sessions reports audit scheduler")
	phrases  = strings.Split("connection refused,deadline exceeded,cache miss,retry scheduled,token expired,request failed,lease renewed,queue full,"+
		"connection reset,request timeout,cache hit,job finished,lock acquired,batch committed,upstream closed,session started", ",")
	commonWords = slices.Compact(slices.Sorted(strings.FieldsSeq(strings.Join(phrases, " "))))
	// A timing begins with one of timings, as in "took 12 ms".
	timings = strings.Fields("took after waited elapsed latency age lag held idle queued spent delay blocked ran paused stalled")
)

// zipf has the cumulative weights of ranks.
type zipf []float64

func newZipf(n int, exponent float64) zipf {
	z, sum := make(zipf, n), 0.0
	for i := range z {
		sum += math.Pow(float64(i+1), -exponent)
		z[i] = sum
	}
	return z
}

func (z zipf) draw(r *rand.Rand) int {
	rank, _ := slices.BinarySearch(z, r.Float64()*z[len(z)-1])
	return rank
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// podLogs makes a day of the logs of a Kubernetes cluster. Four lines in five fill one of 2,000 templates, the others are
// free text, and three in a thousand have a stack trace. Blanks stand between the words that are searched for,
// so that the servers' different rules for words give the same answers.
type podLogs struct {
	rng                               *rand.Rand
	vocabulary, pods, origins, traces []string
	templates                         [][]template
	byWord, byPod, byTemplate, byUser zipf
	lines, written                    int
	// recent are the ids of the requests in progress, and ids some of those that were written.
	recent, ids []string
}

// template has these signs for its values: # a number, + a small one, & an address, ? a status, ~ a word, * a time and @ a request's id.
type template struct{ level, text string }

func newPodLogs(lines int) *podLogs {
	r := rand.New(rand.NewPCG(1, 0))
	g := &podLogs{rng: r, lines: lines, vocabulary: slices.Clone(commonWords), recent: make([]string, 8)}
	for len(g.vocabulary) < 30_000 {
		var word []byte
		for range 2 + r.IntN(3) {
			word = append(word, pick(r, []byte("bcdfghklmnprstvz")), pick(r, []byte("aeiou")))
		}
		g.vocabulary = append(g.vocabulary, string(append(word, pick(r, []byte("nrstl")))))
	}
	g.byWord, g.byPod, g.byTemplate, g.byUser = newZipf(len(g.vocabulary), 1), newZipf(podCount, 0.7), newZipf(100, 1), newZipf(10_000, 1)
	for i := range podCount {
		service := services[i%len(services)]
		g.pods = append(g.pods, fmt.Sprintf("%s-%09x-%05x", service, r.Int64N(1<<36), r.IntN(1<<20)))
		g.origins = append(g.origins, fmt.Sprintf(`{"namespace_name":"shop-%d","pod_name":%q,"container_name":%q,"host":"node-%d"}`, i%5, g.pods[i], service, r.IntN(24)))
	}
	g.templates = make([][]template, len(services))
	for i := range len(services) * len(g.byTemplate) {
		g.templates[i%len(services)] = append(g.templates[i%len(services)], g.template(i/len(services)))
	}
	for range 300 {
		g.traces = append(g.traces, g.trace())
	}
	for i := range g.recent {
		g.recent[i] = g.id()
	}
	return g
}

func (g *podLogs) id() string { return fmt.Sprintf("%016x%016x", g.rng.Uint64(), g.rng.Uint64()) }

func (g *podLogs) words(n int) string {
	words := make([]string, n)
	for i := range words {
		words[i] = g.vocabulary[g.byWord.draw(g.rng)]
	}
	return strings.Join(words, " ")
}

func (g *podLogs) template(rank int) template {
	r := g.rng
	parts := []string{g.words(2 + r.IntN(5))}
	if r.IntN(10) < 3 {
		parts = append(parts, pick(r, phrases))
	}
	values := []string{g.words(1) + "=#", g.words(2) + " +", "from &", "GET /api/v2/" + g.words(1) + "/# status=?", g.words(1) + "=~ " + g.words(2)}
	for _, i := range r.Perm(len(values))[:1+r.IntN(3)] {
		parts = append(parts, values[i])
	}
	if r.IntN(2) == 0 {
		parts = append(parts, pick(r, timings)+" * ms")
	}
	if r.IntN(2) == 0 {
		parts = append(parts, "req_id=@")
	}
	t := template{"info", strings.Join(parts, " ")}
	switch n := r.IntN(100); {
	case n < 20:
		t.level = "debug"
	case rank < 4: // the most frequent lines are harmless
	case n < 27:
		t.level = "warn"
	case n < 30:
		t.level = "error"
	}
	return t
}

// trace is escaped for JSON.
func (g *podLogs) trace() string {
	name := func() (out string) {
		for word := range strings.FieldsSeq(g.words(2)) {
			out += strings.ToUpper(word[:1]) + word[1:]
		}
		return out
	}
	var b strings.Builder
	fmt.Fprintf(&b, `\njava.io.%sException`, name())
	for range 8 + g.rng.IntN(23) {
		fmt.Fprintf(&b, `\n\tat com.shop.%s.%s.do%s(%[2]s.java:%[4]d)`, pick(g.rng, services), name(), name(), 20+g.rng.IntN(880))
	}
	return b.String()
}

// appendLine appends the next line as JSON. No two have the same time.
func (g *podLogs) appendLine(b []byte) []byte {
	r, step := g.rng, int64(day)*1e6/int64(g.lines)
	at := time.UnixMicro(firstReport*1e6 + int64(g.written)*step + r.Int64N(step)).UTC()
	if g.written%4 == 0 {
		g.recent[g.written/4%len(g.recent)] = g.id()
	}
	g.written++
	pod, rank, luck := g.byPod.draw(r), g.byTemplate.draw(r), r.IntN(1000)
	t, trace := g.templates[pod%len(services)][rank], ""
	switch {
	case luck < 3:
		t.level, trace = "error", pick(r, g.traces)
	case luck >= 800:
		t.text = g.words(5 + r.IntN(16))
	}
	b = fmt.Appendf(b, `{"@timestamp":"%s","level":%q,"message":"`, at.Format("2006-01-02T15:04:05.000000Z"), t.level)
	b = append(append(g.appendFilled(b, t.text), trace...), `",`...)
	if rank%2 == 1 {
		b = fmt.Appendf(b, `"user":"u%04d",`, g.byUser.draw(r))
	}
	return append(append(append(b, `"stream":"stdout","kubernetes":`...), g.origins[pod]...), "}\n"...)
}

func (g *podLogs) appendFilled(b []byte, text string) []byte {
	r := g.rng
	for _, c := range []byte(text) {
		switch c {
		case '#':
			b = fmt.Append(b, r.IntN(1e6))
		case '+':
			b = fmt.Append(b, 1+int(50*r.ExpFloat64()))
		case '&':
			b = fmt.Appendf(b, "10.%d.%d.%d", r.IntN(4), r.IntN(16), r.IntN(256))
		case '?':
			b = fmt.Append(b, []int{200, 201, 304, 404, 500}[zipf{80, 88, 94, 99, 100}.draw(r)])
		case '~':
			b = append(b, pick(r, g.vocabulary[100:400])...)
		case '*':
			b = fmt.Append(b, int(math.Exp(3.5+1.7*r.NormFloat64())))
		case '@':
			id := pick(r, g.recent)
			b = append(b, id...)
			if len(g.ids) <= g.written/100 {
				g.ids = append(g.ids, id)
			}
		default:
			b = append(b, c)
		}
	}
	return b
}
