package meta

import (
	"maps"
	"slices"
	"time"

	"dorisgo/doriserr"
)

// The commands of this file decide what may be deleted from the cluster's folder in a resource (docs/internals/protocol/cold.md#only-the-owner-deletes).

const (
	// ErasedGrace is how long the objects of an erased partition stay, by the FSM's clock.
	ErasedGrace = 24 * time.Hour
	// maxErased bounds Resource.ErasedAt. The objects of further partitions are never deleted.
	maxErased = 1_000_000
	// keptTokens bounds Resource.Tokens. A delayed request may write an old token again, which must not pass for another cluster's.
	keptTokens = 8
)

// Ownership says whether the cluster owns its folder in a resource, or why that is in doubt.
type Ownership int32

// The values are stored. Only ClaimFolder ends a doubt.
const (
	// FolderUnproven is a folder that was in use before it had tokens.
	FolderUnproven Ownership = iota
	FolderOwned
	// FolderShared is a folder in which the token of another cluster was found.
	FolderShared
	// FolderCopied says that a frontend has started on a copy of its directory, or on another machine.
	FolderCopied
	// FolderRecovered says that the metadata has been recovered by force.
	FolderRecovered
)

// Deletable are the partitions whose objects may be deleted from a resource, in order.
func (s *State) Deletable(r *Resource) (ids []int64) {
	if r.Ownership != FolderOwned {
		return nil
	}
	for id, at := range r.ErasedAt {
		if s.Clock()-at >= ErasedGrace.Milliseconds() && s.Erased(id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// ColdPartitions has the name of the resource of each partition, live or recycled, that has a storage policy.
func (s *State) ColdPartitions() map[int64]string {
	all := map[int64]string{}
	for id := range s.allPlaces() {
		if p := s.policyOf(id); p != nil {
			all[id] = p.Resource
		}
	}
	return all
}

func (s *State) policyOf(partitionID int64) *StoragePolicy {
	if len(s.policies) == 0 || s.places[partitionID] == nil {
		return nil
	}
	return s.policies[s.PartitionTable(partitionID).PolicyOf(s.Partition(partitionID))]
}

// noteErasure precedes the erasure of a partition.
func (s *State) noteErasure(partitionID int64) {
	if !s.has(ruleOwnsFolders) {
		return
	}
	if p := s.policyOf(partitionID); p != nil {
		s.erasures[p.Resource] = append(s.erasures[p.Resource], partitionID)
	}
}

// recordErasures ends a command. Thousands of partitions may go at once, and each resource is copied only once.
func (s *State) recordErasures() {
	for name, ids := range s.erasures {
		r := edit(s.resources, name)
		r.ErasedAt = s.withErased(r.ErasedAt, ids)
	}
	clear(s.erasures)
}

// withErased is a copy of Resource.ErasedAt with more partitions.
func (s *State) withErased(old map[int64]int64, ids []int64) map[int64]int64 {
	next := maps.Collect(maps.All(old))
	for _, id := range slices.Sorted(slices.Values(ids)) {
		if _, known := next[id]; !known && s.Erased(id) && len(next) < maxErased {
			next[id] = s.Clock()
		}
	}
	return next
}

// changeResource replaces a resource by a changed copy, which shares its maps and slices with the old one.
func (s *State) changeResource(id int64, change func(*Resource)) (Result, error) {
	for name, old := range s.resources {
		if old.ID == id {
			change(edit(s.resources, name))
			return Result{}, nil
		}
	}
	return Result{}, doriserr.New(doriserr.Conflict, "the resource has been dropped in the meantime: see SHOW RESOURCES")
}

// MarkErased is in old logs alone, and records partitions that were erased before ruleOwnsFolders. Until then, it also forgets those that it does not name.
type MarkErased struct {
	Resource     string
	PartitionIDs []int64
}

func (c *MarkErased) apply(s *State) (Result, error) {
	old, err := s.Resource(c.Resource)
	if err != nil {
		return Result{}, err
	}
	kept := old.ErasedAt
	if !s.has(ruleOwnsFolders) {
		kept = map[int64]int64{}
		for _, id := range c.PartitionIDs {
			if at, known := old.ErasedAt[id]; known && s.Erased(id) {
				kept[id] = at
			}
		}
	}
	return s.changeResource(old.ID, func(r *Resource) { r.ErasedAt = s.withErased(kept, c.PartitionIDs) })
}

// ForgetErased says that the objects of some erased partitions have been deleted.
type ForgetErased struct {
	ResourceID   int64
	PartitionIDs []int64
}

func (c *ForgetErased) apply(s *State) (Result, error) {
	return s.changeResource(c.ResourceID, func(r *Resource) {
		r.ErasedAt = maps.Clone(r.ErasedAt)
		for _, id := range c.PartitionIDs {
			delete(r.ErasedAt, id)
		}
	})
}

// RenewFolderToken adds to Resource.Tokens. It precedes the write to the folder, so that a cluster knows each of its tokens.
type RenewFolderToken struct {
	ResourceID int64
	Token      string
}

func (c *RenewFolderToken) apply(s *State) (Result, error) {
	return s.changeResource(c.ResourceID, func(r *Resource) {
		r.Tokens = slices.Concat([]string{c.Token}, r.Tokens[:min(len(r.Tokens), keptTokens-1)])
	})
}

// MarkFolderShared says that the folder has a token, and ends the ownership unless that token is one of Resource.Tokens.
type MarkFolderShared struct {
	ResourceID int64
	Token      string
}

func (c *MarkFolderShared) apply(s *State) (Result, error) {
	return s.changeResource(c.ResourceID, func(r *Resource) {
		if r.Ownership == FolderOwned && !slices.Contains(r.Tokens, c.Token) {
			r.Ownership = FolderShared
		}
	})
}

// ClaimFolder is an operator's word that no other cluster needs the folder. ErasedGrace begins again,
// so that a cluster which still runs has time to show its token.
type ClaimFolder struct{ ResourceID int64 }

func (c *ClaimFolder) apply(s *State) (Result, error) {
	return s.changeResource(c.ResourceID, func(r *Resource) {
		if r.Ownership != FolderOwned {
			r.Ownership, r.ErasedAt = FolderOwned, s.withErased(nil, slices.Collect(maps.Keys(r.ErasedAt)))
		}
	})
}

// SetDirectory records Frontend.Directory. If the frontend had another one, the cluster may be a copy.
type SetDirectory struct{ Frontend, Directory string }

func (c *SetDirectory) apply(s *State) (Result, error) {
	f := s.Frontend(c.Frontend)
	if f == nil {
		return Result{}, doriserr.New(doriserr.Conflict, "frontend %s is not registered", c.Frontend)
	}
	if f.Directory != "" && f.Directory != c.Directory {
		s.doubtFolders(FolderCopied)
	}
	edit(s.frontends, f.ID).Directory = c.Directory
	return Result{}, nil
}

// doubtFolders ends the ownership of all folders.
func (s *State) doubtFolders(reason Ownership) {
	for _, resources := range []map[string]*Resource{s.resources, s.droppedResources} {
		for key, r := range resources {
			if r.Ownership == FolderOwned {
				edit(resources, key).Ownership = reason
			}
		}
	}
}

// rememberFolder keeps what a later resource with the same location needs of one that is dropped.
func (s *State) rememberFolder(r *Resource) {
	if len(s.droppedResources) >= maxColdObjects {
		delete(s.droppedResources, s.rememberedFolders()[0].Location)
	}
	dropped := *r
	dropped.Properties = nil
	s.droppedResources[r.Location] = &dropped
}

func (s *State) rememberedFolders() []*Resource {
	return sortedBy(maps.Values(s.droppedResources), func(r *Resource) int64 { return r.ID })
}

// inheritFolder takes over all that is known about the folder of another resource.
func (r *Resource) inheritFolder(from *Resource) {
	r.Location, r.ErasedAt = from.Location, from.ErasedAt
	r.Ownership, r.Tokens = from.Ownership, from.Tokens
}
