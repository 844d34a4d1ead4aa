// Package peer is how nodes talk: connections whose both ends prove who they are
// (Self), are dialled again with a back-off of at most a second, and may be
// in-process pipes when both roles live in one process (standalone, tests).
//
// A node has one Server on one port, and one Pool of what it dials. Each connection
// opens with a hello that names a service, which is of one of two kinds:
//
//   - gRPC, for everything that is seldom, streams, or needs flow control;
//   - Messages, for what every small commit sends - loads, small rowsets, the begin and
//     commit of its transaction, publish orders - for pings, and for the question of every read how
//     far the metadata are. Pool.Calls makes calls to such a service, HandleCalls and
//     HandleBatches serve it. What callers send at the same time leaves by one write and
//     is taken as one batch, so that they share its cost.
//
// # Invariants
//
//   - No service sees a connection before the other end has proved that it has the
//     token, and belongs to this cluster and this history of its metadata; none is
//     served by another node than the one that was meant (TestAProofCannotBeMade,
//     TestWhoMaySpeakToWhom, TestNobodyButTheTarget).
//   - Who has no token is not answered, and is logged (TestUnauthenticatedPeersGetNoReply).
//     TLS needs no authority to keep others out of the middle (TestNobodyInTheMiddle).
//   - What was sent and not answered when a connection broke is Unknown; NotSent tells
//     what never left. Nothing is sent twice here (TestABrokenCallIsUnknown,
//     TestUnsentCallsFailAsNotSent).
//   - Who waits for the leader leaves it once another one leads
//     (TestAPausedLeaderIsLeft).
//   - A peer that is silent for 15 s, because it is gone or hangs, is given up
//     (TestSilence).
//   - A server that stops answers what it has read (TestAStoppingServerAnswersWhatItHas,
//     TestBatches).
//
// Start with Server and Pool.
package peer
