package meta

import (
	"reflect"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/rpc/metapb"
)

// Command is a change of the State, and travels through the raft log. Each file command_*.go has
// a family of them: their structs, their rules, and a table of their wire forms.
//
// Two fields mean the same in every command that has them, and travel in metapb.Command itself:
//
//   - RequestID [16]byte makes a repeat get the first answer. It is zero where nobody repeats, and
//     in a Statement, which has sequence numbers instead (logs of earlier builds have both). A
//     command without one is a compare-and-set by its own rule.
//   - WallMs int64 is the proposing leader's clock in Unix milliseconds. Stamp fills it in, and
//     it serves only SHOW, and the times from which passwords age and accounts are blocked.
type Command interface {
	// apply is the command's rule. It leaves the State as it was if it returns an error.
	apply(*State) (Result, error)
}

var commandTypes = slices.Concat(
	clusterCommands, frontendCommands, backendCommands, userCommands,
	databaseCommands, quotaCommands, tableCommands, viewCommands, partitionCommands, alterCommands, rewriteCommands, replaceCommands,
	indexCommands, replicaCommands, backupCommands, txnCommands, twoPhaseCommands, routineCommands, claimCommands, historyCommands,
	lockCommands, coldCommands, folderCommands, exemptionCommands,
)

// commandFlags say how Apply and the codec treat a type of command.
type commandFlags uint8

const (
	// inStatement commands may be wrapped in a Statement. The others are the leader's own, or
	// belong to transactions.
	inStatement commandFlags = 1 << iota
	// changesCatalog commands advance State.CatalogIndex when they succeed.
	changesCatalog
	// ownRepeats commands look up their RequestID themselves, so Apply keeps no answer for them.
	ownRepeats
	// sharesEntry commands may be in one entry of the log with others, and so have the same index.
	sharesEntry
)

// commandType describes one type of command.
type commandType struct {
	goType reflect.Type
	// body is its field in metapb.Command, whose name is the command's.
	body   protoreflect.FieldDescriptor
	flags  commandFlags
	toPB   func(Command) proto.Message
	fromPB func(proto.Message) Command
	// requestID and wallMs are the indexes of these fields in the struct, nil if it has none.
	requestID, wallMs []int
}

var commandBody = new(metapb.Command).ProtoReflect().Descriptor().Oneofs().ByName("body")

// define makes a row of a family's table, for a struct with the same fields as its message: see
// converters.
func define[C Command](name protoreflect.Name, flags commandFlags) *commandType {
	message := new(metapb.Command).ProtoReflect().NewField(commandBody.Fields().ByName(name)).Message().Interface()
	goType, pbType := reflect.TypeFor[C](), reflect.TypeOf(message)
	return defineBy(name, flags, convertFunc[C, proto.Message](goType, pbType), convertFunc[proto.Message, C](pbType, goType))
}

// defineBy is define with functions written by hand. They leave out RequestID and WallMs.
func defineBy[C Command, P proto.Message](name protoreflect.Name, flags commandFlags, toPB func(C) P, fromPB func(P) C) *commandType {
	goType := reflect.TypeFor[C]()
	requestID, _ := goType.Elem().FieldByName("RequestID")
	wallMs, _ := goType.Elem().FieldByName("WallMs")
	return &commandType{
		goType: goType, body: commandBody.Fields().ByName(name), flags: flags,
		toPB:      func(c Command) proto.Message { return toPB(c.(C)) },
		fromPB:    func(p proto.Message) Command { return fromPB(p.(P)) },
		requestID: requestID.Index, wallMs: wallMs.Index,
	}
}

var byGoType, byBody = func() (map[reflect.Type]*commandType, map[protoreflect.FieldDescriptor]*commandType) {
	types, bodies := map[reflect.Type]*commandType{}, map[protoreflect.FieldDescriptor]*commandType{}
	for _, t := range commandTypes {
		types[t.goType], bodies[t.body] = t, t
	}
	return types, bodies
}()

// unwrap returns a command, or the one in a Statement, and its type. The type is nil for a nil
// command and for a Statement within another.
func unwrap(c Command) (Command, *commandType) {
	if st, ok := c.(*Statement); ok {
		c = st.Command
	}
	return c, byGoType[reflect.TypeOf(c)]
}

// AffectsStatements reports whether a command may change how a login or an INSERT is checked. The state of nodes and
// replicas does not: statements cope with an outdated view of both.
func AffectsStatements(c Command) bool {
	inner, t := unwrap(c)
	switch inner.(type) {
	case *RegisterFrontend, *RegisterBackend, *SetBackendAlive, *AddReplica, *DropReplica, *ReconcilePartition, *ReserveIDs:
		return false
	}
	return t != nil && t.flags&changesCatalog != 0
}

// field points to a field of a command's struct. It is nil if index is.
func field[T any](c Command, index []int) *T {
	if index == nil {
		return nil
	}
	return reflect.ValueOf(c).Elem().FieldByIndex(index).Addr().Interface().(*T)
}

// Stamp fills a command's wall clock, in Unix milliseconds, unless it is set.
func Stamp(c Command, wallMs int64) {
	c, t := unwrap(c)
	at := field[int64](c, t.wallMs)
	if nested, ok := c.(interface{ wallMs() *int64 }); ok {
		at = nested.wallMs()
	}
	if at != nil && *at == 0 {
		*at = wallMs
	}
}

// CommandName is a command's name in logs and metrics, for example begin_txn.
func CommandName(c Command) string {
	_, t := unwrap(c)
	return string(t.body.Name())
}
