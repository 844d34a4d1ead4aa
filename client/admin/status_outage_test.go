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
	for _, tt := range []struct {
		name          string
		minorities    []*client.Minority
		verdict, rest string
		unreachable   []string
	}{
		{
			"two machines down", []*client.Minority{{Up: 1, Silent: []string{"b:9010", "[::1]:9010"}}},
			"only 1 of 3 frontends can be reached, and a leader needs 2", "frontend b:9010 does not answer", []string{"[::1]:9010", "b:9010"},
		},
		{
			"two of five restart", slices.Repeat([]*client.Minority{{Up: 2, Silent: []string{"c:1", "d:1", "e:1"}}}, 2),
			"only 2 of 5", "fe recover", []string{"c:1", "d:1", "e:1"},
		},
		{"another reason", []*client.Minority{nil}, "have stopped on the frontends that answer", "a:9030 accepts no logins\n    it waits", nil},
	} {
		var none client.UnreachableError
		for _, m := range tt.minorities {
			none.Unready = append(none.Unready, client.Refusal{Frontend: "a:9030", Message: "it waits", Minority: m})
		}
		o := OutageOf(fmt.Errorf("%w. More", none))
		var out strings.Builder
		o.WriteText(&out)
		first, rest, _ := strings.Cut(out.String(), "\n")
		if !strings.Contains(first, tt.verdict) || !strings.Contains(rest, tt.rest) || !slices.Equal(o.Unreachable, tt.unreachable) {
			t.Errorf("%s: %q\n%s", tt.name, o.Unreachable, &out)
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
