package admin

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"dorisgo/client"
)

// Outage takes the place of a Status when frontends run but accept no login, as after 30 seconds without a leader.
// It has only what they tell in their refusals. Its fields are named as in Status.
type Outage struct {
	Healthy      bool         `json:"healthy"`
	Availability Availability `json:"availability"`
	// Unreachable are the frontends that the others cannot reach, as host:edit_log_port. A frontend that has just
	// started may know only their host:rpc_port, or their ids.
	Unreachable []string  `json:"unreachable_frontends"`
	Problems    []Problem `json:"problems"`
	client.Nodes
}

// OutageOf reads an error of client.Connect. It is nil unless a frontend has said why it serves no clients.
func OutageOf(err error) *Outage {
	none, ok := errors.AsType[client.UnreachableError](err)
	if !ok || none.Full || len(none.Unready) == 0 { // one that is full serves clients
		return nil
	}
	o := &Outage{Unreachable: []string{}}
	o.Availability = Availability{Reads: Nowhere, Writes: Nowhere, Summary: "Reads and writes have stopped on the frontends that answer."}
	for _, r := range none.Unready {
		if o.Frontends == nil {
			o.Nodes = r.Nodes
		}
		m := r.Minority
		if m == nil {
			o.Problems = append(o.Problems, Problem{"the frontend with the MySQL port " + r.Frontend + " accepts no logins", r.Message})
			continue
		}
		o.Availability.Summary = withoutMajority(m.Up, m.Up+len(m.Silent))
		o.Unreachable = append(o.Unreachable, m.Silent...)
	}
	slices.Sort(o.Unreachable)
	o.Unreachable = slices.Compact(o.Unreachable)
	if len(o.Unreachable) > 0 {
		o.Problems = append(o.Problems, Problem{
			"no frontend leads, so nobody can log in, and the state of tablets is not known",
			"start the frontends that are down. If they run, ask one of them with --host. If most are lost for good: dorisgo fe recover",
		})
	}
	down := o.Unreachable
	if o.Frontends != nil {
		slices.SortFunc(o.Frontends, func(a, b client.Node) int { return strings.Compare(a.Address, b.Address) })
		down = addressesDown(o.Frontends)
	}
	for _, address := range down {
		o.Problems = append(o.Problems, Problem{"frontend " + address + " does not answer", "start it"})
	}
	for _, address := range addressesDown(o.Backends) {
		o.Problems = append(o.Problems, Problem{"backend " + address + " does not answer", "start it"})
	}
	return o
}

func addressesDown(nodes []client.Node) (down []string) {
	for _, n := range nodes {
		if !n.Alive {
			down = append(down, n.Address)
		}
	}
	return down
}

// WriteText writes the verdict, the nodes, and what to do.
func (o *Outage) WriteText(w io.Writer) {
	fmt.Fprintln(w, o.Availability.Summary)
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	list := func(title string, nodes []client.Node) {
		fmt.Fprintln(t, title)
		for _, n := range nodes {
			fmt.Fprintf(t, "  %s\t%s\t%s%s\n", n.Address, up(n.Alive), n.Version, siteCells(n.Zone, ""))
		}
	}
	if o.Frontends == nil {
		fmt.Fprintln(t, "The nodes are listed only for a user with ADMIN_PRIV or NODE_PRIV, and the right password.")
	} else {
		list("FRONTENDS", o.Frontends)
		list("BACKENDS", o.Backends)
	}
	t.Flush()
	writeProblems(w, o.Problems)
}
