package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"

	"github.com/spf13/cobra"

	"dorisgo/be"
	"dorisgo/conf"
	"dorisgo/internal/gossip"
	"dorisgo/internal/tcp"
	"dorisgo/internal/version"
	"dorisgo/rpc/peer"
)

func beCommand() *cobra.Command {
	c := &cobra.Command{Use: "be", Short: "Run backends, and look after those of a cluster"}
	var accept []string
	start := &cobra.Command{
		Use: "start --conf be.conf", Short: "Start a backend and run until SIGTERM", Args: cobra.NoArgs,
		Example: "  dorisgo be start --conf /etc/dorisgo/be.conf",
	}
	src := sourceFlags(start)
	start.RunE = func(cmd *cobra.Command, _ []string) error {
		err := runBE(cmd, *src, accept)
		for be.StartsAgain(err) {
			err = runBE(cmd, *src, nil)
		}
		return err
	}
	start.Flags().StringArrayVar(&accept, "accept-loss", nil, "UUID of a directory whose loss is accepted; may be repeated")
	c.AddCommand(start)
	c.AddCommand(backendCommands()...)
	return c
}

func runBE(cmd *cobra.Command, src conf.Source, accept []string) error {
	started := watchStart(cmd.Context(), abandonStart)
	defer started()
	stopping := &stopWatch{abandon: abandonStop}
	defer stopping.cancel()
	tuneProcess()
	c, warnings, err := loadConf(conf.DefaultBE(), src)
	if err != nil {
		return err
	}
	defer be.LimitMemory(c)()
	log, closeLog, err := openLog("be", &c.Logs, warnings)
	if err != nil {
		return err
	}
	defer closeLog()
	closeToOthers(log, pathsOfBE(c)...)
	peers, err := openPeers(peersOfBE(c), log)
	if err != nil {
		return err
	}
	defer peers.close()
	ctx, pool := cmd.Context(), peers.pool
	var ports tcp.Listeners
	defer ports.Close()
	rpc := openPort(&ports, "gRPC (be_port)", peers.listen, &c.Port)
	web := openPort(&ports, "HTTP (webserver_port)", c.ListenHost.Get(), &c.WebPort)
	var flight net.Listener
	if c.FlightPort.Int() >= 0 {
		flight = openPort(&ports, "Arrow Flight (arrow_flight_sql_port)", c.ListenHost.Get(), &c.FlightPort)
	}
	if ports.Err != nil {
		return ports.Err
	}
	fillZone(ctx, &c.Keys, &c.Member, kubernetesZone, log)
	leader := peer.NewLeader(pool, c.Frontends.List(","))
	g, err := peers.gossip(gossip.BE, rpc, c.GossipPort.Int(), c.GossipSeeds.List(","), log)
	if err != nil {
		return err
	}
	defer logClose(log, "gossip", g.Stop)
	if c.Frontends.Get() == "" {
		leader.Find = finder(g.Members, pool.Self(), log)
	}
	auditor, closeAudit, err := openAudit(&c.Logs, log)
	if err != nil {
		return err
	}
	defer logClose(log, "the audit log", closeAudit)
	n, err := be.New(ctx, c, be.Place{
		Host: peers.host, HeartbeatPort: c.HeartbeatPort.Int(), RPC: rpc, RPCPort: tcp.Port(rpc), HTTP: limited(web), Flight: limited(flight),
		Leader: leader, Pool: pool, AcceptLoss: accept, Audit: auditor, Version: version.Version, Logger: log,
	})
	if err != nil {
		return startError(ctx, log, err)
	}
	if err := g.Belong(pool.Self().Identity().Cluster); err != nil {
		log.Warn(err.Error())
	}
	peers.tasks.Go(func() { peers.finishUpgrade(peers.ctx, n.Sink.FeatureLevel, log) })
	started()
	fmt.Fprintf(cmd.OutOrStdout(), "ready backend_id=%d http=%d rpc=%d\n", n.ID, tcp.Port(web), tcp.Port(rpc))
	select {
	case <-ctx.Done():
		return end(ctx, n, c.StatefulSet.Get(), stopping, log)
	case err = <-n.Failed():
		err = unfitError{err}
	}
	stopping.begin()
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if be.StartsAgain(err) {
		cancel() // nobody commits its open groups: the next incarnation does, from their WAL
	}
	return errors.Join(err, n.Stop(stop))
}

// finder names the frontends of this backend's cluster among the members of gossip.
// A new backend belongs to the cluster that is there; of two it joins neither.
func finder(members func() []gossip.Info, self *peer.Self, log *slog.Logger) func() []string {
	var once sync.Once
	return func() (addrs []string) {
		cluster := self.Identity().Cluster
		for _, m := range members() {
			switch {
			case m.Role != gossip.FE || m.Cluster == "":
			case cluster == "" || cluster == m.Cluster:
				cluster = m.Cluster
				addrs = append(addrs, m.RPC)
			case self.Identity().Cluster == "":
				once.Do(func() {
					log.Warn("gossip knows frontends of two clusters: set frontends to those of the one to join", "clusters", []string{cluster, m.Cluster})
				})
				return nil
			}
		}
		return addrs
	}
}
