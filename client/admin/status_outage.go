package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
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
	Nodes
}

// Nodes are the nodes that a frontend last knew of. It tells only users with ADMIN_PRIV or NODE_PRIV.
type Nodes struct {
	Frontends []Node `json:"frontends,omitempty"`
	Backends  []Node `json:"backends,omitempty"`
}

// Node has those fields of a Frontend or a Backend that are known without a leader.
type Node struct {
	// ID is a string for a frontend, and a number for a backend.
	ID      any    `json:"id"`
	Address string `json:"address"`
	Alive   bool   `json:"alive"`
	Role    string `json:"role,omitempty"`
	Version string `json:"version"`
	Zone    string `json:"zone,omitempty"`
}

// missingMajority matches the text of member.Members.Missing. A refusal has no other place for these facts.
var missingMajority = regexp.MustCompile(`a majority of the frontends is missing, (\d+) of (\d+) answer: start (\S+(?: or \S+)*)`)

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
			list := json.NewDecoder(strings.NewReader(r.Nodes))
			list.UseNumber()
			_ = list.Decode(&o.Nodes) // the verdict stands without a list
		}
		m := missingMajority.FindStringSubmatch(r.Message)
		if m == nil {
			o.Problems = append(o.Problems, Problem{"the frontend with the MySQL port " + r.Frontend + " accepts no logins", r.Message})
			continue
		}
		up, _ := strconv.Atoi(m[1])     //nolint:errcheck // the pattern has only digits
		voters, _ := strconv.Atoi(m[2]) //nolint:errcheck // likewise
		o.Availability.Summary = withoutMajority(up, voters)
		o.Unreachable = append(o.Unreachable, strings.Split(strings.TrimSuffix(m[3], "."), " or ")...)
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
		slices.SortFunc(o.Frontends, func(a, b Node) int { return strings.Compare(a.Address, b.Address) })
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

func addressesDown(nodes []Node) (down []string) {
	for _, n := range nodes {
		if !n.Alive {
			down = append(down, n.Address)
		}
	}
	return down
}

// WriteText writes the verdict, the nodes, and what to do.
func (o *Outage) WriteText(w io.Writer) error {
	fmt.Fprintln(w, o.Availability.Summary)
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	list := func(title string, nodes []Node) {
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
	return errors.Join(t.Flush(), (&Status{Problems: o.Problems}).writeProblems(w))
}
