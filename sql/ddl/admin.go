package ddl

import (
	"strconv"

	"dorisgo/sql/token"
)

// admin reads what follows ADMIN.
func (p *parser) admin() Statement {
	switch {
	case p.accept("SET", "FRONTEND"):
		s := &AdminSetConfig{}
		s.All = p.accept("ALL")
		if p.acceptOne("CONFIG", "CONFIGS") == "" {
			p.wrong(p.peek(), "CONFIG")
		}
		s.Config = p.properties()
		s.All = s.All || p.accept("ALL")
		return s
	case p.accept("SHOW"):
		return p.show()
	case p.accept("CHECK", "TABLET"):
		return p.checkTablets()
	case p.accept("CLAIM", "RESOURCE"):
		return &ColdStatement{Verb: "ADMIN CLAIM", Object: Resource, Name: p.nameOrString()}
	case p.accept("CLEAN", "TRASH"):
		return &AdminCleanTrash{Backends: p.backendList()}
	case p.accept("COMPACT", "TABLE"):
		s := &AdminCompactTable{Name: p.table(), Partitions: p.partitionNames()}
		if p.accept("WHERE", "TYPE") {
			p.expectSign('=')
			p.str()
		}
		return s
	case p.accept("CONFIRM", "CLOCK"):
		return &AdminConfirmClock{}
	case p.accept("REPAIR", "TABLE"):
		return &AdminRepairTable{Name: p.table(), Partitions: p.partitionNames()}
	case p.accept("CANCEL", "REPAIR", "TABLE"):
		return &AdminRepairTable{Name: p.table(), Partitions: p.partitionNames(), Cancel: true}
	case p.accept("SALVAGE", "TABLET"):
		s := &AdminSalvageTablet{Tablet: p.tabletID()}
		if p.accept("PROPERTIES") {
			s.Properties = p.properties()
		}
		return s
	}
	p.refuse("ADMIN", "{'CHECK', 'CLEAN', 'SET', 'SHOW'}")
	return nil
}

// backendList reads [ON "host:port" | ON ("host:port", ...)].
func (p *parser) backendList() (names []string) {
	if !p.accept("ON") {
		return nil
	}
	if !p.acceptSign('(') {
		return []string{p.node()}
	}
	for more := true; more; more = p.acceptSign(',') {
		names = append(names, p.node())
	}
	p.expectSign(')')
	return names
}

// checkTablets reads what follows ADMIN CHECK TABLET.
func (p *parser) checkTablets() Statement {
	s := &AdminCheckTablets{}
	p.expectSign('(')
	for {
		s.Tablets = append(s.Tablets, p.tabletID())
		if !p.acceptSign(',') {
			break
		}
	}
	p.expectSign(')')
	if p.accept("PROPERTIES") {
		s.Properties = p.properties()
	}
	return s
}

func (p *parser) tabletID() int64 {
	t := p.peek()
	id, err := strconv.ParseInt(string(p.text(t)), 10, 64)
	if t.Kind != token.Integer || err != nil {
		p.wrong(t, "INTEGER_VALUE")
	}
	p.next()
	return id
}

// systemActions maps the words after ALTER SYSTEM. Longer ones come first.
var systemActions = []struct {
	words  []string
	action SystemAction
}{
	{[]string{"ADD", "BACKEND"}, AddBackend},
	{[]string{"ADD", "FOLLOWER"}, AddFollower},
	{[]string{"ADD", "OBSERVER"}, AddObserver},
	{[]string{"DROPP", "BACKEND"}, DropBackendForce},
	{[]string{"DROP", "BACKEND"}, DropBackend},
	{[]string{"DROP", "FOLLOWER"}, DropFollower},
	{[]string{"DROP", "OBSERVER"}, DropObserver},
	{[]string{"DECOMMISSION", "BACKEND"}, DecommissionBackend},
	{[]string{"MODIFY", "BACKEND"}, ModifyBackend},
	{[]string{"TRANSFER", "MASTER", "TO"}, TransferMaster},
}

// alterSystem reads what follows ALTER SYSTEM.
func (p *parser) alterSystem() Statement {
	for _, a := range systemActions {
		if p.accept(a.words...) {
			return p.nodes(a.action)
		}
	}
	p.refuse("ALTER SYSTEM", "{'ADD', 'DECOMMISSION', 'DROP', 'DROPP', 'MODIFY', 'TRANSFER'}")
	return nil
}

// nodes reads "host:port", ... and what may follow.
func (p *parser) nodes(a SystemAction) Statement {
	s := &AlterSystem{Action: a}
	if p.isWord("TO") {
		p.unsupported("a cluster of ALTER SYSTEM")
	}
	for {
		s.Hosts = append(s.Hosts, p.node())
		if !p.acceptSign(',') {
			break
		}
	}
	switch {
	case p.accept("PROPERTIES"), a == ModifyBackend && p.accept("SET"):
		s.Properties = p.properties()
	}
	return s
}

// node reads a host in quotes, or an id.
func (p *parser) node() string {
	if t := p.peek(); t.Kind == token.Integer {
		p.next()
		return string(p.text(t))
	}
	return p.str()
}

// cancel reads what follows CANCEL.
func (p *parser) cancel() Statement {
	if p.accept("LOAD") {
		return p.cancelLoad()
	}
	if p.isWord("BACKUP", "RESTORE") {
		return p.cancelBackup()
	}
	if p.accept("ALTER", "TABLE", "COLUMN") {
		return p.cancelAlter()
	}
	if p.accept("BUILD", "INDEX", "ON") {
		return &CancelBuildIndex{Name: p.table(), Jobs: p.jobs()}
	}
	if !p.accept("DECOMMISSION", "BACKEND") {
		p.refuse("CANCEL", "{'ALTER', 'DECOMMISSION', 'LOAD'}")
	}
	return p.nodes(CancelDecommission)
}

// cancelLoad reads what follows CANCEL LOAD.
func (p *parser) cancelLoad() Statement {
	s := &CancelLoad{}
	if p.acceptOne("FROM", "IN") != "" {
		s.DB = p.database()
	}
	p.expect("WHERE", "LABEL")
	p.expectSign('=')
	s.Label = p.str()
	return s
}
