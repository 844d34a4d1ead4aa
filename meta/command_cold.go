package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// maxColdObjects bounds the resources, and also the storage policies.
const maxColdObjects = 1000

// Resource is a folder in a bucket that takes cold partitions (docs/internals/protocol/cold.md).
type Resource struct {
	ID   int64
	Name string
	// Location is s3://bucket/root. It never changes, since the records of cold rowsets name it.
	Location string
	// Properties include secrets.
	Properties map[string]string
	// ErasedAt has the FSM's clock at the erasure of each partition whose objects are not deleted yet.
	ErasedAt  map[int64]int64
	Ownership Ownership
	// Tokens are the last names by which the cluster has shown in the folder that it is there, the newest first.
	Tokens []string
}

// StoragePolicy says when the partitions of a table move to a resource.
type StoragePolicy struct {
	ID             int64
	Name, Resource string
	// One of the two is set: AfterS is cooldown_ttl, and AtMs is cooldown_datetime.
	AfterS, AtMs int64
	// Version counts its changes.
	Version int64
}

// Resource finds a resource by name.
func (s *State) Resource(name string) (*Resource, error) {
	if r := s.resources[name]; r != nil {
		return r, nil
	}
	return nil, doriserr.New(doriserr.Analysis, "Resource(%s) does not exist: see SHOW RESOURCES", name)
}

// Resources are all resources, by name.
func (s *State) Resources() []*Resource {
	return sortedBy(maps.Values(s.resources), func(r *Resource) string { return r.Name })
}

// StoragePolicy finds a storage policy by name.
func (s *State) StoragePolicy(name string) (*StoragePolicy, error) {
	if p := s.policies[name]; p != nil {
		return p, nil
	}
	return nil, doriserr.New(doriserr.Analysis, "Storage policy does not exist. name: %s. See SHOW STORAGE POLICY", name)
}

// StoragePolicies are all storage policies, by name.
func (s *State) StoragePolicies() []*StoragePolicy {
	return sortedBy(maps.Values(s.policies), func(p *StoragePolicy) string { return p.Name })
}

// PolicyOf is the name of a partition's storage policy, or empty.
func (t *Table) PolicyOf(p *Partition) string { return cmp.Or(p.StoragePolicy, t.Props.StoragePolicy) }

// Cools reports whether the table or any of its partitions has a storage policy.
func (t *Table) Cools() bool {
	return t.Props.StoragePolicy != "" || slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.StoragePolicy != "" })
}

func (t *Table) usesPolicy(name string) bool {
	return t.Props.StoragePolicy == name || slices.ContainsFunc(t.AllPartitions(), func(p *Partition) bool { return p.StoragePolicy == name })
}

// checkPolicy refuses the change of a table or partition from one policy to another. Either may be empty. A partition keeps
// its resource for good, so that DropResource knows which resources may have rows.
func (s *State) checkPolicy(from, to string) error {
	if from == to {
		return nil
	}
	if to == "" {
		return doriserr.New(doriserr.Analysis, "a storage policy cannot be removed: to stop cooling, set a policy with a long cooldown_ttl")
	}
	next, err := s.StoragePolicy(to)
	if old := s.policies[from]; err == nil && old != nil && old.Resource != next.Resource {
		return doriserr.New(doriserr.Analysis, "storage policy %s uses resource %s, but the current policy uses %s, and a partition cannot change its resource: choose a policy of the current resource", to, next.Resource, old.Resource)
	}
	return err
}

func errTooManyCold(what string) error {
	return doriserr.New(doriserr.ExceededLimit, "a cluster may have at most %d %s: drop one", maxColdObjects, what)
}

// PutResource creates a resource or, if Resource.ID is set, replaces its Properties.
type PutResource struct {
	Resource    Resource
	IfNotExists bool
}

func (c *PutResource) apply(s *State) (Result, error) {
	r := c.Resource
	old, missing := s.Resource(r.Name)
	switch {
	case r.ID != 0 && (old == nil || old.ID != r.ID):
		return Result{}, cmp.Or[error](missing, doriserr.New(doriserr.Conflict, "resource %s has changed in the meantime, try again", r.Name))
	case r.ID != 0:
		r.inheritFolder(old)
	case old != nil && c.IfNotExists:
		return Result{ID: old.ID, Existed: true}, nil
	case old != nil:
		return Result{}, doriserr.New(doriserr.Analysis, "Resource(%s) already exist", r.Name)
	case len(s.resources) >= maxColdObjects:
		return Result{}, errTooManyCold("resources")
	default:
		for _, other := range s.Resources() {
			if other.Location == r.Location {
				return Result{}, doriserr.New(doriserr.Analysis, "resource %s already has %s: use that resource, or another s3.root.path", other.Name, r.Location)
			}
		}
		r.ID, r.ErasedAt = s.newID(), nil
		if dropped := s.droppedResources[r.Location]; dropped != nil {
			r.inheritFolder(dropped)
			delete(s.droppedResources, r.Location)
		}
	}
	s.resources[r.Name] = &r
	return Result{ID: r.ID}, nil
}

// DropResource forgets a resource that no policy uses. Its objects stay.
type DropResource struct {
	Name     string
	IfExists bool
}

func (c *DropResource) apply(s *State) (Result, error) {
	if _, err := s.Resource(c.Name); err != nil && !c.IfExists {
		return Result{}, err
	}
	for _, p := range s.StoragePolicies() {
		if p.Resource == c.Name {
			return Result{}, doriserr.New(doriserr.Analysis, "resource %s is used by storage policy %s: drop the policy first", c.Name, p.Name)
		}
	}
	if r := s.resources[c.Name]; r != nil && s.has(ruleOwnsFolders) {
		s.rememberFolder(r)
	}
	delete(s.resources, c.Name)
	return Result{}, nil
}

// PutStoragePolicy creates a policy or, if Policy.ID is set, changes when it cools.
type PutStoragePolicy struct {
	Policy      StoragePolicy
	IfNotExists bool
}

func (c *PutStoragePolicy) apply(s *State) (Result, error) {
	p := c.Policy
	old, missing := s.StoragePolicy(p.Name)
	switch {
	case p.ID != 0 && (old == nil || old.ID != p.ID):
		return Result{}, cmp.Or[error](missing, doriserr.New(doriserr.Conflict, "storage policy %s has changed in the meantime, try again", p.Name))
	case p.ID != 0:
		p.Resource, p.Version = old.Resource, old.Version+1
	case old != nil && c.IfNotExists:
		return Result{ID: old.ID, Existed: true}, nil
	case old != nil:
		return Result{}, doriserr.New(doriserr.Analysis, "the policy %s already exists", p.Name)
	case len(s.policies) >= maxColdObjects:
		return Result{}, errTooManyCold("storage policies")
	default:
		if _, err := s.Resource(p.Resource); err != nil {
			return Result{}, err
		}
		p.ID, p.Version = s.newID(), 0
	}
	s.policies[p.Name] = &p
	return Result{ID: p.ID}, nil
}

// DropStoragePolicy removes a policy that no database, table or partition has, not even in the recycle bin.
type DropStoragePolicy struct {
	Name     string
	IfExists bool
}

func (c *DropStoragePolicy) apply(s *State) (Result, error) {
	if _, err := s.StoragePolicy(c.Name); err != nil && !c.IfExists {
		return Result{}, err
	}
	if user := s.userOfPolicy(c.Name); user != "" && s.policies[c.Name] != nil {
		return Result{}, doriserr.New(doriserr.Analysis, "the policy %s is used by %s", c.Name, user)
	}
	delete(s.policies, c.Name)
	return Result{}, nil
}

// userOfPolicy describes one database or table that has a policy. It is empty if none has.
func (s *State) userOfPolicy(name string) string {
	const inBin = " in the recycle bin: see SHOW CATALOG RECYCLE BIN"
	for _, t := range s.Tables(0) {
		if t.usesPolicy(name) {
			return "table " + t.Name + ": see SHOW STORAGE POLICY USING, or for its dropped partitions SHOW CATALOG RECYCLE BIN"
		}
	}
	for _, r := range s.RecycledTables() {
		if !r.Erased && r.Table.usesPolicy(name) {
			return "table " + r.Table.Name + inBin
		}
	}
	for _, d := range s.Databases() {
		if d.StoragePolicy == name {
			return "database " + d.Name + ": set its storage_policy to ''"
		}
	}
	for _, d := range s.recycledDBs {
		if d.StoragePolicy == name {
			return "database " + d.Name + inBin
		}
	}
	return ""
}

// SetDatabasePolicy sets Database.StoragePolicy.
type SetDatabasePolicy struct{ Name, Policy string }

func (c *SetDatabasePolicy) apply(s *State) (Result, error) {
	d, err := s.database(c.Name)
	if err := cmp.Or(err, s.checkPolicy("", c.Policy)); err != nil {
		return Result{}, err
	}
	edit(s.dbs, d.ID).StoragePolicy = c.Policy
	return Result{ID: d.ID}, nil
}

// SetPartitionPolicy gives the named partitions a storage policy, or all if none is named. Later partitions do not get it.
type SetPartitionPolicy struct {
	TableID    int64
	Partitions []string
	Policy     string
}

func (c *SetPartitionPolicy) apply(s *State) (Result, error) {
	t, err := s.partitionedTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := *t
	next.ModIndex = s.index
	if err := cmp.Or(t.checkNoRewrite(), s.checkPolicy("", c.Policy), s.givePolicy(t, &next, c.Partitions, c.Policy)); err != nil {
		return Result{}, err
	}
	s.putTable(&next)
	return Result{ID: t.ID}, nil
}

// givePolicy sets the partitions of next, which is to replace t: the named ones get a policy, or all if none is named.
func (s *State) givePolicy(t, next *Table, names []string, policy string) error {
	named, err := t.Named(names)
	next.Partitions = slices.Clone(t.Partitions)
	for i, p := range t.Partitions {
		if len(named) > 0 && named[0] == p {
			named, err = named[1:], cmp.Or(err, s.checkPolicy(t.PolicyOf(p), policy))
			next.Partitions[i] = new(*p)
			next.Partitions[i].StoragePolicy = policy
			if policy == next.Props.StoragePolicy {
				next.Partitions[i].StoragePolicy = ""
			}
		}
	}
	return err
}
