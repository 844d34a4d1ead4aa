package plan

import (
	"testing"

	"dorisgo/doriserr"
)

func TestAdditionsWaitForTheirLevel(t *testing.T) {
	added := Additions{"newer": 3}
	for called, refused := range map[string]bool{"older": false, "newer": true} {
		calls := func(name string) bool { return name == called }
		if err := added.Check(calls, 2); doriserr.Is(err, doriserr.Unsupported) != refused {
			t.Errorf("%s at level 2: %v", called, err)
		}
		if err := added.Check(calls, 3); err != nil {
			t.Errorf("%s at level 3: %v", called, err)
		}
	}
}
