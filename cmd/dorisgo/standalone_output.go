package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"dorisgo/conf"
	"dorisgo/internal/version"
	"dorisgo/standalone"
)

// reachable is the host by which this machine reaches a listener.
func reachable(host string) string {
	switch ip := net.ParseIP(host); {
	case host == "" || ip.Equal(net.IPv4zero):
		return "127.0.0.1"
	case ip.IsUnspecified():
		return "::1"
	}
	return host
}

func webAddress(host string, p standalone.Ports) string {
	return "http://" + net.JoinHostPort(reachable(host), strconv.Itoa(p.FEHTTP))
}

// typedCommand is how a user runs this program. After make run or make demo, it may not be installed.
func typedCommand() string {
	if _, err := exec.LookPath("dorisgo"); err != nil {
		return os.Args[0]
	}
	return "dorisgo"
}

// greet tells a person where a standalone is.
func greet(w io.Writer, dir, host string, p standalone.Ports) {
	sql := typedCommand() + " sql"
	if host := reachable(host); host != "127.0.0.1" {
		sql += " -h " + host
	}
	if p.MySQL != conf.DefaultFE().QueryPort.Int() {
		sql += " -P " + strconv.Itoa(p.MySQL)
	}
	fmt.Fprintf(w, `dorisgo %s is running. Ctrl-C stops it.
  Data  %s
  SQL   %s
  Web   %s/ (user root, no password at first)
`, version.Version, dir, sql, webAddress(host, p))
	if p.Flight != 0 {
		fmt.Fprintf(w, "  Arrow grpc://%s (Flight SQL)\n", net.JoinHostPort(reachable(host), strconv.Itoa(p.Flight)))
	}
}

func printHints(w io.Writer, host, files string, p standalone.Ports) {
	fmt.Fprintf(w, `
Any MySQL client connects too:

    mariadb -h %s -P %d -u root

Paste:

    CREATE DATABASE IF NOT EXISTS db; USE db;
    CREATE TABLE scores (id INT NOT NULL, name VARCHAR(50), score INT)
      PROPERTIES ("group_commit_interval_ms" = "auto");
    SET group_commit = async_mode, read_own_writes = on;
    INSERT INTO scores VALUES (1, 'Bob', 90), (2, 'Alice', 99);
    SELECT * FROM scores;

Load a file by HTTP:

    printf '6,Amy,60\n7,Ross,98\n' > data.csv
    curl --location-trusted -u root: -T data.csv -H "group_commit:async_mode" -H "column_separator:," \
         %s/api/db/scores/_stream_load
`, reachable(host), p.MySQL, webAddress(host, p))
	if files != "" {
		fmt.Fprintf(w, `
Back up:

    CREATE REPOSITORY vault WITH LOCAL ON LOCATION %q;
    BACKUP SNAPSHOT db.monday TO vault;
`, "file://"+files+"/vault")
	}
}

// routineMessages begin the messages by which nodes say how they find each other and who leads. In a
// standalone they are the same at each start.
var routineMessages = []string{
	"raft: starting snapshot", "snapshot: creating", "snapshot: reaping", "raft: compacting logs", "raft: no logs to truncate", "raft: snapshot complete",
	"raft: starting restore", "raft: snapshot restore progress", "raft: restored from snapshot",
	"raft: initial configuration", "raft: entering ", "raft: heartbeat timeout reached", "raft: pre-vote successful", "raft: election won",
	"this frontend founds a cluster", "this frontend belongs to no cluster yet", "this frontend leads",
	"waiting for a frontend to register this backend", "backend registered", "storage root created its ballast file",
}

// standaloneLog is the log of a standalone: it has routineMessages at level DEBUG.
type standaloneLog struct{ slog.Handler }

func (a standaloneLog) Handle(ctx context.Context, r slog.Record) error {
	if slices.ContainsFunc(routineMessages, func(f string) bool { return strings.HasPrefix(r.Message, f) }) {
		if r.Level = slog.LevelDebug; !a.Enabled(ctx, r.Level) {
			return nil
		}
	}
	return a.Handler.Handle(ctx, r)
}

func (a standaloneLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return standaloneLog{a.Handler.WithAttrs(attrs)}
}

func (a standaloneLog) WithGroup(name string) slog.Handler {
	return standaloneLog{a.Handler.WithGroup(name)}
}
