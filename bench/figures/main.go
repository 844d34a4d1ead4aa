// Figures measures cases for which other databases have published results, and prints both as
// Markdown. It runs the very commands that it prints, from the root of the repository:
//
//	make bench-figures [PART="kv oltp"]
//
// A command that fails leaves dashes in its table; the others still run.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"dorisgo/bench"
)

var parts = []struct {
	name string
	run  func(*page)
}{
	{"stream-load", streamLoad}, {"jdbc", jdbc}, {"sync", syncInserts},
	{"upsert", upserts}, {"kv", kv}, {"point", pointReads}, {"oltp", oltp}, {"contract", contract},
}

func main() {
	var names []string
	for _, part := range parts {
		names = append(names, part.name)
	}
	wanted := os.Args[1:]
	if slices.ContainsFunc(wanted, func(name string) bool { return !slices.Contains(names, name) }) {
		fmt.Fprintln(os.Stderr, "the parts are:", strings.Join(names, " "))
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	p := &page{ctx: ctx}
	fmt.Printf("Measured on %s, on %d cores.\n", time.Now().Format(time.DateOnly), runtime.NumCPU())
	for _, part := range parts {
		if ctx.Err() != nil || len(wanted) > 0 && !slices.Contains(wanted, part.name) {
			continue
		}
		fmt.Printf("\n### %s\n\n", part.name)
		start := time.Now()
		p.part, p.commands = part.name, 0
		part.run(p)
		fmt.Fprintf(os.Stderr, "%s took %s\n", part.name, time.Since(start).Round(time.Second))
	}
	stop()
	if len(p.goals) > 0 {
		fmt.Println("\n### Goals")
		head("goal", "wanted", "measured", "result")
		for _, g := range p.goals {
			row(g...)
		}
	}
	if p.failed {
		os.Exit(1)
	}
}

// page is the output so far.
type page struct {
	ctx      context.Context
	part     string
	commands int // of this part
	goals    [][]any
	failed   bool
}

// shell prints a command and runs it, with more flags that do not affect its figures.
func (p *page) shell(command, more string) (out []byte, cpu time.Duration) {
	fmt.Println("    " + command)
	ctx, cancel := context.WithTimeout(p.ctx, 15*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", command+" "+more)
	// The signal goes to a process group, so that it reaches the servers too.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.Stderr, cmd.WaitDelay = os.Stderr, time.Minute
	out, err := cmd.Output()
	if err != nil {
		p.fail(err)
		return out, 0
	}
	return out, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

func (p *page) fail(err error) {
	fmt.Println("    # FAILED:", err)
	p.failed = true
}

// How to run a benchmark, the flag that puts MariaDB beside it, and the names of the servers.
const (
	alone, beside = "bin/dorisgo bench ", " --compare-mariadb"
	ours, mariadb = "dorisgo", "MariaDB"
)

type results []*bench.Result

// bench runs benchmarks. Their result.csv and result.svg stay below bin/figures.
func (p *page) bench(commands ...string) (all results) {
	for _, command := range commands {
		p.commands++
		out, _ := p.shell(command, fmt.Sprintf("-o json --timeout 1m --result-dir bin/figures/%s-%d", p.part, p.commands))
		var rep bench.Report
		if err := json.Unmarshal(out, &rep); err != nil && len(out) > 0 {
			p.fail(err)
		}
		all = append(all, rep.Medians()...)
	}
	return all
}

// of finds a result. One that is missing or has failed is all zeros.
func (all results) of(server, test, variant string) *bench.Result {
	for _, r := range all {
		if r.Server == server && r.Test == test && r.Variant == variant && !r.Failed() {
			return r
		}
	}
	return &bench.Result{}
}

func ratio(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}

// atLeast states the goal that a is at least want times b.
func (p *page) atLeast(what string, want, a, b float64) {
	p.goal(what, fmt.Sprint("≥ ", want), ratio(a, b), ratio(a, b) >= want)
}

func (p *page) under(what string, want, got float64) {
	p.goal(what, fmt.Sprint("< ", want), got, got < want)
}

func (p *page) goal(what, want string, got float64, met bool) {
	result := "missed"
	if got == 0 {
		result = "not measured"
	} else if met {
		result = "met"
	}
	p.goals = append(p.goals, []any{what, want, got, result})
}

// note says what makes the figures above it hard to compare.
func note(text string) { fmt.Printf("\n%s\n", text) }

func head(names ...string) {
	fmt.Printf("\n| %s |\n|---|%s\n", strings.Join(names, " | "), strings.Repeat("--:|", len(names)-1))
}

func row(cells ...any) {
	for _, c := range cells {
		if v, ok := c.(float64); ok {
			c = bench.Figure(v)
		}
		fmt.Printf("| %v ", c)
	}
	fmt.Println("|")
}

// withCore is a rate and, in brackets, the rate per busy core.
func withCore(r *bench.Result) string {
	return fmt.Sprintf("%s (%s)", bench.Figure(r.Rate), bench.Figure(r.PerCore))
}

// cores tells what limits a rate: if few are busy, it is a wait.
func cores(r *bench.Result) string {
	return bench.Figure(r.ServerCores) + " + " + bench.Figure(r.ClientCores)
}

const coresHead = "busy cores: server + client"
