package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/conf"
	"dorisgo/internal/version"
)

// What bounds a bundle, beside its profiles' time.
const (
	pageTime    = 20 * time.Second
	bundleTime  = 3 * time.Minute
	pageBytes   = 16 << 20
	bundleBytes = 256 << 20
	logBytes    = 1 << 20
)

func debugCommand() *cobra.Command {
	c := &cobra.Command{Use: "debug", Short: "Collect what a bug report needs"}
	var l login
	var file string
	var logs []string
	var profile time.Duration
	b := &cobra.Command{
		Use: "bundle", Short: "Write one archive with the state of all nodes that answer", Args: cobra.NoArgs,
		Long: `Write one archive with what a bug report needs: the state of the cluster, undecided
transactions, and of each node its configuration, metrics, health, goroutines, and profiles
of memory and processor if enable_pprof is on there.

It contains no rows and no passwords, but labels and the names of databases, tables and
hosts. MISSING.txt in the archive lists what could not be collected.

The log of a node is added if this machine has it; add others with --log.`,
		Example: `  dorisgo debug bundle -H db1,db2,db3
  journalctl -u dorisgo-be -n 10000 > be.log && dorisgo debug bundle --log be.log`,
	}
	output.Result(b, func(cmd *cobra.Command, _ []string) (any, error) {
		return found(writeBundle(cmd, &l, file, logs, profile))
	})
	l.flags(b)
	b.Flags().StringVarP(&file, "file", "f", "", "name of the archive, by default dorisgo-bundle-TIME.tar.gz; - is standard output, and standard error gets the result")
	b.Flags().StringArrayVar(&logs, "log", nil, "add the end of this log; may be repeated")
	b.Flags().DurationVar(&profile, "profile-time", 5*time.Second, "how long to profile the processors; 0 turns that off")
	c.AddCommand(b)
	return c
}

// written is what `debug bundle` prints.
type written struct {
	File    string        `json:"file"`
	Missing []missingFile `json:"missing"`
	notes   io.Writer
}

// missingFile is one that could not be collected, or a node that does not answer.
type missingFile struct {
	File    string `json:"file"`
	Problem string `json:"problem"`
}

// WriteText writes the name of the archive if it has one, and notes what is missing.
func (r *written) WriteText(w io.Writer) {
	if len(r.Missing) > 0 {
		fmt.Fprintf(r.notes, "%d files could not be collected: MISSING.txt in it says why\n", len(r.Missing))
	}
	if r.File != "-" {
		fmt.Fprintln(w, r.File)
	}
}

func writeBundle(cmd *cobra.Command, l *login, file string, logs []string, profile time.Duration) (*written, error) {
	ctx, cancel := context.WithTimeout(cmd.Context(), bundleTime+profile)
	defer cancel()
	frontends, err := l.addresses()
	if err != nil {
		return nil, err
	}
	c, unreachable := client.Connect(ctx, frontends)
	if client.WrongLogin(unreachable) {
		return nil, withCure(unreachable)
	}
	name := "dorisgo-bundle-" + time.Now().Format("20060102-150405")
	file = cmp.Or(file, name+".tar.gz")
	out := os.Stdout
	if file == "-" {
		cmd.SetOut(cmd.ErrOrStderr()) // for the result
	} else if out, err = os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600); err != nil {
		return nil, err
	}
	b := newBundle(out, name)
	b.add("version.txt", []byte("dorisgo "+version.Version+"\n"), nil)
	if unreachable != nil {
		b.add("status.json", nil, unreachable)
		b.collect(ctx, frontends[0], usualNodes(frontends), profile)
	} else {
		b.collect(ctx, c.Address, b.listed(ctx, c), profile)
		_ = c.Close() // nothing is asked any more
	}
	for i, path := range logs {
		text, err := tailOf(path)
		b.add(fmt.Sprintf("logs/%d.log", i+1), text, err)
	}
	if err := errors.Join(b.close(), out.Close()); err != nil {
		return nil, fmt.Errorf("cannot write %s: %w", file, err)
	}
	if unreachable != nil && b.files == 1 { // the version alone
		err := withCure(unreachable)
		if file != "-" {
			err = errors.Join(err, os.Remove(file))
		}
		return nil, err
	}
	return &written{file, b.missing, cmd.ErrOrStderr()}, nil
}

// bundle is an archive that many add to.
type bundle struct {
	dir string
	zip *gzip.Writer

	mu      sync.Mutex
	tar     *tar.Writer
	files   int
	size    int
	missing []missingFile
	err     error
}

func newBundle(w io.Writer, dir string) *bundle {
	zip := gzip.NewWriter(w)
	return &bundle{dir: dir, zip: zip, tar: tar.NewWriter(zip), missing: []missingFile{}}
}

// add puts a file into the archive, or err into the list of what is missing.
func (b *bundle) add(name string, text []byte, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil && b.size+len(text) > bundleBytes {
		err = errors.New("the archive is full")
	}
	if err != nil {
		b.missing = append(b.missing, missingFile{name, err.Error()})
		return
	}
	b.files++
	b.size += len(text)
	b.write(name, text)
}

func (b *bundle) write(name string, text []byte) {
	if b.err == nil {
		b.err = b.tar.WriteHeader(&tar.Header{Name: b.dir + "/" + name, Mode: 0o600, Size: int64(len(text)), ModTime: time.Now()})
	}
	if b.err == nil {
		_, b.err = b.tar.Write(text)
	}
}

func (b *bundle) addJSON(name string, v any, err error) {
	var text []byte
	if err == nil {
		text, err = json.MarshalIndent(v, "", "  ")
	}
	b.add(name, text, err)
}

func (b *bundle) close() error {
	slices.SortFunc(b.missing, func(a, b missingFile) int { return strings.Compare(a.File, b.File) })
	var list []byte
	for _, m := range b.missing {
		list = fmt.Appendf(list, "%s: %s\n", m.File, m.Problem)
	}
	if len(list) > 0 {
		b.write("MISSING.txt", list)
	}
	return errors.Join(b.err, b.tar.Close(), b.zip.Close())
}

// bundleNode is a node as its HTTP clients reach it.
type bundleNode struct {
	role, scheme, host, port string
	// mysql is the MySQL port of a frontend.
	mysql int
}

// listed are the nodes that the cluster lists. It also adds what else the cluster says.
func (b *bundle) listed(ctx context.Context, c *client.Conn) (all []bundleNode) {
	status, err := admin.Look(ctx, c)
	if err == nil {
		status.HideRows()
	}
	b.addJSON("status.json", status, err)
	txns, err := admin.Txns(ctx, c, "", admin.Undecided)
	b.addJSON("transactions.json", txns, err)
	frontends, err := admin.Frontends(ctx, c)
	if err != nil {
		b.add("frontends", nil, err)
	}
	for _, f := range frontends {
		all = append(all, frontendNode(c.Address, f))
	}
	backends, err := admin.Backends(ctx, c)
	if err != nil {
		b.add("backends", nil, err)
	}
	for _, n := range backends {
		all = append(all, backendNode(c.Address, n))
	}
	return all
}

func backendNode(login client.Address, b admin.Backend) bundleNode {
	return bundleNode{"be", httpScheme(login), hostOf(b.Address), strconv.FormatInt(int64(b.HTTPPort), 10), 0}
}

func frontendNode(login client.Address, f admin.Frontend) bundleNode {
	return bundleNode{"fe", httpScheme(login), hostOf(f.Address), strconv.FormatInt(int64(f.HTTPPort), 10), int(f.QueryPort)}
}

// hostOf is the host of an address, which may have no port yet.
func hostOf(addr string) string {
	host, _, _ := strings.CutLast(addr, ":")
	return host
}

// usualNodes are a frontend and a backend on each machine, at the usual ports: nobody lists
// the real ones.
func usualNodes(given []client.Address) (all []bundleNode) {
	for _, a := range given {
		all = append(all,
			bundleNode{"fe", httpScheme(a), a.Host, conf.DefaultFE().HTTPPort.String(), a.Port},
			bundleNode{"be", httpScheme(a), a.Host, conf.DefaultBE().WebPort.String(), 0})
	}
	return all
}

// httpScheme is https for who demands encryption.
func httpScheme(a client.Address) string {
	if a.TLS != nil {
		return "https"
	}
	return "http"
}

// collect asks the nodes, some at a time.
func (b *bundle) collect(ctx context.Context, login client.Address, nodes []bundleNode, profile time.Duration) {
	web := newNodeHTTP(login)
	var asking errgroup.Group
	asking.SetLimit(8)
	for _, n := range nodes {
		asking.Go(func() error {
			b.addNode(ctx, web, n, profile)
			return nil
		})
	}
	_ = asking.Wait() // what a node does not give is in the list
}

// addNode adds what either role tells, or that it does not answer.
func (b *bundle) addNode(ctx context.Context, web *nodeHTTP, n bundleNode, profile time.Duration) {
	dir := n.role + "_" + n.host + "_" + n.port
	get := func(path string) ([]byte, error) { return web.fetch(ctx, http.MethodGet, n, path, pageTime+profile) }
	text, err := get("/api/health/live")
	if _, silent := errors.AsType[*url.Error](err); silent {
		b.add(dir, nil, err)
		return
	}
	b.add(dir+"/health.txt", text, err)
	config, err := nodeConfig(ctx, web, n)
	b.addJSON(dir+"/config.json", config, err)
	text, err = get("/metrics")
	b.add(dir+"/metrics.txt", text, err)
	profiles := map[string]string{"goroutines.txt": "goroutine?debug=2", "heap.pprof": "heap"}
	if seconds := int(profile.Seconds()); seconds > 0 {
		profiles["cpu.pprof"] = fmt.Sprintf("profile?seconds=%d", seconds)
	}
	for file, path := range profiles {
		if config["enable_pprof"] == "false" {
			b.add(dir+"/"+file, nil, errors.New("enable_pprof is off"))
			continue
		}
		text, err := get("/debug/pprof/" + path)
		b.add(dir+"/"+file, text, err)
	}
	text, err = nodeLog(n.host, config["sys_log_file"])
	b.add(dir+"/end.log", text, err)
}

// nodeConfig is what a frontend says in SQL, and a backend over HTTP.
func nodeConfig(ctx context.Context, web *nodeHTTP, n bundleNode) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, pageTime)
	defer cancel()
	if n.role == "be" {
		return backendConfig(ctx, web, n)
	}
	a := web.login
	a.Host, a.Port, a.DB = n.host, n.mysql, ""
	c, err := client.Connect(ctx, []client.Address{a})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	r, err := c.Run(ctx, "SHOW FRONTEND CONFIG")
	if err != nil {
		return nil, err
	}
	config := map[string]string{}
	for _, row := range r.Rows {
		config[*row[0]] = *row[1]
	}
	return config, nil
}

func backendConfig(ctx context.Context, web *nodeHTTP, n bundleNode) (map[string]string, error) {
	text, err := web.fetch(ctx, http.MethodGet, n, "/api/show_config", pageTime)
	if err != nil {
		return nil, err
	}
	var rows [][]string // name, type, value, mutable
	if err := json.Unmarshal(text, &rows); err != nil {
		return nil, err
	}
	config := map[string]string{}
	for _, r := range rows {
		config[r[0]] = r[2]
	}
	return config, nil
}

// nodeLog is the end of a node's log, if this machine is the node's.
func nodeLog(host, path string) ([]byte, error) {
	if path == "" {
		return nil, errors.New("the node writes it to its standard error: add it with --log")
	}
	if !isLocal(host) {
		return nil, fmt.Errorf("it is %s on %s: copy it, and add it with --log", path, host)
	}
	return tailOf(path)
}

// isLocal reports whether a host is this machine: others' addresses cannot be listened on.
func isLocal(host string) bool {
	l, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", net.JoinHostPort(host, "0"))
	return err == nil && l.Close() == nil
}

// tailOf is the end of a file in whole lines.
func tailOf(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	from := max(0, info.Size()-logBytes)
	text, err := io.ReadAll(io.NewSectionReader(f, from, logBytes))
	if from > 0 {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text, err
}
