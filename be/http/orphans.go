package behttp

import (
	"context"
	"io"
	"net/http"
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"

	"dorisgo/rpc/fepb"
)

// Orphans are the partitions of a backend that the metadata forgot.
type Orphans interface {
	List() ([]*fepb.OrphanPartition, error)
	// Export writes a tablet's rows for orphan.ReadRows. Once it has begun, errors go into w.
	Export(ctx context.Context, w io.Writer, partition, tablet int64) error
	// Drop refuses any other partition.
	Drop(ctx context.Context, partition int64) error
}

// forOrphans admits a request and answers the error of serve, if any.
func (s *Server) forOrphans(w http.ResponseWriter, r *http.Request, serve func() error) {
	if !s.admit(w, r) {
		return
	}
	if s.o.Orphans == nil {
		s.notFound(w, r)
		return
	}
	if err := serve(); err != nil {
		writeText(w, http.StatusConflict, err.Error())
	}
}

func (s *Server) listOrphans(w http.ResponseWriter, r *http.Request) {
	s.forOrphans(w, r, func() error {
		list, err := s.o.Orphans.List()
		if err != nil {
			return err
		}
		text, err := protojson.Marshal(&fepb.Findings{Orphans: list})
		if err == nil {
			writeJSON(w, http.StatusOK, text)
		}
		return err
	})
}

func (s *Server) exportOrphan(w http.ResponseWriter, r *http.Request) {
	s.forOrphans(w, r, func() error {
		partition, err := strconv.ParseInt(r.PathValue("partition"), 10, 64)
		if err != nil {
			return err
		}
		tablet, err := strconv.ParseInt(r.PathValue("tablet"), 10, 64)
		if err != nil {
			return err
		}
		return s.o.Orphans.Export(r.Context(), w, partition, tablet)
	})
}

func (s *Server) dropOrphan(w http.ResponseWriter, r *http.Request) {
	s.forOrphans(w, r, func() error {
		partition, err := strconv.ParseInt(r.PathValue("partition"), 10, 64)
		if err != nil {
			return err
		}
		return s.o.Orphans.Drop(r.Context(), partition)
	})
}
