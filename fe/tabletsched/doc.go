// Package tabletsched keeps every tablet healthy and well placed, on the
// leader: it has replicas cloned that lack versions, adds replicas where too few
// are left, drops those that are too many, empties backends that are
// decommissioned, spreads replicas over zones and machines, moves them to backends
// that have less than their share, and keeps equal buckets of colocated tables together.
//
// It decides nothing about data. A replica is added and dropped by a command
// that the log may refuse, and a clone counts only as far as the BE
// reports it. A step that is lost is found again in the state: there is nothing to
// recover after a change of the leader.
//
// Start with plan.go, the pure choice of steps, and Scheduler.Lead.
package tabletsched
