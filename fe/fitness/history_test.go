package fitness

import (
	"slices"
	"strings"
	"testing"

	"dorisgo/meta"
)

// surveyOf is that of frontend a.
func surveyOf(a, b, c *health) *survey {
	return &survey{layout: threeReplicas, own: a, others: map[string]*health{"b": b, "c": c}}
}

func TestAPassingDifferenceHasNoEffect(t *testing.T) {
	var past history
	for poll := range 100 {
		s := surveyOf(with(hung), with(), with())
		if poll%(patience+1) == 0 {
			s.own = with()
		}
		to, _ := past.successor(s)
		if why, faults := past.unready(s), past.lasting(s.findFaults("a", names{})); to != "" || why != "" || faults != nil {
			t.Fatalf("poll %d: successor %q, unready %q, faults %v", poll, to, why, faults)
		}
	}
}

func TestRepeatedHandOversWaitLonger(t *testing.T) {
	for name, c := range map[string]struct {
		fault fault
		done  bool
		want  []int
	}{
		"slow whenever it leads": {diskMs(200), true, []int{8, 16, 32}},
		"outages":                {reaches(), true, []int{8, 8, 8}},
		"transfers that fail":    {reaches(), false, []int{8, 16, 32}},
	} {
		var past history
		var waits []int
		for range c.want {
			past.successor(surveyOf(with(), with(), with()))
			for polls := range 100 {
				if to, why := past.successor(surveyOf(with(c.fault), with(reaches(1, 2)), with())); to == "c" {
					past.handedOver(to, why, c.done)
					waits = append(waits, polls)
					break
				}
			}
		}
		if !slices.Equal(waits, c.want) {
			t.Errorf("%s: the best frontend takes over after %v polls, want %v", name, waits, c.want)
		}
	}
}

func TestAnOldReportDoesNotRestartTheWait(t *testing.T) {
	for lag, want := range map[int]int{reportAge: patience + reportAge, reportAge + 1: 2*patience + reportAge + 1} {
		var past history
		for poll := range 100 {
			other := with()
			if poll >= patience && poll < patience+lag {
				other = with(reaches(1))
			}
			if to, _ := past.successor(surveyOf(with(diskMs(200)), other, nil)); to != "" || poll == want {
				if to != "b" || poll != want {
					t.Errorf("with a lag of %d polls, the successor at poll %d is %q, want b at %d", lag, poll, to, want)
				}
				break
			}
		}
	}
}

func TestFaultsAreNamed(t *testing.T) {
	n := names{map[string]string{"a": "a:1", "b": "b:1", "c": "c:1"}, map[int64]*meta.Backend{3: {Host: "x", HeartbeatPort: 2}}}
	for _, c := range []struct {
		survey *survey
		want   string
	}{
		{surveyOf(with(), with(), nil), ""},
		{surveyOf(with(reaches()), with(reaches()), with(reaches())), ""},
		{surveyOf(with(cutFrom("c")), with(cutFrom("c")), nil), ""},
		{surveyOf(with(cutFrom("c")), with(), nil), "frontend a:1 cannot reach frontend c:1"},
		{surveyOf(with(), with(cutFrom("a"), behind), with()), "frontend b:1 cannot reach frontend a:1"},
		{surveyOf(with(), with(reaches(1, 2)), with()), "frontend b:1 cannot reach backend x:2"},
		{surveyOf(with(), with(dialledBy(1, 2)), with()), "frontend b:1 cannot be reached by backend x:2"},
		{surveyOf(with(), with(hung), with()), "frontend b:1 has a disk that hangs: a write to its meta_dir does not end"},
		{surveyOf(with(), with(diskMs(200)), with()), "frontend b:1 has a slow disk: a write to its meta_dir takes 200 ms"},
		{surveyOf(with(backendMs(1)), with(backendMs(200)), nil), "frontend b:1 has slow links: a round trip to the backends takes 200 ms"},
		{surveyOf(with(), with(behind), with()), "frontend b:1 is not ready: it " + stale},
	} {
		var got []string
		for _, f := range c.survey.findFaults("a", n) {
			got = append(got, f.What)
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("the faults are %q, want %q", got, c.want)
		}
	}
}
