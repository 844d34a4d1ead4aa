package meta

import (
	"cmp"
	"slices"
	"strconv"

	"dorisgo/rpc/metapb"
)

// The global variables that have the rules for passwords.
const (
	VarPasswordPolicy   = "validate_password_policy"
	VarPasswordHistory  = "password_history"
	VarPasswordLifetime = "default_password_lifetime"
)

// MaxPasswordHistory bounds how many passwords of an account are remembered.
const MaxPasswordHistory = 100

// Account has a user's limits, and the rules for the user's logins and passwords.
type Account struct {
	Comment string
	// MaxConnections counts on each frontend, and the timeouts are in seconds. 0 is no limit.
	MaxConnections, QueryTimeout, InsertTimeout int64
	// After Attempts failed logins in a row, logins are refused for LockSeconds. Either is 0 if they never are.
	Attempts, LockSeconds int64
	// History and LifetimeSeconds are 0 if the global variable decides.
	History, LifetimeSeconds int64
	// Locked is set by an administrator, BlockedMs by the failed login that was the last of Attempts.
	Locked    bool
	BlockedMs int64
	// PasswordMs is when the password's lifetime began; 0 if that is unknown. ExpiresMs is 0 for never.
	PasswordMs, ExpiresMs int64
	// OldHashes are the NativeHash of earlier passwords, newest first, as far as History has needed them.
	OldHashes [][]byte
	// EndedLogins are the latest logins to the web page that the user has logged out of, in ascending order. A login
	// is known by the second at which it would expire.
	EndedLogins []int64
	// Held makes logins wait for the end of a rebuild.
	Held bool
}

// maxEndedLogins bounds Account.EndedLogins. Apply depends on it.
const maxEndedLogins = 64

// LoginHasEnded reports whether the user has logged out of a login. One that is older than all of a full list may
// have been forgotten, and so counts as ended.
func (a *Account) LoginHasEnded(login int64) bool {
	at, found := slices.BinarySearch(a.EndedLogins, login)
	return found || at == 0 && len(a.EndedLogins) == maxEndedLogins
}

// Unlimited is a LockSeconds or LifetimeSeconds without end, and a History that allows every password.
const Unlimited = -1

var accountToPB, accountFromPB = converters[Account, *metapb.Account]()

// UserOption is one change of an Account.
type UserOption struct {
	Kind  OptionKind
	Value int64
	Text  string
}

// OptionKind names the field of an Account that a UserOption sets. The numbers are in the log: only append.
type OptionKind uint8

// The kinds. SetLocked with the value 0 also ends a block, and SetBlocked has no value.
const (
	SetComment OptionKind = iota + 1
	SetMaxConnections
	SetQueryTimeout
	SetInsertTimeout
	SetAttempts
	SetLockSeconds
	SetHistoryLength
	SetLifetime
	SetLocked
	SetBlocked
	EndLogin
)

// With returns the account with options that were set at a time.
func (a Account) With(options []UserOption, wallMs int64) Account {
	for _, o := range options {
		switch o.Kind {
		case SetComment:
			a.Comment = o.Text
		case SetMaxConnections:
			a.MaxConnections = o.Value
		case SetQueryTimeout:
			a.QueryTimeout = o.Value
		case SetInsertTimeout:
			a.InsertTimeout = o.Value
		case SetAttempts:
			a.Attempts, a.BlockedMs = o.Value, 0
		case SetLockSeconds:
			a.LockSeconds, a.BlockedMs = o.Value, 0
		case SetHistoryLength:
			a.History = o.Value
		case SetLifetime:
			a.LifetimeSeconds, a.PasswordMs = o.Value, wallMs
		case SetLocked:
			a.Locked, a.BlockedMs = o.Value != 0, 0
		case SetBlocked:
			a.BlockedMs = wallMs
		case EndLogin:
			ended := append(slices.Clone(a.EndedLogins), o.Value)
			slices.Sort(ended)
			ended = slices.Compact(ended)
			a.EndedLogins = ended[max(0, len(ended)-maxEndedLogins):]
		}
	}
	return a
}

// CountsFailures reports whether failed logins block the account.
func (a *Account) CountsFailures() bool { return a.Attempts != 0 && a.LockSeconds != 0 }

// AlterUser changes the options of an account, and then its password if NewPassword is set.
type AlterUser struct {
	WallMs               int64
	Name                 string
	Options              []UserOption
	NewPassword          bool
	NativeHash, SHA2Hash []byte
}

func (c *AlterUser) apply(s *State) (Result, error) {
	return s.changeUser(c.Name, func(u *User) {
		u.Account = u.With(c.Options, c.WallMs)
		if c.NewPassword {
			u.OldHashes, u.PasswordMs = s.RecentPasswords(u), c.WallMs
			s.setPassword(u, c.NativeHash, c.SHA2Hash)
		}
		s.applyPasswordRules(u, c.WallMs)
	})
}

// RecentPasswords are the native hashes of the passwords that a user may not take again, the present one first.
func (s *State) RecentPasswords(u *User) [][]byte {
	all := append([][]byte{u.NativeHash}, u.OldHashes...)
	return all[:min(int64(len(all)), max(0, cmp.Or(u.History, s.numberVar(VarPasswordHistory))))]
}

func (s *State) numberVar(name string) int64 {
	n, _ := strconv.ParseInt(s.vars[name], 10, 64) // 0 if it was never set
	return n
}

// applyPasswordRules sets when a user's password expires, so that a User alone decides a login, and forgets the
// hashes that no rule needs. A password of unknown age begins its lifetime now.
func (s *State) applyPasswordRules(u *User, wallMs int64) {
	const secondsPerDay = 24 * 60 * 60
	u.ExpiresMs = 0
	if seconds := cmp.Or(u.LifetimeSeconds, s.numberVar(VarPasswordLifetime)*secondsPerDay); seconds > 0 {
		u.PasswordMs = cmp.Or(u.PasswordMs, wallMs)
		u.ExpiresMs = u.PasswordMs + seconds*1000
	}
	recent := s.RecentPasswords(u)
	u.OldHashes = nil
	if len(recent) > 1 {
		u.OldHashes = slices.Clone(recent[1:])
	}
}

func isPasswordVar(name string) bool {
	return name == VarPasswordPolicy || name == VarPasswordHistory || name == VarPasswordLifetime
}
