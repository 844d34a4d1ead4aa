package mysql

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/fe/result"
)

const (
	saltSize = 20
	// handshakeLimit is the longest packet before login, in bytes:
	// connection attributes may take 64 KiB.
	handshakeLimit   = 80 << 10
	handshakeTimeout = 10 * time.Second
)

// serverCaps is what this server can do.
const serverCaps = proto.CLIENT_LONG_PASSWORD | proto.CLIENT_FOUND_ROWS | proto.CLIENT_LONG_FLAG |
	proto.CLIENT_CONNECT_WITH_DB | proto.CLIENT_ODBC | proto.CLIENT_IGNORE_SPACE | proto.CLIENT_PROTOCOL_41 |
	proto.CLIENT_INTERACTIVE | proto.CLIENT_TRANSACTIONS | proto.CLIENT_SECURE_CONNECTION |
	proto.CLIENT_MULTI_STATEMENTS | proto.CLIENT_MULTI_RESULTS | proto.CLIENT_PS_MULTI_RESULTS |
	proto.CLIENT_PLUGIN_AUTH | proto.CLIENT_CONNECT_ATTRS | proto.CLIENT_PLUGIN_AUTH_LENENC_CLIENT_DATA |
	proto.CLIENT_SESSION_TRACK | proto.CLIENT_DEPRECATE_EOF | proto.CLIENT_LOCAL_FILES

// greet writes the first packet of a connection.
func (c *conn) greet() error {
	c.newSalt()
	caps := c.serverCaps()
	c.w.begin()
	b := append(c.w.out, 10)
	b = append(append(b, c.server.opt.Version()...), 0)
	b = binary.LittleEndian.AppendUint32(b, c.id)
	b = append(append(b, c.salt[:8]...), 0)
	b = binary.LittleEndian.AppendUint16(b, uint16(caps))
	b = append(b, charset)
	b = binary.LittleEndian.AppendUint16(b, proto.SERVER_STATUS_AUTOCOMMIT)
	b = binary.LittleEndian.AppendUint16(b, uint16(caps>>16))
	b = append(b, saltSize+1)
	b = append(b, make([]byte, 10)...)
	b = append(append(b, c.salt[8:]...), 0)
	c.w.out = append(append(b, c.server.opt.AuthPlugin...), 0)
	return cmp.Or(c.w.end(), c.w.flush())
}

// newSalt fills the salt with printable characters: zero would end it.
func (c *conn) newSalt() {
	_, _ = rand.Read(c.salt[:])
	for i, x := range c.salt {
		c.salt[i] = '%' + x%('~'-'%'+1)
	}
}

// login is a client's wish to log in.
type login struct {
	caps     uint32
	charset  uint8
	user, db string
	plugin   string
	auth     []byte
	attrs    map[string]string
	// certificateProof is for the packet that accepts the login.
	certificateProof []byte
}

// handshake takes a client from the greeting to its session.
func (c *conn) handshake(ctx context.Context) (err error) {
	var r *login
	defer func() { c.auditLogin(r, err) }()
	if err := c.greet(); err != nil {
		return err
	}
	r, err = c.readLogin(ctx)
	if err != nil {
		return c.finalError(err)
	}
	c.caps, c.charset, c.attrs = r.caps&c.serverCaps(), r.charset, r.attrs
	if err := c.logIn(ctx, r, false); err != nil {
		return c.finalError(err)
	}
	return cmp.Or(c.sendOK(0x00, result.OK{Info: r.certificateProof}, c.status(false)), c.w.flush())
}

// logIn gives a client that proves who it is a place, and a session as new. again says that it has logged in before.
func (c *conn) logIn(ctx context.Context, r *login, again bool) (err error) {
	if err := c.authenticate(ctx, r, again); err != nil {
		return err
	}
	if err := c.server.seat(ctx, c, r.user, false); err != nil {
		return err
	}
	c.closeStatements()
	if again && c.server.BudgetOf(r.user) == c.w.budget {
		err = c.session.Reset(ctx)
	} else {
		err = c.connect(ctx, r.user)
	}
	if err != nil {
		return err
	}
	c.loggedIn(r)
	return c.session.SetUser(ctx, r.user, r.db)
}

// connect gives the connection a session that takes its memory from a user's budget, and ends the one that it had.
func (c *conn) connect(ctx context.Context, user string) (err error) {
	if c.session != nil {
		c.session.Close()
	}
	c.w.budget.Give(c.w.held)
	c.w.budget, c.w.held = c.server.BudgetOf(user), 0
	c.session, err = c.server.handler.Connect(ctx, &ConnInfo{
		ID: c.id, RemoteAddr: c.w.conn.RemoteAddr(), Attrs: c.attrs,
		FoundRows: c.has(proto.CLIENT_FOUND_ROWS), Charset: c.charset, Budget: c.w.budget,
	})
	return err
}

// auditLogin records a login that was refused. A client that only leaves, such as a health check, has not failed.
func (c *conn) auditLogin(r *login, err error) {
	if err == nil || isNetwork(err) {
		return
	}
	user := ""
	if r != nil {
		user = r.user
	}
	c.server.opt.Audit.Login("mysql", c.remote, user, err)
}

// readLogin reads the client's answer to the greeting, through TLS if it asks
// for that.
func (c *conn) readLogin(ctx context.Context) (*login, error) {
	p, err := c.readSmall()
	if err != nil {
		return nil, err
	}
	if len(p) >= 4 && binary.LittleEndian.Uint32(p)&proto.CLIENT_SSL != 0 && !c.tls {
		if c.server.opt.TLS == nil {
			return nil, errNoTLS
		}
		if len(p) != 32 {
			return nil, errHandshake
		}
		if err := c.w.startTLS(ctx, c.server.opt.TLS); err != nil {
			return nil, err
		}
		c.tls = true
		if err := c.w.setReadBy(time.Now().Add(handshakeTimeout)); err != nil {
			return nil, err
		}
		if p, err = c.readSmall(); err != nil {
			return nil, err
		}
	}
	if err := c.server.CheckTransport(c.tls); err != nil {
		return nil, err
	}
	r, ok := parseLogin(p)
	if !ok {
		return nil, errHandshake
	}
	if r.caps&proto.CLIENT_PROTOCOL_41 == 0 {
		return nil, errOldClient
	}
	return r, nil
}

func (c *conn) readSmall() ([]byte, error) {
	p, err := c.w.read(handshakeLimit)
	if _, big := err.(*tooLarge); big { //nolint:errorlint // never wrapped
		return nil, errHandshake
	}
	return p, err
}

// parseLogin reads a handshake response.
func parseLogin(p []byte) (*login, bool) {
	cur := cursor{b: p}
	r := &login{caps: cur.uint32()}
	cur.bytes(4)
	r.charset = cur.uint8()
	cur.bytes(23)
	r.user = cur.zstring()
	switch {
	case r.caps&proto.CLIENT_PLUGIN_AUTH_LENENC_CLIENT_DATA != 0:
		r.auth = cur.lenBytes()
	case r.caps&proto.CLIENT_SECURE_CONNECTION != 0:
		r.auth = cur.bytes(int(cur.uint8()))
	default:
		r.auth = []byte(cur.zstring())
	}
	if cur.bad {
		return nil, false
	}
	if r.caps&proto.CLIENT_CONNECT_WITH_DB != 0 {
		r.db = cur.lastString()
	}
	r.tail(&cur)
	return r, !cur.bad
}

// parseChangeUser reads a COM_CHANGE_USER's body.
func parseChangeUser(p []byte, caps uint32) (*login, bool) {
	cur := cursor{b: p}
	r := &login{caps: caps, user: cur.zstring()}
	if caps&proto.CLIENT_SECURE_CONNECTION != 0 {
		r.auth = cur.bytes(int(cur.uint8()))
	} else {
		r.auth = []byte(cur.zstring())
	}
	r.db = cur.lastString()
	if len(cur.b) >= 2 {
		r.charset = uint8(cur.uint16())
	}
	r.tail(&cur)
	return r, !cur.bad
}

// tail reads the plugin's name and the attributes, which some clients leave
// off though they announce them.
func (r *login) tail(cur *cursor) {
	r.plugin = proto.AUTH_NATIVE_PASSWORD
	if r.caps&proto.CLIENT_PLUGIN_AUTH != 0 && len(cur.b) > 0 {
		r.plugin = cur.lastString()
	}
	if r.caps&proto.CLIENT_CONNECT_ATTRS == 0 || len(cur.b) == 0 {
		return
	}
	all := cursor{b: cur.lenBytes()}
	r.attrs = make(map[string]string)
	for len(all.b) > 0 {
		key, val := all.lenBytes(), all.lenBytes()
		if !all.bad {
			r.attrs[string(key)] = string(val)
		}
	}
	cur.bad = cur.bad || all.bad
}
