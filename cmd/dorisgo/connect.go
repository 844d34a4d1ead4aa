package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"dorisgo/client"
	"dorisgo/cmd/dorisgo/engines"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/internal/route"
)

func connectCommand() *cobra.Command {
	var l login
	var url string
	c := &cobra.Command{
		Use:   "connect " + strings.Join(engines.Names(), "|"),
		Short: "Print the configuration with which an engine reads the tables through the Iceberg catalog",
		Long: "Print the configuration with which an engine reads the tables through the Iceberg catalog.\n" +
			"It contains the password: give the engine a user of its own, who has only SELECT_PRIV.",
		Example: `  dorisgo connect duckdb
  dorisgo connect trino --url http://fe:8030 -u reader --ask-password > etc/catalog/dorisgo.properties`,
		Args:      cobra.MatchAll(cobra.ExactArgs(1), knownEngine),
		ValidArgs: engines.Names(),
	}
	l.flags(c)
	c.Flags().StringVar(&url, "url", "", "HTTP address of a frontend as the engine reaches it; with it, no frontend is asked")
	return output.Result(c, func(cmd *cobra.Command, args []string) (any, error) {
		catalog, err := findCatalog(cmd.Context(), &l, url)
		if err != nil {
			return nil, err
		}
		config, err := engines.Configure(args[0], catalog)
		if err != nil {
			return nil, usageError{err}
		}
		return config, nil
	})
}

// knownEngine refuses a wrong name before a frontend is asked.
func knownEngine(_ *cobra.Command, args []string) error {
	_, err := engines.Configure(args[0], engines.Catalog{})
	return err
}

// findCatalog takes a frontend's address from url or, without one, from the first frontend that answers.
func findCatalog(ctx context.Context, l *login, url string) (engines.Catalog, error) {
	all, err := l.addresses()
	if err != nil {
		return engines.Catalog{}, err
	}
	catalog := engines.Catalog{User: all[0].User, Password: all[0].Password}
	if url != "" {
		u, err := route.ParseEndpoint(strings.TrimSuffix(strings.TrimSuffix(url, "/"), "/iceberg"))
		if err != nil {
			return catalog, usageError{err}
		}
		catalog.Frontend = u.String()
		return catalog, nil
	}
	// A wrong password is easier to understand here than in the engine's log.
	for _, a := range all {
		if err = logsIn(ctx, a); err == nil {
			catalog.Frontend, err = frontendURL(ctx, a, false)
			return catalog, err
		}
		if client.WrongLogin(err) {
			break
		}
	}
	return catalog, withCure(err)
}

func logsIn(ctx context.Context, a client.Address) error {
	session, err := client.Connect(ctx, []client.Address{a})
	if err != nil {
		return err
	}
	return session.Close()
}
