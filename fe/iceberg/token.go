package feiceberg

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dorisgo/internal/signer"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// tokenLifetime is how long a token stands for a login.
const tokenLifetime = time.Hour

// newToken makes a bearer token. It grants no privilege, and its signature covers the hashes of
// the password, so that it is void once that changes. It has no dots, so nobody takes it for a JWT.
func newToken(secret []byte, u *meta.User, until int64) string {
	signature := signer.Sign(secret, "iceberg %d %q %s", until, u.Name, u.Stamp())
	return fmt.Sprintf("dorisgo-%d-%x-%s", until, signature[:16], base64.RawURLEncoding.EncodeToString([]byte(u.Name)))
}

// holderOf returns the user of a token that one of the secrets has signed.
func holderOf(token string, secrets [][]byte, accounts priv.Accounts) (*meta.User, error) {
	invalid := notAuthorized.because("the token was not issued by this cluster, or its user's password has changed: get a new one from %s/v1/oauth/tokens", root)
	parts := strings.SplitN(token, "-", 4)
	if len(parts) != 4 {
		return nil, invalid
	}
	until, badTime := strconv.ParseInt(parts[1], 10, 64)
	name, badName := base64.RawURLEncoding.DecodeString(parts[3])
	u := accounts.User(string(name))
	if badTime != nil || badName != nil || u == nil {
		return nil, invalid
	}
	if signer.Issuer(secrets, token, func(secret []byte) string { return newToken(secret, u, until) }) == nil {
		return nil, invalid
	}
	if time.Now().Unix() >= until {
		return nil, notAuthorized.because("the token has expired: get a new one from %s/v1/oauth/tokens", root)
	}
	if err := priv.CheckAccount(u); err != nil {
		return nil, notAuthorized.because("%s", err)
	}
	return u, nil
}
