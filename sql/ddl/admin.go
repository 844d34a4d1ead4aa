package ddl

import (
	"strconv"
	"strings"

	"dorisgo/sql/token"
)

// admin reads what follows ADMIN.
func (p *parser) admin() Statement {
	switch {
	case p.Accept("SET", "FRONTEND"):
		s := &AdminSetConfig{}
		s.All = p.Accept("ALL")
		p.expectOne("CONFIG", "CONFIG", "CONFIGS")
		s.Config = p.properties()
		s.All = s.All || p.Accept("ALL")
		return s
	case p.Accept("SHOW"):
		return p.show()
	case p.Accept("CHECK", "TABLET"):
		return &AdminCheckTablets{Tablets: listOf(p, p.tabletID), Properties: p.optionalProperties()}
	case p.Accept("CLAIM", "RESOURCE"):
		return &ColdStatement{Verb: "ADMIN CLAIM", Object: Resource, Name: p.nameOrString()}
	case p.Accept("CLEAN", "TRASH"):
		return &AdminCleanTrash{Backends: p.backendList()}
	case p.Accept("COMPACT", "TABLE"):
		s := &AdminCompactTable{Name: p.table(), Partitions: p.partitionNames()}
		if p.Accept("WHERE", "TYPE") {
			p.ExpectSign('=')
			p.Str()
		}
		return s
	case p.Accept("CONFIRM", "CLOCK"):
		return &AdminConfirmClock{}
	case p.Accept("REPAIR", "TABLE"):
		return &AdminRepairTable{Name: p.table(), Partitions: p.partitionNames()}
	case p.Accept("CANCEL", "REPAIR", "TABLE"):
		return &AdminRepairTable{Name: p.table(), Partitions: p.partitionNames(), Cancel: true}
	case p.Accept("SALVAGE", "TABLET"):
		return &AdminSalvageTablet{Tablet: p.tabletID(), Properties: p.optionalProperties()}
	}
	p.refuse("ADMIN", "{'CHECK', 'CLEAN', 'SET', 'SHOW'}")
	return nil
}

// backendList reads [ON "host:port" | ON ("host:port", ...)].
func (p *parser) backendList() []string {
	if !p.Accept("ON") {
		return nil
	}
	if !p.IsSign('(') {
		return []string{p.node()}
	}
	return listOf(p, p.node)
}

func (p *parser) tabletID() int64 {
	t := p.Peek()
	id, err := strconv.ParseInt(string(p.Text(t)), 10, 64)
	if t.Kind != token.Integer || err != nil {
		p.Wrong(t, "INTEGER_VALUE")
	}
	p.Next()
	return id
}

// systemActions may follow ALTER SYSTEM.
var systemActions = []SystemAction{
	AddBackend, DropBackend, DropBackendForce, DecommissionBackend, ModifyBackend,
	AddFollower, DropFollower, AddObserver, DropObserver, TransferMaster,
}

// alterSystem reads what follows ALTER SYSTEM.
func (p *parser) alterSystem() Statement {
	for _, a := range systemActions {
		if p.Accept(strings.Fields(string(a))...) {
			return p.nodes(a)
		}
	}
	p.refuse("ALTER SYSTEM", "{'ADD', 'DECOMMISSION', 'DROP', 'DROPP', 'MODIFY', 'TRANSFER'}")
	return nil
}

// nodes reads "host:port", ... and what may follow.
func (p *parser) nodes(a SystemAction) Statement {
	s := &AlterSystem{Action: a}
	if p.IsWord("TO") {
		p.unsupported("a cluster of ALTER SYSTEM")
	}
	s.Hosts = eachOf(p, p.node)
	if p.Accept("PROPERTIES") || a == ModifyBackend && p.Accept("SET") {
		s.Properties = p.properties()
	}
	return s
}

// node reads a host in quotes, or an id.
func (p *parser) node() string {
	if p.Peek().Kind == token.Integer {
		return string(p.Text(p.Next()))
	}
	return p.Str()
}

// cancel reads what follows CANCEL.
func (p *parser) cancel() Statement {
	switch {
	case p.Accept("LOAD"):
		s := &CancelLoad{DB: p.fromDatabase()}
		p.Expect("WHERE", "LABEL")
		p.ExpectSign('=')
		s.Label = p.Str()
		return s
	case p.Accept("BACKUP"):
		return &CancelBackup{DB: p.fromDatabase()}
	case p.Accept("RESTORE"):
		return &CancelBackup{DB: p.fromDatabase(), Restore: true}
	case p.Accept("ALTER", "TABLE", "COLUMN"):
		p.Expect("FROM")
		return &CancelAlter{Name: p.table(), Jobs: p.jobs()}
	case p.Accept("BUILD", "INDEX", "ON"):
		return &CancelBuildIndex{Name: p.table(), Jobs: p.jobs()}
	case p.Accept("DECOMMISSION", "BACKEND"):
		return p.nodes(CancelDecommission)
	}
	p.refuse("CANCEL", "{'ALTER', 'DECOMMISSION', 'LOAD'}")
	return nil
}
