package fehttp

import (
	"context"
	"net"
	"strconv"

	"dorisgo/fe/reload"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/fepb"
)

// Frontend is what the HTTP interface needs of an FE. Package fe implements it.
// Every method may be called concurrently; none may need a backend to be alive
// unless said. Errors that reach a client are *doriserr.Error.
type Frontend interface {
	// Authenticate checks a login: Basic authentication, or the cluster token
	// if Token is not empty. Failure is an AccessDenied error. The user is that of priv.Guard.LogIn.
	Authenticate(ctx context.Context, c Credentials) (user string, err error)

	// Ticket is what backends take in place of the login's password, for one purpose. It is
	// empty if the login is not valid, or if a backend might not know tickets.
	Ticket(c Credentials, p priv.Purpose) string

	// Authorize checks what an authenticated user may do with a database or table.
	// It is not called for token logins.
	Authorize(ctx context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error

	// Table says whether a database and table exist and whether a schema change
	// blocks the table for new groups.
	Table(ctx context.Context, db, table string) (TableState, error)

	// RouteLoad chooses the BE that takes a load. For a group commit load all
	// loads of the table go to the same BE while it is healthy (SPEC texts
	// `No alive backend`, `No suitable backend , backends = [...]` are the
	// implementation's); otherwise any BE that takes loads (none: `No backend
	// available for load, please check the status of your backends., policy: …`).
	RouteLoad(ctx context.Context, r RouteRequest) (Route, error)

	// Redirect has a live follower answer a Stream Load; ok is false if none did, or
	// it is this FE's turn.
	Redirect(ctx context.Context, r *fepb.RedirectRequest) (reply *fepb.RedirectReply, ok bool)
	// LoadState is the state of the newest transaction with a label, as Doris
	// names it (PREPARE, COMMITTED, VISIBLE, ABORTED, PRECOMMITTED), or UNKNOWN. An FE
	// that cannot tell answers NotCurrent.
	LoadState(ctx context.Context, db, label string) (string, error)
	// LoadLabel says how to send a load that may have been made before. An FE that cannot
	// tell at present answers NotCurrent.
	LoadLabel(ctx context.Context, db, table, label string) (reload.Advice, error)
	// LoadedChunks lists the chunks of files that a table got under labels with a prefix.
	LoadedChunks(ctx context.Context, db, table, prefix string) (*reload.History, error)

	// WalSizes are the numbers of WAL files for each BE. An empty list asks for
	// all BEs; an unknown BE is an error with the text
	// `Backend does not exist[host:port]`. A BE that does not answer is an error,
	// never a zero, since it may hold acknowledged rows.
	WalSizes(ctx context.Context, backends []Endpoint) ([]WalSize, error)
	// CheckDecommission says why BEs cannot all be decommissioned; an unknown one is
	// the same error as for WalSizes.
	CheckDecommission(ctx context.Context, backends []Endpoint) error

	// Health counts the backends. The error is why new clients should not come here.
	Health(ctx context.Context) (Health, error)

	// Bootstrap is this FE's identity, for other FEs and probes.
	Bootstrap() Bootstrap

	// Backends are the BEs known to the catalog.
	Backends() []BackendInfo

	// SetConfig changes mutable FE keys.
	SetConfig(ctx context.Context, key, value string, persist bool) error

	// Schema is a table's current definition.
	Schema(ctx context.Context, db, table string) (*meta.Table, error)

	// Tablets are those that a user's plain scan of a table would read, by their ids.
	Tablets(ctx context.Context, who priv.Who, table meta.Scope, sql string) (map[int64]TabletRoute, error)

	// RowCount is the number of visible rows; it may need backends.
	RowCount(ctx context.Context, db, table string) (int64, error)
}

// Credentials are a client's login.
type Credentials struct {
	User     string
	Password string
	// Token is the cluster token from the header of that name.
	Token string
	// ForLoad says that the request will read no more than accounts and the definitions of tables.
	ForLoad bool
}

// TableState is what routing needs to know of a table.
type TableState struct {
	DatabaseExists bool
	TableExists    bool
	Props          meta.Properties
}

// RouteRequest asks for the BE of a load.
type RouteRequest struct {
	DB, Table string
	// Mode is that of the header or, without one, of the table.
	Mode meta.CommitMode
}

// Endpoint is an HTTP address, or that of heartbeats, by which operators name a BE. IPv6 hosts are without brackets.
type Endpoint struct {
	Host string
	Port int
}

func (e Endpoint) String() string { return net.JoinHostPort(e.Host, strconv.Itoa(e.Port)) }

// Route is the BE of a load: the address that it advertises, and those that
// operators gave it for clients outside and inside of their network; those may be
// empty.
type Route struct {
	Endpoint
	Public, Private Endpoint
}

// WalSize is the number of WAL files of one BE.
type WalSize struct {
	Endpoint
	Files int
}

// Health are the counts of /api/health.
type Health struct {
	Total  int `json:"total_backend_num"`
	Online int `json:"online_backend_num"`
}

// Bootstrap is an FE's identity.
type Bootstrap struct {
	ClusterID string
	// Accepts reports whether a token is one of the cluster's.
	Accepts           func(token string) bool
	Ready             bool
	ReplayedJournalID uint64
	QueryPort         int
	RPCPort           int
	// FlightPort is 0 without Arrow Flight SQL.
	FlightPort int
	Version    string
}

// BackendInfo is a BE in /api/backends.
type BackendInfo struct {
	Host     string `json:"ip"`
	HTTPPort int    `json:"http_port"`
	Alive    bool   `json:"is_alive"`
}
