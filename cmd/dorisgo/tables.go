package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/client/admin"
)

func tableCommand() *cobra.Command {
	c := &cobra.Command{Use: "table", Short: "See tables with their sizes and replicas"}
	c.AddCommand(askCluster(&cobra.Command{
		Use: "list [DATABASE]", Short: "List tables with rows and sizes", Args: cobra.MaximumNArgs(1),
		Example: "  dorisgo table list shop -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.Tables(ctx, s, first(args)))
	}, admin.Databases), askCluster(&cobra.Command{
		Use: "show DATABASE.TABLE", Short: "Show a table: its size, where its replicas are, and which are unhealthy", Args: cobra.ExactArgs(1),
		Example: "  dorisgo table show shop.orders -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		t, err := admin.ParseTable(args[0])
		if err != nil {
			return nil, usageError{err}
		}
		return found(admin.Describe(ctx, s, t))
	}))
	return c
}

// first is an argument that may be left out.
func first(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

func tabletCommand() *cobra.Command {
	c := &cobra.Command{Use: "tablet", Short: "See the tablets of a table, check them, and salvage a damaged one"}
	var unhealthy bool
	list := askCluster(&cobra.Command{
		Use: "list DATABASE.TABLE", Short: "List the replicas of a table's tablets", Args: cobra.ExactArgs(1),
		Example: "  dorisgo tablet list shop.orders --unhealthy -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		t, err := admin.ParseTable(args[0])
		if err != nil {
			return nil, usageError{err}
		}
		return found(admin.Replicas(ctx, s, t, unhealthy))
	})
	list.Flags().BoolVar(&unhealthy, "unhealthy", false, "only those that are missing or incomplete")
	c.AddCommand(list, askCluster(&cobra.Command{
		Use: "show TABLET_ID", Short: "Show a tablet's table, bucket and replicas", Args: cobra.ExactArgs(1),
		Example: "  dorisgo tablet show 10007 -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		ids, err := tabletIDs(args)
		if err != nil {
			return nil, err
		}
		return found(admin.FindTablet(ctx, s, ids[0]))
	}), askCluster(&cobra.Command{
		Use: "check TABLET_ID…", Short: "Start checking the files of tablets and comparing their replicas; damaged or differing replicas are copied again", Args: cobra.MinimumNArgs(1),
		Example: "  dorisgo tablet check 10007 10011 -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		ids, err := tabletIDs(args)
		if err != nil {
			return nil, err
		}
		return found(admin.CheckTablets(ctx, s, ids))
	}), salvageTabletCommand())
	return c
}

func salvageTabletCommand() *cobra.Command {
	var accept bool
	c := askCluster(&cobra.Command{
		Use: "salvage TABLET_ID", Short: "List the damaged files of a tablet that has no intact replica, or give up their rows to save the rest", Args: cobra.ExactArgs(1),
		Example: "  dorisgo tablet salvage 10007 --accept-loss -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		ids, err := tabletIDs(args)
		if err != nil {
			return nil, err
		}
		return found(admin.SalvageTablet(ctx, s, ids[0], accept))
	})
	c.Flags().BoolVar(&accept, "accept-loss", false, "set the damaged files aside, and put the tablet back into service without their rows")
	return c
}

func tabletIDs(args []string) (ids []int64, err error) {
	for _, a := range args {
		id, err := strconv.ParseInt(a, 10, 64)
		if err != nil {
			return nil, usageError{fmt.Errorf("%q is not the id of a tablet: dorisgo tablet list shows them", a)}
		}
		ids = append(ids, id)
	}
	return ids, nil
}

func txnCommand() *cobra.Command {
	c := &cobra.Command{Use: "txn", Short: "See the transactions of loads, and abort them"}
	var states []string
	list := askCluster(&cobra.Command{
		Use: "list [DATABASE]", Short: "List loads that are not committed or not visible yet, and groups that lost rows", Args: cobra.MaximumNArgs(1),
		Example: "  dorisgo txn list shop --status PRECOMMITTED -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.Txns(ctx, s, first(args), states))
	}, admin.Databases)
	list.Flags().StringSliceVar(&states, "status", admin.Undecided, "states to list, also VISIBLE and ABORTED")
	c.AddCommand(list, askCluster(&cobra.Command{
		Use: "show DATABASE ID|LABEL", Short: "Show what became of a load", Args: cobra.ExactArgs(2),
		Example: "  dorisgo txn show shop my_load_17 -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.FindTxn(ctx, s, args[0], args[1]))
	}, admin.Databases), askCluster(&cobra.Command{
		Use: "abort DATABASE ID|LABEL", Short: "Abort an uncommitted load, such as an abandoned two-phase load", Args: cobra.ExactArgs(2),
		Example: "  dorisgo txn abort shop my_load_17 -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.AbortTxn(ctx, s, args[0], args[1]))
	}, admin.Databases))
	return c
}
