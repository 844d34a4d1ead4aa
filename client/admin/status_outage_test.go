package admin

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"dorisgo/client"
)

func TestOutage(t *testing.T) {
	const missing = "a majority of the frontends is missing, "
	for _, tt := range []struct {
		name          string
		refusals      []string
		verdict, rest string
		unreachable   []string
	}{
		{
			"two machines down", []string{"no leader for 42s: " + missing + "1 of 3 answer: start b:9010 or [::1]:9010. If they run, connect to another frontend"},
			"only 1 of 3 frontends can be reached, and a leader needs 2", "frontend b:9010 does not answer", []string{"[::1]:9010", "b:9010"},
		},
		{
			"two of five restart", []string{missing + "2 of 5 answer: start c:1 or d:1 or e:1", missing + "2 of 5 answer: start c:1 or d:1 or e:1 (3 of 9 log entries)"},
			"only 2 of 5", "fe recover", []string{"c:1", "d:1", "e:1"},
		},
		{"another reason", []string{"it is catching up"}, "have stopped on the frontends that answer", "a:9030 accepts no logins\n    it is catching up", nil},
	} {
		var none client.UnreachableError
		for _, message := range tt.refusals {
			none.Unready = append(none.Unready, client.Refusal{Frontend: "a:9030", Message: message})
		}
		o := OutageOf(fmt.Errorf("%w. More", none))
		var out strings.Builder
		err := o.WriteText(&out)
		first, rest, _ := strings.Cut(out.String(), "\n")
		if err != nil || !strings.Contains(first, tt.verdict) || !strings.Contains(rest, tt.rest) || !slices.Equal(o.Unreachable, tt.unreachable) {
			t.Errorf("%s: %v, %q\n%s", tt.name, err, o.Unreachable, &out)
		}
	}
}

// TestNoVerdictWithoutEvidence: a wrong address says nothing about a cluster.
func TestNoVerdictWithoutEvidence(t *testing.T) {
	for _, err := range []error{nil, errors.New("access denied"), client.UnreachableError{}, client.UnreachableError{Full: true, Unready: []client.Refusal{{}}}} {
		if o := OutageOf(err); o != nil {
			t.Errorf("%v: %+v", err, o)
		}
	}
}
