package exec

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	fromLake = `s3("uri" = "s3://lake/f", "format" = "csv", "s3.endpoint" = "http://Minio:9000", "s3.access_key" = "hush", "s3.secret_key" = "hush")`
	intoLake = `SELECT 1 INTO OUTFILE "s3://lake/f" PROPERTIES ("s3.endpoint" = "minio:9000")`
)

func TestWhoMayUseFiles(t *testing.T) {
	const local = `SELECT * FROM local("file_path" = "f", "format" = "csv", "shared_storage" = "true")`
	for _, tt := range []struct {
		limits              Limits
		user, stmt, refusal string
	}{
		{Limits{}, "root", local, ""},
		{Limits{OutfileToLocal: true}, "loader", local, "(ADMIN)"},
		{Limits{}, "root", `SELECT 1 INTO OUTFILE "file:///f"`, "enable_outfile_to_local"},
		{Limits{OutfileToLocal: true}, "nobody", `SELECT 1 INTO OUTFILE "file:///f"`, ""},
		{Limits{}, "root", intoLake, ""},
		{Limits{}, "loader", intoLake, "(ADMIN)"},
		{Limits{}, "loader", "DESC FUNCTION " + fromLake, "(ADMIN)"},
		{Limits{S3Endpoints: "other, minio:9000"}, "nobody", "SELECT * FROM " + fromLake, ""},
		{Limits{S3Endpoints: "minio"}, "root", "SELECT * FROM " + fromLake, "not in s3_load_endpoint_white_list"},
		{Limits{}, "root", "CREATE VIEW db.v AS SELECT * FROM " + fromLake, "not supported"},
	} {
		w, session := start(t)
		var asked atomic.Bool
		w.server.Limits = func() Limits { return tt.limits }
		w.answer = func(*meta.Backend, *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
			asked.Store(true)
			return one(2, io.EOF), nil
		}
		must(t, session("root"), "CREATE DATABASE db")
		_, err := session(tt.user)(tt.stmt)
		if allowed := tt.refusal == ""; (err == nil) != allowed || asked.Load() != allowed || !strings.Contains(fmt.Sprint(err), tt.refusal) {
			t.Errorf("%s: %s: error %v, want %q; a backend was asked: %t", tt.user, tt.stmt, err, tt.refusal, asked.Load())
		}
	}
}

func TestExportIsNotRepeatedAfterALostReply(t *testing.T) {
	w, session := start(t)
	var tries atomic.Int32
	w.answer = func(*meta.Backend, *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
		tries.Add(1)
		return one(0, doriserr.ToStatus(doriserr.New(doriserr.Unknown, "connection reset"))), nil
	}
	if _, err := session("root")(intoLake); err == nil || tries.Load() != 1 {
		t.Errorf("%d tries, error %v", tries.Load(), err)
	}
}
