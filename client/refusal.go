package client

import (
	"encoding/json"
	"strings"

	"github.com/go-sql-driver/mysql"

	"dorisgo/doriserr"
)

// Refusal is a frontend's reason for accepting no logins. MySQL's protocol has only an error to carry it, so a client with
// Address.WantsOutage gets it as the JSON of a doriserr.Outage. Other clients get just the Message.
type Refusal struct {
	// Frontend is its host and MySQL port.
	Frontend string `json:"-"`
	Message  string `json:"message"`
	// Minority is nil unless too few frontends answer for one to lead.
	Minority *Minority `json:"minority,omitempty"`
	Nodes
}

// Minority describes the frontends that vote, while at most half of them answer.
type Minority struct {
	Up int `json:"up"`
	// Silent are the addresses of the others.
	Silent []string `json:"silent"`
}

// Nodes are the nodes that a frontend last knew of. It tells only users with ADMIN_PRIV or NODE_PRIV.
type Nodes struct {
	Frontends []Node `json:"frontends,omitempty"`
	Backends  []Node `json:"backends,omitempty"`
}

// Node is what is known of a frontend or a backend without a leader.
type Node struct {
	// ID is a string for a frontend, and a number for a backend.
	ID      any    `json:"id"`
	Address string `json:"address"`
	Alive   bool   `json:"alive"`
	Role    string `json:"role,omitempty"`
	Version string `json:"version"`
	Zone    string `json:"zone,omitempty"`
}

func refusalOf(frontend string, refused *mysql.MySQLError) Refusal {
	r := Refusal{Frontend: frontend, Message: refused.Message}
	if Is(refused, doriserr.Outage) {
		record := json.NewDecoder(strings.NewReader(refused.Message))
		record.UseNumber()
		_ = record.Decode(&r) // a record that cannot be read is shown as it is
	}
	return r
}
