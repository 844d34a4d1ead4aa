package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// Frontend is a row of SHOW FRONTENDS. Address is host:edit_log_port, by which statements
// name it. The other ports are known from its first start on.
type Frontend struct {
	Address   string `json:"address"`
	Leads     bool   `json:"leads"`
	Role      string `json:"role"`
	Alive     bool   `json:"alive"`
	QueryPort Port   `json:"query_port"`
	HTTPPort  Port   `json:"http_port"`
	RPCPort   Port   `json:"rpc_port" table:"-"`
	ID        string `json:"id" table:"-"`
	Applied   *int64 `json:"applied_index"`
	Version   string `json:"version"`
	Problem   string `json:"problem"`
	Zone      string `json:"zone,omitempty" table:"-"`
	Machine   string `json:"machine,omitempty" table:"-"`
	// replaced: another one has its address, and it leaves by itself.
	replaced bool
}

// Frontends lists the frontends.
func Frontends(ctx context.Context, c Runner) ([]Frontend, error) {
	out, err := list(ctx, c, "SHOW FRONTENDS", func(r row) Frontend {
		return Frontend{
			Address: r.address("EditLogPort"), Leads: r.is("IsMaster"), Role: strings.ToLower(r["Role"]), Alive: r.is("Alive"),
			QueryPort: Port(r.number("QueryPort")), HTTPPort: Port(r.number("HttpPort")), RPCPort: Port(r.number("RpcPort")), ID: r["Name"],
			Applied: r.known("ReplayedJournalId"), Version: build(r["Version"]), Problem: r["ErrMsg"],
			replaced: r["EditLogPort"] == "", Zone: r["Zone"], Machine: r["Machine"],
		}
	})
	slices.SortFunc(out, func(a, b Frontend) int { return strings.Compare(a.Address, b.Address) })
	return out, err
}

// HTTPPort is that of the frontend of a session.
func HTTPPort(ctx context.Context, c *client.Conn) (string, error) {
	rows, err := ask(ctx, c, "SHOW FRONTENDS")
	if err != nil {
		return "", err
	}
	for _, r := range rows {
		if r["CurrentConnected"] == "Yes" && r["HttpPort"] != "" {
			return r["HttpPort"], nil
		}
	}
	return "", errors.New("SHOW FRONTENDS does not name the frontend of this session")
}

func findFrontend(ctx context.Context, c *client.Conn, addr string) (*Frontend, error) {
	all, err := Frontends(ctx, c)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(f Frontend) bool { return f.Address == addr }); i >= 0 {
		return &all[i], nil
	}
	return nil, fmt.Errorf("there is no frontend %s: dorisgo fe list shows the addresses", addr)
}

// AddFrontend says in advance whether a frontend at an address is to vote.
func AddFrontend(ctx context.Context, c *client.Conn, addr string, observer bool) (*Frontend, error) {
	role := "FOLLOWER"
	if observer {
		role = "OBSERVER"
	}
	if _, err := ask(ctx, c, "ALTER SYSTEM ADD %s %s", role, quote(addr)); err != nil {
		return nil, err
	}
	return findFrontend(ctx, c, addr)
}

// DropFrontend takes a frontend out of the cluster for good, and returns its last state.
func DropFrontend(ctx context.Context, c *client.Conn, addr string) (*Frontend, error) {
	f, err := findFrontend(ctx, c, addr)
	if err != nil {
		return nil, err
	}
	_, err = ask(ctx, c, "ALTER SYSTEM DROP %s %s", f.Role, quote(addr))
	return f, err
}

// transferTime is how long a frontend may take to lead after the one before has stopped to.
const transferTime = 15 * time.Second

// TransferMaster has another frontend lead, and waits until it does.
func TransferMaster(ctx context.Context, c *client.Conn, addr string) ([]Frontend, error) {
	if _, err := ask(ctx, c, "ALTER SYSTEM TRANSFER MASTER TO %s", quote(addr)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, transferTime)
	defer cancel()
	for {
		all, err := Frontends(ctx, c)
		for _, f := range all {
			if f.Address == addr && f.Leads {
				return all, nil
			}
		}
		if !retry.Sleep(ctx, 100*time.Millisecond) {
			if err != nil {
				return nil, err
			}
			return all, fmt.Errorf("%s has not become the leader within %s: see its log", addr, transferTime)
		}
	}
}

// Backend is a row of SHOW BACKENDS. Address is host:heartbeat_service_port, by which
// statements name it.
type Backend struct {
	ID          int64    `json:"id"`
	Address     string   `json:"address"`
	Alive       bool     `json:"alive"`
	Leaving     bool     `json:"decommissioned"`
	Replicas    int64    `json:"replicas"`
	Data        *Bytes   `json:"data_bytes"`
	Free        *Bytes   `json:"disk_free_bytes"`
	Total       *Bytes   `json:"disk_total_bytes" table:"-"`
	UsedPercent *float64 `json:"disk_used_percent"`
	HTTPPort    Port     `json:"http_port"`
	Version     string   `json:"version"`
	Problem     string   `json:"problem"`
	// RecycleBin and Trash take disk space besides Data.
	RecycleBin *Bytes `json:"recycle_bin_bytes" table:"-"`
	Trash      *Bytes `json:"trash_bytes" table:"-"`
	// OldestInvisibleRowMs is the age of the oldest row that it has acknowledged and that is not visible, if there is one.
	OldestInvisibleRowMs int64  `json:"oldest_invisible_row_ms,omitempty" table:"-"`
	Zone                 string `json:"zone,omitempty" table:"-"`
	Machine              string `json:"machine,omitempty" table:"-"`
}

// contents says what takes the space of the disks, as far as that is known. The rest is the
// backend's logs and reserve, and the files of other programs.
func (b *Backend) contents() string {
	var parts []string
	var rest Bytes
	complete := b.Total != nil && b.Free != nil
	if complete {
		rest = *b.Total - *b.Free
	}
	for _, p := range []struct {
		size *Bytes
		name string
	}{{b.Data, "data"}, {b.RecycleBin, "recycle bin"}, {b.Trash, "trash"}} {
		complete = complete && p.size != nil
		if p.size != nil {
			parts, rest = append(parts, fmt.Sprint(p.name, " ", *p.size)), rest-*p.size
		}
	}
	if complete {
		parts = append(parts, fmt.Sprint("other files ", max(rest, 0)))
	}
	return strings.Join(parts, ", ")
}

// Backends lists the backends.
func Backends(ctx context.Context, c Runner) ([]Backend, error) {
	return list(ctx, c, "SHOW BACKENDS", func(r row) Backend {
		b := Backend{
			ID: r.number("BackendId"), Address: r.address("HeartbeatPort"), Alive: r.is("Alive"), Leaving: r.is("SystemDecommissioned"),
			Replicas: r.number("TabletNum"), Data: r.size("DataUsedCapacity"), Free: r.size("AvailCapacity"), Total: r.size("TotalCapacity"),
			HTTPPort: Port(r.number("HttpPort")), Version: build(r["Version"]), Problem: r["ErrMsg"], Trash: r.size("TrashUsedCapacity"),
			Zone: r["Zone"], Machine: r["Machine"],
		}
		var status struct {
			RecycleBinBytes      *Bytes
			OldestInvisibleRowMs int64
		}
		if json.Unmarshal([]byte(r["Status"]), &status) == nil {
			b.RecycleBin, b.OldestInvisibleRowMs = status.RecycleBinBytes, status.OldestInvisibleRowMs
		}
		if used, err := strconv.ParseFloat(strings.TrimSuffix(r["UsedPct"], " %"), 64); err == nil {
			b.UsedPercent = &used
		}
		return b
	})
}

// findBackend finds a backend by address or id.
func findBackend(ctx context.Context, c *client.Conn, which string) (*Backend, error) {
	all, err := Backends(ctx, c)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(b Backend) bool { return b.Address == which || strconv.FormatInt(b.ID, 10) == which }); i >= 0 {
		return &all[i], nil
	}
	return nil, fmt.Errorf("there is no backend %s: dorisgo be list shows the addresses", which)
}

// Decommission moves a backend's replicas to others, after which it is dropped by itself.
// Cancel has it stay. Either returns its new state.
func Decommission(ctx context.Context, c *client.Conn, which string, cancel bool) (*Backend, error) {
	b, err := findBackend(ctx, c, which)
	if err != nil {
		return nil, err
	}
	stmt := "ALTER SYSTEM DECOMMISSION BACKEND %s"
	if cancel {
		stmt = "CANCEL DECOMMISSION BACKEND %s"
	}
	if _, err = ask(ctx, c, stmt, quote(b.Address)); err != nil {
		return nil, err
	}
	b.Leaving = !cancel
	if now, err := findBackend(ctx, c, b.Address); err == nil { // one without replicas leaves at once
		b = now
	}
	return b, nil
}

// DropBackend gives up a backend and what only it has, and returns its last state.
// TellWarnings says afterwards what is lost.
func DropBackend(ctx context.Context, c *client.Conn, which string) (*Backend, error) {
	b, err := findBackend(ctx, c, which)
	if err != nil {
		return nil, err
	}
	_, err = ask(ctx, c, "ALTER SYSTEM DROPP BACKEND %s", quote(b.Address))
	return b, err
}

// CheckDrop says what DropBackend would give up, and reports whether the cluster has said that the backend is dead and
// nothing would be lost with it.
func CheckDrop(ctx context.Context, c *client.Conn, which string) (losses []string, safe bool, err error) {
	b, err := findBackend(ctx, c, which)
	if err != nil {
		return nil, false, err
	}
	// With one P the statement is always refused.
	_, err = ask(ctx, c, "ALTER SYSTEM DROP BACKEND %s", quote(b.Address))
	switch {
	case client.Is(err, doriserr.SafeDrop):
		return nil, true, nil
	case client.Is(err, doriserr.RiskyDrop):
		return strings.Split(err.Error(), "\nwould be lost: ")[1:], false, nil // only to be shown
	}
	return nil, false, err
}

// TellWarnings writes the warnings of a connection's last statement.
func TellWarnings(ctx context.Context, c *client.Conn, to io.Writer) error {
	rows, err := ask(ctx, c, "SHOW WARNINGS")
	for _, r := range rows {
		fmt.Fprintln(to, "warning:", r["Message"])
	}
	return err
}

// AwaitGone waits until b has left the cluster with nothing, and tells on the way what it
// still has. It survives the loss of the frontend that it asks.
func AwaitGone(ctx context.Context, c *client.Conn, b *Backend, progress io.Writer) error {
	told := ""
	for {
		all, err := Backends(ctx, c)
		state := ""
		if err != nil {
			state = err.Error()
			if again := c.Again(ctx); again != nil {
				state = again.Error()
			}
		}
		for _, now := range all {
			if now.ID != b.ID {
				continue
			}
			if !now.Leaving {
				return fmt.Errorf("backend %s stays: its decommission was cancelled", b.Address)
			}
			state = "backend " + b.Address + " " + now.Problem
			if !now.Alive {
				state += "; it does not answer: start it, so that it can give away what it has"
			}
		}
		if state == "" {
			b.Replicas, b.Problem = 0, ""
			return nil
		}
		if state != told {
			fmt.Fprintln(progress, state)
			told = state
		}
		if !retry.Sleep(ctx, time.Second) {
			return fmt.Errorf("%w, and the backend is still being emptied: dorisgo be list shows how far that is", ctx.Err())
		}
	}
}

// build is a node's version without the release of Doris that follows it.
func build(version string) string {
	own, _, _ := strings.Cut(version, " (doris-")
	return own
}
