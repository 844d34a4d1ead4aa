package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/cmd/dorisgo/output"
	"dorisgo/conf"
	"dorisgo/raftfsm"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// recoverCommands look into the directory of a stopped frontend, and make it the only
// one of its cluster.
func recoverCommands() []*cobra.Command {
	var accept bool
	var cluster string
	var afterEpoch uint64
	command := func(use, short string, run func(cmd *cobra.Command, c *conf.FE, o *raftfsm.Offline) (any, error)) *cobra.Command {
		verb, _, _ := strings.Cut(use, " ")
		example := "  dorisgo fe " + verb + " --conf /etc/dorisgo/fe.conf"
		c := &cobra.Command{Use: use, Short: short, Example: example, Args: cobra.NoArgs}
		src := sourceFlags(c)
		return output.Result(c, func(cmd *cobra.Command, _ []string) (any, error) {
			c, _, err := loadConf(conf.DefaultFE(), *src)
			if err != nil {
				return nil, err
			}
			o, err := raftfsm.OpenOffline(c.MetaDir.Get(), cluster, slog.New(slog.DiscardHandler))
			if err != nil {
				return nil, err
			}
			found, err := run(cmd, c, o)
			return found, errors.Join(err, o.Close())
		})
	}
	inspect := command("inspect --conf fe.conf", "Show the state of the metadata in a stopped frontend's meta_dir", func(_ *cobra.Command, _ *conf.FE, o *raftfsm.Offline) (any, error) {
		return describe(o), nil
	})
	recover := command("recover --conf fe.conf", "Make a stopped frontend its cluster's only frontend, after its files were damaged or a majority is lost for good", func(cmd *cobra.Command, c *conf.FE, o *raftfsm.Offline) (any, error) {
		if err := othersAreLost(cmd.Context(), c, o, cmd.Flags().Changed("conf")); err != nil {
			return describe(o), err
		}
		return recoverFE(o, accept, afterEpoch)
	})
	recover.Flags().BoolVar(&accept, "accept-loss", false, "give up the metadata that this frontend lacks or cannot read")
	recover.Flags().StringVar(&cluster, "cluster-id", "", "the cluster's id, if meta_dir is empty or no longer names it")
	recover.Flags().Uint64Var(&afterEpoch, "after-epoch", 0, "the meta epoch that the backends have seen, if meta_dir is from before an earlier recovery")
	return []*cobra.Command{inspect, recover}
}

// stopped is what a stopped frontend has, as `fe inspect` prints it. Written is when the last
// log entry was, nil if it is in a snapshot.
type stopped struct {
	ID        string       `json:"id"`
	Cluster   string       `json:"cluster_id"`
	MetaEpoch uint64       `json:"meta_epoch"`
	Term      uint64       `json:"last_term"`
	Index     uint64       `json:"last_index"`
	Written   *string      `json:"written_at"`
	Members   []metaMember `json:"frontends"`
	Damage    []string     `json:"damage,omitempty"`
}

type metaMember struct {
	ID      string `json:"id"`
	Address string `json:"rpc_address"`
}

func describe(o *raftfsm.Offline) *stopped {
	s := &stopped{ID: o.ServerID, Cluster: o.ClusterID, MetaEpoch: o.State.MetaEpoch(), Term: o.Term, Index: o.Index, Members: []metaMember{}, Damage: o.Damage}
	if !o.At.IsZero() {
		s.Written = new(o.At.Format(time.RFC3339))
	}
	for _, f := range o.State.Frontends() {
		s.Members = append(s.Members, metaMember{f.ID, f.RPCAddr})
	}
	slices.SortFunc(s.Members, func(a, b metaMember) int { return strings.Compare(a.Address, b.Address) })
	return s
}

// WriteText implements output.Texter.
func (s *stopped) WriteText(w io.Writer) {
	written := "in a snapshot"
	if s.Written != nil {
		written = "written at " + *s.Written
	}
	if s.Index == 0 && len(s.Damage) > 0 {
		fmt.Fprintf(w, "no metadata of cluster %s is left: a recovery begins without tables and users, and root gets the password that a new cluster would\n", s.Cluster)
	} else {
		fmt.Fprintf(w, "frontend %s of cluster %s, meta epoch %d\n", s.ID, s.Cluster, s.MetaEpoch)
		fmt.Fprintf(w, "last log entry: term %d, index %d, %s\n", s.Term, s.Index, written)
	}
	for _, f := range s.Members {
		fmt.Fprintf(w, "member %s at %s\n", f.ID, f.Address)
	}
	for _, damage := range s.Damage {
		fmt.Fprintf(w, "damage: %s\n", damage)
	}
}

// recovery is what `fe recover` prints: what the frontend had, and the meta epoch that it
// has begun, nil if nothing was changed.
type recovery struct {
	stopped
	NewEpoch *uint64 `json:"new_meta_epoch"`
	// Kept is the folder with the files that the recovery has replaced.
	Kept string `json:"replaced_files,omitempty"`
}

// WriteText implements output.Texter.
func (r *recovery) WriteText(w io.Writer) {
	const loss = `
Changes that this frontend lacks are gone: tables, users and settings of the last
moments. No query reads the rows of tables and partitions that were made since, also by
automatic partitioning, TRUNCATE or a schema change that rewrites a table. Backends keep
them: once those run, dorisgo cluster status names each table with its rows, and
dorisgo orphans export writes them out, so that you can load them again.
`
	r.stopped.WriteText(w)
	if r.NewEpoch == nil {
		fmt.Fprint(w, loss+`
Nothing was changed. Compare the last log entries of all frontends that are left, and run
this on the one with the highest term, and among those the highest index, with
--accept-loss.
`)
		return
	}
	fmt.Fprintf(w, loss+`
This frontend is the only one of its cluster now, in meta epoch %d. Start it: backends that
run notice it. Empty the meta_dir of every other frontend before it starts again: it joins
as a new one. The replaced files are in %s.
`, *r.NewEpoch, r.Kept)
}

func recoverFE(o *raftfsm.Offline, accept bool, afterEpoch uint64) (_ any, err error) {
	had := describe(o)
	r := &recovery{stopped: *had}
	if !accept {
		return r, nil
	}
	if r.Kept, err = o.Recover(afterEpoch); err != nil {
		return had, err
	}
	r.NewEpoch = new(o.State.MetaEpoch())
	return r, nil
}

// othersAreLost refuses while another frontend answers: two histories would compete for
// the backends.
func othersAreLost(ctx context.Context, c *conf.FE, o *raftfsm.Offline, hasConf bool) error {
	keys, err := peersOfFE(c).open(slog.New(slog.DiscardHandler))
	if err != nil {
		return usageError{err}
	}
	self := peer.NewSelfWith(keys)
	self.Become(func() peer.Identity {
		return peer.Identity{UUID: o.ServerID, Cluster: o.ClusterID, MetaEpoch: o.State.MetaEpoch()}
	})
	pool := peer.NewPool(self, nil)
	defer pool.Close()
	for _, addr := range others(o, c.Frontends.List(",")) {
		other := pool.Membership(peer.Node{Addr: addr})
		asked, cancel := context.WithTimeout(ctx, 3*time.Second)
		reply, err := other.Status(asked, &fepb.StatusRequest{ServerId: o.ServerID})
		// Without the cluster's token, a frontend that runs looks like any other program.
		unknown := err != nil && !hasConf && c.ClusterToken.Get() == "" && listens(asked, addr)
		cancel()
		switch {
		case err == nil && reply.Member:
			return fmt.Errorf("frontend %s at %s answers: it is not lost. Start this one again, with an empty meta_dir if its own is damaged; "+
				"if too few are left to decide anything, stop all of them first", reply.ServerId, addr)
		case unknown:
			return fmt.Errorf("a program listens at %s, the address of another frontend: give this command the frontend's --conf, so that it can ask that program", addr)
		}
	}
	return nil
}

func listens(ctx context.Context, addr string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	return err == nil && conn.Close() == nil
}

// others returns the addresses of the other frontends. Damaged metadata may lack some, which the configuration still names.
func others(o *raftfsm.Offline, seeds []string) []string {
	addrs := seeds
	for _, f := range o.State.Frontends() {
		if f.ID != o.ServerID && f.RPCAddr != "" && !slices.Contains(addrs, f.RPCAddr) {
			addrs = append(addrs, f.RPCAddr)
		}
	}
	return addrs
}
