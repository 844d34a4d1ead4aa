package meta

import (
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// InitCluster gives the cluster its identity, the users root and admin, and the cluster-wide
// configuration keys of whoever founds it. A repeat with the same id succeeds.
type InitCluster struct {
	ClusterID string
	MetaEpoch uint64
	Config    map[string]string
	// NativeHash and SHA2Hash are those of both users' password, in logs from before level 8.
	NativeHash, SHA2Hash []byte
}

func (c *InitCluster) apply(s *State) (Result, error) {
	if s.clusterID != "" {
		if s.clusterID == c.ClusterID {
			return Result{}, nil
		}
		return Result{}, doriserr.New(doriserr.Conflict, "this cluster's id is %s, not %s", s.clusterID, c.ClusterID)
	}
	s.clusterID, s.metaEpoch = c.ClusterID, c.MetaEpoch
	for k, v := range c.Config {
		s.config = with(s.config, k, v)
	}
	s.readLimits()
	for _, name := range []string{"root", "admin"} {
		s.users[name] = &User{Name: name, NativeHash: slices.Clone(c.NativeHash), SHA2Hash: slices.Clone(c.SHA2Hash), Grants: []Grant{{Privileges: []string{"ADMIN"}}}}
	}
	return Result{}, nil
}

// SetGlobalVar sets a global variable (SET GLOBAL).
type SetGlobalVar struct {
	WallMs int64
	Name   string
	Value  string
}

func (c *SetGlobalVar) apply(s *State) (Result, error) {
	s.vars = with(s.vars, c.Name, c.Value)
	if s.has(ruleAccounts) && isPasswordVar(c.Name) {
		for name := range s.users {
			s.applyPasswordRules(edit(s.users, name), c.WallMs)
		}
	}
	return Result{}, nil
}

// SetConfig sets a cluster-wide mutable configuration key. Those that the
// rules depend on are in config.go.
type SetConfig struct {
	Key   string
	Value string
}

func (c *SetConfig) apply(s *State) (Result, error) {
	s.config = with(s.config, c.Key, c.Value)
	s.readLimits()
	return Result{}, nil
}

// RaiseFeatureLevel lets the cluster use what builds of a level know. It is refused
// unless all nodes know it, absent ones too, and while hold_feature_level is set.
type RaiseFeatureLevel struct {
	Level uint32
}

func (c *RaiseFeatureLevel) apply(s *State) (Result, error) {
	if err := checkLevel(c.Level); err != nil {
		return Result{}, err
	}
	if c.Level > s.featureLevel {
		if err := s.MayRaise(c.Level); err != nil {
			return Result{}, err
		}
		s.featureLevel = c.Level
		s.readLimits()
	}
	return Result{}, nil
}

// RaiseToFloor takes old metadata to the level from which a build serves. Unlike RaiseFeatureLevel, it waits neither
// for absent nodes nor for hold_feature_level, since the cluster serves nobody until then.
// An absent node is refused when it returns with a build that does not know the level.
type RaiseToFloor struct {
	Level uint32
}

func (c *RaiseToFloor) apply(s *State) (Result, error) {
	if c.Level <= s.featureLevel {
		return Result{}, nil
	}
	s.featureLevel = c.Level
	s.readLimits()
	s.forgetAllSeries()
	return Result{}, nil
}

// CompareState changes nothing. Every FE hashes its State after it (Snapshot.Hash), so that
// one that has come to another State is found.
type CompareState struct{}

func (*CompareState) apply(*State) (Result, error) { return Result{}, nil }

// with is a copy of a map with one more entry.
func with(m map[string]string, k, v string) map[string]string {
	out := maps.Clone(m)
	out[k] = v
	return out
}
