package meta

import (
	"testing"

	"dorisgo/value"
)

func TestWhatWaitsForLevel2(t *testing.T) {
	table := &Table{Columns: []Column{{Name: "v", Type: value.Type{Kind: value.Variant}}}}
	s := New()
	for _, c := range []Command{
		&CreateTable{Table: table}, &Statement{Command: &AlterTable{Table: table}}, &PutView{View: table},
		&Statement{Command: &ReplaceTable{}}, &AddTemporary{}, &DropTemporary{}, &ReplacePartitions{}, &StageOverwrite{},
		&BuildIndex{}, &EndIndexBuild{}, &BuryGroup{},
	} {
		for s.featureLevel = 1; s.featureLevel <= 2; s.featureLevel++ {
			if err := s.MayPropose(c); (err == nil) != (s.featureLevel == 2) {
				t.Errorf("%T at level %d: %v", c, s.featureLevel, err)
			}
		}
	}
}

func TestSizeBoundWaitsForLevel3(t *testing.T) {
	table := &Table{Props: Properties{Dynamic: Dynamic{RetentionBytes: 1}}}
	s := New()
	for _, c := range []Command{&CreateTable{Table: table}, &AlterTable{Table: table}, &Statement{Command: &AlterTableProps{Props: table.Props}}} {
		for s.featureLevel = 2; s.featureLevel <= 3; s.featureLevel++ {
			if err := s.MayPropose(c); (err == nil) != (s.featureLevel == 3) {
				t.Errorf("%T at level %d: %v", c, s.featureLevel, err)
			}
		}
	}
}
