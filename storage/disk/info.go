package disk

import (
	"cmp"
	"time"
)

const (
	// refusalCounts is how long a root counts as refusing loads after it has refused one, unless
	// it gets room for that one: loads stop short of the floor.
	refusalCounts = 10 * time.Minute
)

// refusal is a write of so many bytes that was refused.
type refusal struct {
	at time.Time
	// trash is what could not be removed for it.
	bytes, trash int64
}

// Shortage is what a root refuses for lack of space.
type Shortage int

// Each includes those before it.
const (
	NoShortage Shortage = iota
	RefusesLoads
	// RefusesAll includes acknowledged rows out of WALs.
	RefusesAll
)

func (r *Root) shortage(free int64) Shortage {
	need := r.floor()
	if last := r.refusal.Load(); last != nil && r.opts.Now().Sub(last.at) < refusalCounts {
		need += max(0, last.bytes-max(0, r.trash.bytes.Load()-last.trash)) // newer trash would make way for it
	}
	switch {
	case r.opts.MinFreeBytes < 0:
		return NoShortage
	case r.Full() || free+r.ballast.held.Load() < r.opts.MinFreeBytes/4:
		return RefusesAll
	case free < need:
		return RefusesLoads
	}
	return NoShortage
}

// Info describes the disk of a storage root.
type Info struct {
	Path      string
	InService bool
	// Total and Avail are the file system's bytes without those that it reserves, 0 if it cannot tell.
	Total, Avail uint64
	// Ballast is the size of the ballast file, 0 while there is none; BallastDrops
	// counts how often it was given up, Refused the writes that were refused for
	// lack of space, both since the start.
	Ballast, BallastDrops, Refused int64
	// Trash is the size of the files in the root's trash, Floor the space that loads must leave free.
	Trash, Floor int64
	Shortage     Shortage
	// Starved is the error of a call that waits for file descriptors or memory. That is then the reason for the Shortage.
	// So is NoInodes, the error of a call that finds no space although bytes are free.
	Starved, NoInodes error
	// Fault is why the root is out of service, or else a recent error of a read.
	Fault error
}

// Info describes the root's disk.
func (r *Root) Info() Info {
	info := Info{
		Path: r.Path, InService: r.Err() == nil,
		Ballast: r.ballast.held.Load(), BallastDrops: r.ballast.drops.Load(), Refused: r.ballast.refused.Load(),
		Trash: r.trash.bytes.Load(), Floor: r.floor(), Starved: r.starved(), Fault: cmp.Or(r.Err(), r.lastReadError()),
	}
	if !info.InService {
		return info
	}
	info.NoInodes = r.noInodes()
	if u, err := r.FS.GetDiskUsage(r.Path); err == nil {
		info.Total, info.Avail, info.Shortage = capacity(u), u.AvailBytes, r.shortage(int64(min(u.AvailBytes, 1<<62)))
	}
	return info
}
