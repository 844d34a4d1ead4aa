package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/internal/trust"
)

// login is how a command reaches a running cluster, and as whom.
type login struct {
	frontends []string
	port      int
	user, db  string
	secret    secret
	ssl       bool
	ca        string
	// wantsOutage is that of client.Address.
	wantsOutage bool
}

func (l *login) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringSliceVarP(&l.frontends, "host", "H", []string{"127.0.0.1"}, "frontends, as host or host:port; the first that answers is asked. -h HOST is the same")
	f.IntVarP(&l.port, "port", "P", 9030, "MySQL port of the frontends")
	f.StringVarP(&l.user, "user", "u", "root", "user")
	f.StringVarP(&l.secret.password, "password", "p", "", "password; better in the environment variable DORISGO_PASSWORD")
	f.StringVar(&l.secret.file, "password-file", "", "file whose first line is the password")
	f.BoolVar(&l.secret.ask, "ask-password", false, "ask for the password on the terminal")
	f.BoolVar(&l.ssl, "ssl", false, "demand encryption, and verify the frontend's certificate")
	f.StringVar(&l.ca, "ssl-ca", "", "PEM file of the authorities to verify it by, in place of the machine's; implies --ssl")
}

// addresses are those of the frontends, and who logs in.
func (l *login) addresses() ([]client.Address, error) {
	password, err := l.secret.get(l.user)
	if err != nil {
		return nil, usageError{err}
	}
	a := client.Address{User: l.user, Password: password, DB: l.db, WantsOutage: l.wantsOutage}
	if l.ssl || l.ca != "" {
		if a.TLS, err = trust.Client(l.ca); err != nil {
			return nil, usageError{err}
		}
	}
	var all []client.Address
	for _, f := range l.frontends {
		if a.Host, a.Port, err = splitFrontend(f, l.port); err != nil {
			return nil, usageError{err}
		}
		all = append(all, a)
	}
	if len(all) == 0 {
		return nil, usageError{errors.New("--host names no frontend")}
	}
	return all, nil
}

// connect opens a session of the first frontend that answers.
func (l *login) connect(ctx context.Context) (*client.Conn, error) {
	all, err := l.addresses()
	if err != nil {
		return nil, err
	}
	c, err := client.Connect(ctx, all)
	return c, withCure(err)
}

// withCure adds what to do about a connection that cannot be had.
func withCure(err error) error {
	if none, ok := errors.AsType[client.UnreachableError](err); ok && !none.Refused {
		return fmt.Errorf("%w. Name frontends that run with --host, and their MySQL port with --port", err)
	}
	if client.WrongLogin(err) {
		return fmt.Errorf("%w. Give the password in DORISGO_PASSWORD or --password-file, and the user with --user", err)
	}
	return err
}

// splitFrontend reads host or host:port; an IPv6 address with a port has brackets.
func splitFrontend(text string, port int) (string, int, error) {
	host, after, err := net.SplitHostPort(text)
	if err != nil {
		host, after = strings.Trim(text, "[]"), strconv.Itoa(port)
	}
	n, err := strconv.ParseUint(after, 10, 16)
	if host == "" || strings.Contains(host, "/") || err != nil {
		return "", 0, fmt.Errorf("--host %s: give host or host:port", text)
	}
	return host, int(n), nil
}

// names lists what an argument may be, for the completion of shells.
type names func(ctx context.Context, s admin.Runner) ([]string, error)

// askCluster has a command ask a running cluster and print what run found, also beside an
// error. arg says what its first argument may be.
func askCluster(c *cobra.Command, run func(ctx context.Context, s *client.Conn, args []string) (any, error), arg ...names) *cobra.Command {
	var l login
	l.flags(c)
	output.Result(c, func(cmd *cobra.Command, args []string) (any, error) {
		s, err := l.connect(cmd.Context())
		if err != nil {
			return nil, err
		}
		defer s.Close()
		return run(cmd.Context(), s, args)
	})
	c.ValidArgsFunction = func(cmd *cobra.Command, args []string, _ string) (list []string, _ cobra.ShellCompDirective) {
		if len(args) < len(arg) {
			if s, err := l.connect(cmd.Context()); err == nil {
				defer s.Close()
				list, _ = arg[len(args)](cmd.Context(), s) //nolint:errcheck // a shell shows nothing then
			}
		}
		return list, cobra.ShellCompDirectiveNoFileComp
	}
	return c
}

// secret is where a password comes from.
type secret struct {
	password, file string
	ask            bool
}

// get is the password: the flag's, the file's, what is typed, or the environment's.
func (s *secret) get(user string) (string, error) {
	switch {
	case s.password != "":
		return s.password, nil
	case s.file != "":
		b, err := os.ReadFile(s.file)
		if err != nil {
			return "", fmt.Errorf("cannot read the password: %w", err)
		}
		line, _, _ := strings.Cut(string(b), "\n")
		return strings.TrimSuffix(line, "\r"), nil
	case s.ask:
		return askPassword(user)
	}
	return envPassword(), nil
}

// envPassword is DORISGO_PASSWORD. A value with a line break is the contents of a file, and is read as a frontend
// reads initial_root_password_file.
func envPassword() string {
	line, _, fromFile := strings.Cut(os.Getenv("DORISGO_PASSWORD"), "\n")
	if fromFile {
		return strings.TrimSpace(line)
	}
	return line
}
