package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/client/admin"
)

func backupCommand() *cobra.Command {
	c := &cobra.Command{Use: "backup", Short: "Back up databases and accounts to a repository that CREATE REPOSITORY has set up, and restore them"}
	c.AddCommand(backupJobCommand(&cobra.Command{
		Use: "create REPOSITORY SNAPSHOT DATABASE [TABLE…]", Short: "Back up a database, or some of its tables, and wait until it is done",
		Example: "  dorisgo backup create vault monday shop -H db1",
	}, admin.BackupOrder{}), backupJobCommand(&cobra.Command{
		Use: "restore REPOSITORY SNAPSHOT DATABASE [TABLE[=NEW_NAME]…]", Short: "Restore a snapshot, or some of its tables, into a database, and wait until it is done",
		Example: "  dorisgo backup restore vault monday shop orders=old_orders -H db1",
	}, admin.BackupOrder{Restore: true}), askCluster(&cobra.Command{
		Use: "list REPOSITORY", Short: "List the snapshots of a repository, oldest first", Args: cobra.ExactArgs(1),
		Example: "  dorisgo backup list vault -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.Snapshots(ctx, s, args[0]))
	}, admin.Repositories), askCluster(&cobra.Command{
		Use: "delete REPOSITORY SNAPSHOT", Short: "Delete a snapshot and the files that no other snapshot needs, and list the remaining snapshots", Args: cobra.ExactArgs(2),
		Example: "  dorisgo backup delete vault monday -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return found(admin.DropSnapshot(ctx, s, args[0], args[1]))
	}, admin.Repositories), backupRotateCommand(), backupRebuildCommand())
	return c
}

func backupRotateCommand() *cobra.Command {
	var r admin.Rotation
	c := &cobra.Command{
		Use: "rotate REPOSITORY [DATABASE…]", Short: "Back up the whole cluster with its accounts, or some databases, and delete the oldest snapshots that this command has made",
		Args: cobra.MinimumNArgs(1), Example: "  dorisgo backup rotate vault shop logs --keep 14 -H db1",
		PreRunE: func(*cobra.Command, []string) error {
			if err := r.Check(); err != nil {
				return usageError{err}
			}
			return nil
		},
	}
	c.Flags().IntVar(&r.Keep, "keep", 7, "how many snapshots of each database stay")
	c.Flags().StringVar(&r.Prefix, "prefix", "scheduled", "the start of the snapshots' names; snapshots with another one are never deleted")
	c.Flags().DurationVar(&r.Timeout, "timeout", 24*time.Hour, "how long each database's backup may take")
	return askCluster(c, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		r.Repository, r.Databases = args[0], args[1:]
		return r.Run(ctx, s, c.ErrOrStderr())
	}, admin.Repositories)
}

func backupRebuildCommand() *cobra.Command {
	o := admin.BackupOrder{Restore: true}
	c := &cobra.Command{
		Use: "rebuild REPOSITORY [GLOBAL_SNAPSHOT]", Short: "Restore all that `backup rotate` has saved of a lost cluster into a new one, whose root has the same password",
		Args: cobra.RangeArgs(1, 2), Example: "  dorisgo backup rebuild vault -H db1",
	}
	backupJobFlags(c, &o)
	return askCluster(c, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		o.Repository = args[0]
		o.Snapshot = first(args[1:])
		return admin.Rebuild(ctx, s, o, c.ErrOrStderr())
	}, admin.Repositories)
}

func backupJobFlags(c *cobra.Command, o *admin.BackupOrder) {
	c.Flags().DurationVar(&o.Timeout, "timeout", 24*time.Hour, "how long a database's job may take")
	if o.Restore {
		c.Flags().IntVar(&o.Replicas, "replication-num", 0, "replicas of each tablet; by default as many as there were, but at least default_replication_num")
	}
}

func backupJobCommand(c *cobra.Command, o admin.BackupOrder) *cobra.Command {
	c.Args = cobra.MinimumNArgs(3)
	backupJobFlags(c, &o)
	return askCluster(c, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		o.Repository, o.Snapshot, o.DB, o.Tables = args[0], args[1], args[2], args[3:]
		return found(o.Run(ctx, s, c.ErrOrStderr()))
	}, admin.Repositories)
}
