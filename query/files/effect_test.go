package files

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestEachPropertyIsReadOrHarmless(t *testing.T) {
	harmless := map[string]string{
		"num_as_string":         "numbers always keep their digits",
		"fuzzy_parse":           "keys may come in any order",
		"provider":              "all that are accepted speak S3",
		"delete_existing_files": "true is refused",
	}
	values := strings.Fields(`true 1 5MB zstd csv json a:int $.a ["$.a"] s3://other/f container`)
	for _, way := range []string{"s3 csv", "s3 json", "s3 parquet", "local csv", "outfile csv", "outfile parquet"} {
		function, format, _ := strings.Cut(way, " ")
		parse := func(more map[string]string) (any, error) {
			given := map[string]string{"s3.endpoint": "store.invalid", "s3.access_key": "a", "s3.secret_key": "s"}
			switch function {
			case "s3":
				given["uri"], given["format"] = "s3://bucket/f", format
			case "local":
				given = map[string]string{"file_path": "f", "format": format}
			}
			if more["s3.credentials_provider_type"] != "" { // takes the place of the keys
				given["s3.access_key"], given["s3.secret_key"] = "", ""
			}
			maps.Copy(given, more)
			if function == "outfile" {
				return ParseTarget("s3://bucket/f", format, given)
			}
			return ParseSource(function, given)
		}
		usual, refusal := parse(map[string]string{"unknown": "x"})
		if refusal == nil {
			t.Fatalf("%s takes an unknown property", way)
		}
		_, known, _ := strings.Cut(refusal.Error(), "which takes ")
		for name := range strings.SplitSeq(known, ", ") {
			read := slices.ContainsFunc(values, func(v string) bool {
				got, err := parse(map[string]string{name: v})
				return err == nil && !reflect.DeepEqual(got, usual)
			})
			if read == (harmless[name] != "") {
				t.Errorf("%s, %q: read: %v. Add a value that it takes, or correct the list of harmless properties", way, name, read)
			}
		}
	}
}
