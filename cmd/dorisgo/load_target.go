package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/client/bulkload"
	"dorisgo/client/sniff"
	"dorisgo/client/streamload"
	"dorisgo/internal/trust"
	"dorisgo/meta"
)

// The default ports of a frontend.
const (
	defaultMySQLPort = 9030
	defaultHTTPPort  = "8030"
	defaultHTTPSPort = "8050"
)

// loadTarget is the cluster and the table of a load. Rows go over HTTP, and statements over
// the MySQL port; either address is found from the other.
type loadTarget struct {
	*loadFlags
	http streamload.Options
	// byHost says that the MySQL port was named, byURL that the HTTP port was.
	byHost, byURL bool
	// loginInHeader says that the loads do not depend on the user and the password.
	loginInHeader bool
}

func (f *loadFlags) target(changed func(flag string) bool) (*loadTarget, error) {
	password, err := f.secret.get(f.user)
	if err != nil {
		return nil, err
	}
	f.secret = secret{password: password} // it is asked for once
	t := &loadTarget{
		loadFlags: f, byHost: changed("host") || changed("port") || changed("ssl"), byURL: changed("url"),
		http: streamload.Options{Endpoints: f.urls, User: f.user, Password: password},
	}
	if f.ca != "" {
		t.http.TLS, err = trust.Client(f.ca)
	}
	return t, err
}

// findURLs gives the frontends of --host their HTTP ports.
func (t *loadTarget) findURLs(ctx context.Context) error {
	if t.byURL || !t.byHost {
		return nil
	}
	all, err := t.addresses()
	if err != nil {
		return err
	}
	t.http.Endpoints = nil
	for _, a := range all {
		at, err := frontendURL(ctx, a, t.loginInHeader || strings.HasSuffix(a.User, "@default_cluster"))
		if err != nil {
			return err
		}
		t.http.Endpoints = append(t.http.Endpoints, at)
		if a.TLS != nil && a.Port == defaultMySQLPort { // with enable_https, a firewall may open only this one
			t.http.Endpoints = append(t.http.Endpoints, "https://"+net.JoinHostPort(a.Host, defaultHTTPSPort))
		}
	}
	return nil
}

// frontendURL is the HTTP address of the frontend at a MySQL address. A wrong login is an error, unless the
// caller has one that works only over HTTP.
func frontendURL(ctx context.Context, a client.Address, httpLogin bool) (string, error) {
	port, err := httpPort(ctx, a)
	if err != nil && a.Port == defaultMySQLPort && (httpLogin || !client.WrongLogin(err)) { // only administrators may ask
		port = defaultHTTPPort
	} else if err != nil {
		return "", fmt.Errorf("cannot find the HTTP port of %s, which --url names: %w", a.Host, withCure(err))
	}
	return httpScheme(a) + "://" + net.JoinHostPort(a.Host, port), nil
}

func httpPort(ctx context.Context, a client.Address) (string, error) {
	a.DB = ""
	c, err := client.Connect(ctx, []client.Address{a})
	if err != nil {
		return "", err
	}
	defer c.Close()
	return admin.HTTPPort(ctx, c)
}

// run executes a statement, and returns the first column of its rows.
func (t *loadTarget) run(ctx context.Context, stmt string) (values []string, _ error) {
	l := t.login
	l.db = ""
	if !t.byHost {
		o := t.http
		o.DB, o.Table = "-", "-"
		c, err := streamload.New(o)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		at, err := c.MySQLAddress(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot find the frontend's MySQL port, which --host and --port name: %w", err)
		}
		l.frontends = []string{at}
		l.ssl = slices.ContainsFunc(t.urls, func(text string) bool {
			u, err := url.Parse(text)
			return err == nil && u.Scheme == "https"
		})
	}
	c, err := l.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	r, err := c.Run(ctx, stmt)
	if err != nil {
		return nil, err
	}
	for _, row := range r.Rows {
		if row[0] != nil {
			values = append(values, *row[0])
		}
	}
	return values, nil
}

// name resolves a table and a database that the flags leave open: the file's name, and the
// one database that has such a table or, failing that, the only one.
func (t *loadTarget) name(ctx context.Context, sources []*bulkload.Source) error {
	if t.table == "" {
		if len(sources) > 1 || sources[0].Once() {
			return usageError{errors.New("--table is needed: only a single file lends the table its name")}
		}
		t.table = sniff.TableName(sources[0].Name)
	}
	if t.db != "" {
		return nil
	}
	names, err := t.run(ctx, "SELECT table_schema FROM information_schema.tables WHERE table_name = "+strconv.Quote(t.table))
	if err == nil && len(names) == 0 {
		names, err = t.run(ctx, "SHOW DATABASES")
	}
	names = slices.DeleteFunc(names, func(db string) bool { return db == meta.InformationSchema || db == "mysql" })
	switch {
	case err != nil:
		return usageError{fmt.Errorf("--db is needed, since the databases cannot be listed: %w", err)}
	case len(names) != 1:
		return usageError{fmt.Errorf("--db is needed: there are %d databases that table %s could be in %v; --create makes a new one", len(names), t.table, names)}
	}
	t.db = names[0]
	return nil
}

// createTable makes the table, and its database if that is missing too.
func (t *loadTarget) createTable(ctx context.Context, columns []streamload.Column) error {
	names, err := t.run(ctx, "SHOW DATABASES")
	if err == nil && !slices.Contains(names, t.db) {
		_, err = t.run(ctx, "CREATE DATABASE IF NOT EXISTS "+sniff.Quoted(t.db))
	}
	if err == nil {
		_, err = t.run(ctx, sniff.CreateTable(t.db, t.table, columns))
	}
	if err != nil {
		return fmt.Errorf("cannot create table %s.%s, whose statement --dry-run shows: %w", t.db, t.table, err)
	}
	return nil
}
