//go:build race

package effort

func init() { raced = true }
