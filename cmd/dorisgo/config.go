package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"dorisgo/cmd/dorisgo/output"
	"dorisgo/conf"
	"dorisgo/internal/trust"
)

// setting is a key as `config show` prints it.
type setting struct {
	Key    string `json:"key"`
	Value  string `json:"value"`
	Source string `json:"source"`
}

func configCommand() *cobra.Command {
	c := &cobra.Command{Use: "config", Short: "See and check the configuration of nodes"}
	c.AddCommand(configShowCommand(), configCheckCommand())
	return c
}

// sourceFlags gives a command the flags that configure a node on this machine.
func sourceFlags(c *cobra.Command) *conf.Source {
	src := &conf.Source{Env: os.Environ()}
	c.Flags().StringVar(&src.File, "conf", "", "configuration file")
	c.Flags().StringArrayVar(&src.Sets, "set", nil, "key=value over the configuration file; may be repeated")
	return src
}

func configShowCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "show fe|be", Short: "Show the values that a node would start with, and where each comes from", Args: cobra.ExactArgs(1),
		Long: `Show the values that a node would start with, and where each comes from: a line of the
file, a variable of the environment, --set or the default. Secrets are not shown.

A frontend that runs tells its values by SHOW FRONTEND CONFIG, a backend at
/api/show_config on its HTTP port.`,
		Example:   "  dorisgo config show be --conf /etc/dorisgo/be.conf",
		ValidArgs: []string{"fe", "be"},
	}
	src := sourceFlags(c)
	return output.Result(c, func(_ *cobra.Command, args []string) (any, error) {
		entries, _, err := loadRole(args[0], *src)
		if err != nil {
			return nil, err
		}
		var all []setting
		for _, e := range entries {
			all = append(all, setting{e.Key, e.Value, cmp.Or(e.Source, "default")})
		}
		return all, nil
	})
}

// checked is what `config check` prints.
type checked struct {
	File     string   `json:"file"`
	Valid    bool     `json:"valid"`
	Problem  string   `json:"problem"`
	Warnings []string `json:"warnings"`
}

// WriteText writes the warnings, and that all is fine: the error says it if not.
func (c *checked) WriteText(w io.Writer) {
	for _, text := range c.Warnings {
		fmt.Fprintln(w, "warning:", text)
	}
	if c.Valid {
		fmt.Fprintln(w, c.File, "is fine")
	}
}

func configCheckCommand() *cobra.Command {
	var role string
	c := &cobra.Command{
		Use: "check FILE", Short: "Say what is wrong in a configuration file, without starting a node", Args: cobra.ExactArgs(1),
		Long: `Say what is wrong in a configuration file, as a node would that starts with it here: with
this environment, and with the files of secrets and certificates that it names. The exit
code is 2 if the node would not start.`,
		Example: "  dorisgo config check /etc/dorisgo/fe.conf",
	}
	c.Flags().StringVar(&role, "role", "", "fe, be or standalone; needed if the name of the file begins with none of them")
	return output.Result(c, func(_ *cobra.Command, args []string) (any, error) {
		if role == "" && strings.HasPrefix(filepath.Base(args[0]), "standalone") {
			role = "standalone"
		} else if role == "" {
			role = filepath.Base(args[0])[:min(2, len(filepath.Base(args[0])))]
		}
		_, warnings, err := loadRole(role, conf.Source{File: args[0], Env: os.Environ()})
		found := &checked{File: args[0], Valid: err == nil, Warnings: append([]string{}, warnings...)}
		if err != nil {
			found.Problem = err.Error()
		}
		return found, err
	})
}

// loadRole reads and checks a role's configuration as its start does.
func loadRole(role string, src conf.Source) (entries []conf.Entry, warnings []string, err error) {
	var peers peerConf
	var certs []trust.Files
	switch role {
	case "fe":
		c, warned, err := loadConf(conf.DefaultFE(), src)
		if err != nil {
			return nil, warned, err
		}
		entries, warnings, peers = c.Entries(), warned, peersOfFE(c)
		certs = []trust.Files{{Cert: c.Cert.Get(), Key: c.CertKey.Get()}, {Cert: c.MySQLCert.Get(), CertPassword: c.MySQLCertPass.Get()}}
	case "be":
		c, warned, err := loadConf(conf.DefaultBE(), src)
		if err != nil {
			return nil, warned, err
		}
		entries, warnings, peers = c.Entries(), warned, peersOfBE(c)
		certs = []trust.Files{{Cert: c.Cert.Get(), Key: c.CertKey.Get()}}
	case "standalone":
		dir, err := filepath.Abs(defaultDataDir)
		if err != nil {
			return nil, nil, err
		}
		f, b, warned, err := standaloneConf(dir, src)
		if err != nil {
			return nil, nil, err
		}
		entries, warnings, peers = append(f.Entries(), b.Entries()...), warned, peersOfFE(f)
		certs = []trust.Files{{Cert: f.Cert.Get(), Key: f.CertKey.Get()}, {Cert: f.MySQLCert.Get(), CertPassword: f.MySQLCertPass.Get()}}
	default:
		return nil, nil, usageError{errors.New("say whether it is a frontend's or a backend's: fe or be")}
	}
	log := slog.New(told{slog.DiscardHandler, &warnings})
	keys, err := peers.open(log)
	var host string
	if err == nil && role != "standalone" {
		_, host, err = peers.hosts(keys.Tokens, log)
	}
	for _, f := range certs {
		if f.Cert != "" {
			_, bad := trust.NewAuthority(nil, host).Server(f, log)
			err = errors.Join(err, bad)
		}
	}
	if err != nil {
		return nil, warnings, usageError{err}
	}
	return entries, warnings, nil
}

// told collects the warnings that would be in the log.
type told struct {
	slog.Handler
	texts *[]string
}

func (told) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (t told) Handle(_ context.Context, r slog.Record) error {
	*t.texts = append(*t.texts, r.Message)
	return nil
}

// loadConf reads a role's configuration into c, and checks it.
func loadConf[C interface {
	Load(conf.Source) ([]string, error)
	Validate() error
}](c C, src conf.Source) (_ C, warnings []string, err error) {
	warnings, err = c.Load(src)
	if err = errors.Join(err, c.Validate()); err != nil {
		err = configError(err)
	}
	return c, warnings, err
}
