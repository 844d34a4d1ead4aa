// Command dorisgo is the whole product: a frontend, a backend, both in one
// process, and the tools beside them.
//
// Exit codes: 0 success; 1 the command failed; 2 wrong usage or configuration;
// 3 the disk or the metadata became unfit to go on; 4 the command did a part;
// 5 no frontend answered.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/internal/version"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := root().ExecuteContext(ctx)
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "error:", err)
	stop()
	os.Exit(exitCode(err)) //nolint:gocritic // stop was called
}

// usageError is a mistake in flags or configuration.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// unfitError is a failure after which a node must not go on.
type unfitError struct{ error }

func (e unfitError) Unwrap() error { return e.error }

// startError is the error of a node that did not become ready. A node that is stopped
// meanwhile has none.
func startError(ctx context.Context, log *slog.Logger, err error) error {
	if ctx.Err() == nil {
		return err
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
		Use:           "dorisgo",
		Short:         "An ingestion database for many small writes, with Apache Doris' interfaces",
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if c.HasSubCommands() { // whose flags are unknown if the command's name is
			err = cmp.Or(knownCommand(c, c.Flags().Args()), err)
		}
		return usageError{err}
	})
	c.AddCommand(versionCommand(), standaloneCommand(), feCommand(), beCommand(), clusterCommand(), tableCommand(), tabletCommand(), txnCommand(),
		sqlCommand(), loadCommand(), backupCommand(), walCommand(), orphansCommand(), configCommand(), debugCommand(), healthCommand(), benchCommand())
	checkUsage(c)
	return c
}

// checkUsage has c and the commands below it refuse a wrong command line as a usageError. By
// itself, cobra prints help for the name of no command, as if all were well.
func checkUsage(c *cobra.Command) {
	for _, sub := range c.Commands() {
		checkUsage(sub)
	}
	check := c.Args
	if c.HasSubCommands() {
		check = knownCommand
		c.DisableFlagsInUseLine = true
		c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	}
	c.Args = func(c *cobra.Command, args []string) error {
		var err error
		if check != nil {
			err = check(c, args)
		}
		if err = cmp.Or(err, c.ValidateRequiredFlags(), c.ValidateFlagGroups()); err != nil {
			return usageError{fmt.Errorf("%w (see %s --help)", err, c.CommandPath())}
		}
		return nil
	}
}

// knownCommand refuses what is left after c's name, as no command below c has that name.
func knownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	c.SuggestionsMinimumDistance = 2
	if near := c.SuggestionsFor(args[0]); len(near) > 0 {
		return fmt.Errorf("there is no command %s %s: did you mean %s?", c.CommandPath(), args[0], strings.Join(near, " or "))
	}
	return fmt.Errorf("there is no command %s %s", c.CommandPath(), args[0])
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
func (r release) WriteText(w io.Writer) error {
	_, err := fmt.Fprintln(w, "dorisgo", r.Version)
	return err
}
