package meta

import (
	"reflect"
	"testing"
)

type unlocked struct{ *State }

func (u unlocked) View(f func(*State)) { f(u.State) }

// A map that CopyOf has not heard of would be read without the lock while Apply writes it.
func TestACopySharesNoMap(t *testing.T) {
	s := New()
	c := CopyOf(unlocked{s})
	for _, pair := range [][2]any{{s, c}, {s.book, c.book}, {&s.answers, &c.answers}} {
		a, b := reflect.ValueOf(pair[0]).Elem(), reflect.ValueOf(pair[1]).Elem()
		for i := range a.NumField() {
			if kind := a.Field(i).Kind(); (kind == reflect.Map || kind == reflect.Pointer) && !b.Field(i).IsNil() && a.Field(i).Pointer() == b.Field(i).Pointer() {
				t.Errorf("the copy shares %s.%s", a.Type(), a.Type().Field(i).Name)
			}
		}
	}
}
