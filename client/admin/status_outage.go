package admin

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/client"
)

// Outage takes the place of a Status when frontends run but accept no login, as after 30 seconds without a leader.
// It has only what they tell anybody in their refusals. Its fields are named as in Status.
type Outage struct {
	Healthy      bool         `json:"healthy"`
	Availability Availability `json:"availability"`
	// Unreachable are the frontends that the others cannot reach, as host:edit_log_port. A frontend that has just
	// started may know only their host:rpc_port, or their ids.
	Unreachable []string  `json:"unreachable_frontends"`
	Problems    []Problem `json:"problems"`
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
			"no frontend leads, so nobody can log in, and the state of backends and tablets is not known",
			"start the frontends that are down. If they run, ask one of them with --host. If most are lost for good: dorisgo fe recover",
		})
	}
	return o
}

// WriteText writes the verdict, the frontends that cannot be reached, and what to do.
func (o *Outage) WriteText(w io.Writer) error {
	fmt.Fprintln(w, o.Availability.Summary)
	for i, address := range o.Unreachable {
		if i == 0 {
			fmt.Fprintln(w, "FRONTENDS THAT CANNOT BE REACHED")
		}
		fmt.Fprintf(w, "  %s\n", address)
	}
	return (&Status{Problems: o.Problems}).writeProblems(w)
}
