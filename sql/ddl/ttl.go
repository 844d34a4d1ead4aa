package ddl

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/prop"
	"dorisgo/sql/token"
)

// databaseOptions reads what follows the name in CREATE DATABASE. A database keeps only its ttl and its storage_policy.
func (p *parser) databaseOptions(s *CreateDatabase) {
	s.Lost = p.databaseCharset()
	if p.dump { // each of its tables repeats them
		s.Lost = nil
	}
	for _, kv := range p.optionalProperties() {
		switch {
		case isStoragePolicy(kv):
			s.StoragePolicy = strings.TrimSpace(kv.Value)
		case prop.IsTTL(kv):
			s.TTL = p.ttl(kv)
		default:
			s.Lost = append(s.Lost, "database property "+token.Shown([]byte(kv.Key))+" is ignored: set properties on each table")
		}
	}
}

func (p *parser) alterDatabase() Statement {
	name := p.database()
	if s := p.quota(name); s != nil {
		return s
	}
	props := p.setProperties()
	if len(props) == 1 && isStoragePolicy(props[0]) {
		return &AlterDatabase{Name: name, StoragePolicy: new(strings.TrimSpace(props[0].Value))}
	}
	return &AlterDatabase{Name: name, TTL: p.onlyTTL(props, "DATABASE", `SET DATA QUOTA, SET REPLICA QUOTA, SET PROPERTIES ("storage_policy" = "p") or `)}
}

// SetViewTTL is ALTER MATERIALIZED VIEW … SET. TTL is that of meta.History.
type SetViewTTL struct {
	Name TableName
	TTL  string
}

func (p *parser) alterMaterialized() Statement {
	name := p.table()
	if p.Accept("RENAME") {
		p.Accept("TO")
		return &RenameTables{From: []TableName{name}, To: []TableName{p.table()}, Materialized: true}
	}
	if p.IsWord("REFRESH") {
		p.asyncClause()
		return &RefreshView{Name: name}
	}
	props := p.setProperties()
	if len(props) > 0 && p.dropTuning(prop.OnView, props, new([]string)) == nil {
		return &RefreshView{Name: name}
	}
	return &SetViewTTL{Name: name, TTL: p.onlyTTL(props, "MATERIALIZED VIEW", "")}
}

// setProperties reads SET [PROPERTIES] (…), and returns nil for another clause.
func (p *parser) setProperties() []Property {
	set := p.Accept("SET")
	p.Accept("PROPERTIES")
	if set && p.IsSign('(') {
		return p.properties()
	}
	return nil
}

// onlyTTL is for an ALTER that can set no other property. others names its other forms.
func (p *parser) onlyTTL(props []Property, object, others string) string {
	if len(props) != 1 || !prop.IsTTL(props[0]) {
		p.Fail(doriserr.New(doriserr.Unsupported, `ALTER %s is not supported, except with %sSET PROPERTIES ("ttl" = "30d")`, object, others))
	}
	return p.ttl(props[0])
}

func (p *parser) ttl(property Property) string {
	ttl, err := prop.ParseTTL(property.Value)
	p.Must(err)
	return ttl
}
