package ddl

import (
	"fmt"
	"regexp"
	"strings"

	"dorisgo/meta/prop"
)

// ColdObject is what a ColdStatement is about, as statements spell it.
type ColdObject string

// The objects.
const (
	Resource      ColdObject = "RESOURCE"
	StoragePolicy ColdObject = "STORAGE POLICY"
)

// ColdStatement creates, alters or drops a resource or a storage policy.
type ColdStatement struct {
	// Verb is CREATE, ALTER or DROP, or for a resource ADMIN CLAIM.
	Verb   string
	Object ColdObject
	Name   string
	// Lenient is IF NOT EXISTS, or IF EXISTS.
	Lenient bool
	// Properties have their keys in lower case.
	Properties map[string]string
}

// maxColdName bounds the name of a resource or a storage policy.
const maxColdName = 64

// coldStatement reads what follows the verb. It returns nil if that is another object.
func (p *parser) coldStatement(verb string) Statement {
	s := &ColdStatement{Verb: verb, Object: Resource, Properties: map[string]string{}}
	switch {
	case p.Accept("STORAGE", "POLICY"):
		s.Object = StoragePolicy
	case !p.Accept("RESOURCE") && !p.Accept("EXTERNAL", "RESOURCE"):
		return nil
	}
	s.Lenient = verb == "CREATE" && p.Accept("IF", "NOT", "EXISTS") || verb == "DROP" && p.Accept("IF", "EXISTS")
	s.Name = p.nameOrString()
	if verb == "DROP" {
		return s
	}
	if !coldName.MatchString(s.Name) {
		p.badProperty("the name of a %s must have 1 to %d letters, digits, '_' and '-'", strings.ToLower(string(s.Object)), maxColdName)
	}
	p.Expect("PROPERTIES")
	s.Properties = asMap(p.distinct(p.properties()))
	return s
}

var coldName = regexp.MustCompile(fmt.Sprintf(`^[\w-]{1,%d}$`, maxColdName))

func isStoragePolicy(kv Property) bool {
	return strings.EqualFold(strings.TrimSpace(kv.Key), prop.StoragePolicy)
}

// SetPartitionPolicy is ALTER TABLE ... MODIFY PARTITION ... SET ("storage_policy" = ...).
type SetPartitionPolicy struct {
	Name TableName
	// Partitions are nil for all.
	Partitions []string
	Policy     string
}

// partitionsPolicy reads a SetPartitionPolicy, or the Tuning of partitions. For any other clause it reads nothing, and returns nil.
func (p *parser) partitionsPolicy(table TableName) Statement {
	start, s := p.Pos, &SetPartitionPolicy{Name: table}
	if !p.Accept("MODIFY", "PARTITION") {
		return nil
	}
	if p.IsSign('(') {
		p.list(func() {
			if s.Partitions != nil || !p.AcceptSign('*') {
				s.Partitions = append(s.Partitions, p.Name())
			} else if !p.IsSign(')') {
				p.Wrong(p.Peek(), "')'")
			}
		})
	} else {
		s.Partitions = []string{p.Name()}
	}
	var props []Property
	if p.Accept("SET") {
		props = p.properties()
	}
	tuning := &Tuning{Name: table, partitions: s.Partitions, kind: "ALTER TABLE"}
	kept := p.dropTuning(prop.OnPartition, props, &tuning.Lost)
	if len(props) > 0 && kept == nil {
		return tuning
	}
	if len(props) != 1 || !isStoragePolicy(props[0]) {
		p.Pos = start
		return nil
	}
	s.Policy = strings.TrimSpace(props[0].Value)
	return s
}
