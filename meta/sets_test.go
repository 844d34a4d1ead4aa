package meta

import (
	"testing"

	"dorisgo/value"
)

func TestSetsWaitForTheirLevel(t *testing.T) {
	for _, kind := range []value.Kind{value.Bitmap, value.HLL} {
		s, table := New(), &Table{Columns: []Column{{Type: value.Type{Kind: kind}}}}
		for s.featureLevel = SetLevel - 1; s.featureLevel <= SetLevel; s.featureLevel++ {
			for _, c := range []Command{&CreateTable{Table: table}, &AlterTable{Table: table}, &PutView{View: table}} {
				if err := s.MayPropose(c); (err == nil) != (s.featureLevel == SetLevel) {
					t.Errorf("%T at level %d: %v", c, s.featureLevel, err)
				}
			}
		}
	}
}
