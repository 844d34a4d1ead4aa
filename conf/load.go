package conf

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"unicode"
)

// envPrefix starts the names of environment variables.
const envPrefix = "DORISGO_"

// retiredKey is accepted by --set, as every unknown key is in a file, since nodes now always do what it asked for.
const retiredKey = "peer_tls"

// Source is where values come from. Each part may be empty.
type Source struct {
	// File is the path of a file of `key = value` lines.
	File string
	// Env is the environment as os.Environ gives it.
	Env []string
	// Sets are "key=value" texts of flags.
	Sets []string
	// Shared says that Sets are meant for several roles: keys that this role
	// does not have are left to the caller (see Keys.Has).
	Shared bool
	// Other are the keys of a second role that reads the same File. They are left to it.
	Other *Keys
}

// Load reads all of src over the present values. warnings are texts for the
// log, such as keys of the file that only Doris has. The error joins all that is
// wrong, mistyped keys too.
func (k *Keys) Load(src Source) (warnings []string, err error) {
	var errs []error
	env := environment(src.Env)
	if src.File != "" {
		text, err := os.ReadFile(src.File)
		if err != nil {
			errs = append(errs, fmt.Errorf("cannot read the configuration of the %s: %w", k.role, err))
		} else {
			warnings, errs = k.loadFile(src.File, string(text), env, src.Other)
		}
	}
	for _, f := range k.fields {
		name := envPrefix + strings.ToUpper(f.Key)
		if text, ok := env[name]; ok {
			if err := f.setFrom(name, text); err != nil {
				errs = append(errs, fmt.Errorf("environment variable %s: %w", name, err))
			}
		}
	}
	for _, s := range src.Sets {
		if err := k.loadSet(s, src.Shared); err != nil {
			errs = append(errs, err)
		}
	}
	return warnings, errors.Join(errs...)
}

func environment(list []string) map[string]string {
	env := make(map[string]string, len(list))
	for _, s := range list {
		if name, text, ok := strings.Cut(s, "="); ok {
			env[name] = text
		}
	}
	return env
}

func (k *Keys) loadSet(s string, shared bool) error {
	key, text, ok := strings.Cut(s, "=")
	key = strings.TrimSpace(key)
	if !ok {
		return fmt.Errorf("--set %s: not of the form key=value", firstWord(s))
	}
	f := k.byKey[key]
	switch {
	case f != nil:
		if err := f.setFrom("--set", text); err != nil {
			return fmt.Errorf("--set %s: %w", s, err)
		}
	case !shared && key != retiredKey:
		return fmt.Errorf("--set %s: %w", key, k.unknown(key))
	}
	return nil
}

// firstWord is what an error shows of a text that has no key: the rest may be a secret.
func firstWord(s string) string {
	if i := strings.IndexFunc(s, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }); i >= 0 {
		return s[:i] + "..."
	}
	return s
}

func (k *Keys) loadFile(path, text string, env map[string]string, other *Keys) (warnings []string, errs []error) {
	seen := make(map[string]int)
	n := 0
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		n++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		warn := func(format string, args ...any) {
			warnings = append(warnings, fmt.Sprintf("%s:%d: ", path, n)+fmt.Sprintf(format, args...))
		}
		key, val, ok := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		if !ok {
			errs = append(errs, fmt.Errorf("%s:%d: %q is not of the form key = value", path, n, firstWord(line)))
			continue
		}
		f := k.byKey[key]
		if f == nil && other != nil && other.Has(key) {
			continue
		}
		if f == nil && k.mistyped(key) {
			errs = append(errs, fmt.Errorf("%s:%d: %w", path, n, k.unknown(key)))
			continue
		}
		if key == retiredKey {
			warn("key %q is no longer needed: nodes always use TLS", key)
			continue
		}
		if f == nil {
			warn("unknown key %q is ignored", key)
			continue
		}
		if before := seen[key]; before > 0 {
			warn("key %q was already set in line %d; the last value counts", key, before)
		}
		seen[key] = n
		val = variable.ReplaceAllStringFunc(strings.TrimSpace(val), func(match string) string {
			name := strings.TrimSuffix(strings.TrimPrefix(match, "${"), "}")
			text, set := env[name]
			if !set {
				errs = append(errs, fmt.Errorf("%s:%d: environment variable %q is not set: set it, or take it out of the value", path, n, name))
			}
			return text
		})
		if err := f.setFrom(fmt.Sprintf("%s:%d", path, n), val); err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", path, n, err))
		}
	}
	return warnings, errs
}

// variable matches ${NAME}. A dollar sign without braces is itself.
var variable = regexp.MustCompile(`\$\{[^}]*\}`)
