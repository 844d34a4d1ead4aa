package mysql

import (
	"context"
	"errors"

	"dorisgo/fe/result"
)

// Allowance says how many connections a user may have.
type Allowance struct {
	// Most is the user's max_user_connections, 0 for no limit.
	Most int
	// Admin says that the user may have a spare connection when all others are taken.
	Admin bool
}

// spareConnections are for administrators, beyond MaxConnections and its reserve. MySQL has one, but a shell
// needs a second one to cancel its statement, and a monitor may hold another. Half of them are for the MySQL port alone.
const spareConnections = 4

// reservePart divides MaxConnections into the number of further connections that no single user can use up.
const reservePart = 4

// tier is a kind of place. A connection takes one of the first tier that has room for its user.
type tier uint8

const (
	// pending is that of a connection that has not logged in, and has no place.
	pending tier = iota
	regular
	reserved
	spare
	// exempt is for the frontend's own sessions, which their owners bound.
	exempt
	tiers
)

// places counts connections by their tier.
type places [tiers]int

// limited counts the connections that a limit applies to.
func (p places) limited() int { return p[regular] + p[reserved] + p[spare] }

// place is what a connection that has logged in holds.
type place struct {
	user string
	tier tier
}

// OnFull sets how a login that finds no place makes room. endAbandoned closes an abandoned session of a user, or of anyone
// if user is empty, and reports whether there was one. Call OnFull before the first login.
func (s *Server) OnFull(endAbandoned func(ctx context.Context, user string) bool) {
	s.endAbandoned = endAbandoned
}

// seat is count, but abandoned sessions give way.
func (s *Server) seat(ctx context.Context, c *conn, user string, unlimited bool) error {
	for {
		err := s.count(c, user, unlimited)
		if err == nil || s.endAbandoned == nil {
			return err
		}
		owner := user
		if errors.Is(err, errTooManyConnections) {
			owner = ""
		}
		if ended := s.endAbandoned(ctx, owner); !ended {
			return err
		}
	}
}

// count gives a place to a connection that has proved who it is, in exchange for the place that it had.
func (s *Server) count(c *conn, user string, unlimited bool) (err error) {
	var may Allowance
	if s.opt.Allowance != nil {
		may = s.opt.Allowance(user)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.uncount(c)
	t := exempt
	if !unlimited {
		if t, err = s.freeTier(user, may, c.ending != nil); err != nil {
			return err
		}
	}
	c.place = place{user, t}
	s.addPlaces(c.place, 1)
	return nil
}

// freeTier finds room for a user's next connection. A user gets at most half of the reserve that the others leave, and
// none of it beyond MaxConnections in all. s.mu is held.
func (s *Server) freeTier(user string, may Allowance, local bool) (tier, error) {
	if s.opt.MaxConnections == nil {
		return regular, nil
	}
	limit, own, spares := s.opt.MaxConnections(), s.placesOf[user], spareConnections
	held := own.limited()
	if local {
		spares /= 2
	}
	switch {
	case may.Most > 0 && held >= may.Most:
		return 0, result.Errorf(CodeUserConnections, "42000", "Reach limit of connections. Total: %d, User: %d, Current: %d", limit, may.Most, held)
	case s.places[regular] < limit:
		return regular, nil
	case held < limit && own[reserved] < limit/reservePart-s.places[reserved]:
		return reserved, nil
	case may.Admin && s.places[spare] < spares:
		return spare, nil
	}
	return 0, errTooManyConnections
}

// uncount takes a connection's place, if it has one. s.mu is held.
func (s *Server) uncount(c *conn) {
	if c.place.tier != pending {
		s.addPlaces(c.place, -1)
		c.place = place{}
	}
}

func (s *Server) addPlaces(p place, n int) {
	own := s.placesOf[p.user]
	own[p.tier] += n
	s.placesOf[p.user] = own
	if own == (places{}) {
		delete(s.placesOf, p.user)
	}
	s.places[p.tier] += n
}
