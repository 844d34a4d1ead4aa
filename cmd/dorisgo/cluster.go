package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/cmd/dorisgo/output"
)

func clusterCommand() *cobra.Command {
	c := &cobra.Command{Use: "cluster", Short: "See how a cluster is"}
	c.AddCommand(
		askStatus(&cobra.Command{
			Use: "status", Short: "Show nodes, disks and tablets on one screen, and what needs attention",
			Example: "  dorisgo cluster status -H db1,db2,db3",
		}, func(s *admin.Status) (any, error) { return s, nil }, func(o *admin.Outage) any { return o }),
		askStatus(&cobra.Command{
			Use: "health", Short: "Exit with 0 if the cluster is healthy, otherwise with 1 and the reasons",
			Example: "  until dorisgo cluster health -H db1,db2,db3; do sleep 5; done",
		}, verdictOf, func(o *admin.Outage) any { return &admin.Verdict{Problems: o.Problems} }))
	return c
}

func verdictOf(s *admin.Status) (_ any, err error) {
	if !s.Healthy {
		err = errors.New("the cluster is degraded")
	}
	return &admin.Verdict{Healthy: s.Healthy, Problems: s.Problems}, err
}

// askStatus has a command print a result even if no frontend lets it log in.
func askStatus(c *cobra.Command, ofStatus func(*admin.Status) (any, error), ofOutage func(*admin.Outage) any) *cobra.Command {
	c.Args, c.ValidArgsFunction = cobra.NoArgs, cobra.NoFileCompletions
	l := login{wantsOutage: true}
	l.flags(c)
	return output.Result(c, func(cmd *cobra.Command, _ []string) (any, error) {
		s, err := l.connect(cmd.Context())
		if outage := admin.OutageOf(err); outage != nil {
			return ofOutage(outage), err
		}
		if err != nil {
			return nil, err
		}
		defer s.Close()
		status, err := admin.Look(cmd.Context(), s)
		if err != nil {
			return nil, err
		}
		return ofStatus(status)
	})
}

// found is a result for askCluster: nothing beside an error.
func found[T any](v T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return v, nil
}

// namesOf has the name of each item.
func namesOf[T any](items []T, name func(T) string) (all []string) {
	for _, item := range items {
		all = append(all, name(item))
	}
	return all
}

func frontendNames(ctx context.Context, s admin.Runner) ([]string, error) {
	all, err := admin.Frontends(ctx, s)
	return namesOf(all, func(f admin.Frontend) string { return f.Address }), err
}

func backendNames(ctx context.Context, s admin.Runner) ([]string, error) {
	all, err := admin.Backends(ctx, s)
	return namesOf(all, func(b admin.Backend) string { return b.Address }), err
}

// frontendCommands look after the frontends of a running cluster.
func frontendCommands() []*cobra.Command {
	var observer bool
	add := askCluster(&cobra.Command{
		Use: "add HOST:EDIT_LOG_PORT", Short: "Register a frontend before its first start, as a voter or an observer", Args: cobra.ExactArgs(1),
		Example: "  dorisgo fe add db4:9010 --observer",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.AddFrontend(ctx, s, args[0], observer))
	})
	add.Flags().BoolVar(&observer, "observer", false, "it serves clients and does not vote")
	return []*cobra.Command{
		askCluster(&cobra.Command{
			Use: "list", Short: "List the frontends", Args: cobra.NoArgs,
			Example: "  dorisgo fe list -H db1",
		}, func(ctx context.Context, s *client.Conn, _ []string) (any, error) {
			return found(admin.Frontends(ctx, s))
		}),
		add,
		askCluster(&cobra.Command{
			Use: "drop HOST:EDIT_LOG_PORT", Short: "Remove a frontend from the cluster for good", Args: cobra.ExactArgs(1),
			Example: "  dorisgo fe drop db2:9010 -H db1",
		}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
			return found(admin.DropFrontend(ctx, s, args[0]))
		}, frontendNames),
		askCluster(&cobra.Command{
			Use: "transfer HOST:EDIT_LOG_PORT", Short: "Make another frontend the leader, for example before maintenance", Args: cobra.ExactArgs(1),
			Example: "  dorisgo fe transfer db2:9010 -H db1",
		}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
			return found(admin.TransferMaster(ctx, s, args[0]))
		}, frontendNames),
	}
}

// backendCommands look after the backends of a running cluster.
func backendCommands() []*cobra.Command {
	var wait, accept bool
	decommission := &cobra.Command{
		Use: "decommission HOST:HEARTBEAT_PORT", Short: "Move a backend's replicas to other backends, then remove it", Args: cobra.ExactArgs(1),
		Example: "  dorisgo be decommission db3:9050 --wait -H db1",
	}
	askCluster(decommission, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		b, err := admin.Decommission(ctx, s, args[0], false)
		if err == nil && wait {
			err = admin.AwaitGone(ctx, s, b, decommission.ErrOrStderr())
		}
		return found(b, err)
	}, backendNames)
	decommission.Flags().BoolVar(&wait, "wait", false, "return once it has left; standard error shows what it still has")
	drop := &cobra.Command{
		Use: "drop HOST:HEARTBEAT_PORT", Short: "Remove a backend that is lost for good, and give up any rows that only it has", Args: cobra.ExactArgs(1),
		Example: "  dorisgo be drop db3:9050 -H db1",
	}
	askCluster(drop, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		if !accept {
			if err := checkDrop(ctx, s, args[0]); err != nil {
				return nil, err
			}
		}
		b, err := admin.DropBackend(ctx, s, args[0])
		if err != nil {
			return nil, err
		}
		if err := admin.TellWarnings(ctx, s, drop.ErrOrStderr()); err != nil {
			fmt.Fprintln(drop.ErrOrStderr(), "warning: cannot learn what was lost, see dorisgo cluster status:", err)
		}
		return b, nil
	}, backendNames)
	drop.Flags().BoolVar(&accept, "accept-loss", false, "give up what no other backend has")
	return []*cobra.Command{
		askCluster(&cobra.Command{
			Use: "list", Short: "List the backends with their disks", Args: cobra.NoArgs,
			Example: "  dorisgo be list -H db1 -o json",
		}, func(ctx context.Context, s *client.Conn, _ []string) (any, error) {
			return found(admin.Backends(ctx, s))
		}),
		decommission,
		askCluster(&cobra.Command{
			Use: "cancel HOST:HEARTBEAT_PORT", Short: "Cancel the decommissioning of a backend", Args: cobra.ExactArgs(1),
			Example: "  dorisgo be cancel db3:9050 -H db1",
		}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
			return found(admin.Decommission(ctx, s, args[0], true))
		}, backendNames),
		drop,
	}
}

// checkDrop refuses to drop a backend unless it is dead and living ones have all that it had.
func checkDrop(ctx context.Context, s *client.Conn, which string) error {
	losses, safe, err := admin.CheckDrop(ctx, s, which)
	switch {
	case safe:
		return nil
	case err != nil:
		losses = []string{"cannot learn which: " + err.Error()}
	case len(losses) == 0:
		losses = []string{"cannot tell which: the backend is alive, others that have its rows are dead too, or they are in the recycle bin"}
	}
	const refusal = "rows that only this backend has would be lost: repeat with --accept-loss, or empty it first with dorisgo be decommission"
	return usageError{errors.New(strings.Join(append([]string{refusal}, losses...), "\n  "))}
}
