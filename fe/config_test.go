package fe

import (
	"slices"
	"testing"

	"dorisgo/conf"
	"dorisgo/internal/trust"
	"dorisgo/meta"
)

// TestClusterKeys: what the rules of the metadata read is the cluster's.
func TestClusterKeys(t *testing.T) {
	var shared []string
	for _, e := range conf.DefaultFE().Entries() {
		if e.Cluster {
			shared = append(shared, e.Key)
		}
	}
	if want := slices.Sorted(slices.Values(meta.ConfigKeys)); !slices.Equal(slices.Sorted(slices.Values(shared)), want) {
		t.Errorf("package conf marks %v as the cluster's, the metadata read %v", shared, want)
	}
}

func TestSetInVain(t *testing.T) {
	own := map[string]string{"same": "1", "changed": "2", "not the cluster's": "3"}
	if got := differing(own, map[string]string{"same": "1", "changed": "5", "unset here": "6"}); !slices.Equal(got, []string{"changed", "not the cluster's"}) {
		t.Errorf("these differ: %q", got)
	}
}

func TestDefaultInterval(t *testing.T) {
	c := conf.DefaultFE()
	// A struct tag cannot name a constant. Backends compare a table's interval with this one, to tell that nobody chose it.
	if got := limits(c)().IntervalMs; got != meta.DefaultIntervalMs {
		t.Errorf("group_commit_interval_ms_default_value is %d by default, and meta.DefaultIntervalMs is %d: change both", got, meta.DefaultIntervalMs)
	}
	for text, want := range map[string]int32{"auto": meta.AutoIntervalMs, "200": 200} {
		err := c.Set("group_commit_interval_ms_default_value", text)
		if got := limits(c)().IntervalMs; err != nil || got != want {
			t.Errorf("%s gives the interval %d and %v, want %d", text, got, err, want)
		}
	}
}

func TestStatementMemoryFollowsTheProcess(t *testing.T) {
	c := conf.DefaultFE()
	for memory, want := range map[int64]int64{768 << 20: 256 << 20, 64 << 30: 1 << 30} {
		o, err := protocol(c, Place{Memory: memory}, trust.NewAuthority(trust.Token("token"), "fe"))
		if err != nil || o.StatementMem() != want {
			t.Errorf("with %d bytes, statements get %d: %v", memory, o.StatementMem(), err)
		}
	}
}
