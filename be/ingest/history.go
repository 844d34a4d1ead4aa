package ingest

import (
	"errors"
	"io"
	"io/fs"
	"net"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"dorisgo/load/errlog"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

const (
	// flawedRecords bounds the separate list of loads that failed or filtered rows.
	flawedRecords = 100
	// errorRowsBytes bounds the part of an error log that a record carries.
	errorRowsBytes = 512 << 10
)

// History remembers the newest finished loads for SHOW STREAM LOAD. It lives only in memory, since the transaction
// of a load keeps the outcome. It is safe for concurrent use.
type History struct {
	// Size is how many loads are remembered. ErrorLogs has their filtered rows.
	Size      int
	ErrorLogs *errlog.Store

	mu sync.Mutex
	// flawed has the loads that failed or filtered rows, so that good loads do not push them out.
	all, flawed []*bepb.StreamLoadRecord
}

// Add remembers a load.
func (h *History) Add(r *Result) {
	rec := recordOf(r)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = keepNewest(h.all, rec, h.Size)
	if !r.Stored() || r.ErrorURL != "" {
		h.flawed = keepNewest(h.flawed, rec, min(h.Size, flawedRecords))
	}
}

// Find answers a frontend's request for records, oldest first.
func (h *History) Find(q *bepb.StreamLoadsRequest) ([]*bepb.StreamLoadRecord, error) {
	h.mu.Lock()
	all, flawed := slices.Clone(h.all), slices.Clone(h.flawed)
	h.mu.Unlock()
	if q.Flawed {
		return flawed, nil
	}
	if q.ErrorUrl == "" {
		return slices.DeleteFunc(all, func(rec *bepb.StreamLoadRecord) bool { return rec.Db != q.Db }), nil
	}
	for _, rec := range append(flawed, all...) {
		if _, name, ok := strings.Cut(rec.ErrorUrl, "?file="); ok && strings.HasSuffix(q.ErrorUrl, "?file="+name) { // by HTTP or HTTPS
			return h.withErrorRows(proto.CloneOf(rec))
		}
	}
	return nil, nil
}

// withErrorRows adds the beginning of a record's error log. It returns no record if the log has expired.
func (h *History) withErrorRows(rec *bepb.StreamLoadRecord) ([]*bepb.StreamLoadRecord, error) {
	_, name, _ := strings.Cut(rec.ErrorUrl, "?file=")
	f, size, err := h.ErrorLogs.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	rows, err := io.ReadAll(io.LimitReader(f, errorRowsBytes))
	if size > errorRowsBytes {
		rows = append(rows, "\nthe rest is at "+rec.ErrorUrl...)
	}
	rec.ErrorRows = strings.ToValidUTF8(string(rows), "�")
	return []*bepb.StreamLoadRecord{rec}, err
}

func recordOf(r *Result) *bepb.StreamLoadRecord {
	ip, _, err := net.SplitHostPort(r.ClientAddr)
	if err != nil {
		ip = r.ClientAddr
	}
	return &bepb.StreamLoadRecord{
		Label: peer.Clip(r.Label), Db: peer.Clip(r.DB), Table: peer.Clip(r.Table), User: peer.Clip(r.User), ClientIp: ip, Comment: peer.Clip(r.Comment),
		Status: r.Status, Message: peer.Clip(r.Message), ErrorUrl: r.ErrorURL, FirstError: peer.Clip(r.FirstError),
		TotalRows: r.Counts.Total, LoadedRows: r.Counts.Loaded, FilteredRows: r.Counts.Filtered, UnselectedRows: r.Counts.Unselected,
		LoadBytes: r.Bytes, StartMs: r.Start.UnixMilli(), FinishMs: r.Start.Add(r.LoadTime).UnixMilli(),
	}
}

// keepNewest appends a record to a list, and drops the oldest beyond size.
func keepNewest(list []*bepb.StreamLoadRecord, rec *bepb.StreamLoadRecord, size int) []*bepb.StreamLoadRecord {
	list = append(list, rec)
	return list[max(0, len(list)-max(size, 0)):]
}
