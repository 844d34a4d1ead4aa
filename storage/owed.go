package storage

import "context"

type owedKey struct{}

func owed(ctx context.Context) context.Context { return context.WithValue(ctx, owedKey{}, true) }

// Owed reports whether a call of the Codec is for rows that were committed or acknowledged: for a
// publish, or for the replay of a WAL. Nothing can refuse such rows any more, so the call should
// neither wait for other work nor fail for the memory that it takes.
func Owed(ctx context.Context) bool { return ctx.Value(owedKey{}) != nil }
