package mysql

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/internal/origin"
	"dorisgo/internal/tcp"
)

// authenticate checks that the client is who it says. fresh asks the client to
// prove it with a new salt (COM_CHANGE_USER).
//
// Every user is led through the same packets, also one that does not exist. A client that
// offers caching_sha2_password continues with it, since it may have no other plugin; the rest
// get the server's own. Only a user whose hash for caching_sha2_password is not known is asked
// for the native one, or for the password itself if TLS hides it.
func (c *conn) authenticate(ctx context.Context, r *login, fresh bool) error {
	ctx = origin.With(ctx, c.origin)
	cred, found, err := c.server.handler.Credential(ctx, r.user, c.w.conn.RemoteAddr())
	if closed, ok := errors.AsType[*Closed](err); ok && r.attrs["wants_outage"] == "1" {
		cred, err = closed.ForOutage(), nil
	} else if err != nil {
		return err
	} else if !found {
		cred.Native, cred.SHA2 = c.server.nobody.Native, c.server.nobody.SHA2
	}
	plugin := c.server.opt.AuthPlugin
	if r.plugin == proto.AUTH_CACHING_SHA2_PASSWORD {
		plugin = r.plugin
	}
	onlyNative := plugin == proto.AUTH_CACHING_SHA2_PASSWORD && len(cred.SHA2) == 0 && len(cred.Native) > 0
	if onlyNative && !c.tls {
		plugin = proto.AUTH_NATIVE_PASSWORD
	}
	auth := r.auth
	// MySQL's client does not use the salt of a greeting for another plugin: it sends nothing
	// at first, whatever its password.
	unasked := plugin != c.server.opt.AuthPlugin && noPassword(auth)
	if r.plugin != plugin || unasked || fresh && c.has(proto.CLIENT_PLUGIN_AUTH) || r.caps&proto.CLIENT_SECURE_CONNECTION == 0 {
		if auth, err = c.switchPlugin(plugin); err != nil {
			return err
		}
	}
	inFull := onlyNative && c.tls && !noPassword(auth)
	var proved bool
	if inFull {
		proved, err = c.provesInFull(cred)
	} else {
		proved = proves(plugin, auth, c.salt[:], cred)
	}
	if err == nil && cred.Decide != nil {
		// The attribute is for dorisgo's shell, whose driver cannot set the capability.
		handlesExpired := r.caps&proto.CLIENT_CAN_HANDLE_EXPIRED_PASSWORDS != 0 || r.attrs["handles_expired_password"] == "1"
		err = cred.Decide(ctx, proved, handlesExpired)
	}
	switch {
	case err != nil:
		return err
	case cred.Unchecked:
		c.server.opt.Audit.UncheckedLogin(c.w.conn.RemoteAddr().String(), r.user)
	case !proved || !found:
		return accessDenied(r.user, tcp.Host(c.remote), !noPassword(auth))
	}
	if plugin == proto.AUTH_NATIVE_PASSWORD && len(cred.Native) > 0 {
		r.certificateProof = c.proveCertificate(cred.Native)
	}
	if !inFull && plugin == proto.AUTH_CACHING_SHA2_PASSWORD && !noPassword(auth) {
		return c.w.write(0x01, proto.CACHE_SHA2_FAST_AUTH)
	}
	return nil
}

// proveCertificate binds a certificate that the cluster has made to the password's hash, as MariaDB does from 11.4 on.
// Its clients verify certificates by default, and take this in place of an authority.
func (c *conn) proveCertificate(native []byte) []byte {
	secure, ok := c.w.conn.(*secured)
	if !ok || c.server.opt.TLS.GetCertificate == nil {
		return nil
	}
	shown, err := c.server.opt.TLS.GetCertificate(&tls.ClientHelloInfo{ServerName: secure.ConnectionState().ServerName, Conn: c.nc})
	if err != nil {
		return nil
	}
	fingerprint := sha256.Sum256(shown.Certificate[0])
	return fmt.Appendf(nil, "\x01%X", sha256.Sum256(slices.Concat(native, c.salt[:], fingerprint[:])))
}

// switchPlugin asks the client to prove itself by plugin with a new salt.
func (c *conn) switchPlugin(plugin string) ([]byte, error) {
	if !c.has(proto.CLIENT_PLUGIN_AUTH) {
		return nil, errOldClient
	}
	c.newSalt()
	return c.ask(fmt.Appendf(nil, "\xfe%s\x00%s\x00", plugin, c.salt[:])...)
}

// ask sends a packet of the login, and returns the client's answer.
func (c *conn) ask(payload ...byte) ([]byte, error) {
	if err := cmp.Or(c.w.write(payload...), c.w.flush()); err != nil {
		return nil, err
	}
	return c.readSmall()
}

// provesInFull asks a client of caching_sha2_password for the password itself, which
// TLS hides, and compares it with the native hash.
func (c *conn) provesInFull(cred Credential) (bool, error) {
	password, err := c.ask(0x01, proto.CACHE_SHA2_FULL_AUTH)
	if err != nil {
		return false, err
	}
	password = bytes.TrimSuffix(password, []byte{0})
	return subtle.ConstantTimeCompare(proto.NativePasswordHash(password), cred.Native) == 1, nil
}

// noPassword reports whether auth is what a client without password sends.
func noPassword(auth []byte) bool { return len(auth) == 0 || len(auth) == 1 && auth[0] == 0 }

// proves reports whether auth shows that the client knows the password.
func proves(plugin string, auth, salt []byte, cred Credential) bool {
	if noPassword(auth) {
		return len(cred.Native) == 0 && len(cred.SHA2) == 0
	}
	if plugin == proto.AUTH_CACHING_SHA2_PASSWORD {
		return provesSHA2(auth, salt, cred.SHA2)
	}
	return len(auth) == 20 && len(cred.Native) == 20 && proto.CompareNativePassword(auth, cred.Native, salt)
}

// provesSHA2 checks SHA256(password) XOR SHA256(SHA256(SHA256(password)), salt).
func provesSHA2(auth, salt, stored []byte) bool {
	if len(auth) != sha256.Size || len(stored) != sha256.Size {
		return false
	}
	h := sha256.New()
	h.Write(stored)
	h.Write(salt)
	stage := h.Sum(nil)
	subtle.XORBytes(stage, stage, auth)
	again := sha256.Sum256(stage)
	return subtle.ConstantTimeCompare(again[:], stored) == 1
}
