package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/conf"
	"dorisgo/fe"
	"dorisgo/internal/gossip"
	"dorisgo/internal/tcp"
	"dorisgo/internal/version"
)

func feCommand() *cobra.Command {
	c := &cobra.Command{Use: "fe", Short: "Run frontends, and look after those of a cluster"}
	var newCluster bool
	start := &cobra.Command{
		Use: "start --conf fe.conf", Short: "Start a frontend and run until SIGTERM", Args: cobra.NoArgs,
		Example: "  dorisgo fe start --conf /etc/dorisgo/fe.conf",
	}
	src := sourceFlags(start)
	start.RunE = func(cmd *cobra.Command, _ []string) error { return runFE(cmd, *src, newCluster) }
	start.Flags().BoolVar(&newCluster, "new-cluster", false, "begin a cluster although backends of another one are around, whose frontends are lost")
	c.AddCommand(start)
	c.AddCommand(recoverCommands()...)
	c.AddCommand(frontendCommands()...)
	return c
}

func runFE(cmd *cobra.Command, src conf.Source, newCluster bool) (err error) {
	started := watchStart(cmd.Context(), abandonStart)
	defer started()
	stopping := &stopWatch{abandon: abandonStop}
	defer stopping.cancel()
	tuneProcess()
	c, warnings, err := loadConf(conf.DefaultFE(), src)
	if err != nil {
		return err
	}
	log, closeLog, err := openLog("fe", &c.Logs, warnings)
	if err != nil {
		return err
	}
	defer closeLog()
	closeToOthers(log, pathsOfFE(c)...)
	peers, err := openPeers(peersOfFE(c), log)
	if err != nil {
		return err
	}
	defer peers.close()
	ctx, pool := cmd.Context(), peers.pool
	var ports tcp.Listeners
	defer ports.Close()
	raftL := openPort(&ports, "raft (edit_log_port)", peers.listen, &c.EditLogPort)
	rpcL := openPort(&ports, "gRPC (rpc_port)", peers.listen, &c.RPCPort)
	mysqlL := openPort(&ports, "MySQL (query_port)", c.ListenHost.Get(), &c.QueryPort)
	httpL := limited(openPort(&ports, "HTTP (http_port)", c.ListenHost.Get(), &c.HTTPPort))
	var httpsL, flightL net.Listener
	if c.HTTPS.Get() {
		httpsL = limited(openPort(&ports, "HTTPS (https_port)", c.ListenHost.Get(), &c.HTTPSPort))
	}
	if c.FlightPort.Int() >= 0 {
		flightL = limited(openPort(&ports, "Arrow Flight SQL (arrow_flight_sql_port)", c.ListenHost.Get(), &c.FlightPort))
	}
	if ports.Err != nil {
		return ports.Err
	}
	fillZone(ctx, &c.Keys, &c.Member, kubernetesZone, log)
	seeds := c.GossipSeeds.List(",")
	g, err := peers.gossip(gossip.FE, rpcL, c.GossipPort.Int(), seeds, log)
	if err != nil {
		return err
	}
	defer logClose(log, "gossip", g.Stop)
	listenFirst := time.Duration(0)
	if len(seeds) > 0 {
		listenFirst = listenToGossip
	}
	auditor, closeAudit, err := openAudit(&c.Logs, log)
	if err != nil {
		return err
	}
	defer logClose(log, "the audit log", closeAudit)
	n, err := fe.New(ctx, c, fe.Place{
		Host: peers.host, RaftAddr: peers.address(raftL), RaftListener: raftL, RPC: rpcL, RPCPort: tcp.Port(rpcL), MySQL: mysqlL, HTTP: httpL, HTTPS: httpsL, Flight: flightL,
		Pool: pool, Heard: heard(g.Members), ListenFirst: listenFirst, NewCluster: newCluster, ConfFile: src.File,
		Audit: auditor, Version: version.Version, Logger: log,
	})
	if err != nil {
		return startError(ctx, log, err)
	}
	if err := g.Belong(pool.Self().Identity().Cluster); err != nil {
		log.Warn(err.Error())
	}
	peers.tasks.Go(func() { peers.finishUpgrade(peers.ctx, n.FeatureLevel, log) })
	started()
	fmt.Fprintf(cmd.OutOrStdout(), "ready mysql=%d http=%d rpc=%d raft=%d gossip=%d\n", tcp.Port(mysqlL), tcp.Port(httpL), tcp.Port(rpcL), tcp.Port(raftL), g.Port())
	select {
	case <-ctx.Done():
		return end(ctx, n, c.StatefulSet.Get(), stopping, log)
	case err = <-n.Failed():
		err = unfitError{err}
	}
	stopping.begin()
	stop, cancel := context.WithTimeout(context.Background(), failedStopTimeout)
	defer cancel()
	return errors.Join(err, n.Stop(stop))
}

// listenToGossip is how long a new frontend listens for nodes of a cluster before it
// founds one.
const listenToGossip = 3 * time.Second

// heard is what gossip knows of clusters: addresses of frontends, and a cluster that
// some node belongs to.
func heard(members func() []gossip.Info) func() (frontends []string, inUse string) {
	return func() (frontends []string, inUse string) {
		for _, m := range members() {
			if m.Role == gossip.FE {
				frontends = append(frontends, m.RPC)
			}
			inUse = cmp.Or(inUse, m.Cluster)
		}
		return frontends, inUse
	}
}
