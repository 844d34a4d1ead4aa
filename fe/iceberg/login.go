package feiceberg

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dorisgo/internal/route"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	exchangeGrant = "urn:ietf:params:oauth:grant-type:token-exchange"
	accessToken   = "urn:ietf:params:oauth:token-type:access_token"
	// maxForm bounds what is read of a client that has not logged in.
	maxForm = 64 << 10
)

// admit precedes every answer. What is read of the catalog after it is current, unless there is
// no leader.
func (c *Catalog) admit(r *http.Request) error {
	if err := c.cfg.Admit(r); err != nil {
		return err
	}
	return c.cfg.Catalog.TryCatchUp(r.Context())
}

// login returns the user of a request's token or password.
func (c *Catalog) login(r *http.Request) (*meta.User, error) {
	if err := c.admit(r); err != nil {
		return nil, err
	}
	if name, password, ok := r.BasicAuth(); ok {
		return c.byPassword(r, name, password)
	}
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return c.byToken(r, strings.TrimSpace(token))
	}
	return nil, notAuthorized.because("the request has no login: set the catalog's credential to user:password")
}

func (c *Catalog) byToken(r *http.Request, token string) (*meta.User, error) {
	u, err := holderOf(token, c.cfg.Secrets(), c.cfg.Catalog.Snapshot())
	if err != nil {
		return nil, err
	}
	if err := c.cfg.Guard.CheckOrigin(r.Context(), u); err != nil {
		return nil, notAuthorized.because("%s", err)
	}
	return u, nil
}

// errWrongLogin does not repeat the name, which is the password of a client that has left out the user.
var errWrongLogin = errors.New("Access denied: wrong user or password. The catalog's credential is user:password")

func (c *Catalog) byPassword(r *http.Request, name, password string) (*meta.User, error) {
	if route.Rebound(r, password, c.cfg.Host) {
		return nil, notAuthorized.because(route.ForeignName)
	}
	_, u, err := c.cfg.Guard.LogIn(r.Context(), priv.Login{User: name, Password: password, Qualified: true, Denied: errWrongLogin})
	if err != nil {
		return nil, notAuthorized.because("%s", err)
	}
	return u, nil
}

// claimedUser is the name in a refused login. A name without an account or a password is left out, since it may be a password.
func (c *Catalog) claimedUser(r *http.Request) string {
	name, password, basic := r.BasicAuth()
	if !basic {
		name, password = r.PostForm.Get("client_id"), r.PostForm.Get("client_secret")
	}
	name, u := c.cfg.Guard.Account(priv.Login{User: name, Qualified: true})
	if password == "" && u == nil {
		return ""
	}
	return name
}

// issueToken is OAuth2's token endpoint, which has errors of its own form.
func (c *Catalog) issueToken(r *http.Request) reply {
	refuse := func(status int, code, why string) reply {
		return reply{status: status, body: object{"error": code, "error_description": why}}
	}
	if err := c.admit(r); err != nil {
		if status := exceptionOf(err).status; status >= http.StatusInternalServerError {
			return refuse(status, "invalid_request", err.Error())
		}
		return refuse(http.StatusBadRequest, "invalid_request", err.Error())
	}
	r.Body = http.MaxBytesReader(nil, r.Body, maxForm)
	if err := r.ParseForm(); err != nil {
		return refuse(http.StatusBadRequest, "invalid_request", "the body must be a URL-encoded form of at most 64 KB")
	}
	var u *meta.User
	var err error
	switch r.PostForm.Get("grant_type") {
	case "client_credentials":
		if u, err = c.client(r); err != nil {
			c.cfg.Logins.Login("iceberg", r.RemoteAddr, c.claimedUser(r), err)
			return refuse(http.StatusUnauthorized, "invalid_client", err.Error())
		}
	case exchangeGrant:
		if u, err = c.subject(r); err != nil {
			c.cfg.Logins.Login("iceberg", r.RemoteAddr, c.claimedUser(r), err)
			return refuse(http.StatusBadRequest, "invalid_grant", err.Error())
		}
	case "":
		return refuse(http.StatusBadRequest, "invalid_request", "the body must be a URL-encoded form with a grant_type")
	default:
		return refuse(http.StatusBadRequest, "unsupported_grant_type", "the grant_type must be client_credentials or "+exchangeGrant)
	}
	return ok(object{
		"access_token": newToken(c.cfg.Secrets()[0], u, time.Now().Add(tokenLifetime).Unix()),
		"token_type":   "bearer", "issued_token_type": accessToken, "expires_in": tokenLifetime / time.Second,
	})
}

// client returns the user whose name and password are a request's client id and secret.
func (c *Catalog) client(r *http.Request) (*meta.User, error) {
	id, secret, basic := r.BasicAuth()
	if !basic || r.PostForm.Get("client_secret") != "" {
		id, secret, basic = r.PostForm.Get("client_id"), r.PostForm.Get("client_secret"), false
	}
	if id == "" { // Iceberg's clients send a credential without a colon as the secret
		id, secret = secret, ""
	}
	// OAuth2 has both URL-encoded in this header, which most clients ignore.
	if _, u := c.cfg.Guard.Account(priv.Login{User: id, Qualified: true}); basic && !priv.CheckPassword(u, secret) {
		plainID, badID := url.QueryUnescape(id)
		plainSecret, badSecret := url.QueryUnescape(secret)
		if badID == nil && badSecret == nil {
			id, secret = plainID, plainSecret
		}
	}
	return c.byPassword(r, id, secret)
}

// subject returns the user who renews a token. Iceberg's Java client adds its credential once the
// token has expired.
func (c *Catalog) subject(r *http.Request) (*meta.User, error) {
	if r.PostForm.Get("actor_token") != "" {
		return nil, notAuthorized.because("a user cannot act for another one: turn off the engine's sessions for each user")
	}
	if _, _, basic := r.BasicAuth(); basic {
		return c.client(r)
	}
	return c.byToken(r, r.PostForm.Get("subject_token"))
}
