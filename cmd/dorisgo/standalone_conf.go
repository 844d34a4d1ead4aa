package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"dorisgo/conf"
	"dorisgo/internal/spell"
	"dorisgo/standalone"
)

// clusterOnlyKeys are the keys that only nodes apart have, and what a standalone has in
// their place.
var clusterOnlyKeys = map[string]string{
	"meta_dir": "--data-dir", "storage_root_path": "--data-dir", "listen_host": "advertise_host",
	"priority_networks": "", "edit_log_port": "", "rpc_port": "", "fe_gossip_port": "", "gossip_seeds": "",
	"be_port": "", "heartbeat_service_port": "", "be_gossip_port": "", "frontends": "", "frontends_expected": "", "fe_role": "",
	"peer_tls_cert": "", "peer_tls_key": "", "peer_tls_ca": "", "in_stateful_set": "", "zone": "", "machine": "",
	"zone_service": "", "zone_cache_file": "",
}

// forStandalone refuses a key of elsewhere. where says who set it.
func forStandalone(where, key string) error {
	switch instead, is := clusterOnlyKeys[key]; {
	case instead != "":
		return fmt.Errorf("%s %s: a standalone takes %s", where, key, instead)
	case is:
		return fmt.Errorf("%s %s: a standalone has no other nodes", where, key)
	}
	return nil
}

func keyOf(set string) string {
	key, _, _ := strings.Cut(set, "=")
	return strings.TrimSpace(key)
}

// knownKey refuses a --set whose key neither role has. Its value may be a secret.
func knownKey(f *conf.FE, b *conf.BE, set string) error {
	key := keyOf(set)
	if f.Has(key) || b.Has(key) {
		return nil
	}
	keys := namesOf(slices.Concat(f.Entries(), b.Entries()), func(e conf.Entry) string { return e.Key })
	return fmt.Errorf("--set %s: no key of fe.conf or be.conf has that name%s", key, spell.Suggest(key, keys))
}

// filesDir is a standalone's user_files_secure_path, unless that is set.
func filesDir(dataDir string) string { return filepath.Join(dataDir, "files") }

// standaloneConf reads the keys of both roles from one source; a key that neither knows is a
// mistake.
func standaloneConf(dir string, src conf.Source) (f *conf.FE, b *conf.BE, warnings []string, err error) {
	f, b = conf.DefaultFE(), conf.DefaultBE()
	var errs []error
	for _, s := range src.Sets {
		errs = append(errs, knownKey(f, b, s), forStandalone("--set", keyOf(s)))
	}
	load := func(src conf.Source) {
		src.Shared, src.Other = true, &b.Keys
		ofFE, feErr := f.Load(src)
		src.Other = &f.Keys
		ofBE, beErr := b.Load(src)
		warnings, errs = slices.Concat(warnings, ofFE, ofBE), append(errs, feErr, beErr)
	}
	load(conf.Source{Sets: []string{"default_replication_num=1", "user_files_secure_path=" + filesDir(dir)}})
	load(conf.Source{File: src.File, Env: src.Env})
	for _, e := range slices.Concat(f.Entries(), b.Entries()) {
		if src.File != "" && strings.HasPrefix(e.Source, src.File+":") {
			errs = append(errs, forStandalone(e.Source+":", e.Key))
		}
	}
	load(conf.Source{Sets: append(standalone.Dirs(dir), src.Sets...)})
	if err := errors.Join(append(errs, f.Validate(), b.Validate())...); err != nil {
		// Both roles find the same fault in a key that they share.
		return nil, nil, nil, usageError{errors.New(strings.Join(once(strings.Split(err.Error(), "\n")), "\n"))}
	}
	return f, b, once(warnings), nil
}

// once drops the texts that came before.
func once(texts []string) (first []string) {
	for _, t := range texts {
		if !slices.Contains(first, t) {
			first = append(first, t)
		}
	}
	return first
}
