//go:build engines

package e2e

import (
	"crypto/rand"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// relay passes connections on to a port, and can stall them in the middle of a transfer.
type relay struct {
	port int
	// left is how many bytes pass before the stall, if it is positive.
	left             atomic.Int64
	stalled, resumed chan struct{}
}

func startRelay(t *testing.T, to int) *relay {
	r := &relay{port: freePort(t), stalled: make(chan struct{}, 1), resumed: make(chan struct{})}
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", r.port))
	if err != nil {
		t.Fatal(err)
	}
	var copies sync.WaitGroup
	t.Cleanup(func() {
		close(r.resumed)
		l.Close()
		copies.Wait()
	})
	pass := func(from, to net.Conn) {
		io.Copy(to, io.TeeReader(from, r))
		from.Close()
		to.Close()
	}
	copies.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", to))
			if err != nil {
				in.Close()
				continue
			}
			copies.Go(func() { pass(in, out) })
			copies.Go(func() { pass(out, in) })
		}
	})
	return r
}

// Write counts what passes. The connection that reaches the limit stalls, and then breaks.
func (r *relay) Write(b []byte) (int, error) {
	n := int64(len(b))
	if left := r.left.Add(-n); left <= 0 && left+n > 0 {
		r.stalled <- struct{}{}
		<-r.resumed
		return 0, io.ErrClosedPipe
	}
	return len(b), nil
}

// startSeaweed runs SeaweedFS on loopback with the bucket lake, and TLS on the port s3.
func startSeaweed(t *testing.T, weed, certificates string, s3 int) *process {
	dir, filer := t.TempDir(), freePort(t)
	users := writeConf(t, dir, "s3.json",
		`{"identities": [{"name": "tests", "credentials": [{"accessKey": "key", "secretKey": "secret"}], "actions": ["Admin"]}]}`)
	args := []string{
		"server", "-dir=" + dir, "-ip=127.0.0.1", "-master.telemetry=false", "-master.electionTimeout=1s", "-master.volumeSizeLimitMB=256",
		"-volume.max=30", "-volume.minFreeSpace=1MiB", fmt.Sprint("-filer.port=", filer), "-filer.localSocket=" + filepath.Join(dir, "filer"),
		"-s3", "-s3.config=" + users, fmt.Sprint("-s3.port=", s3), "-s3.port.iceberg=0", "-s3.localSocket=" + filepath.Join(dir, "s3"),
		"-s3.cert.file=" + filepath.Join(certificates, "cert.pem"), "-s3.key.file=" + filepath.Join(certificates, "key.pem"),
	}
	for _, port := range []string{"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port.grpc", "s3.port.grpc"} {
		args = append(args, fmt.Sprintf("-%s=%d", port, freePort(t)))
	}
	p := newProcess(t, "weed", dir, args...)
	p.exe, p.workDir = weed, dir
	p.launch()
	inTime(t, 2*time.Minute, "SeaweedFS makes a bucket", func() (bool, string) {
		res, err := http.Post(fmt.Sprintf("http://127.0.0.1:%d/buckets/lake/", filer), "", nil)
		if err != nil {
			return false, err.Error()
		}
		res.Body.Close()
		return res.StatusCode == http.StatusCreated, res.Status
	})
	return p
}

// TestObjectStore exports to, reads from, backs up to and restores from the SeaweedFS that the
// argument names, over TLS with a private authority. The store is killed in the middle of each transfer.
func TestObjectStore(t *testing.T) {
	certificates, s3 := ownCertificates(t), freePort(t)
	r := startRelay(t, s3)
	store := startSeaweed(t, flag.Arg(0), certificates, s3)
	keys := fmt.Sprintf(`"s3.endpoint" = "127.0.0.1:%d", "s3.region" = "us-east-1", "s3.access_key" = "key", "s3.secret_key" = "secret"`, r.port)
	probe := `SELECT 1 INTO OUTFILE "s3://lake/probe_" PROPERTIES (` + keys + ")"

	a := newAlone(t)
	a.env = []string{"SSL_CERT_FILE=" + filepath.Join(certificates, "ca.pem")}
	a.start()
	s := connect(t, a.address(""))
	inTime(t, 2*time.Minute, "SeaweedFS stores a file", func() (bool, string) {
		_, err := s.try(probe)
		return err == nil, fmt.Sprint(err)
	})
	s.refused(strings.Replace(probe, `"secret"`, `"wrong"`, 1), 0, "signature")
	connect(t, startAlone(t).address("")).refused(probe, 0, "unknown authority")

	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.t (id INT, noise STRING) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	var rows strings.Builder
	for id := range 30_000 { // about 20 MB when compressed, which is several parts of an upload
		fmt.Fprint(&rows, id, "\t")
		for range 40 {
			rows.WriteString(rand.Text())
		}
		rows.WriteByte('\n')
	}
	mustLoad(t, a.beHTTP, "db", "t", strings.NewReader(rows.String()))
	const sum = "SELECT concat(count(*), ' ', sum(crc32(concat(id, noise)))) FROM "
	want := s.value(sum + "db.t")

	// interrupted returns what transfer printed. It restarts the store after the first part of an upload.
	interrupted := func(args ...string) string {
		t.Helper()
		tool := newProcess(t, "transfer", t.TempDir(), append(args, "--port", fmt.Sprint(a.mysql))...)
		r.left.Store(10 << 20)
		tool.launch()
		select {
		case <-r.stalled:
		case <-tool.running.Ended():
			t.Fatalf("%s has ended before 10 MB had passed", args)
		}
		store.kill()
		r.resumed <- struct{}{}
		start := time.Now()
		store.launch()
		if tool.wait(3*time.Minute) != 0 {
			t.Fatalf("%s has failed", args)
		}
		t.Logf("%.60s: done %s after the restart", strings.Join(args, " "), time.Since(start).Round(time.Second))
		return tool.out.text()
	}
	for _, format := range []string{"csv_with_names", "parquet"} {
		interrupted("sql", "-e", fmt.Sprintf(`SELECT * FROM db.t INTO OUTFILE "s3://lake/%s/" FORMAT AS %[1]s PROPERTIES (%s)`, format, keys))
		got := interrupted("sql", "-e", fmt.Sprintf(sum+`s3("uri" = "s3://lake/%s/*", "format" = "%[1]s", %s)`, format, keys))
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", format, got, want)
		}
	}
	s.run(`CREATE REPOSITORY vault WITH S3 ON LOCATION "s3://lake/vault" PROPERTIES (` + keys + ")")
	interrupted("backup", "create", "vault", "monday", "db")
	interrupted("backup", "restore", "vault", "monday", "copy")
	if got := s.value(sum + "copy.t"); got != want {
		t.Errorf("restored: got %s, want %s", got, want)
	}
}
