package sqltest

import (
	"regexp"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// computedOnce finds the names of what is computed before the elements.
var computedOnce = regexp.MustCompile(`_once\[|__DORIS_ONCE_`)

// TestComputedOnce: what does not depend on an element is computed before the elements, unless
// it is random. It fails only where it would have failed for an element.
func TestComputedOnce(t *testing.T) {
	effort.Needs(t, effort.Broad)
	r := newRunner(t)
	const view = " FROM posts p LATERAL VIEW explode(nums) e AS x "
	for _, tt := range []struct {
		sql  string
		once bool
		want string
	}{
		{"SELECT array_map(x -> x + size(nums), nums) FROM posts", true, "[7, 14, 6, 7] / [null] / NULL / [7, 14, 6, 7]"},
		{"SELECT array_map(i -> nums[i] + attrs['k'], array_enumerate(nums)) FROM posts WHERE id = 1", true, "[4.50, 11.50, 3.50, 4.50]"},
		{"SELECT array_filter(x -> array_contains(nums, x + 1), nums) FROM posts WHERE id = 1", true, "[2]"},
		{"SELECT array_map(x -> x - array_count(y -> y > size(tags), nums), nums) FROM posts WHERE id = 1", true, "[2, 9, 1, 2]"},
		{"SELECT array_map(a -> array_map(y -> y + size(a) + size(nums), a), [[1], [1, 2]]) FROM posts WHERE id = 1", true, "[[6], [7, 8]]"},
		{"SELECT array_sort((a, b) -> (a - b) * size(tags), nums) FROM posts WHERE id = 1", true, "[2, 3, 3, 10]"},
		{"SELECT map_filter((k, v) -> v < size(attrs), attrs) FROM posts WHERE id = 1", true, `{"k":1.50}`},
		{"SELECT (SELECT max(array_map(x -> size(p.nums) + array_sum(array_map(y -> x + y + u.id, [1])), [1])[1]) FROM users u) FROM posts p WHERE p.id = 1", true, "11"},
		{"SELECT array_map(x -> json_parse(concat('{', id)), tags) FROM posts WHERE id = 2", true, "[]"},
		{"SELECT array_map(x -> if(x > 99, json_valid(json_parse(name)), x), [1]) FROM users WHERE id = 1", true, "[1]"},
		{"SELECT array_map(x -> if(x > 1, json_length(json_parse(concat(nums))), x), [1, 2]) FROM posts WHERE id IN (1, 3)", true, "[1, 4] / [1, null]"},
		{"SELECT array_map(x -> if(x > 1, json_valid(json_parse(name)), x), [1, 2]) FROM users WHERE id = 1", true, "json_parse cannot read Ann"},
		{"SELECT size(array_distinct(array_map(x -> concat(name, uuid()), [1, 2]))) FROM users WHERE id = 1", false, "2"},

		{"SELECT max(x + size(nums))" + view, true, "14"},
		{"SELECT x, nums[x]" + view + "WHERE id = 1 AND x < size(nums) ORDER BY x * size(tags)", true, "2 | 10 / 3 | 2 / 3 | 2"},
		{"SELECT concat(upper(author.name), '!'), sum(x * size(tags))" + view + "GROUP BY upper(author.name) HAVING upper(author.name) < 'Z' ORDER BY 1", true, "ANN! | 90 / BOB! | 18"},
		{"SELECT author.name, count(DISTINCT x + size(tags))" + view + "WHERE id <> 2 GROUP BY ROLLUP (author.name) ORDER BY 1", true, "NULL | 6 / Ann | 3 / bob | 3"},
		{"SELECT DISTINCT author.name, sum(x) OVER (PARTITION BY author.name)" + view + "WHERE id <> 2 ORDER BY 1", true, "Ann | 18 / bob | 18"},
		{"SELECT sum(y + size(a) + size(nums)) FROM posts LATERAL VIEW explode([nums, [1]]) e AS a LATERAL VIEW explode(a) f AS y WHERE id = 1", true, "56"},
		{"SELECT upper(name), sum(x + size(nums)) FROM users u JOIN posts p ON u.id = p.id LATERAL VIEW explode(nums) e AS x WHERE u.id <> 2 GROUP BY 1 ORDER BY 1", true, "ANN | 34 / D'ARC | 34"},
		{"SELECT max(x + size(nums)) FROM users u JOIN posts p ON u.id = p.id LATERAL VIEW explode(nums) e AS x", true, "14"},
		{"SELECT sum(y + size(nums) + nums[x]) FROM users u JOIN posts p ON u.id = p.id LATERAL VIEW explode(nums) e AS x LATERAL VIEW explode(array_slice(nums, 1, 1)) f AS y", true, "70"},
		{"SELECT sum(y)" + view + "LATERAL VIEW explode(array_slice(nums, 1, 2)) f AS y", true, "104"},
		{"SELECT count(*), count(u.id)" + view + "LEFT JOIN users u ON u.id = x - size(tags) + 3", true, "9 | 5"},
		{"WITH w AS (SELECT nums a, x" + view + ") SELECT max(x + size(a)), (SELECT min(x - size(a)) FROM w) FROM w", true, "14 | -2"},
		{"SELECT id, (SELECT sum(x + size(nums) + length(u.name))" + view + "WHERE p.id = u.id) FROM users u WHERE id < 3 ORDER BY 1", true, "1 | 46 / 2 | NULL"},
		{"SELECT max(x + json_length(json_parse(concat(nums))))" + view, true, "14"},
		{"SELECT json_length(json_parse(replace(concat(nums), 'error(', ''))), count(*)" + view + "GROUP BY 1 ORDER BY 1", true, "1 | 1 / 4 | 8"},
		{"SELECT count(json_parse(author.name))" + view + "WHERE x + size(tags) > 99", true, "0"},
		{"SELECT count(json_parse(author.name))" + view + "WHERE id = 1", true, "json_parse cannot read Ann"},
		{"SELECT max(x + size(array_map((a, b) -> a + b, nums, nums))) FROM (SELECT nums, x" + view + ") d", true, "14"},
		{"SELECT max(x + size(a)) FROM (SELECT * FROM (SELECT array_sort(nums) a, x" + view + ") c) d", true, "14"},
		{"SELECT sum(x + size(nums)) FROM (SELECT nums, x" + view + "UNION ALL SELECT nums, id FROM posts UNION ALL SELECT nums, x" + view + ") d", true, "152"},
		{"SELECT count(x + size(nums)) FROM (SELECT nums, x" + view + "UNION SELECT nums, x" + view + ") d", false, "3"},
		{"SELECT ifnull(size(nums), -1)" + view + "RIGHT JOIN users u ON u.id = p.id WHERE u.id = 5", false, "-1"},
		{"SELECT count(*)" + view + "WHERE size(tags) = 1", false, "4"},
	} {
		got, tr, err := r.run(tt.sql, hot)
		if err != nil {
			if err.Error() != tt.want {
				t.Errorf("%s: %v", tt.sql, err)
			}
			continue
		}
		if rows := strings.Join(got[1:], " / "); rows != tt.want || computedOnce.MatchString(tr.SQL) != tt.once {
			t.Errorf("%s: %s, want %s with once = %v\n%s", tt.sql, rows, tt.want, tt.once, tr.SQL)
		}
		r.compareCut(tt.sql, tr, got)
	}
}
