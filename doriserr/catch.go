package doriserr

import (
	"fmt"
	"log/slog"
	"runtime/debug"
)

// Catch makes a panic the error of the function that defers it, and logs where it
// happened. It is for work on what one client sent: the client's request fails, and
// no one else's. The function must leave nothing half done that others use.
func Catch(log *slog.Logger, err *error) {
	if p := recover(); p != nil {
		log.Error("BUG: a request panicked", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
		*err = New(Internal, "BUG: the request met a panic, the log of this node says where")
	}
}
