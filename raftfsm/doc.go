// Package raftfsm replicates the state in package meta through Raft: it proposes
// commands, applies them to the State and keeps log and snapshots on disk.
//
// Where to start: node.go (Config, Open), propose.go (the three answers), read.go (who may answer
// for the cluster), fsm.go (what raft calls), transport.go (what members say to each other),
// leader.go (terms and duties), floor.go (old metadata), watch.go (the watchdog of the store), identity.go (what a data
// directory remembers of itself), survey.go (damaged files), loss.go (older copies).
//
// What holds:
//
//   - Propose answers with the FSM's decision, or with NotLeader if the command
//     is surely not in the log, or with Unknown. Only the first two are
//     final.
//   - Apply touches the State alone and wakes watchers through channels that
//     never block it.
//   - A leader's duties start after a Barrier in its term and end with it.
//   - Every wait has a bound: the caller's context or one of config.go.
//   - A leader whose disk hangs falls silent, so that another one is elected
//     (watchdog.go, TestFailover); what live members need stays in its log
//     (progress.go).
//   - An error or an over-bound call of the store, and a log entry of a newer
//     build, end the process through Config.Fatal.
package raftfsm
