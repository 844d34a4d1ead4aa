package ddl

import (
	"dorisgo/doriserr"
	"dorisgo/meta/prop"
	"dorisgo/sql/token"
)

// databaseOptions reads what follows the name in CREATE DATABASE. A database keeps only its ttl.
func (p *parser) databaseOptions(s *CreateDatabase) {
	s.Lost = p.databaseCharset()
	if p.dump { // each of its tables repeats them
		s.Lost = nil
	}
	for _, kv := range p.optionalProperties() {
		if prop.IsTTL(kv) {
			s.TTL = p.onlyTTL("a database", []Property{kv})
		} else {
			s.Lost = append(s.Lost, "database property "+token.Shown([]byte(kv.Key))+" is ignored: set properties on each table")
		}
	}
}

func (p *parser) alterDatabase() Statement {
	s := &AlterDatabase{Name: p.database()}
	set := p.accept("SET")
	p.accept("PROPERTIES")
	if !set || !p.isSign('(') {
		p.fail(doriserr.New(doriserr.Unsupported, `ALTER DATABASE is not supported, except with SET PROPERTIES ("ttl" = "30d")`))
	}
	s.TTL = p.onlyTTL("a database", p.properties())
	return s
}

// onlyTTL reads the properties of an object that has no others.
func (p *parser) onlyTTL(object string, props []Property) string {
	if len(props) != 1 || !prop.IsTTL(props[0]) {
		p.fail(doriserr.New(doriserr.BadProperty, `%s has one property, as in ("ttl" = "30d"): set the others on tables`, object))
	}
	ttl, err := prop.ParseTTL(props[0].Value)
	if err != nil {
		p.fail(err)
	}
	return ttl
}

// TTLClause is what SHOW CREATE says of the ttl of an object that has no other properties.
func TTLClause(ttl string) string {
	if ttl == "" {
		return ""
	}
	return "\nPROPERTIES (\n\"ttl\" = \"" + ttl + "\"\n)"
}
