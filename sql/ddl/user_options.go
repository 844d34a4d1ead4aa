package ddl

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// userOptions reads the options of CREATE USER and ALTER USER, in any order.
func (p *parser) userOptions() (options []meta.UserOption) {
	for {
		var o meta.UserOption
		switch {
		case p.Accept("COMMENT"):
			o.Kind, o.Text = meta.SetComment, p.Str()
		case p.Accept("FAILED_LOGIN_ATTEMPTS"):
			o.Kind, o.Value = meta.SetAttempts, p.atMost("FAILED_LOGIN_ATTEMPTS", math.MaxInt16)
		case p.Accept("PASSWORD_LOCK_TIME", "UNBOUNDED"):
			o.Kind, o.Value = meta.SetLockSeconds, meta.Unlimited
		case p.Accept("PASSWORD_LOCK_TIME"):
			o.Kind, o.Value = meta.SetLockSeconds, p.secondsOfPeriod()
		case p.Accept("PASSWORD_HISTORY", "DEFAULT"):
			o.Kind = meta.SetHistoryLength
		case p.Accept("PASSWORD_HISTORY"):
			o.Kind, o.Value = meta.SetHistoryLength, cmp.Or(p.atMost("PASSWORD_HISTORY", meta.MaxPasswordHistory), meta.Unlimited)
		case p.Accept("PASSWORD_EXPIRE", "DEFAULT"):
			o.Kind = meta.SetLifetime
		case p.Accept("PASSWORD_EXPIRE", "NEVER"):
			o.Kind, o.Value = meta.SetLifetime, meta.Unlimited
		case p.Accept("PASSWORD_EXPIRE"):
			p.Expect("INTERVAL")
			o.Kind, o.Value = meta.SetLifetime, cmp.Or(p.secondsOfPeriod(), meta.Unlimited)
		case p.Accept("ACCOUNT_LOCK"), p.Accept("ACCOUNT", "LOCK"):
			o.Kind, o.Value = meta.SetLocked, 1
		case p.Accept("ACCOUNT_UNLOCK"), p.Accept("ACCOUNT", "UNLOCK"):
			o.Kind = meta.SetLocked
		default:
			// By name alone: what a password with a quote in it leaves behind is no option.
			if w := p.AcceptOne("PASSWORD_REUSE", "PASSWORD", "REQUIRE", "WITH"); w != "" {
				p.unsupported("user option " + w)
			}
			return options
		}
		options = append(options, o)
	}
}

func (p *parser) atMost(option string, most int64) int64 {
	n := p.integer()
	if n > most {
		p.Fail(analysis("%s must be between 0 and %d", option, most))
	}
	return n
}

// secondsOfPeriod reads a number and its unit. Without a unit it counts days, as in MySQL.
func (p *parser) secondsOfPeriod() int64 {
	n := int64(p.small())
	switch p.AcceptOne("SECOND", "HOUR", "DAY") {
	case "SECOND":
		return n
	case "HOUR":
		return n * 60 * 60
	}
	return n * 24 * 60 * 60
}

var (
	userProperties = map[string]meta.OptionKind{
		"max_user_connections": meta.SetMaxConnections, "query_timeout": meta.SetQueryTimeout, "insert_timeout": meta.SetInsertTimeout,
	}
	// otherUserProperties are the other properties that Doris has, up to their first dot.
	otherUserProperties = strings.Fields(`cpu_resource_limit default_cloud_cluster default_compute_group default_init_catalog
		default_load_cluster default_workload_group enable_prefer_cached_rowset exec_mem_limit load_cluster max_query_instances
		parallel_fragment_exec_instance_num query_freshness_tolerance_ms quota resource resource_tags sql_block_rules`)
	// userDefaults are their defaults, unless those are empty or -1.
	userDefaults = map[string]string{"default_workload_group": "normal", "default_init_catalog": "internal", "enable_prefer_cached_rowset": "false"}
)

// setProperty reads what follows SET PROPERTY.
func (p *parser) setProperty() Statement {
	s := &AlterUser{Properties: true}
	if p.Accept("FOR") {
		s.User = p.userOrMe()
	}
	for more := true; more; more = p.AcceptSign(',') {
		key := strings.ToLower(p.nameOrString())
		p.ExpectSign('=')
		text := p.propertyValue()
		n, err := strconv.ParseInt(text, 10, 32)
		kind, known := userProperties[key]
		switch family, _, _ := strings.Cut(key, "."); {
		case slices.Contains(otherUserProperties, family) && (text == "" || n == -1 || strings.EqualFold(text, userDefaults[key])):
			continue // what scripts copy from Doris' SHOW PROPERTY, and what is true here
		case slices.Contains(otherUserProperties, family):
			p.Fail(doriserr.New(doriserr.Unsupported, "user property %.64s is not supported: only max_user_connections, query_timeout and insert_timeout are", key))
		case !known:
			p.Fail(analysis("Unknown user property(%.64s)", key))
		case err != nil:
			p.Fail(analysis("%s is not number", key))
		case n < -1, n == 0 && kind == meta.SetMaxConnections:
			p.Fail(analysis("%s is not valid, must be at least 1, or -1 for no limit", key))
		}
		s.Options = append(s.Options, meta.UserOption{Kind: kind, Value: max(n, 0)})
	}
	return s
}
