package ddl

import (
	"regexp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/prop"
)

// CreateRepository is CREATE [READ ONLY] REPOSITORY. The keys of properties are in lower case.
type CreateRepository struct{ Repository meta.Repository }

// DropRepository is DROP REPOSITORY.
type DropRepository struct{ Name string }

// DropSnapshot is DROP SNAPSHOT [IF EXISTS] name ON repository.
type DropSnapshot struct {
	Name, Repository string
	IfExists         bool
}

// Backup is BACKUP SNAPSHOT or RESTORE SNAPSHOT.
type Backup struct {
	Job meta.BackupJob
	// ReserveReplica asks a restore for as many replicas as were saved.
	ReserveReplica bool
}

// GlobalBackup is BACKUP GLOBAL SNAPSHOT or RESTORE GLOBAL SNAPSHOT.
type GlobalBackup struct {
	Snapshot, Repository string
	// Hold leaves a rebuild open for the restores of its databases.
	Restore, Hold bool
}

// CancelBackup is CANCEL BACKUP or CANCEL RESTORE.
type CancelBackup struct {
	DB      string
	Restore bool
}

// backupName is safe as part of a file's name.
var backupName = regexp.MustCompile(`^[-\w]+$`)

func (p *parser) checkBackupName(name string) string {
	if len(name) > 128 || !backupName.MatchString(name) {
		p.Fail(analysis("invalid name %.140q: use up to 128 ASCII letters, digits, _ and -", name))
	}
	return name
}

func (p *parser) badProperty(format string, args ...any) {
	p.Fail(doriserr.New(doriserr.BadProperty, format, args...))
}

// distinctProperties reads an optional PROPERTIES clause, with its keys in lower case.
func (p *parser) distinctProperties() []Property { return p.distinct(p.optionalProperties()) }

func (p *parser) distinct(list []Property) []Property {
	seen := map[string]bool{}
	for i := range list {
		key := strings.ToLower(list[i].Key)
		if seen[key] {
			p.badProperty("property %q is given twice", key)
		}
		list[i].Key, seen[key] = key, true
	}
	return list
}

func (p *parser) createRepository() Statement {
	r := meta.Repository{ReadOnly: p.Accept("READ", "ONLY")}
	p.Expect("REPOSITORY")
	r.Name = p.checkBackupName(p.Name())
	p.Expect("WITH")
	kind := p.AcceptOne("S3", "LOCAL")
	if kind == "" {
		p.refuse("a repository WITH", "{'S3', 'LOCAL'}")
	}
	p.Expect("ON", "LOCATION")
	if r.Location = p.Str(); kind != RepositoryType(&r) {
		p.badProperty("a location starts with s3:// for WITH S3, and with file:/// for WITH LOCAL")
	}
	r.Properties = asMap(p.distinctProperties())
	return &CreateRepository{r}
}

// RepositoryType is the word after WITH.
func RepositoryType(r *meta.Repository) string {
	if strings.HasPrefix(r.Location, "file:") {
		return "LOCAL"
	}
	return "S3"
}

func (p *parser) dropSnapshot() Statement {
	s := &DropSnapshot{IfExists: p.Accept("IF", "EXISTS"), Name: p.Name()}
	p.Expect("ON")
	s.Repository = p.Name()
	return s
}

// backup reads what follows BACKUP, whose direction is TO, or RESTORE.
func (p *parser) backup(direction string) Statement {
	if p.Accept("GLOBAL") {
		return p.globalBackup(direction)
	}
	p.Expect("SNAPSHOT")
	name := p.table()
	p.Expect(direction)
	j := meta.BackupJob{Restore: direction == "FROM", DB: name.DB, Snapshot: p.checkBackupName(name.Table), Repository: p.Name(), TimeoutS: 86400}
	if word := p.AcceptOne("ON", "EXCLUDE"); word != "" {
		j.Exclude = word == "EXCLUDE"
		j.Tables = listOf(p, func() meta.BackupTable { return p.backupTable(&j) })
	}
	reserve := p.backupProperties(&j)
	return &Backup{j, reserve}
}

func (p *parser) globalBackup(direction string) Statement {
	p.Expect("SNAPSHOT")
	s := &GlobalBackup{Restore: direction == "FROM", Snapshot: p.checkBackupName(p.Name())}
	p.Expect(direction)
	s.Repository = p.Name()
	for _, kv := range p.distinctProperties() {
		if !s.Restore || kv.Key != "hold" || kv.Value != "true" {
			p.badProperty("%q = %q is not supported: a global snapshot is saved and restored whole", kv.Key, kv.Value)
		}
		s.Hold = true
	}
	return s
}

func (p *parser) backupTable(j *meta.BackupJob) meta.BackupTable {
	t := meta.BackupTable{Name: p.Name()}
	if j.Exclude {
		return t
	}
	if t.Partitions = p.partitionNames(); j.Restore && p.Accept("AS") {
		t.Alias = p.Name()
		p.Must(CheckTableName(t.Alias))
	}
	return t
}

func (p *parser) backupProperties(j *meta.BackupJob) (reserve bool) {
	for _, kv := range p.distinctProperties() {
		is := func(text string) bool { return strings.EqualFold(kv.Value, text) }
		flag := is("true") || is("false")
		var err error
		switch key := kv.Key; {
		case key == "timeout":
			if j.TimeoutS, err = strconv.ParseInt(kv.Value, 10, 32); err != nil || j.TimeoutS < 1 {
				p.badProperty("timeout must be a positive number of seconds")
			}
		case !j.Restore && (key == "type" && is("full") || key == "content" && is("all")):
		case !j.Restore:
			p.badProperty("BACKUP does not support %q = %q", key, kv.Value)
		case key == "backup_timestamp":
			j.Timestamp = kv.Value
		case key == "replication_num", key == "replication_allocation":
			j.ReplicationNum, err = prop.Replicas(key, kv.Value)
			p.Must(err)
		case key == "reserve_replica" && flag:
			reserve = is("true")
		case key == "reserve_dynamic_partition_enable" && flag:
			j.KeepDynamic = is("true")
		case (key == "atomic_restore" || key == "reserve_colocate") && is("true"): // both always hold
		default:
			p.badProperty("RESTORE does not support %q = %q", key, kv.Value)
		}
	}
	if reserve {
		j.ReplicationNum = 0
	}
	return reserve
}
