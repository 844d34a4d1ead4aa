package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"unsafe"
)

// secretPart matches an argument that ends in a secret, such as -psecret, cluster_token=… or a statement with a password.
var secretPart = regexp.MustCompile(`(?s)(?:^-p|(?i:(?:password|token|secret_key)["']?\s*[=:(]|identified\s+by))(.+)`)

// hideSecretArgs overwrites the secrets on the command line, which ps shows to every user. The strings of os.Args
// are that very memory, so os.Args gets copies first.
func hideSecretArgs() {
	shown := slices.Clone(os.Args)
	for i, arg := range shown {
		os.Args[i] = strings.Clone(arg)
		secret := ""
		if i > 0 && slices.Contains([]string{"-p", "--password", "--token"}, os.Args[i-1]) {
			secret = arg
		} else if match := secretPart.FindStringSubmatch(arg); match != nil {
			secret = match[1]
		}
		copy(unsafe.Slice(unsafe.StringData(secret), len(secret)), strings.Repeat("x", len(secret)))
	}
}
