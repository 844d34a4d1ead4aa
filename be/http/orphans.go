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

// forOrphans returns a handler that admits a request and answers the error of serve, if any.
func forOrphans(serve func(Orphans, http.ResponseWriter, *http.Request) error) func(*Server, http.ResponseWriter, *http.Request) {
	return func(s *Server, w http.ResponseWriter, r *http.Request) {
		if !s.admit(w, r) {
			return
		}
		if err := serve(s.o.Orphans, w, r); err != nil {
			writeText(w, http.StatusConflict, err.Error())
		}
	}
}

func listOrphans(o Orphans, w http.ResponseWriter, _ *http.Request) error {
	list, err := o.List()
	if err != nil {
		return err
	}
	text, err := protojson.Marshal(&fepb.Findings{Orphans: list})
	if err == nil {
		writeJSON(w, http.StatusOK, text)
	}
	return err
}

func exportOrphan(o Orphans, w http.ResponseWriter, r *http.Request) error {
	partition, err := strconv.ParseInt(r.PathValue("partition"), 10, 64)
	if err != nil {
		return err
	}
	tablet, err := strconv.ParseInt(r.PathValue("tablet"), 10, 64)
	if err != nil {
		return err
	}
	return o.Export(r.Context(), w, partition, tablet)
}

func dropOrphan(o Orphans, _ http.ResponseWriter, r *http.Request) error {
	partition, err := strconv.ParseInt(r.PathValue("partition"), 10, 64)
	if err != nil {
		return err
	}
	return o.Drop(r.Context(), partition)
}
