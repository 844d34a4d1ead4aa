package e2e

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// visitor sends files to the web page as its script does.
type visitor struct {
	t           *testing.T
	url, Ticket string
}

func visit(t *testing.T, port int, user string) visitor {
	t.Helper()
	v := visitor{t: t, url: fmt.Sprint("http://127.0.0.1:", port)}
	_, answer, _ := strings.Cut(v.post("sign-in", strings.NewReader(`{"user":"`+user+`"}`)), " ")
	if err := json.Unmarshal([]byte(answer), &v); err != nil {
		t.Fatal(answer)
	}
	return v
}

// post returns the status and the body of the answer. Headers are pairs of name and value.
func (v visitor) post(path string, body io.Reader, headers ...string) string {
	v.t.Helper()
	r, _ := http.NewRequestWithContext(v.t.Context(), "POST", v.url+"/ui/"+path, body)
	r.Header.Set("Authorization", "Bearer "+v.Ticket)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error()
	}
	defer reply.Body.Close()
	text, _ := io.ReadAll(reply.Body)
	return fmt.Sprint(reply.StatusCode, " ", string(text))
}

func gzipped(text string, times int) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	z.Write([]byte(text))
	z.Close()
	return strings.Repeat(b.String(), times)
}

func TestPageLoadsAsTheCommandDoes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := startAlone(t, noFaults, "enable_outfile_to_local=true", "user_files_secure_path="+dir)
	s, root := connect(t, a.address("")), visit(t, a.feHTTP, "root")
	s.run(`SELECT -1.5 AS d, 'x' AS s, DATE '2025-01-02' AS day INTO OUTFILE "file://` + dir + `/out" FORMAT AS parquet`)
	parquet, err := os.ReadFile(filesBelow(t, dir)[0])
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"plain.csv":         "id,note\n1,\"a, \"\"b\"\"\"\n2,C:\\new\\table\n3,NULL\n4,\\N\n",
		"2025 Köln (1).csv": "Tag;Preis;Ort\r\n31.01.2025;1.234,50;K\xf6ln\r\n01.02.2025;-3,00;Ulm\r\n",
		"lines.jsonl":       `{"a": 1, "b": {"c": [1]}}` + "\n" + `{"a": 2, "d": true}` + "\n",
		"array.json":        `[{"a": 1.5}, {"a": null}]`,
		"packed.csv.gz":     gzipped("a,b\n1,x\n2,y\n", 1),
		"twins.jsonl":       `{"e": "trade", "E": 17}`,
		"app.log":           "level:error java.lang.NullPointerException, again\n\tat a.b(C.java)\n支付失败; not paid\n",
		"syslog":            "up\ndown\n",
		"web.log.1.gz":      gzipped("up\ndown\n", 1),
		"columns.parquet":   string(parquet),
	} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		args := []string{"load", "--url", root.url, "--db", "command", "--create", path}
		if strings.Contains(name, "log") {
			args = append(args, "-H", "format: log")
		}
		for range 2 { // a table that was made for a file takes that file, once
			if code, out, told := tool(t, "", args...); code != 0 {
				t.Fatal(name, out, told)
			}
		}
		query := "?db=page&file=" + url.QueryEscape(name)
		if got := root.post("preview"+query, strings.NewReader(content)); !strings.Contains(got, `"rows":[[`) {
			t.Errorf("the preview of %s is %s", name, got)
		}
		if got := root.post("import"+query+"&create", strings.NewReader(content)); !strings.Contains(got, `"Success"`) {
			t.Errorf("the import of %s gives %s", name, got)
		}
	}
	const found = "SELECT count(*), sum(message MATCH_ALL 'NullPointerException error'), sum(message MATCH_ALL 'not 失败') FROM page.app"
	if got := fmt.Sprint(s.run(found)); got != "[[3 1 1]]" {
		t.Errorf("%s gives %s", found, got)
	}
	for _, table := range s.run("SHOW TABLES FROM command") {
		rows := "SELECT * FROM %s.`%s` ORDER BY 1"
		if s.run("DESC command.`" + table[0] + "`")[0][0] == "time" { // these lines get the time of their load
			rows = "SELECT message, level FROM %s.`%s` ORDER BY 1"
		}
		for _, query := range []string{"DESC %s.`%s`", rows} {
			got, want := s.run(fmt.Sprintf(query, "page", table[0])), s.run(fmt.Sprintf(query, "command", table[0]))
			if len(want) == 0 || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s: the page gives %v, the command %v", table[0], got, want)
			}
		}
	}
}

func TestPageGuardsUploads(t *testing.T) {
	t.Parallel()
	a, tmp := newAlone(t, noFaults), t.TempDir()
	a.env = append(a.env, "TMPDIR="+tmp)
	leftover := filepath.Join(tmp, "dorisgo-upload-1")
	if err := os.Mkdir(leftover, 0o700); err != nil {
		t.Fatal(err)
	}
	os.Chtimes(leftover, time.Time{}, time.Now().Add(-time.Hour))
	a.start()
	s := connect(t, a.address(""))
	for _, stmt := range []string{
		"CREATE DATABASE d", "CREATE TABLE d.t (id INT NOT NULL, n INT) DISTRIBUTED BY HASH(id) BUCKETS 1",
		"CREATE USER loader", "GRANT LOAD_PRIV ON d.* TO loader", "CREATE USER reader", "GRANT SELECT_PRIV ON d.* TO reader",
	} {
		s.run(stmt)
	}
	root, loader, reader := visit(t, a.feHTTP, "root"), visit(t, a.feHTTP, "loader"), visit(t, a.feHTTP, "reader")
	const good, bad, into = "id,n\n1,2\n", "id,n\n2,many\nthree,3\n", "import?db=d&table=t"
	for _, tt := range []struct {
		who              visitor
		path, body, want string
	}{
		{visitor{t: t, url: root.url}, into, good, "^401"},
		{reader, into, good, "^400 .*denied to user 'reader'"},
		{reader, "preview?db=d&table=t", good, "^400 .*denied to user 'reader'"},
		{loader, "import?db=d&table=new&create", good, "^400 cannot create table d.new.*denied"},
		{loader, into, good, `"Success","created":false,"already":false.*"loaded":1,`},
		{loader, into, good, `"Success".*"already":true.*"loaded":0,`},
		{loader, into + "&again", good, `"already":false.*"loaded":1,`},
		{loader, into, bad, `"Failed".*has changed since`},
		{loader, into + "&force", bad, `"Failed".*"loaded":0,.*many.*"error_url":"http`},
		{loader, into + "&file=long", bad + strings.Repeat("4,4\n", 1<<20), `"Failed".*"unknown":false.*many`},
		{loader, into + "&file=bad&header=max_filter_ratio:1&header=strict_mode:false", bad, `"loaded":1,"filtered":1,"unselected":0,"unconverted":1,.*many`},
		{root, into + "&create", good, "^400 table d.t exists already"},
		{root, "import?db=d&table=none", good, "^400 there is no table d.none"},
		{root, "import?db=d&create&table=" + url.QueryEscape("x` (a INT); DROP TABLE `d`.`t"), good, "^400 cannot create .*begins with a letter"},
		{root, into + "&header=two_phase_commit:true", good, "^400 .*not a header that the page takes"},
		{root, into + "&file=five&header=where:(", "id,n\n5,5\n", `"Failed".*"unknown":false`},
		{root, "preview?db=d&file=../../cut.parquet", "PAR1\x15", `^400 cannot read \.\./\.\./cut.parquet as Parquet`},
		{root, "preview?db=d&file=large.csv", gzipped(strings.Repeat("1,2\n", 1<<18), 101), "up to 100 MB"},
		{root, "preview?db=d&file=cut.csv", gzipped(good, 1)[:20], "^400 .*cut.csv"},
	} {
		got := tt.who.post(tt.path, strings.NewReader(tt.body))
		if !regexp.MustCompile(tt.want).MatchString(got) || strings.Contains(got, tmp) {
			t.Errorf("%s with %.20q: %s, want %s", tt.path, tt.body, got, tt.want)
		}
	}
	if got := root.post(into, strings.NewReader(good), "Sec-Fetch-Site", "cross-site"); !strings.HasPrefix(got, "403") {
		t.Errorf("a request of another site gets %s", got)
	}
	if got := fmt.Sprint(s.run("SELECT id FROM d.t ORDER BY 1")); got != "[[1] [1] [2]]" {
		t.Errorf("the table has %s", got)
	}

	uploads := func(want int) {
		t.Helper()
		eventually(t, time.Minute, fmt.Sprint(want, " temporary directories"), func() (bool, string) {
			dirs, _ := filepath.Glob(filepath.Join(tmp, "dorisgo-*"))
			return len(dirs) == want, fmt.Sprint(dirs)
		})
	}
	uploads(0)
	// Uploads that never end fill the user's places, but do not hold up another user or a stop.
	stalled, sender := io.Pipe()
	ended := make(chan string, 4)
	for range cap(ended) {
		go func() { ended <- loader.post(into, io.MultiReader(strings.NewReader(good), stalled)) }()
	}
	defer func() {
		sender.Close()
		for range cap(ended) {
			<-ended
		}
	}()
	uploads(cap(ended))
	if got := loader.post(into, strings.NewReader(good)); !strings.HasPrefix(got, "429 Too many uploads") {
		t.Errorf("a fifth upload gets %s", got)
	}
	if got := root.post(into, strings.NewReader(good)); !strings.Contains(got, "Success") {
		t.Errorf("another user's upload gets %s", got)
	}
	a.stop()
	uploads(0)
}
