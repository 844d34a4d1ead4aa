package rpc

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// These calls need no term: the log refuses a batch that another leader's task has loaded.

// CheckJob implements bepb.BackendServer.
func (s *Server) CheckJob(ctx context.Context, r *bepb.CheckJobRequest) (*bepb.KafkaTopic, error) {
	topic, err := s.Kafka.CheckJob(ctx, r)
	return topic, doriserr.ToStatus(err)
}

// RunTask implements bepb.BackendServer.
func (s *Server) RunTask(r *bepb.RoutineJob, stream bepb.Backend_RunTaskServer) error {
	return doriserr.ToStatus(s.Kafka.RunTask(stream.Context(), r, stream.Send))
}
