package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/cmd/dorisgo/output"
	"dorisgo/conf"
	"dorisgo/internal/retry"
)

// healthTime bounds a question to a node: one that takes longer hangs. healthPause is the
// time between two.
const healthTime, healthPause = 5 * time.Second, 250 * time.Millisecond

func healthCommand() *cobra.Command {
	var wait time.Duration
	var started bool
	var dir string
	c := &cobra.Command{
		Use: "health [fe|be]", Short: "Ask the node on this machine whether it is ready for clients",
		Example: "  dorisgo health be --conf /etc/dorisgo/be.conf",
		Long: `Ask the node on this machine whether it is ready for clients: exit code 0, or 1 and the reason.

Give it the --conf and --set of the node's start. Without fe or be it asks every node that
listens on this machine, as in a container or for a standalone. If a standalone has
ports of its own, give its --data-dir.`,
		Args: cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs), ValidArgs: []string{"fe", "be"},
	}
	src := sourceFlags(c)
	output.Result(c, func(cmd *cobra.Command, args []string) (any, error) {
		end := time.Now().Add(wait)
		for {
			// A standalone writes its ports down when it is ready.
			node, err := withPorts(*src, dir)
			var found readinesses
			if err == nil {
				var nodes []localNode
				if nodes, err = localNodes(first(args), node); err != nil {
					return nil, usageError{err}
				}
				found, err = askHealth(cmd.Context(), nodes, len(args) == 0, started)
			}
			if err == nil || time.Until(end) <= 0 || cmd.Context().Err() != nil {
				return found, err
			}
			retry.Sleep(cmd.Context(), min(healthPause, time.Until(end)))
		}
	})
	c.Flags().StringVar(&dir, "data-dir", "", "data directory of a standalone, which knows its ports")
	c.Flags().DurationVar(&wait, "wait", 0, "time to wait until it is ready, such as 2m")
	c.Flags().BoolVar(&started, "started", false, "ask only whether it has opened its port: from then on SIGTERM stops it gracefully")
	return c
}

// withPorts adds the ports of the standalone in dir, if there is a dir.
func withPorts(src conf.Source, dir string) (conf.Source, error) {
	if dir == "" {
		return src, nil
	}
	p, err := readPorts(dir)
	src.Shared = true
	src.Sets = append([]string{"http_port=" + strconv.Itoa(p.FEHTTP), "webserver_port=" + strconv.Itoa(p.BEHTTP)}, src.Sets...)
	return src, err
}

// localNode is a node as its machine reaches it.
type localNode struct{ name, addr string }

// localNodes are the nodes that a configuration describes: that of a role, or both.
func localNodes(role string, src conf.Source) (nodes []localNode, err error) {
	f, b := conf.DefaultFE(), conf.DefaultBE()
	if role == "" {
		if src.File != "" {
			return nil, errors.New("--conf: say whose file it is: dorisgo health fe, or dorisgo health be")
		}
		src.Shared = true
		for _, s := range src.Sets {
			if err := knownKey(f, b, s); err != nil {
				return nil, err
			}
		}
	}
	var errs []error
	if role != "be" {
		_, err := f.Load(src)
		errs = append(errs, err)
		nodes = append(nodes, newLocalNode("frontend", f.ListenHost.Get(), f.HTTPPort.Int()))
	}
	if role != "fe" {
		_, err := b.Load(src)
		errs = append(errs, err)
		nodes = append(nodes, newLocalNode("backend", b.ListenHost.Get(), b.WebPort.Int()))
	}
	return nodes, errors.Join(errs...)
}

func newLocalNode(name, host string, port int) localNode {
	return localNode{name, net.JoinHostPort(reachable(host), strconv.Itoa(port))}
}

// readiness is a node of this machine as `health` prints it.
type readiness struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Ready   bool   `json:"ready"`
	Problem string `json:"problem"`
}

type readinesses []readiness

// WriteText writes a line for each node that is ready: the error says why others are not.
func (all readinesses) WriteText(w io.Writer) {
	for _, r := range all {
		if r.Ready {
			fmt.Fprintf(w, "%s: ready\n", r.Node)
		}
	}
}

// askHealth asks each node, and returns an error if one is not ready. If only some of them
// need to run, one that does not listen is left out. With started, it is enough that a node
// listens, and none is found ready.
func askHealth(ctx context.Context, nodes []localNode, some, started bool) (found readinesses, err error) {
	ctx, cancel := context.WithTimeout(ctx, healthTime)
	defer cancel()
	var wrong, absent []string
	for _, n := range nodes {
		ask := n.ask
		if started {
			ask = n.dial
		}
		err := ask(ctx)
		if some && errors.Is(err, syscall.ECONNREFUSED) {
			absent = append(absent, n.addr)
			continue
		}
		r := readiness{Node: n.name, Address: n.addr, Ready: err == nil && !started}
		if err != nil {
			r.Problem = err.Error()
			wrong = append(wrong, r.Problem)
		}
		found = append(found, r)
	}
	if len(absent) == len(nodes) {
		return nil, fmt.Errorf("no node listens at %s", strings.Join(absent, " or "))
	}
	if len(wrong) > 0 {
		return found, errors.New(strings.Join(wrong, "; "))
	}
	return found, nil
}

// dial returns nil if a node has opened its port, which it does only after it takes signals.
func (n localNode) dial(ctx context.Context) error {
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp", n.addr)
	if err != nil {
		return fmt.Errorf("the %s does not listen at %s: %w", n.name, n.addr, err)
	}
	return c.Close()
}

// ask returns nil if a node says that it is ready for clients, or else why it is not.
func (n localNode) ask(ctx context.Context) error { return n.askBy(ctx, "http") }

func (n localNode) askBy(ctx context.Context, scheme string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+n.addr+"/api/health/ready", http.NoBody)
	if err != nil {
		return err
	}
	// Nothing secret is sent, and the certificate is for the names that clients use.
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	res, err := client.Do(req)
	if err != nil {
		if cause, ok := errors.AsType[*url.Error](err); ok {
			err = cause.Err
		}
		return fmt.Errorf("the %s does not answer at %s: %w", n.name, n.addr, err)
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusBadRequest && scheme == "http" { // as with enable_https
		return n.askBy(ctx, "https")
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, 4096))
	if err == nil && res.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(b)))
	}
	return err
}
