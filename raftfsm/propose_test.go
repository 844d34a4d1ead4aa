package raftfsm

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"dorisgo/meta"
)

// TestCommandsHaveTheClustersLevel: an older build reads what is proposed before the feature
// level is raised, and nothing afterwards.
func TestCommandsHaveTheClustersLevel(t *testing.T) {
	older := meta.FeatureLevel
	defer func() { meta.FeatureLevel = older }()
	meta.FeatureLevel = older + 1
	var before, after raft.Log
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 1, nil)
		defer g.close(t)
		set := func(l *raft.Log) {
			t.Helper()
			res := propose(t, g.nodes[0], &meta.SetGlobalVar{Name: "v", Value: "1"})
			if err := g.cfgs[0].Memory.Log.GetLog(res.Index, l); err != nil {
				t.Fatal(err)
			}
		}
		set(&before)
		propose(t, g.nodes[0], &meta.RaiseFeatureLevel{Level: older + 1})
		set(&after)
	})
	meta.FeatureLevel = older
	if _, err := meta.DecodeCommand(before.Data); err != nil {
		t.Errorf("a command from before: %v", err)
	}
	if c, err := meta.DecodeCommand(after.Data); !errors.Is(err, meta.ErrUnknownCommand) {
		t.Errorf("a command from afterwards: %+v, %v", c, err)
	}
}

func TestFeatureLevelOfANewCluster(t *testing.T) {
	for hold, want := range map[string]uint32{"false": meta.FeatureLevel, "true": meta.MinLevel} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 1, func(c *Config) {
				c.FeatureLevel, c.ClusterConfig = meta.FeatureLevel, map[string]string{meta.ConfigHoldLevel: hold}
			})
			defer g.close(t)
			synctest.Wait()
			g.nodes[0].View(func(st *meta.State) {
				if st.FeatureLevel() != want {
					t.Errorf("with %s = %s it begins at level %d, want %d", meta.ConfigHoldLevel, hold, st.FeatureLevel(), want)
				}
			})
		})
	}
}
