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

	peers []Contender
}

// Add has a peer take part, or notes that it is missing. path is as for Find; if it is wrong, that is an error.
// The peer gets its share of sets.
func (c *Comparison) Add(p *Peer, path string, sets []string) error {
	found, err := p.Find(path)
	switch {
	case err == nil:
		c.peers = append(c.peers, p.Contender(found, sets))
	case path == "":
		c.Skipped = append(c.Skipped, fmt.Sprintf("%s (%v)", p.title, err))
		return nil
	}
	return err
}

// Run measures each case on ours and on the peers that do such work. A measurement that fails has its row and its
// error, and the others still run.
func (c *Comparison) Run(ctx context.Context, ours Contender, cases []Headline, o Options) (failures error) {
	type trial struct {
		who   Contender
		what  Headline
		round int
	}
	var trials []trial
	servers := append([]Contender{ours}, c.peers...)
	for round := range o.Rounds {
		for _, h := range cases {
			for _, who := range servers {
				if who.peer == nil || who.peer.does&h.work != 0 {
					trials = append(trials, trial{who, h, round + 1})
				}
			}
		}
		slices.Reverse(servers) // nobody is always first
	}
	for i, t := range trials {
		r, err := t.who.Measure(ctx, fmt.Sprintf("[%d/%d]", i+1, len(trials)), t.what, o)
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
	// peer is nil unless it is one of Peers.
	peer *Peer
}

// Measure runs one case, and begins each line of progress with step. After an error the result has Failed.
func (c Contender) Measure(ctx context.Context, step string, h Headline, o Options) (*Result, error) {
	r := &Result{Server: c.Name, Round: 1}
	r.Test, r.Variant = h.names()
	s := &session{Options: o, heading: step + " " + r.name(), alone: true}
	s.say("starting")
	server, err := c.Start(ctx)
	if err == nil {
		s.Target, s.servers = server.Target, server.PIDs
		err = errors.Join(s.run(ctx, h, r), server.Stop())
	}
	if err != nil {
		r.Errors.add("the measurement failed", 1)
		err = fmt.Errorf("%s: %w", r.name(), err)
	}
	if ctx.Err() == nil {
		o.Progress(fmt.Sprintf("%s: %s/s", s.heading, commas(r.Rate)), true)
	}
	return r, err
}

// release is the number with which a server's version begins.
var release = regexp.MustCompile(`^v?[\d.]+`)

// Release is the number of the server's version, or empty.
func (r *Result) Release() string { return release.FindString(r.Version) }

// WriteText writes the medians as a table in Markdown, and what a reader has to know of the peers.
func (c *Comparison) WriteText(w io.Writer) {
	var b strings.Builder
	row := func(cells ...string) { fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | ")) }
	head := slices.Concat([]string{"case", "server", "rows/s", "dorisgo's rate", "p99 ms"}, costHead("row"), []string{"syncs", "check", "p50 ms"}, lagHead("rows"))
	row(head...)
	fmt.Fprintf(&b, "|---|---|%s---|---|--:|--:|--:|\n", strings.Repeat("--:|", len(head)-7))
	var ours *Result
	versions := map[string]string{}
	for _, r := range c.Medians() {
		title, ratio, syncs := "", "", "yes"
		if i := slices.IndexFunc(c.peers, func(p Contender) bool { return p.Name == r.Server }); i < 0 {
			ours, title = r, r.Test+", "+r.Variant
		} else if !c.peers[i].peer.syncs {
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
		if name, ran := versions[p.Name]; ran {
			fmt.Fprintf(&b, "- %s %s\n", name, p.peer.note)
		}
	}
	for _, skipped := range c.Skipped {
		fmt.Fprintf(&b, "- Skipped: %s.\n", skipped)
	}
	fmt.Fprintln(w, strings.TrimRight(b.String(), "\n"))
	for _, r := range c.Results {
		fmt.Fprint(w, r.soakTable())
	}
}
