package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"dorisgo/be"
	"dorisgo/conf"
	"dorisgo/internal/fsutil"
	"dorisgo/internal/version"
	"dorisgo/standalone"
)

const defaultDataDir = "dorisgo-data"

type standaloneFlags struct {
	dir                 string
	mysql, feHTTP, http int
	flight              int
	src                 *conf.Source
	acceptLoss          []string
	hints, greet        bool
	// opened are the ports of an earlier start in this process.
	opened *standalone.Ports
}

// ports are those of the flags that were given, and otherwise those of the keys. That of Flight is -1
// if it stays closed.
func (f *standaloneFlags) ports(cmd *cobra.Command, fc *conf.FE, bc *conf.BE) standalone.Ports {
	if f.opened != nil {
		again := *f.opened
		again.Flight = cmp.Or(again.Flight, -1)
		return again
	}
	port := func(flag string, given int, key *conf.Int) int {
		if cmd.Flags().Changed(flag) {
			return given
		}
		return key.Int()
	}
	return standalone.Ports{
		MySQL:  port("mysql-port", f.mysql, &fc.QueryPort),
		FEHTTP: port("fe-http-port", f.feHTTP, &fc.HTTPPort),
		BEHTTP: port("be-http-port", f.http, &bc.WebPort),
		Flight: port("flight-port", f.flight, &fc.FlightPort),
	}
}

func standaloneCommand() *cobra.Command {
	var f standaloneFlags
	c := &cobra.Command{
		Use: "standalone", Short: "Run one frontend and one backend in this process until SIGTERM", Args: cobra.NoArgs,
		Long: `Run one frontend and one backend in this process until SIGTERM or Ctrl-C.

It takes the keys of fe.conf and of be.conf, from --conf and --set. It listens on 127.0.0.1
unless advertise_host names another address.`,
		Example: `  dorisgo standalone
  dorisgo standalone --data-dir /var/lib/dorisgo/standalone --conf /etc/dorisgo/standalone.conf`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// Programs name a directory, and read the line that begins with "ready".
			f.greet = onTerminal(cmd.OutOrStdout()) || !cmd.Flags().Changed("data-dir")
			err := runStandalone(cmd, &f)
			for be.StartsAgain(err) && cmd.Context().Err() == nil {
				err = runStandalone(cmd, &f)
			}
			return err
		},
	}
	c.Flags().StringVar(&f.dir, "data-dir", defaultDataDir, "directory of all data; made if it is missing")
	c.Flags().IntVar(&f.mysql, "mysql-port", 9030, "port of the MySQL protocol; 0 is any free one")
	c.Flags().IntVar(&f.feHTTP, "fe-http-port", 8030, "port of the frontend's HTTP; 0 is any free one")
	c.Flags().IntVar(&f.http, "be-http-port", 8040, "port of the backend's HTTP; 0 is any free one")
	c.Flags().IntVar(&f.flight, "flight-port", -1, "port of Arrow Flight SQL; 0 is any free one, and -1 turns it off")
	f.src = sourceFlags(c)
	c.Flags().StringArrayVar(&f.acceptLoss, "accept-loss", nil, "UUID of a directory whose loss is accepted; may be repeated")
	c.Flags().BoolVar(&f.hints, "hints", false, "print how to connect and what to try")
	return c
}

func runStandalone(cmd *cobra.Command, f *standaloneFlags) error {
	started := watchStart(cmd.Context(), abandonStart)
	defer started()
	stopping := &stopWatch{abandon: abandonStop}
	defer stopping.cancel()
	tuneProcess()
	dir, err := filepath.Abs(f.dir)
	if err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	fc, bc, warnings, err := standaloneConf(dir, *f.src)
	if err != nil {
		return err
	}
	if files := filesDir(dir); bc.UserFiles.Get() == files {
		if err := os.MkdirAll(files, 0o755); err != nil {
			return unfitIfDisk(fmt.Errorf("cannot make the data directory: %w: choose another with --data-dir", err))
		}
	}
	defer be.LimitMemory(bc)()
	log, closeLog, err := openLog("", &fc.Logs, warnings)
	if err != nil {
		return err
	}
	defer closeLog()
	closeToOthers(log, slices.Concat(pathsOfFE(fc), pathsOfBE(bc), []string{filesDir(dir)})...)
	auditor, closeAudit, err := openAudit(&fc.Logs, log)
	if err != nil {
		return err
	}
	defer logClose(log, "the audit log", closeAudit)
	host := cmp.Or(fc.AdvertiseHost.Get(), "127.0.0.1")
	ports := f.ports(cmd, fc, bc)
	cfg := standalone.Config{
		DataDir: dir, FE: fc, BE: bc, Host: host, MySQLPort: ports.MySQL, FEHTTPPort: ports.FEHTTP, BEHTTPPort: ports.BEHTTP,
		Flight: ports.Flight >= 0, FlightPort: ports.Flight,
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
	if f.greet || f.hints {
		greet(out, dir, host, s.Ports)
	}
	if f.hints {
		printHints(out, host, bc.UserFiles.Get(), s.Ports)
	}
	// A start in the same process keeps the ports.
	f.opened, f.acceptLoss, f.hints, f.greet = &s.Ports, nil, false, false
	err = s.Failed(ctx)
	stopping.begin()
	if err != nil {
		err = unfitError{err}
	} else {
		log.Info("stopping")
	}
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if be.StartsAgain(err) {
		cancel() // open groups cannot be stored: the next start commits them from their WAL
	}
	if err = errors.Join(err, s.Stop(stop)); err == nil {
		log.Info("stopped")
	}
	return err
}

const portsFile = "ports.json"

// writePorts puts the chosen ports into portsFile, whole or not at all.
func writePorts(dir string, p standalone.Ports) error {
	b, err := json.MarshalIndent(p, "", "    ")
	if err != nil {
		return err
	}
	return fsutil.WriteFile(vfs.Default, filepath.Join(dir, portsFile), append(b, '\n'))
}

// readPorts returns the ports that the standalone of a directory opened last.
func readPorts(dir string) (p standalone.Ports, err error) {
	b, err := os.ReadFile(filepath.Join(dir, portsFile))
	if err == nil {
		err = json.Unmarshal(b, &p)
	}
	if err != nil {
		return p, fmt.Errorf("no standalone has started in %s: %w", dir, err)
	}
	return p, nil
}
