package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"dorisgo/cmd/dorisgo/output"
	"dorisgo/cmd/dorisgo/shell"
	"dorisgo/internal/spreadsheet"
)

type sqlFlags struct {
	login
	format           *output.Format
	statements, file string
	force, warnings  bool
	escapeFormulas   bool
}

func sqlCommand() *cobra.Command {
	var f sqlFlags
	c := &cobra.Command{
		Use: "sql", Short: "Run SQL: a shell, a script or single statements",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return fmt.Errorf("%q belongs to no flag: statements follow -e, and a password follows -p", args[0])
			}
			return nil
		},
		Long: `Run statements over the MySQL protocol and print their rows.

On a terminal this is a shell with history, completion and multi-line
statements, unless -e or -f is given. Otherwise it runs a script from standard input.

A script ends at the first statement that fails, with exit code 1. With --force it
continues, and exit code 4 says that some statements failed.`,
		Example: `  dorisgo sql -H db1,db2,db3 -u app -D shop
  dorisgo sql -e 'SHOW BACKENDS\G'
  dorisgo sql -D shop -o csv -e 'SELECT * FROM orders' > orders.csv
  dorisgo sql -D shop -f schema.sql`,
		RunE: func(cmd *cobra.Command, _ []string) error { return runSQL(cmd, &f) },
	}
	f.login.flags(c)
	f.format = output.Flag(c, "csv")
	c.Flags().StringVarP(&f.db, "database", "D", "", "database")
	c.Flags().StringVarP(&f.statements, "execute", "e", "", "run these statements")
	c.Flags().StringVarP(&f.file, "file", "f", "", "run the statements of a file")
	c.Flags().BoolVar(&f.warnings, "show-warnings", false, "print the warnings of each statement of a script, such as what a dump loses")
	c.Flags().BoolVar(&f.force, "force", false, "continue after a statement that failed")
	c.Flags().BoolVar(&f.escapeFormulas, "escape-formulas", true, "with -o csv, put ' before a string that a spreadsheet would run")
	c.MarkFlagsMutuallyExclusive("execute", "file")
	return c
}

func runSQL(cmd *cobra.Command, f *sqlFlags) error {
	frontends, err := f.addresses()
	if err != nil {
		return err
	}
	session := shell.NewSession(frontends, f.db)
	defer session.Close()
	s := &shell.Shell{Session: session, Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(), Format: f.format.String(), ShowWarnings: f.warnings, Interruptible: context.WithCancel}
	if f.escapeFormulas {
		s.Formulas = spreadsheet.Calls
	}
	var in io.Reader
	name := ""
	switch {
	case f.statements != "":
		in = strings.NewReader(f.statements)
	case f.file != "":
		file, err := os.Open(f.file)
		if err != nil {
			return usageError{err}
		}
		defer file.Close()
		in, name = file, f.file
	case onTerminal(cmd.InOrStdin()) && onTerminal(s.Out):
		return withCure(interactive(cmd.Context(), s))
	default:
		in, name = cmd.InOrStdin(), "standard input"
	}
	err = s.Script(cmd.Context(), in, name, f.force)
	if _, some := errors.AsType[shell.Failures](err); some {
		return partialError{err}
	}
	return withCure(err)
}

// interactive has Ctrl-C end a statement, and SIGTERM the shell.
func interactive(ctx context.Context, s *shell.Shell) error {
	ctx, stop := signal.NotifyContext(context.WithoutCancel(ctx), syscall.SIGTERM)
	defer stop()
	s.Interruptible = func(ctx context.Context) (context.Context, context.CancelFunc) {
		return signal.NotifyContext(ctx, os.Interrupt)
	}
	t := openTerminal(ctx, s.Complete)
	return errors.Join(s.Interactive(ctx, t), t.Close())
}
