package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"dorisgo/bench"
)

const galeraLibrary = "/usr/lib/galera/libgalera_smm.so"

func installGalera(context.Context) (bench.Contender, error) {
	program, err := bench.MariaDB.Find("")
	_, noLibrary := os.Stat(galeraLibrary)
	_, noScript := exec.LookPath("wsrep_sst_rsync")
	if err := errors.Join(err, noLibrary, noScript); err != nil {
		return bench.Contender{}, fmt.Errorf("%w: install Debian's mariadb-server and galera-4", err)
	}
	return bench.Contender{Start: func(ctx context.Context) (*bench.Server, error) {
		return bench.StartServer("Galera", func(s *bench.Server) error { return startGalera(ctx, s, program) })
	}}, nil
}

// startGalera starts three nodes with the settings of the single MariaDB. Clients use the last node.
func startGalera(ctx context.Context, s *bench.Server, program string) error {
	err := s.DropRoot("mysql")
	if err != nil {
		return err
	}
	s.NeedsKey = true
	ready := func(ctx context.Context) error {
		c, err := bench.Dial(ctx, s.Login)
		if err != nil {
			return err
		}
		return errors.Join(c.Exec("CREATE DATABASE IF NOT EXISTS joined"), c.Close()) // a node takes logins before it has joined
	}
	join := ""
	for range 3 {
		port := s.FreePort(ctx)
		dir, group := filepath.Join(s.Dir, port), loopback+s.FreePort(ctx)
		common := []string{"--no-defaults", "--datadir=" + dir, "--tmpdir=" + s.Dir}
		if join == "" {
			err = s.Prepare(ctx, program, "mariadb-install-db", append(common, "--auth-root-authentication-method=normal", "--skip-test-db")...)
		} else { // a node that joins copies the files of a member
			err = s.Prepare(ctx, program, "mkdir", dir)
		}
		if err != nil {
			return err
		}
		s.Login = bench.Login{Addr: loopback + port, User: "root"}
		if err := s.Serve(ctx, syscall.SIGKILL, ready, program, slices.Concat(common, bench.MariaDBOptions, []string{
			"--socket=" + dir + ".sock", "--port=" + port, "--binlog-format=ROW", "--innodb-autoinc-lock-mode=2",
			"--wsrep-on", "--wsrep-provider=" + galeraLibrary, "--wsrep-slave-threads=16",
			"--wsrep-node-address=" + group, "--wsrep-cluster-address=gcomm://" + join, "--wsrep-sst-receive-address=" + loopback + s.FreePort(ctx),
			"--wsrep-provider-options=gmcast.listen_addr=tcp://" + group + ";ist.recv_addr=" + loopback + s.FreePort(ctx),
		})...); err != nil {
			return err
		}
		join = group
	}
	return nil
}
