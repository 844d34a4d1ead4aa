package main

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"dorisgo/conf"
	"dorisgo/meta"
)

// TestEveryKeyIsRead: a standalone obeys each key that a frontend or backend by itself
// obeys, since both are made by fe.New and be.New, or refuses it.
func TestEveryKeyIsRead(t *testing.T) {
	var shared []byte
	for _, path := range []string{"logs.go", "standalone.go", "../../standalone/standalone.go", "../../be/memory.go"} {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		shared = append(shared, source...)
	}
	for _, role := range []struct {
		keys  any
		where string
	}{{conf.FE{}, "../../fe/new.go"}, {conf.BE{}, "../../be/new.go"}} {
		source, err := os.ReadFile(role.where)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range reflect.VisibleFields(reflect.TypeOf(role.keys)) {
			key := f.Tag.Get("key")
			if _, apart := clusterOnlyKeys[key]; key == "" || apart {
				continue
			}
			// What ADMIN SET shares through the log is read by its name.
			read := regexp.MustCompile(`\b(c|fc|bc|cfg\.FE)\.` + f.Name + `\b`)
			if !read.Match(source) && !read.Match(shared) && !slices.Contains(meta.ConfigKeys, key) {
				t.Errorf("%s reads %s nowhere", role.where, key)
			}
		}
	}
}
