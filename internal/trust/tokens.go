package trust

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
)

// Tokens are the cluster's: each is accepted, the first is used. They are safe for
// concurrent use.
type Tokens struct{ get func() []string }

// Token is a token that does not change; an empty one is none.
func Token(token string) *Tokens {
	list := []string{token}
	return &Tokens{func() []string { return list }}
}

// OpenTokens reads tokens from a file with one a line, which may change later. Without
// a file there is the one that is given.
func OpenTokens(token, path string, log *slog.Logger) (*Tokens, error) {
	if path == "" {
		return Token(token), nil
	}
	file, err := follow("cluster tokens", log, []string{path}, func(b [][]byte) (list []string, err error) {
		for line := range strings.Lines(string(b[0])) {
			if line = strings.TrimSpace(line); line != "" {
				list = append(list, line)
			}
		}
		if len(list) == 0 {
			err = errors.New(path + " has no token")
		}
		return list, err
	})
	if err != nil {
		return nil, err
	}
	return &Tokens{file.get}, nil
}

// CreateToken writes a random token to a file that only this user can read, unless the file exists. Of several
// processes that do so at once, one wins.
func CreateToken(path string) error {
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".token")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(rand.Text() + "\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Link(f.Name(), path); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// AwaitTokens is OpenTokens for a file that need not exist yet. Until it does, the token is empty.
func AwaitTokens(path string, log *slog.Logger) *Tokens {
	var opened atomic.Pointer[Tokens]
	return &Tokens{func() []string {
		if opened.Load() == nil {
			t, err := OpenTokens("", path, log)
			if err != nil {
				return []string{""}
			}
			opened.Store(t)
		}
		return opened.Load().All()
	}}
}

// published is the SHA-256 of the token that the repository had for trials until 0.8.0.
const published = "5d9fd54bd0074b715043202fca3c872a4549946c917d64c8761cf7a65f30f9c9"

// minTokenLength is in characters.
const minTokenLength = 20

// CheckSecret refuses tokens that somebody on another machine could guess or look up.
func (t *Tokens) CheckSecret() error {
	for _, token := range t.All() {
		if len(token) < minTokenLength || fmt.Sprintf("%x", sha256.Sum256([]byte(token))) == published {
			return fmt.Errorf("the cluster token has fewer than %d characters, or is public, and other machines can reach this node: "+
				"give every node the same new one, such as the output of openssl rand -hex 32", minTokenLength)
		}
	}
	return nil
}

// All are the tokens of now, at least one. Callers do not change them.
func (t *Tokens) All() []string { return t.get() }

// Accept reports whether somebody who sent a token knows one of the cluster's. An empty
// one is never accepted.
func (t *Tokens) Accept(token string) bool {
	ok := 0
	for _, own := range t.get() {
		ok |= subtle.ConstantTimeCompare([]byte(own), []byte(token))
	}
	return ok == 1 && token != ""
}
