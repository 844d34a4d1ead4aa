// Command dorisgo is the whole product: a frontend, a backend, both in one
// process, and the tools beside them.
//
// Exit codes: 0 success; 1 the command failed; 2 wrong usage or configuration;
// 3 the disk or the metadata became unfit to continue; 4 the command did a part;
// 5 no frontend answered.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/cmd/dorisgo/demo"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/cmd/dorisgo/shell"
	"dorisgo/internal/fsutil"
	"dorisgo/internal/version"
)

func main() {
	hideSecretArgs()
	demo.RunChild()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c := root()
	c.SetOut(guard(os.Stdout))
	c.SetErr(guard(os.Stderr))
	err := execute(ctx, c, os.Args[1:])
	if err == nil {
		return
	}
	text := err.Error()
	if onTerminal(os.Stderr) {
		text = shell.Plain(err)
	}
	fmt.Fprintln(c.ErrOrStderr(), "error:", text)
	stop()
	os.Exit(exitCode(err)) //nolint:gocritic // stop was called
}

func execute(ctx context.Context, c *cobra.Command, args []string) error {
	c.SetArgs(spellOutHost(c, args))
	return c.ExecuteContext(ctx)
}

// usageError is a mistake in flags or configuration.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// unfitError is a failure after which a node must not continue.
type unfitError struct{ error }

func (e unfitError) Unwrap() error { return e.error }

func unfitIfDisk(err error) error {
	if fsutil.DiskFailed(err) {
		return unfitError{err}
	}
	return err
}

// configError is a usageError, unless a later start may succeed: supervisors give a node up after exit code 2.
func configError(err error) error {
	if fsutil.DiskFailed(err) || fsutil.NoSpace(err) || errors.Is(err, errNoAddress) {
		return unfitIfDisk(err)
	}
	return usageError{err}
}

// startError is the error of a node that did not become ready. A node that is stopped
// meanwhile has none.
func startError(ctx context.Context, log *slog.Logger, err error) error {
	if ctx.Err() == nil {
		return unfitIfDisk(err)
	}
	log.Info("stopped before it was ready", "err", err)
	return nil
}

func exitCode(err error) int {
	if _, ok := errors.AsType[usageError](err); ok {
		return 2
	}
	if _, ok := errors.AsType[unfitError](err); ok {
		return 3
	}
	if _, ok := errors.AsType[partialError](err); ok {
		return 4
	}
	if _, ok := errors.AsType[client.UnreachableError](err); ok {
		return 5
	}
	return 1
}

func root() *cobra.Command {
	c := &cobra.Command{
		Use:   "dorisgo",
		Short: "An ingestion database for many small writes, with Apache Doris' interfaces",
		Example: `  dorisgo demo
  dorisgo standalone
  dorisgo sql
  dorisgo load --db shop --create orders.csv`,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	c.SetFlagErrorFunc(flagError)
	c.AddCommand(versionCommand(), standaloneCommand(), demoCommand(), feCommand(), beCommand(), clusterCommand(), tableCommand(), tabletCommand(), txnCommand(),
		sqlCommand(), loadCommand(), connectCommand(), backupCommand(), walCommand(), orphansCommand(), configCommand(), debugCommand(), healthCommand(), benchCommand(), manCommand(), secretsCommand())
	checkUsage(c)
	// cobra's own flag needs a template for this text, which keeps the linker from dropping unused methods.
	asked := c.Flags().Bool("version", false, "print the version")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if *asked {
			_, err := fmt.Fprintln(c.OutOrStdout(), "dorisgo", version.Version)
			return err
		}
		return c.Help()
	}
	return c
}

func versionCommand() *cobra.Command {
	return output.Result(&cobra.Command{
		Use: "version", Short: "Print the version", Args: cobra.NoArgs,
		Example: "  dorisgo version",
	}, func(*cobra.Command, []string) (any, error) { return release{version.Version}, nil })
}

// release is what `version` prints.
type release struct {
	Version string `json:"version"`
}

// WriteText implements output.Texter.
func (r release) WriteText(w io.Writer) {
	fmt.Fprintln(w, "dorisgo", r.Version)
}
