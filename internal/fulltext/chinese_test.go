package fulltext

import (
	"slices"
	"testing"
)

func TestChineseRuns(t *testing.T) {
	a, err := ParseAnalyzer("parser=chinese")
	if err != nil || a.String() != "parser=chinese" {
		t.Fatal(a, err)
	}
	texts := []string{"连接超时Retry", "超级用户登录时间", "超，时", "登录超时"}
	for _, tt := range []struct {
		mode  Mode
		query string
		want  []int
	}{
		{Any, "超时", []int{0, 3}},
		{Any, "时", []int{0, 1, 2, 3}},
		{Any, "用户retry", []int{0, 1}},
		{All, "超时，登录 超时 超", []int{3}},
		{All, "超时登录", nil},
		{Phrase, "连接 超时", []int{0}},
		{PhrasePrefix, "超时 re", []int{0}},
	} {
		q, err := NewQuery(a, tt.mode, tt.query)
		if err != nil {
			t.Fatal(err)
		}
		for i, text := range texts {
			passes := q.Condition(0).Holds(func(c *Condition) bool { return slices.Contains(a.Words(text), string(c.Word)) })
			if got := q.Matches([]byte(text)); got != slices.Contains(tt.want, i) || got && !passes {
				t.Errorf("%s %s %s: %v, and the filters say %v", text, tt.mode, tt.query, got, passes)
			}
		}
	}
}
