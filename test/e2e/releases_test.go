package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// releasesDir has a frozen folder for each release; docs/internals/releasing.md describes them.
const releasesDir = "testdata/releases"

var (
	newRelease = flag.String("release", "", "number of the release that TestAddRelease adds")
	newSource  = flag.String("release-source", "", "its sources, with bin/dorisgo built")
)

// releases are the folders of all releases.
func releases(t *testing.T) []string {
	t.Helper()
	dirs, err := filepath.Glob(filepath.Join(releasesDir, "[0-9]*"))
	if err != nil || len(dirs) < 2 {
		t.Fatalf("releases: %v, %v", dirs, err)
	}
	return dirs
}

// TestReleasedData: this build, on a directory that a release was killed in, answers what the
// release itself answered there.
func TestReleasedData(t *testing.T) {
	t.Parallel()
	dirs := releases(t)
	for i, dir := range slices.Backward(dirs) {
		// The scans wait ten seconds for this build's feature level.
		scansNeed := effort.Full
		if i == len(dirs)-1 {
			scansNeed = effort.Broad
		}
		// The log is complete, so without the snapshot this build applies all of it.
		for _, from := range []string{"snapshot", "log"} {
			t.Run(filepath.Base(dir)+" from the "+from, func(t *testing.T) {
				if from == "log" || i > 0 && i < len(dirs)-1 { // make test-all opens the first release and the last
					effort.Needs(t, effort.Broad)
				}
				t.Parallel()
				p := openArchive(t, binary, dir)
				if from == "log" {
					must(t, os.RemoveAll(filepath.Join(p.metaDir, "snapshots")))
				}
				p.start()
				p.requireFloor()
				p.play("ADMIN CONFIRM CLOCK") // an old archive is a long downtime, which pauses retention
				p.expect(filepath.Join(dir, "answers.txt"))
				p.requireOwnFiles()
				if from == "snapshot" && !effort.Below(scansNeed) {
					p.checkScans()
				}
				p.stop()
				p.bucket.checkKept()
			})
		}
	}
}

// requireFloor follows the start on an archive.
func (p *player) requireFloor() {
	p.t.Helper()
	text := metric(p.t, p.feHTTP, "dorisgo_fe_feature_level")
	if level, _ := strconv.Atoi(text); level < meta.MinLevel {
		p.t.Fatalf("the frontend answers at feature level %s", text)
	}
}

// requireOwnFiles finds no rowset file that DuckDB wrote.
func (p *player) requireOwnFiles() {
	p.t.Helper()
	for _, path := range parquets(p.t, p.dir) {
		if strings.Contains(read(p.t, path), "DuckDB version") {
			p.t.Errorf("%s was not converted", path)
		}
	}
}

// TestAddRelease is `make add-release`. It writes a new folder and never an existing one.
func TestAddRelease(t *testing.T) {
	if *newRelease == "" {
		t.Skip("only for make add-release")
	}
	out := filepath.Join(releasesDir, *newRelease)
	if _, err := os.Stat(out); err == nil {
		t.Fatalf("%s exists, and a release is frozen", out)
	}
	old, dir := filepath.Join(*newSource, "bin", "dorisgo"), t.TempDir()
	t.Run("record", func(t *testing.T) { // each waits minutes for its snapshot
		t.Run("cluster", func(t *testing.T) {
			t.Parallel()
			recordCluster(t, old, dir)
		})
		t.Run("standalone", func(t *testing.T) {
			t.Parallel()
			recordStandalone(t, old, dir)
		})
		t.Run("recovered", func(t *testing.T) {
			t.Parallel()
			recordRecovered(t, old, dir)
		})
	})
	if !t.Failed() {
		must(t, os.CopyFS(out, os.DirFS(dir)))
	}
}

// recordStandalone writes a standalone's archive and its recordings into the folder of a new release.
func recordStandalone(t *testing.T, old, dir string) {
	t.Helper()
	p := newPlayer(t, old)
	p.start()
	p.record("fill.txt", filepath.Join(dir, "filled.txt"))
	p.kill()
	if !strings.Contains(fmt.Sprint(filesBelow(t, p.dir)), "_group_commit_") || len(parquets(t, p.dir)) == 0 {
		t.Fatal("the directory lacks a WAL or a Parquet file")
	}
	p.bucket.save()
	runTar(t, "-czf", filepath.Join(dir, "data.tar.gz"), "-C", p.base, "data", "files", bucketDir)
	checkContents(t, p.metaDir, filepath.Join(p.dir, "be", "storage"))
	p.bucket.checkContents()

	p = openArchive(t, old, dir)
	p.start()
	p.record("ask.txt", filepath.Join(dir, "answers.txt"))
}

// numbers are the parts of a release's number.
func numbers(release string) []int {
	n := make([]int, 3)
	_, _ = fmt.Sscanf(release, "%d.%d.%d", &n[0], &n[1], &n[2]) // what is missing is 0
	return n
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns a file's text, or none if the file is missing.
func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if !os.IsNotExist(err) {
		must(t, err)
	}
	return string(text)
}

func runTar(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("tar", args...).CombinedOutput(); err != nil {
		t.Fatalf("tar %v: %s\n%s", args, err, out)
	}
}

// step is a line of a script, and in a recording the lines that answered it.
type step struct{ text, answer, since string }

// readSteps reads lines that begin with "> ". "since N" leaves the following ones to release N
// and later, and # begins a comment.
func readSteps(t *testing.T, path string) (steps []step) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	since := ""
	for line := range strings.Lines(string(text)) {
		switch word, rest, _ := strings.Cut(strings.TrimSpace(line), " "); word {
		case ">":
			steps = append(steps, step{text: rest, since: since})
		case "since":
			since = rest
		case "#", "":
		default:
			steps[len(steps)-1].answer += line
		}
	}
	return steps
}

// player plays steps on a standalone of any release, or on the ports of its cluster.
type player struct {
	*alone
	t *testing.T
	// base has the data directory and the users' files.
	base string
	// beHost is where loads go.
	beHost string
	// metaDir is the frontend's directory.
	metaDir string
	// broker is the address of a mock of Kafka.
	broker string
	bucket *releasedBucket
	root   *session
}

func newPlayer(t *testing.T, exe string) *player {
	t.Helper()
	base, broker := t.TempDir(), startFeed(t)
	must(t, os.Mkdir(filepath.Join(base, "files"), 0o755))
	a := newAloneAt(t, "standalone", base, filepath.Join(base, "data"),
		"storage_ballast_bytes=-1", "inline_rowset_max_bytes=4096", "edit_log_roll_num=100")
	bucket := startBucket(t, base)
	// Unlike --set, the environment may name keys that a release lacks.
	a.exe, a.env = exe, append(bucket.env(),
		"DORISGO_ENABLE_OUTFILE_TO_LOCAL=true", "DORISGO_USER_FILES_SECURE_PATH="+filepath.Join(base, "files"), "DORISGO_ENABLE_PPROF=true", onlyBroker(broker),
		"DORISGO_ZONE=north", "DORISGO_MACHINE=only",
	)
	return &player{alone: a, t: t, base: base, beHost: "127.0.0.1", metaDir: filepath.Join(a.dir, "fe"), broker: broker, bucket: bucket}
}

func openArchive(t *testing.T, exe, release string) *player {
	t.Helper()
	p := newPlayer(t, exe)
	runTar(t, "--no-same-owner", "-xzf", filepath.Join(release, "data.tar.gz"), "-C", p.base)
	p.bucket.load()
	return p
}

// record plays the steps of a script that the new release knows, and writes them to a file with
// their answers.
func (p *player) record(script, path string) {
	p.t.Helper()
	var text strings.Builder
	for _, s := range readSteps(p.t, filepath.Join(releasesDir, script)) {
		if slices.Compare(numbers(s.since), numbers(*newRelease)) <= 0 {
			fmt.Fprintf(&text, "> %s\n%s", s.text, p.play(s.text))
		}
	}
	must(p.t, os.WriteFile(path, []byte(text.String()), 0o644))
}

// expect plays a recording, and compares the answers with those in it.
func (p *player) expect(path string) {
	p.t.Helper()
	for _, s := range readSteps(p.t, path) {
		if strings.HasPrefix(s.text, "DESC ") { // 0.1.0 sent a text for NULL, see the changelog
			s.answer = strings.ReplaceAll(s.answer, `"NULL"`, `"<NULL>"`)
		}
		if got := p.play(s.text); got != s.answer {
			p.t.Errorf("%s answers\n%swant\n%s", short(s.text), got, s.answer)
		}
	}
}

// play does a step and returns its answer. A step is a statement that must succeed, or
//
//	until TEXT SQL              repeat the statement until its answer has the text
//	as USER:PASSWORD SQL        the answer of another user, or "refused"
//	load TABLE KEY:VALUE… "…"   a Stream Load of the quoted text
//	commit LABEL                the second phase of a load
//	metric NAME                 a metric of the frontend
//	columns NAME,… SQL          some columns of the answer
//	lines SQL                   the statement, in which \n ends a line
//	cold TABLE                  wait until all replicas of the table have objects in S3
//	compacted TABLE             wait until a compaction has replaced an object of the table, which has one partition
//	burst MODE SQL              the statement 30 times, from several sessions in a mode of group commit; $N counts them
//	post PATH MODE BODY         a direct write; \n in the body ends a line
//	remote DB MODE SERIES T=V…  a remote write of Prometheus; V may be stale or histogram
//	promql DB T QUERY           an instant query
//	produce [TOPIC/]N MESSAGE…  append to partition N of the broker at $BROKER; KEY=> is a tombstone
//	stored PART [TEXT]          wait for a file that has the part in its path, and the text in its bytes
//	snapshot SQL                wait for a snapshot of the metadata, and repeat the INSERT meanwhile
//	save, recover               copy the frontend's directory; go back to that copy by `fe recover`
//	doubtful N                  wait for N files with rows in doubt, and export them
func (p *player) play(text string) string {
	t := p.t
	t.Helper()
	if p.root == nil {
		p.root = connect(t, p.address(""))
	}
	text = strings.NewReplacer("$FILES", filepath.Join(p.base, "files"), "$BROKER", p.broker).Replace(text)
	word, rest, _ := strings.Cut(text, " ")
	arg, rest, _ := strings.Cut(rest, " ")
	switch word {
	case "until":
		eventually(t, statementTime, text, func() (bool, string) {
			rows, err := p.root.try(rest)
			return strings.Contains(answer(rows), arg), fmt.Sprint(rows, err)
		})
		return ""
	case "as":
		return p.as(arg, rest)
	case "load":
		return p.load(arg, rest)
	case "commit":
		status, _ := p.request(http.MethodPut, p.beHTTP, "/api/db/_stream_load_2pc", "label", arg, "txn_operation", "commit")
		return fmt.Sprintln(status)
	case "metric":
		return fmt.Sprintln(metric(t, p.feHTTP, arg))
	case "columns":
		return p.columns(strings.Split(arg, ","), rest)
	case "lines":
		text = strings.ReplaceAll(arg+" "+rest, `\n`, "\n")
	case "cold":
		p.root.awaitCold(arg)
		return ""
	case "compacted":
		p.bucket.awaitMark(p.root.column("SHOW PARTITIONS FROM "+arg, "PartitionId"))
		return ""
	case "remote":
		return p.remoteWrite(arg, rest)
	case "promql":
		return p.promQL(arg, rest)
	case "save":
		p.saveMeta()
		return ""
	case "recover":
		p.recoverMeta()
		return ""
	case "doubtful":
		return p.exportDoubtful(arg)
	case "burst":
		p.burst(arg, rest)
		return ""
	case "post":
		return p.post(arg, rest)
	case "produce":
		p.produce(arg, rest)
		return ""
	case "stored":
		p.awaitFile(arg, rest)
		return ""
	case "snapshot":
		p.awaitSnapshot(arg + " " + rest)
		return ""
	}
	return answer(p.root.run(text))
}

// awaitFile waits for the background work of a backend.
func (p *player) awaitFile(part, text string) {
	p.t.Helper()
	eventually(p.t, 3*time.Minute, "a file with "+part+" "+text, func() (bool, string) {
		found := false
		_ = filepath.WalkDir(p.base, func(path string, _ fs.DirEntry, _ error) error { // files come and go meanwhile
			found = found || strings.Contains(path, part) && strings.Contains(read(p.t, path), text)
			return nil
		})
		return found, "none"
	})
}

// awaitSnapshot waits for a new snapshot in which the leader has marked an erased cold partition.
func (p *player) awaitSnapshot(insert string) {
	p.t.Helper()
	before := snapshotsIn(p.t, p.metaDir)
	for range 100 {
		p.root.run("SET GLOBAL init_connect = ''")
	}
	// The leader lists the bucket once a minute, and Raft looks at the length of its log every one to two minutes.
	eventually(p.t, 5*time.Minute, "a snapshot", func() (bool, string) {
		for range 6 { // two for each backend of a cluster
			p.root.run(insert)
		}
		time.Sleep(3 * time.Second)
		if slices.Equal(snapshotsIn(p.t, p.metaDir), before) {
			return false, "no new one"
		}
		state, _ := newestSnapshot(p.t, p.metaDir)
		return hasErased(state), "no erased partition is marked"
	})
}

func (p *player) columns(names []string, stmt string) string {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), statementTime)
	defer cancel()
	r, err := client.Run(ctx, p.root.conn, stmt)
	must(p.t, err)
	picked := make([][]string, len(r.Rows))
	for _, name := range names {
		at := slices.Index(r.Columns, name)
		if at < 0 {
			p.t.Fatalf("%s has no column %s", stmt, name)
		}
		for i, row := range texts(r.Rows) {
			picked[i] = append(picked[i], row[at])
		}
	}
	return answer(picked)
}

func answer(rows [][]string) string {
	var b strings.Builder
	for _, row := range rows {
		fmt.Fprintf(&b, "%q\n", row)
	}
	return b.String()
}

func (p *player) as(login, stmt string) string {
	a := p.address("")
	a.User, a.Password, _ = strings.Cut(login, ":")
	db, conn, err := dial(a)
	if err != nil {
		return "refused\n"
	}
	defer func() { must(p.t, errors.Join(conn.Close(), db.Close())) }()
	rows, err := (&session{p.t, conn}).try(stmt)
	if err != nil {
		return "refused\n"
	}
	return answer(rows)
}

func (p *player) load(table, text string) string {
	fields, body, _ := strings.Cut(text, `"`)
	body, err := strconv.Unquote(`"` + body)
	must(p.t, err)
	headers := []string{"column_separator", ","}
	for field := range strings.FieldsSeq(fields) {
		key, value, _ := strings.Cut(field, ":")
		headers = append(headers, key, value)
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), statementTime)
	defer cancel()
	r, err := streamLoadAt(ctx, p.beHost, p.beHTTP, "db", table, strings.NewReader(body), headers...)
	must(p.t, err)
	return fmt.Sprintln(r.Status, r.Loaded)
}

// request is one of root's, without a body.
func (p *player) request(method string, port int, path string, headers ...string) (status int, body string) {
	p.t.Helper()
	r, err := http.NewRequest(method, fmt.Sprintf("http://127.0.0.1:%d%s", port, path), nil)
	must(p.t, err)
	r.SetBasicAuth("root", "")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	client := http.Client{Timeout: statementTime, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Do(r)
	must(p.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	must(p.t, err)
	return resp.StatusCode, string(text)
}
