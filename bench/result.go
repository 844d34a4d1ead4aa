package bench

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Result is one measurement. Its fields are the columns of result.csv; the first ten are those
// of Hologres' tool. Times are in milliseconds. A latency is that of a request or a whole transaction.
type Result struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
	// Count is in the report's unit, and so are all rates.
	Count int64 `json:"count"`
	// QPS1, QPS5 and QPS15 are the rates of the last so many minutes.
	QPS1    float64 `json:"qps1"`
	QPS5    float64 `json:"qps5"`
	QPS15   float64 `json:"qps15"`
	Mean    float64 `json:"latencyMean"`
	P99     float64 `json:"latencyP99"`
	P999    float64 `json:"latencyP999"`
	Version string  `json:"version"`

	Server      string  `json:"server"`
	Test        string  `json:"test"`
	Variant     string  `json:"variant"`
	Connections int     `json:"connections"`
	Round       int     `json:"round"`
	Rate        float64 `json:"rate"`
	// VisibleRate includes the time until the last async row could be read, as do the busy cores.
	VisibleRate float64 `json:"visibleRate"`
	// MBPerSecond counts both directions.
	MBPerSecond float64 `json:"mbPerSecond"`
	P50         float64 `json:"latencyP50"`
	Max         float64 `json:"latencyMax"`
	// PerCore is Count per second of the server's CPU time until it was idle. Like ServerCores and OtherCores
	// it is 0 if the server's processes are unknown.
	PerCore float64 `json:"ratePerCore"`
	// These say how many cores were busy, on average, and for whom.
	ServerCores float64 `json:"serverCores"`
	ClientCores float64 `json:"clientCores"`
	OtherCores  float64 `json:"otherCores"`
	// Retries are transactions that lost a conflict.
	Retries int64 `json:"retries"`
	// Errors are other refusals and broken connections.
	Errors Problems `json:"errors,omitempty"`
	// Mismatches are answers and tables that lack rows or have too many.
	Mismatches Problems `json:"mismatches,omitempty"`

	// What follows is 0 if it is unknown. CPUMicros is the server's time for each of Count, until it was idle.
	CPUMicros float64 `json:"cpuMicros"`
	// IdleAfter is how long it worked after its last answer; if StillBusy, it had not finished by then.
	IdleAfter float64 `json:"idleAfter"`
	StillBusy bool    `json:"stillBusy"`
	// These are the files of the tablet that had most: when the last row was visible, at any time, and once idle.
	Files     int64 `json:"files"`
	MostFiles int64 `json:"mostFiles"`
	FilesIdle int64 `json:"filesIdle"`
	// DiskBytes are for each row of the table, with all replicas and without logs.
	DiskBytes float64 `json:"diskBytesPerRow"`
	// PeakRSS is in bytes, of all the server's processes.
	PeakRSS int64 `json:"peakRSS"`
	// Allocated is how many bytes Go allocated in the server for each of Count.
	Allocated float64 `json:"allocatedBytes"`
	// LongestLag is the longest time from the answer to an async write until its rows were visible.
	LongestLag float64 `json:"longestLag"`

	// counted is what the last check of the table found.
	counted int64
	// spells are the parts of a soak.
	spells []spell
}

func (r *Result) name() string { return r.Server + ", " + r.Test + ", " + r.Variant }

func (r *Result) record(p *pass, u usage) {
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }
	h, seconds := &p.latency, (p.elapsed + p.lag).Seconds()
	r.Start, r.End, r.Count = p.start.UnixMilli(), p.start.Add(p.elapsed).UnixMilli(), p.count
	r.Rate, r.QPS1, r.QPS5, r.QPS15 = p.rate(), p.recentRate(60), p.recentRate(300), p.recentRate(900)
	r.VisibleRate, r.MBPerSecond = float64(p.count)/seconds, float64(p.bytes)/1e6/p.elapsed.Seconds()
	r.Mean, r.P50, r.P99, r.P999, r.Max = ms(h.Mean()), ms(h.Quantile(0.5)), ms(h.Quantile(0.99)), ms(h.Quantile(0.999)), ms(h.Max())
	r.LongestLag = ms(p.longestLag)
	r.ClientCores = u.client.Seconds() / seconds
	if u.server > 0 {
		r.charge(u.server)
		r.ServerCores, r.OtherCores = u.server.Seconds()/seconds, max(0, u.busy-u.client-u.server).Seconds()/seconds
	}
}

// charge sets the server's CPU time.
func (r *Result) charge(cpu time.Duration) {
	if cpu > 0 {
		r.PerCore, r.CPUMicros = float64(r.Count)/cpu.Seconds(), per(cpu.Seconds()*1e6, r.Count)
	}
}

func (r *Result) expect(what string, got, lo, hi int64) {
	switch {
	case got < lo:
		r.Mismatches.add(fmt.Sprintf("%s is %d, expected at least %d", what, got, lo), 1)
	case got > hi:
		r.Mismatches.add(fmt.Sprintf("%s is %d, expected at most %d", what, got, hi), 1)
	}
}

// Failed says whether there were errors or mismatches.
func (r *Result) Failed() bool { return len(r.Errors)+len(r.Mismatches) > 0 }

// Problems counts what went wrong, by text.
type Problems map[string]int64

func (p *Problems) add(text string, n int64) {
	const kinds = 8
	if *p == nil {
		*p = Problems{}
	}
	if text = fmt.Sprintf("%.300s", text); (*p)[text] == 0 && len(*p) >= kinds {
		text = "others"
	}
	(*p)[text] += n
}

func (p Problems) total() (n int64) {
	for _, times := range p {
		n += times
	}
	return n
}

func (p Problems) lines() []string {
	lines := slices.Sorted(maps.Keys(p))
	for i, text := range lines {
		if p[text] > 1 {
			lines[i] += fmt.Sprintf(" (%d times)", p[text])
		}
	}
	return lines
}
