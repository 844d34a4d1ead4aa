package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// Comparison holds dorisgo against its peers. Each measurement has a new server and the machine to itself.
type Comparison struct {
	Report
	// Skipped names the peers that are not installed.
	Skipped []string `json:"skipped,omitempty"`

	peers []installed
}

type installed struct {
	*Peer
	path string
}

// Add has a peer take part, or notes that it is missing. path is as for Find; if it is wrong, that is an error.
func (c *Comparison) Add(p *Peer, path string) error {
	found, err := p.Find(path)
	switch {
	case err == nil:
		c.peers = append(c.peers, installed{p, found})
	case path == "":
		c.Skipped = append(c.Skipped, fmt.Sprintf("%s (%v)", p.title, err))
		return nil
	}
	return err
}

// trial is one measurement: of a peer, or without one of dorisgo.
type trial struct {
	Headline
	peer  installed
	round int
}

func (c *Comparison) trials(cases []Headline, rounds int) (trials []trial) {
	servers := append([]installed{{}}, c.peers...)
	for round := range rounds {
		for _, h := range cases {
			for _, p := range servers {
				if p.Peer == nil || p.does&h.work != 0 {
					trials = append(trials, trial{h, p, round + 1})
				}
			}
		}
		slices.Reverse(servers) // nobody is always first
	}
	return trials
}

// Run measures each case on the dorisgo that ours starts and on the peers that do such work, which get
// their share of sets. A measurement that fails has its row and its error, and the others still run.
func (c *Comparison) Run(ctx context.Context, ours func(context.Context) (*Server, error), cases []Headline, sets []string, o Options) error {
	var failures error
	trials := c.trials(cases, o.Rounds)
	for i, t := range trials {
		who := Contender{Name: "dorisgo", Start: ours}
		if t.peer.Peer != nil {
			who = t.peer.Contender(t.peer.path, sets)
		}
		r, err := who.Measure(ctx, fmt.Sprintf("[%d/%d]", i+1, len(trials)), t.Headline, o)
		if ctx.Err() != nil {
			return errors.Join(failures, ctx.Err())
		}
		r.Round, c.Results, failures = t.round, append(c.Results, r), errors.Join(failures, err)
	}
	return failures
}

// Contender is a server that is started again for each measurement.
type Contender struct {
	Name  string
	Start func(context.Context) (*Server, error)
}

// Contender is the peer with this program. It gets its share of sets.
func (p *Peer) Contender(program string, sets []string) Contender {
	return Contender{Name: p.title, Start: func(ctx context.Context) (*Server, error) { return p.Start(ctx, program, sets) }}
}

// Measure runs one case, and begins each line of progress with step. After an error the result has Failed.
func (c Contender) Measure(ctx context.Context, step string, h Headline, o Options) (r *Result, err error) {
	r = &Result{Server: c.Name, Round: 1}
	r.Test, r.Variant = h.names()
	s := &session{Options: o, heading: step + " " + r.name()}
	s.say("starting")
	err = s.runAlone(ctx, c.Start, h, r)
	if err != nil {
		r.Errors.add("the measurement failed", 1)
		err = fmt.Errorf("%s: %w", r.name(), err)
	}
	if ctx.Err() == nil {
		o.Progress(fmt.Sprintf("%s: %s/s", s.heading, commas(r.Rate)), true)
	}
	return r, err
}

// runAlone measures a server that lives for nothing else.
func (s *session) runAlone(ctx context.Context, start func(context.Context) (*Server, error), c Case, r *Result) error {
	server, err := start(ctx)
	if err != nil {
		return err
	}
	s.Target, s.servers, s.alone = server.Target, server.Target.PIDs, true
	return errors.Join(s.run(ctx, c, r), server.Stop())
}

// release is the number with which a server's version begins.
var release = regexp.MustCompile(`^v?[\d.]+`)

// Release is the number of the server's version, or empty.
func (r *Result) Release() string { return release.FindString(r.Version) }

// WriteText writes the medians as a table in Markdown, and what a reader has to know of the peers.
func (c *Comparison) WriteText(w io.Writer) error {
	var b strings.Builder
	row := func(cells ...string) { fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | ")) }
	head := slices.Concat([]string{"case", "server", "rows/s", "dorisgo's rate", "p99 ms"}, costHead("row"), []string{"syncs", "check", "p50 ms"}, lagHead("rows"))
	row(head...)
	fmt.Fprintf(&b, "|---|---|%s---|---|--:|--:|--:|\n", strings.Repeat("--:|", len(head)-7))
	var ours *Result
	versions := map[string]string{}
	for _, r := range c.Medians() {
		title, ratio, syncs := "", "", "yes"
		if i := slices.IndexFunc(c.peers, func(p installed) bool { return p.title == r.Server }); i < 0 {
			ours, title = r, r.Test+", "+r.Variant
		} else if !c.peers[i].syncs {
			syncs = "no"
		}
		if r != ours && ours != nil && !ours.Failed() && !r.Failed() && r.VisibleRate > 0 {
			ratio = Figure(ours.VisibleRate/r.VisibleRate) + " ×"
		}
		row(slices.Concat([]string{title, r.Server, Figure(r.Rate), ratio, Figure(r.P99)}, r.costs(), []string{syncs, r.verdict(), Figure(r.P50)}, r.lags())...)
		if versions[r.Server] == "" {
			versions[r.Server] = strings.TrimSpace(r.Server + " " + r.Release())
		}
	}
	b.WriteString("\nA ratio above 1 favours dorisgo. It compares the rates until the last row was visible. A server that syncs has a write on disk before it answers.\n\n")
	for _, p := range c.peers {
		if name, ran := versions[p.title]; ran {
			fmt.Fprintf(&b, "- %s %s\n", name, p.note)
		}
	}
	for _, skipped := range c.Skipped {
		fmt.Fprintf(&b, "- Skipped: %s.\n", skipped)
	}
	text := strings.TrimRight(b.String(), "\n") + "\n"
	for _, r := range c.Results {
		text += r.soakTable()
	}
	_, err := io.WriteString(w, text)
	return err
}
