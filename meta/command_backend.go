package meta

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// RegisterBackend makes a starting BE known and gives it a boot epoch: a new
// UUID gets a new id, a known one its next boot epoch, which ends the
// transactions of its earlier incarnations that have no WAL. Result.ID is the backend
// id and Result.BootEpoch the epoch.
type RegisterBackend struct {
	RequestID     [16]byte
	UUID          string
	Host          string
	HTTPPort      int
	RPCPort       int
	HeartbeatPort int
	Version       string
	// Dirs are the storage roots and WAL directories that the BE found. A
	// registered one that is not among them stops the start unless its UUID
	// is in AcceptLoss.
	Dirs       []BackendDir
	AcceptLoss []string
	// LastBootEpoch is the highest one that the BE's directories remember. Commands of
	// earlier builds say only this one, and not each directory's.
	LastBootEpoch uint64
	// WALLabels are the labels of the groups whose WALs the BE found, if
	// WALsReported says that it looked, after an fsync of the directories.
	// WALFirst says that its groups begin after their WAL is made, so that one
	// without a WAL has lost it. Backends of earlier builds named transactions in
	// WALs, and a group without a WAL was taken for one that had none yet.
	WALsReported, WALFirst bool
	WALLabels              []string
	WALs                   []int64
	// Replicas are those that the BE still has, if AcceptLoss gives up a storage
	// root: its others are replaced by new ones, which are Cloning.
	Replicas []int64
	// Durable are the versions through which partitions are published there, if
	// AcceptLoss gives up what was written after an older copy of a root.
	Durable []DurableVersion
	// FeatureLevel is the newest one that its build knows; 0 is 1.
	FeatureLevel uint32
	WallMs       int64
}

func (c *RegisterBackend) apply(s *State) (Result, error) {
	if c.UUID == "" {
		return Result{}, doriserr.New(doriserr.Conflict, "a backend needs the UUID of its directories to register")
	}
	if err := s.Admits(c.Version, c.FeatureLevel); err != nil {
		return Result{}, err
	}
	old := s.BackendByUUID(c.UUID)
	holder := s.BackendAt(c.Host, c.HeartbeatPort)
	if old == nil && holder != nil {
		// All its storage roots are new: it has forgotten who it is.
		if !slices.Contains(c.AcceptLoss, holder.UUID) {
			return Result{}, doriserr.New(doriserr.Conflict,
				"address %s:%d belongs to backend %d, whose directories carry UUID %s: start it with those, drop that backend first, or give up what they hold with --accept-loss=%s",
				c.Host, c.HeartbeatPort, holder.ID, holder.UUID, holder.UUID)
		}
		old = holder
	}
	b := Backend{}
	var lost dirLosses
	if old != nil {
		b = *old
		var err error
		if lost, err = s.checkIdentity(old, c); err != nil {
			return Result{ID: old.ID}, err
		}
		// Its directories may have counted on from its last epoch.
		b.BootEpoch = max(b.BootEpoch, b.UsedEpoch, c.LastBootEpoch)
	} else {
		b.ID = s.newID()
	}
	if holder != nil && holder != old {
		s.leaveAddress(holder, b.ID)
	}
	b.UUID = c.UUID
	b.Host, b.HTTPPort, b.RPCPort, b.HeartbeatPort, b.Version = c.Host, c.HTTPPort, c.RPCPort, c.HeartbeatPort, c.Version
	b.FeatureLevel = c.FeatureLevel
	b.Dirs = slices.Clone(c.Dirs)
	b.BootEpoch++
	b.Alive, b.LastStartMs, b.ErrMsg = true, c.WallMs, ""
	s.backends[b.ID] = &b
	s.book.EndOwner(b.ID, b.BootEpoch, txn.ReasonRestart, c.WallMs)
	if c.WALsReported {
		found := txn.FoundWALs{TxnIDs: slices.Clone(c.WALs), Had: lost.wal || c.WALFirst, Older: lost.olderWAL}
		for _, t := range s.book.Held(b.ID) {
			if slices.Contains(c.WALLabels, t.Label) {
				found.TxnIDs = append(found.TxnIDs, t.ID)
			}
		}
		s.book.ReportWALs(b.ID, found, c.WallMs)
	}
	if lost.root {
		s.replaceReplicas(b.ID, c.Replicas, c.WallMs)
	}
	if lost.olderRoot {
		s.takeBack(b.ID, c.Durable)
	}
	return Result{ID: b.ID, BootEpoch: b.BootEpoch}, nil
}

// leaveAddress takes a BE's address, at which another one has shown its UUID: an
// address is not an identity. It has none until it registers again, and counts as
// dead.
func (s *State) leaveAddress(holder *Backend, to int64) {
	next := edit(s.backends, holder.ID)
	if next.Alive {
		next.Alive, next.DownSinceFSM = false, s.Clock()
	}
	next.ErrMsg = fmt.Sprintf("backend %d now uses its address %s:%d: it has no address until it registers again", to, holder.Host, holder.HeartbeatPort)
	next.Host, next.HTTPPort, next.RPCPort, next.HeartbeatPort = "", 0, 0, 0
}

// BackendAt is the BE that operators know by an address, nil if there is none.
func (s *State) BackendAt(host string, port int) *Backend {
	return firstWhere(s.Backends(), func(b *Backend) bool { return port != 0 && b.Host == host && b.HeartbeatPort == port })
}

// dirLosses are the losses that a registration accepts.
type dirLosses struct {
	// wal is set if a WAL directory is missing or an older copy, olderWAL if it is the latter.
	wal, olderWAL bool
	// root and olderRoot are the same for a storage root.
	root, olderRoot bool
}

// checkIdentity refuses a BE whose directories are not all those it had, or
// older than they were, unless that is accepted.
func (s *State) checkIdentity(old *Backend, c *RegisterBackend) (lost dirLosses, err error) {
	// Its own UUID stands for all its directories.
	accepted := func(uuid string) bool {
		return slices.Contains(c.AcceptLoss, uuid) || slices.Contains(c.AcceptLoss, old.UUID)
	}
	var refused []string // all at once: a disk has a storage root and a WAL
	for _, d := range old.Dirs {
		i := slices.IndexFunc(c.Dirs, func(n BackendDir) bool { return n.UUID == d.UUID })
		epoch := c.LastBootEpoch
		if i >= 0 && c.Dirs[i].BootEpoch > 0 {
			epoch = c.Dirs[i].BootEpoch
		}
		// A backend that has only kept replicas has no UsedEpoch in its first minute, and may still find that it has lost writes.
		confessed := s.has(ruleBelievesLostWrites) && epoch == 0 && slices.Contains(c.AcceptLoss, d.UUID)
		switch {
		case i >= 0 && epoch >= old.UsedEpoch && !confessed:
		case i < 0 && !accepted(d.UUID):
			refused = append(refused, fmt.Sprintf(
				"backend %d lacks its directory %s (UUID %s): mount it, or give up what it holds with --accept-loss=%s", old.ID, d.Path, d.UUID, d.UUID))
		case !accepted(d.UUID):
			refused = append(refused, fmt.Sprintf(
				"the directory %s (UUID %s) of backend %d is an older copy, of boot epoch %d where it wrote in %d: put the newest one back, or give up what was written since with --accept-loss=%s",
				d.Path, d.UUID, old.ID, epoch, old.UsedEpoch, d.UUID))
		case d.WAL:
			lost.wal, lost.olderWAL = true, lost.olderWAL || i >= 0
		default:
			lost.root, lost.olderRoot = true, lost.olderRoot || i >= 0
		}
	}
	if len(refused) > 0 {
		return dirLosses{}, doriserr.New(doriserr.Conflict, "%s", strings.Join(refused, "; "))
	}
	return lost, nil
}

// backend is a BE by id, or the error that it is unknown.
func (s *State) backend(id int64) (*Backend, error) {
	if b := s.backends[id]; b != nil {
		return b, nil
	}
	return nil, doriserr.New(doriserr.NoBackend, "Backend [%d] does not exist", id)
}

// checkBoot refuses commands of another incarnation than a BE's present one.
func (s *State) checkBoot(id int64, bootEpoch uint64) error {
	b := s.backends[id]
	if b == nil {
		return doriserr.New(doriserr.StaleEpoch, "backend %d is not registered", id)
	}
	if b.BootEpoch != bootEpoch {
		return doriserr.New(doriserr.StaleEpoch, "backend %d is in boot epoch %d, not %d", id, b.BootEpoch, bootEpoch)
	}
	return nil
}

// SetBackendAlive follows heartbeats. One of an older boot epoch is refused.
type SetBackendAlive struct {
	ID        int64
	BootEpoch uint64
	Alive     bool
	ErrMsg    string
}

func (c *SetBackendAlive) apply(s *State) (Result, error) {
	b, err := s.backend(c.ID)
	if err != nil {
		return Result{}, err
	}
	if err := s.checkBoot(c.ID, c.BootEpoch); err != nil {
		return Result{}, err
	}
	next := edit(s.backends, b.ID)
	next.Alive, next.ErrMsg = c.Alive, c.ErrMsg
	if b.Alive && !c.Alive {
		next.DownSinceFSM = s.Clock()
	}
	return Result{ID: c.ID}, nil
}

// DecommissionBackend starts to drain a BE, or Cancel brings it back.
type DecommissionBackend struct {
	ID     int64
	Cancel bool
}

func (c *DecommissionBackend) apply(s *State) (Result, error) {
	b, err := s.backend(c.ID)
	if err != nil {
		return Result{}, err
	}
	edit(s.backends, b.ID).Decommissioned = !c.Cancel
	return Result{ID: c.ID, Count: s.book.GroupCount(c.ID)}, nil
}

// ModifyBackend sets tags of a BE; an empty value takes the tag away. Others stay.
type ModifyBackend struct {
	ID   int64
	Tags []Tag
}

func (c *ModifyBackend) apply(s *State) (Result, error) {
	b, err := s.backend(c.ID)
	if err != nil {
		return Result{}, err
	}
	next := *b
	next.Tags = slices.Clone(b.Tags)
	for _, t := range c.Tags {
		if t.Key != TagPublicEndpoint && t.Key != TagPrivateEndpoint {
			return Result{}, doriserr.New(doriserr.BadProperty, "unknown backend property tag.%s", t.Key)
		}
		next.Tags = where(next.Tags, func(o Tag) bool { return o.Key != t.Key })
		if t.Value != "" {
			next.Tags = append(next.Tags, t)
		}
	}
	slices.SortFunc(next.Tags, func(a, b Tag) int { return strings.Compare(a.Key, b.Key) })
	s.backends[c.ID] = &next
	return Result{ID: c.ID}, nil
}

// DropBackend removes a BE. Unless Force names the loss it is refused while
// the BE has replicas, or WALs that their groups cannot do without.
type DropBackend struct {
	ID     int64
	Force  bool
	WallMs int64
}

func (c *DropBackend) apply(s *State) (Result, error) {
	b, err := s.backend(c.ID)
	if err != nil {
		return Result{}, err
	}
	if !c.Force {
		replicas, groups := s.ReplicasOn(c.ID), s.neededWALs(c.ID)
		if replicas > 0 || groups > 0 {
			return Result{Count: groups}, doriserr.New(doriserr.Blocked,
				"backend %d still has %d replicas and %d unfinished WALs", b.ID, replicas, groups)
		}
	}
	s.book.DropOwner(c.ID, c.WallMs, func(g *txn.Txn) bool {
		return s.has(ruleLosesDroppedGroups) && s.LostWithWAL(g, c.ID)
	})
	delete(s.backends, c.ID)
	return Result{ID: c.ID}, nil
}

// LostWithWAL reports whether a table may lack acknowledged rows once a BE's WAL of a group is gone.
func (s *State) LostWithWAL(g *txn.Txn, backendID int64) bool {
	return g.HasWAL() && (g.State.Undecided() || g.Group.Lost) && !g.Spares(backendID) && s.GroupTable(g.TableID) != nil
}

// OnlyOn are the tables that lose rows with a BE: no other one has a complete replica of one of
// their tablets. They are in the order of their ids.
func (s *State) OnlyOn(backendID int64) []*Table {
	var out []*Table
	for _, id := range slices.Sorted(maps.Keys(s.needing(backendID, false))) {
		if t := s.tables[id]; t != nil { // a recycled one has been given up before
			out = append(out, t)
		}
	}
	return out
}

// Dispensable reports whether a BE is dead, and living ones have all its rows, those in the
// recycle bin and in its WALs too.
func (s *State) Dispensable(be *Backend) bool {
	needed := func(g *txn.Txn) bool {
		return s.LostWithWAL(g, be.ID) || g.Witnessed() && g.State.Undecided() && !s.IsAlive(g.Origin()) && !s.IsAlive(g.Witness())
	}
	return !be.Alive && len(s.needing(be.ID, true)) == 0 && !slices.ContainsFunc(s.Groups(be.ID), needed)
}

// needing are the ids of the tables with a tablet on a BE of which no other one, or no other living
// one, has a complete replica.
func (s *State) needing(backendID int64, living bool) map[int64]bool {
	ids := map[int64]bool{}
	for _, p := range s.allPlaces() {
		for tablet, holders := range p.holders {
			// The replicas of a dropped BE are listed until the scheduler takes them out.
			elsewhere := slices.ContainsFunc(holders, func(id int64) bool {
				be := s.backends[id]
				return id != backendID && be != nil && (be.Alive || !living) && s.FirstMissing(p.of.ID, tablet, id) == 0
			})
			if !elsewhere && slices.Contains(holders, backendID) {
				ids[p.tableID] = true
			}
		}
	}
	return ids
}

// ReplicasOn counts the replicas on a BE, those of recycled tables included.
func (s *State) ReplicasOn(backendID int64) int { return len(s.tabletsOf(backendID)) }
