package rpc

import (
	"context"

	"dorisgo/be/backup"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// These orders need no term: a deposed leader's either complete a whole snapshot, or write
// objects and tablets that nothing names.

// UseRepository implements bepb.BackendServer.
func (s *Server) UseRepository(ctx context.Context, q *bepb.RepositoryRequest) (reply *bepb.RepositoryReply, err error) {
	err = s.withRepository(q.Repository, func(r backup.Repository) (err error) {
		reply, err = r.Do(ctx, q)
		return err
	})
	return reply, err
}

// SaveTablets implements bepb.BackendServer.
func (s *Server) SaveTablets(q *bepb.SaveTabletsRequest, stream bepb.Backend_SaveTabletsServer) error {
	return s.withRepository(q.Repository, func(r backup.Repository) error {
		return r.Save(stream.Context(), s.Engine, s.Uploads, q.Tablets, stream.Send)
	})
}

// RestoreTablet implements bepb.BackendServer.
func (s *Server) RestoreTablet(ctx context.Context, q *bepb.RestoreTabletRequest) (*bepb.RestoreTabletReply, error) {
	err := s.withRepository(q.Repository, func(r backup.Repository) error { return r.Restore(ctx, s.Engine, q) })
	return &bepb.RestoreTabletReply{}, err
}

func (s *Server) withRepository(at *bepb.RepositoryAddress, use func(backup.Repository) error) (err error) {
	defer doriserr.Catch(s.Logger, &err)
	store, folder, err := s.Files.OpenRepository(at.GetLocation(), at.GetProperties())
	if err != nil {
		return err
	}
	defer store.Close()
	return use(backup.Repository{Store: store, Folder: folder})
}
