//go:build race

package effort

func init() { highest = Usual }
