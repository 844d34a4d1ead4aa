package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"dorisgo/be"
	"dorisgo/conf"
	"dorisgo/internal/version"
	"dorisgo/standalone"
	"dorisgo/storage"
)

type standaloneFlags struct {
	dir                 string
	mysql, feHTTP, http int
	sets, acceptLoss    []string
	hints               bool
}

func standaloneCommand() *cobra.Command {
	var f standaloneFlags
	c := &cobra.Command{
		Use: "standalone --data-dir DIR", Short: "Run one frontend and one backend in this process until SIGTERM", Args: cobra.NoArgs,
		Example: "  dorisgo standalone --data-dir data",
		RunE: func(cmd *cobra.Command, _ []string) error {
			err := runStandalone(cmd, &f)
			for errors.Is(err, storage.ErrDamaged) && cmd.Context().Err() == nil {
				err = runStandalone(cmd, &f)
			}
			return err
		},
	}
	c.Flags().StringVar(&f.dir, "data-dir", "", "directory of all data; made if it is missing")
	c.Flags().IntVar(&f.mysql, "mysql-port", 9030, "port of the MySQL protocol; 0 is any free one")
	c.Flags().IntVar(&f.feHTTP, "fe-http-port", 8030, "port of the frontend's HTTP; 0 is any free one")
	c.Flags().IntVar(&f.http, "be-http-port", 8040, "port of the backend's HTTP; 0 is any free one")
	c.Flags().StringArrayVar(&f.sets, "set", nil, "key=value of fe.conf or be.conf; may be repeated")
	c.Flags().StringArrayVar(&f.acceptLoss, "accept-loss", nil, "UUID of a directory whose loss is accepted; may be repeated")
	c.Flags().BoolVar(&f.hints, "hints", false, "print how to connect and what to try")
	if err := c.MarkFlagRequired("data-dir"); err != nil {
		panic(err) // the flag is defined above
	}
	return c
}

// elsewhere are the keys that only nodes apart have, and what a standalone has in
// their place.
var elsewhere = map[string]string{
	"query_port": "--mysql-port", "http_port": "--fe-http-port", "webserver_port": "--be-http-port",
	"meta_dir": "--data-dir", "storage_root_path": "--data-dir", "listen_host": "advertise_host",
	"priority_networks": "", "edit_log_port": "", "rpc_port": "", "fe_gossip_port": "", "gossip_seeds": "",
	"be_port": "", "heartbeat_service_port": "", "be_gossip_port": "", "frontends": "", "frontends_expected": "", "fe_role": "",
	"peer_tls": "", "peer_tls_cert": "", "peer_tls_key": "", "peer_tls_ca": "", "in_stateful_set": "",
}

// knownKey refuses a --set whose key neither role has. Its value may be a secret.
func knownKey(f *conf.FE, b *conf.BE, set string) error {
	key, _, _ := strings.Cut(set, "=")
	if key = strings.TrimSpace(key); f.Has(key) || b.Has(key) {
		return nil
	}
	return fmt.Errorf("--set %s: no key of fe.conf or be.conf has that name", key)
}

// standaloneConf reads the keys of both roles; a key that neither knows is a
// mistake.
func standaloneConf(dir string, sets []string) (*conf.FE, *conf.BE, error) {
	f, b := conf.DefaultFE(), conf.DefaultBE()
	var errs []error
	for _, s := range sets {
		key, _, _ := strings.Cut(s, "=")
		key = strings.TrimSpace(key)
		switch instead, is := elsewhere[key]; {
		case instead != "":
			errs = append(errs, fmt.Errorf("--set %s: a standalone takes %s", s, instead))
		case is:
			errs = append(errs, fmt.Errorf("--set %s: a standalone has no other nodes", s))
		default:
			errs = append(errs, knownKey(f, b, s))
		}
	}
	defaults := standalone.Dirs(dir)
	// One process has one backend. Whoever sets the key comes after this.
	if os.Getenv("DORISGO_DEFAULT_REPLICATION_NUM") == "" {
		defaults = append(defaults, "default_replication_num=1")
	}
	src := conf.Source{Env: os.Environ(), Sets: append(defaults, sets...), Shared: true}
	for _, load := range []func(conf.Source) ([]string, error){f.Load, b.Load} {
		_, err := load(src)
		errs = append(errs, err)
	}
	if err := errors.Join(append(errs, f.Validate(), b.Validate())...); err != nil {
		return nil, nil, usageError{err}
	}
	return f, b, nil
}

func runStandalone(cmd *cobra.Command, f *standaloneFlags) error {
	started := watchStart(cmd.Context(), abandonStart)
	defer started()
	spareProcs()
	dir, err := filepath.Abs(f.dir)
	if err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	fc, bc, err := standaloneConf(dir, f.sets)
	if err != nil {
		return err
	}
	defer be.LimitMemory(bc)()
	log, closeLog, err := newLogger(feLogKeys(fc))
	if err != nil {
		return usageError{err}
	}
	defer logClose(log, "the log", closeLog)
	auditor, closeAudit, err := openAudit(fc)
	if err != nil {
		return err
	}
	defer logClose(log, "the audit log", closeAudit)
	host := fc.AdvertiseHost.Get()
	if host == "" {
		host = "127.0.0.1"
	}
	cfg := standalone.Config{
		DataDir: dir, FE: fc, BE: bc, Host: host, MySQLPort: f.mysql, FEHTTPPort: f.feHTTP, BEHTTPPort: f.http,
		Audit: auditor, AcceptLoss: f.acceptLoss, Version: version.Version, Logger: log,
	}
	ctx := cmd.Context()
	s, err := standalone.Start(ctx, cfg)
	if err != nil {
		return startError(ctx, log, err)
	}
	started()
	out := cmd.OutOrStdout()
	if err := writePorts(dir, s.Ports); err != nil {
		log.Error("ports.json could not be written", "err", err)
	}
	fmt.Fprintf(out, "ready mysql=%d fe_http=%d be_http=%d\n", s.Ports.MySQL, s.Ports.FEHTTP, s.Ports.BEHTTP)
	if f.hints {
		printHints(out, host, s.Ports)
	}
	// A start after damage in the storage keeps the ports.
	f.mysql, f.feHTTP, f.http, f.acceptLoss, f.hints = s.Ports.MySQL, s.Ports.FEHTTP, s.Ports.BEHTTP, nil, false
	err = s.Failed(ctx)
	if err != nil {
		err = unfitError{err}
	} else {
		log.Info("stopping")
	}
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if errors.Is(err, storage.ErrDamaged) {
		cancel() // open groups cannot be stored: the next start commits them from their WAL
	}
	return errors.Join(err, s.Stop(stop))
}

// writePorts puts the chosen ports into ports.json, whole or not at all.
func writePorts(dir string, p standalone.Ports) error {
	b, err := json.MarshalIndent(p, "", "    ")
	if err != nil {
		return err
	}
	path := filepath.Join(dir, "ports.json")
	if err := os.WriteFile(path+".tmp", append(b, '\n'), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}

func printHints(w io.Writer, host string, p standalone.Ports) {
	fmt.Fprintf(w, `
Connect in another shell:

    mariadb -h %[1]s -P %[2]d -u root

and paste:

    CREATE DATABASE db; USE db;
    CREATE TABLE dt (id int(11) NOT NULL, name varchar(50) NULL, score int(11) NULL) ENGINE=OLAP
      DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1
      PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "auto");
    SET group_commit = sync_mode;
    INSERT INTO dt VALUES (1, 'Bob', 90), (2, 'Alice', 99);
    SELECT * FROM dt;

Load a file by HTTP:

    printf '6,Amy,60\n7,Ross,98\n' > data.csv
    curl --location-trusted -u root: -T data.csv -H "group_commit:async_mode" -H "column_separator:," \
         http://%[1]s:%[3]d/api/db/dt/_stream_load

Watch it in a browser, as root without a password: http://%[1]s:%[3]d/

All documented examples: MYSQL_PORT=%[2]d HTTP_PORT=%[3]d examples/walkthrough.sh
Stop with Ctrl-C.
`, host, p.MySQL, p.FEHTTP)
}
