package rpc

import (
	"context"

	"dorisgo/rpc/bepb"
)

// These calls need no term: the log refuses a batch that another leader's task has loaded.

// CheckJob implements bepb.BackendServer.
func (s *Server) CheckJob(ctx context.Context, r *bepb.CheckJobRequest) (*bepb.KafkaTopic, error) {
	return s.Kafka.CheckJob(ctx, r)
}

// RunTask implements bepb.BackendServer.
func (s *Server) RunTask(r *bepb.RoutineJob, stream bepb.Backend_RunTaskServer) error {
	return s.Kafka.RunTask(stream.Context(), r, stream.Send)
}
