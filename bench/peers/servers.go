package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"dorisgo/bench"
)

const loopback = "127.0.0.1:"

// What a server's answer says of the rows. The README's chart knows these words.
const (
	neither = "neither"
	durable = "durable"
	visible = "durable and visible"
)

// server is a row of the tables.
type server struct {
	// name may have %s for the version.
	name, class string
	// mode is that of dorisgo's group commit.
	mode string
	// pipeline is how many statements it gets before the client reads a reply.
	pipeline int
	// warmup is the least that it needs.
	warmup time.Duration
	// install makes it ready to start.
	install installer
}

type (
	installer func(context.Context) (bench.Contender, error)
	// starter is for bench.StartServer.
	starter func(ctx context.Context, s *bench.Server, installed string) error
)

// jit is for Java's compiler, which shares the cores.
const jit = 15 * time.Second

var (
	async       = &server{name: "dorisgo, async_mode", class: durable, mode: bench.Async, install: ours(0)}
	sync        = &server{name: "dorisgo, sync_mode", class: visible, mode: bench.Sync, install: ours(0)}
	off         = &server{name: "dorisgo, off_mode", class: visible, mode: bench.Off, install: ours(0)}
	pipelined   = &server{name: "dorisgo, async_mode, 100 statements at once", class: durable, mode: bench.Async, pipeline: 100, install: ours(0)}
	clusterSync = &server{name: "dorisgo, 3 + 3 nodes, sync_mode", class: visible, mode: bench.Sync, install: ours(3)}
	clusterOff  = &server{name: "dorisgo, 3 + 3 nodes, off_mode", class: visible, mode: bench.Off, install: ours(3)}

	mariaDB      = &server{name: "MariaDB %s", class: visible, install: system("mariadb", "mariadb-server")}
	galera       = &server{name: "MariaDB %s Galera, 3 nodes", class: durable, install: installGalera}
	mySQL        = &server{name: "MySQL %s", class: visible, install: added(startMySQL, "conda", "mysql-server=9.6.0")}
	postgreSQL   = &server{name: "PostgreSQL %s", class: visible, install: known("postgresql", "postgres", "conda", "postgresql=18.6")}
	kafkaFlush   = &server{name: "Kafka %s", class: visible, warmup: jit, install: added(startKafka, "maven", "org.apache.kafka:kafka_2.13:"+kafkaVersion)}
	questDBSync  = &server{name: "QuestDB %s, sync", class: durable, warmup: jit, install: added(startQuestDB("sync"), "maven", questDBJar)}
	questDBPlain = &server{name: "QuestDB %s", class: neither, warmup: jit, install: added(startQuestDB("nosync"), "maven", questDBJar)}
	victoriaLogs = &server{name: "VictoriaLogs 1.52", class: neither, install: known("victorialogs", "victoria-logs", "go", victoriaLogsPackage)}
	influxDB     = &server{name: "InfluxDB %s", class: visible, install: system("influxdb", "influxdb")}
)

const (
	questDBVersion      = "9.3.4"
	questDBJar          = "org.questdb:questdb:" + questDBVersion
	victoriaLogsPackage = "github.com/VictoriaMetrics/VictoriaLogs/app/victoria-logs@v1.52.2"
)

// title has the first two numbers of a release.
func (s *server) title(release string) string {
	numbers := strings.Split(release, ".")
	if release != "" {
		release = " " + strings.Join(numbers[:min(2, len(numbers))], ".")
	}
	return strings.Replace(s.name, " %s", release, 1)
}

// ours is a standalone, or so many frontends and backends.
func ours(nodes int) installer {
	return func(context.Context) (bench.Contender, error) {
		return bench.Contender{Start: func(ctx context.Context) (*bench.Server, error) {
			return bench.StartOurs(ctx, *binaryPath, nodes, nodes, nil)
		}}, nil
	}
}

func peer(name string) *bench.Peer {
	return bench.Peers[slices.IndexFunc(bench.Peers, func(p *bench.Peer) bool { return p.Name == name })]
}

// system is a peer of package bench that no registry has.
func system(name, debian string) installer {
	return func(context.Context) (bench.Contender, error) {
		program, err := peer(name).Find("")
		if err != nil {
			return bench.Contender{}, fmt.Errorf("%w: install Debian's %s", err, debian)
		}
		return peer(name).Contender(program, nil), nil
	}
}

// known is a peer of package bench at a pinned version.
func known(name, program, registry, version string) installer {
	return func(ctx context.Context) (bench.Contender, error) {
		dir, err := pinned(ctx, registry, version)
		return peer(name).Contender(filepath.Join(dir, "bin", program), nil), err
	}
}

// added is a peer of this program.
func added(start starter, registry, version string, flags ...string) installer {
	return func(ctx context.Context) (bench.Contender, error) {
		dir, err := pinned(ctx, registry, version, flags...)
		return bench.Contender{Start: func(ctx context.Context) (*bench.Server, error) {
			return bench.StartServer(version, func(s *bench.Server) error { return start(ctx, s, dir) })
		}}, err
	}
}

func pinned(ctx context.Context, registry, version string, flags ...string) (dir string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "tools/pinned", append([]string{registry, version}, flags...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("cannot install %s from %s: %w", version, registry, err)
	}
	return strings.TrimSpace(string(out)), nil
}
