package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"dorisgo/client/bulkload"
	"dorisgo/client/sniff"
	"dorisgo/client/streamload"
	"dorisgo/cmd/dorisgo/output"
)

// loadFlags are named as doris-streamloader names them; what it has no name for
// follows the same form.
type loadFlags struct {
	sources, urls []string
	login
	table               string
	sniff               sniff.Options
	create, dryRun      bool
	header, curlHeaders []string
	// load has the flags that need no conversion.
	load bulkload.Options
	// These are in seconds.
	timeout, retryInterval, reportEvery int
	quiet, debug                        bool
}

// partialError: some of it was done. Exit code 4.
type partialError struct{ error }

func (e partialError) Unwrap() error { return e.error }

const loadLong = `Load files, directories or standard input by Stream Load, in parallel and in chunks.

Format, compression, encoding, separator, quotes and header are found in each file,
and columns are matched by name. Headers that are given win. --create makes the table
from the file, and --dry-run shows what would be done.

The table remembers what it got of each file. So the same command run again, after an
error or on another machine, loads only what is missing or was appended. A file that
has changed otherwise is refused, unless --force is given. To load the same bytes once
more, give another --label.

Exit codes: 0 all is loaded; 1 nothing is loaded; 2 wrong usage; 4 some chunks are
loaded and others are not.`

func loadCommand() *cobra.Command {
	var f loadFlags
	c := &cobra.Command{
		Use: "load [FILE…]", Short: "Load files of any size by Stream Load, resumable and in parallel", Long: loadLong,
		Example: `  dorisgo load --db db --create people.csv
  dorisgo load --url 127.0.0.1:8030 --db db --table t 'data/*.csv'
  zcat big.gz | dorisgo load --db db --table t -H 'format: json' --label big_2026 -
  dorisgo load --url fe-0:8030,fe-1:8030 --db db --table t --password_file secret --output json data/`,
	}
	output.Result(c, func(cmd *cobra.Command, args []string) (any, error) { return runLoad(cmd, &f, args) })
	p := c.Flags()
	p.StringArrayVar(&f.sources, "source_file", nil, "files, globs, directories, or - for standard input, separated by commas; may be repeated, or given as arguments")
	p.StringSliceVar(&f.urls, "url", []string{"http://127.0.0.1:8030"}, "HTTP addresses of frontends, a list: the next is tried when one does not answer")
	p.StringVar(&f.db, "db", "", "database; without it, the only one that has the table")
	p.StringVar(&f.table, "table", "", "table; without it, the name of the file")
	p.BoolVar(&f.create, "create", false, "make the table, and the database, from the files if they do not exist")
	p.BoolVar(&f.load.Force, "force", false, "load a file whole that has changed since it was loaded, or begins like another")
	p.BoolVar(&f.dryRun, "dry-run", false, "show what is found, the statement for a missing table and the first rows; change nothing")
	p.StringVar(&f.sniff.Encoding, "encoding", "", "of the files, such as windows-1252 or gbk, if it is not found")
	p.StringVar(&f.sniff.Decimal, "decimal", "", "decimal mark, . or , where the numbers do not prove it")
	p.StringVar(&f.sniff.DateOrder, "date-order", "", "dmy, mdy or ymd, where the dates do not prove it")
	// The connection flags of the other commands, but -H, which is a header here.
	p.StringSliceVar(&f.frontends, "host", []string{"127.0.0.1"}, "frontends, as host or host:port of the MySQL protocol, in place of --url")
	p.IntVarP(&f.port, "port", "P", defaultMySQLPort, "MySQL port of the frontends")
	p.StringVarP(&f.db, "database", "D", "", "the same as --db")
	p.StringVar(&f.user, "user", "root", "the same as --u")
	p.StringVar(&f.secret.password, "password", "", "the same as --p")
	p.StringVar(&f.secret.file, "password-file", "", "the same as --password_file")
	p.BoolVar(&f.secret.ask, "ask-password", false, "the same as --ask_password")
	p.BoolVar(&f.ssl, "ssl", false, "encrypt the connections to --host, and verify its certificate")
	p.StringVar(&f.ca, "ssl-ca", "", "the same as --ssl_ca")
	p.StringVarP(&f.user, "u", "u", "root", "user")
	p.StringVarP(&f.secret.password, "p", "p", "", "password; others on this machine can see it here, so better one of the next three")
	p.StringVar(&f.secret.file, "password_file", "", "file whose first line is the password")
	p.BoolVarP(&f.secret.ask, "ask_password", "W", false, "ask for the password on the terminal; without any of these flags it is the environment variable DORISGO_PASSWORD")
	p.StringVar(&f.ca, "ssl_ca", "", "PEM file of the authorities to verify https addresses by, in place of the machine's")
	p.StringArrayVar(&f.header, "header", nil, "Stream Load headers as name:value?name:value; may be repeated; label is taken for --label")
	p.StringArrayVarP(&f.curlHeaders, "request_header", "H", nil, "one Stream Load header as name: value, in which ? is nothing special; may be repeated")
	p.StringVar(&f.load.Prefix, "label", bulkload.DefaultPrefix, "prefix of all labels")
	p.BoolVar(&f.load.Compress, "compress", false, "send bodies as LZ4")
	p.IntVar(&f.timeout, "timeout", 36000, "bound of one request, and of the wait for an earlier one under the same label, in seconds")
	p.Int64Var(&f.load.ChunkBytes, "max_byte_per_task", bulkload.DefaultChunkBytes, "a chunk ends at the first row that ends at so many bytes or more")
	p.IntVar(&f.load.Workers, "workers", 0, "chunks that are sent at a time; 0 is a number that fits the processors")
	p.BoolVar(&f.load.CheckUTF8, "check_utf8", true, "refuse chunks that are not UTF-8, before they are sent")
	p.IntVar(&f.load.Retries, "auto_retry_times", 8, "how often a chunk is sent again when nothing else helps")
	p.IntVar(&f.retryInterval, "auto_retry_interval", 60, "longest pause before that, in seconds; the first is one second, each later one twice as long")
	p.IntVar(&f.reportEvery, "report_duration", 1, "seconds between two states of the progress bar's rates")
	p.BoolVarP(&f.quiet, "quiet", "q", false, "neither progress nor notes on standard error")
	p.BoolVar(&f.debug, "debug", false, "a line on standard error for each chunk's file, place and label")
	// Flags of doris-streamloader that tune what does not exist here.
	for _, name := range []string{"batch", "batch_byte", "disk_throughput", "streamload_throughput", "queue_size"} {
		p.Int(name, 0, "no effect: chunks stream from the file")
		_ = p.MarkHidden(name) // only an unknown name is refused
	}
	p.String("auto_retry", "", "no effect: labels tell what is missing")
	_ = p.MarkHidden("auto_retry")
	return c
}

func runLoad(cmd *cobra.Command, f *loadFlags, args []string) (any, error) {
	o, err := f.options()
	if err != nil {
		return nil, usageError{err}
	}
	sources, err := bulkload.Expand(append(f.sources, args...), cmd.InOrStdin(), o.Headers["compress_type"] == "")
	if err != nil {
		return nil, usageError{err}
	}
	target, err := f.target(cmd.Flags().Changed)
	if err != nil {
		return nil, usageError{err}
	}
	target.loginInHeader = o.Headers["token"] != "" || o.Headers["authorization"] != ""
	if err := target.findURLs(cmd.Context()); err != nil {
		return nil, err
	}
	if err := target.name(cmd.Context(), sources); err != nil {
		return nil, err
	}
	o.Table = f.db + "." + f.table
	target.http.DB, target.http.Table, target.http.Connections = f.db, f.table, o.Workers
	client, err := streamload.New(target.http)
	if err != nil {
		return nil, usageError{err}
	}
	defer client.Close()
	o.Server = client
	files := &loadFiles{target: target, server: client, options: o, sources: sources}
	if f.dryRun {
		files.options.Retries = 0
		return files.dryRun(cmd.Context())
	}
	bar := f.progress(cmd.ErrOrStderr(), sources)
	o.Events, o.Prepare = bar.events(), files.prepare
	files.options = o
	r, err := bulkload.Run(cmd.Context(), sources, o)
	bar.close()
	if err != nil {
		return nil, usageError{err}
	}
	switch r.Status {
	case bulkload.Success:
		return r, nil
	case bulkload.Partial:
		return r, partialError{errors.New("a part is not loaded, see the report")}
	}
	return r, errors.New("nothing is loaded, see the report")
}

// options checks the flags.
func (f *loadFlags) options() (bulkload.Options, error) {
	o := f.load
	o.Headers = map[string]string{}
	o.Timeout = time.Duration(f.timeout) * time.Second
	o.RetryPause = time.Duration(f.retryInterval) * time.Second
	switch {
	case f.timeout < 1 || o.ChunkBytes < 1 || f.reportEvery < 1:
		return o, errors.New("--timeout, --max_byte_per_task and --report_duration have to be positive")
	case o.Workers < 0 || o.Retries < 0 || f.retryInterval < 0:
		return o, errors.New("--workers, --auto_retry_times and --auto_retry_interval cannot be negative")
	}
	o.Workers = cmp.Or(o.Workers, min(8, max(2, runtime.GOMAXPROCS(0))))
	set := func(text string) error {
		name, value, ok := strings.Cut(text, ":")
		if name = strings.ToLower(strings.TrimSpace(name)); !ok || name == "" {
			return fmt.Errorf("the header %q is not of the form name:value", text)
		}
		if name == "label" {
			o.Prefix = strings.TrimSpace(value)
			return nil
		}
		o.Headers[name] = strings.Trim(value, " ")
		return nil
	}
	for _, h := range f.header {
		for one := range strings.SplitSeq(h, "?") {
			if one == "" {
				continue
			}
			if err := set(one); err != nil {
				return o, fmt.Errorf("%w; a value with ? in it can be given by -H", err)
			}
		}
	}
	for _, h := range f.curlHeaders {
		if err := set(h); err != nil {
			return o, fmt.Errorf("%w; a frontend is named by --host", err)
		}
	}
	return o, errors.Join(o.Check(), f.sniff.Check())
}

// askPassword asks on the terminal itself: standard input may be what is loaded.
func askPassword(user string) (string, error) {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return "", fmt.Errorf("--ask_password needs a terminal: %w", err)
	}
	defer tty.Close()
	fmt.Fprintf(tty, "Password of %s: ", user)
	b, err := term.ReadPassword(int(tty.Fd()))
	fmt.Fprintln(tty)
	if err != nil {
		return "", fmt.Errorf("cannot read the password: %w", err)
	}
	return string(b), nil
}

// progress chooses what is told on the way.
func (f *loadFlags) progress(w io.Writer, sources []*bulkload.Source) *loadProgress {
	p := &loadProgress{w: w, quiet: f.quiet, debug: f.debug, every: time.Duration(f.reportEvery) * time.Second}
	if !f.quiet && onTerminal(w) {
		total := int64(0)
		for _, s := range sources {
			if s.Size < 0 {
				total = -1
				break
			}
			total += s.Size
		}
		p.show(total)
	}
	return p
}
