package meta

import (
	"fmt"
	"reflect"
	"testing"
)

type unlocked struct{ *State }

func (u unlocked) View(f func(*State)) { f(u.State) }

// A map that CopyOf has not heard of would be read without the lock while Apply writes it.
func TestACopySharesNoMap(t *testing.T) {
	s := New()
	c := CopyOf(unlocked{s})
	for _, pair := range [][2]any{{s, c}, {s.BookReader, c.BookReader}, {&s.answers, &c.answers}} {
		a, b := reflect.ValueOf(pair[0]).Elem(), reflect.ValueOf(pair[1]).Elem()
		for i := range a.NumField() {
			if kind := a.Field(i).Kind(); (kind == reflect.Map || kind == reflect.Pointer) && !b.Field(i).IsNil() && a.Field(i).Pointer() == b.Field(i).Pointer() {
				t.Errorf("the copy shares %s.%s", a.Type(), a.Type().Field(i).Name)
			}
		}
	}
}

// watched calls a function after each View.
type watched struct {
	*State
	after func()
}

func (w watched) View(f func(*State)) {
	f(w.State)
	w.after()
}

func TestACopyLetsGoOfTheLockAndFitsItsCatalog(t *testing.T) {
	const partitions = 4 * copiedAtOnce
	for _, changes := range []int{0, 1, 100} {
		s, views := New(), 0
		add := func(id int64) {
			p := &Partition{ID: id, Tablets: []*Tablet{{ID: -id}}}
			s.book.AddPartition(id, nil)
			s.putTable(&Table{ID: id, Name: fmt.Sprint(id), Partitions: []*Partition{p}})
			s.catalogIndex++
		}
		for id := range int64(partitions) {
			add(1 + id)
		}
		c := CopyOf(watched{s, func() {
			views++
			if views <= changes {
				add(int64(partitions + views))
				s.erasePartition(int64(views), 0)
				delete(s.tables, int64(views))
			}
		}})
		if views != 6 || len(c.tables) != partitions {
			t.Errorf("with %d changes, %d tables were copied in %d views", changes, len(c.tables), views)
		}
		for id := range c.tables {
			if _, ok := c.PartitionVersion(id); !ok || c.Partition(id) == nil || len(c.places) != len(c.tables) {
				t.Fatalf("with %d changes, the copy lacks partition %d, or has too many", changes, id)
			}
		}
		if _, p, _ := c.FindTablet(-70); p == nil || p.ID != 70 {
			t.Errorf("the copy has the tablet in %v", p)
		}
	}
}
