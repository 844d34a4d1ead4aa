//go:build spec

package lakehouse

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"
)

// TestSpecification checks requests and replies against the OpenAPI file of Iceberg's REST catalog:
// those of iceberg-go with a cluster, and the golden ones of package fe/iceberg.
func TestSpecification(t *testing.T) {
	s := readSpec(t, os.Getenv("ICEBERG_SPEC"))
	t.Run("a wrong reply is noticed", func(t *testing.T) {
		for _, e := range []exchange{
			{"GET", "/v1/namespaces", "", 200, `{"namespaces":["a"]}`},
			{"GET", "/v1/namespaces/a/tables/b", "", 200, `{"metadata":{"format-version":2}}`},
			{"GET", "/v1/namespaces", "", 409, `{"error":{"code":409,"message":"","type":""}}`},
			{"GET", "/v1/namespaces?pageSize=0", "", 200, `{"namespaces":[]}`},
			{"POST", "/v1/namespaces/a/tables/b/plan", "{}", 200, `{"status":"completed"}`},
		} {
			if s.check(e) == nil {
				t.Errorf("%+v passes", e)
			}
		}
	})
	judge := func(e exchange) {
		if err := s.check(e); err != nil {
			t.Errorf("%s %s %s\n%d %.300s\n%v", e.method, e.uri, e.request, e.status, e.reply, err)
		}
	}
	t.Run("golden", func(t *testing.T) {
		text, err := os.ReadFile("../../fe/iceberg/testdata/exchanges.txt")
		check(t, err)
		found := regexp.MustCompile(`(?m)^> \S+ (\S+) (\S+) ?(.*)\n< (\d+) ?(.*)$`).FindAllStringSubmatch(string(text), -1)
		if len(found) != strings.Count(string(text), "\n> ") {
			t.Fatalf("only %d exchanges were found", len(found))
		}
		for _, m := range found {
			status, _ := strconv.Atoi(m[4])
			judge(exchange{m[1], m[2], m[3], status, m[5]})
		}
	})
	t.Run("iceberg-go", func(t *testing.T) { useCatalog(t, judge) })
	t.Logf("%d exchanges", s.checked)
}

// spec is an OpenAPI 3.1 document, whose schemas are those of JSON Schema 2020-12.
type spec struct {
	document any

	mu       sync.Mutex
	compiler *jsonschema.Compiler
	checked  int
}

func readSpec(t *testing.T, path string) *spec {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("ICEBERG_SPEC must name open-api/rest-catalog-open-api.yaml of github.com/apache/iceberg: %v", err)
	}
	var tree any
	check(t, yaml.Unmarshal(text, &tree))
	s := &spec{document: withTextKeys(tree), compiler: jsonschema.NewCompiler()}
	// No integer or string is just one of these, whose alternatives overlap.
	value := s.at(place{value: s.document}, "components", "schemas", "PrimitiveTypeValue").value.(map[string]any)
	if value["oneOf"] != nil {
		value["anyOf"] = value["oneOf"]
		delete(value, "oneOf")
	}
	check(t, s.compiler.AddResource("spec.json", s.document))
	return s
}

// withTextKeys turns YAML's values into JSON's.
func withTextKeys(v any) any {
	out := map[string]any{}
	switch v := v.(type) {
	case map[any]any:
		for key, value := range v {
			out[fmt.Sprint(key)] = withTextKeys(value)
		}
	case map[string]any:
		for key, value := range v {
			out[key] = withTextKeys(value)
		}
	case []any:
		for i := range v {
			v[i] = withTextKeys(v[i])
		}
		return v
	default:
		return v
	}
	return out
}

// place is a value of the document, and its JSON pointer.
type place struct {
	pointer string
	value   any
}

// at goes down from p, and follows references to other places than schemas.
func (s *spec) at(p place, keys ...string) place {
	for _, key := range keys {
		var value any
		switch v := p.value.(type) {
		case map[string]any:
			value = v[key]
		case []any:
			if i, _ := strconv.Atoi(key); i < len(v) {
				value = v[i]
			}
		}
		p = place{p.pointer + "/" + url.PathEscape(strings.ReplaceAll(key, "/", "~1")), value}
		if node, _ := value.(map[string]any); node["$ref"] != nil && key != "schema" {
			p = s.at(place{value: s.document}, strings.Split(node["$ref"].(string), "/")[1:]...)
		}
	}
	return p
}

func (s *spec) validate(schema place, v any) error {
	compiled, err := s.compiler.Compile("spec.json#" + schema.pointer)
	if err != nil {
		return err
	}
	return compiled.Validate(v)
}

func (s *spec) validateJSON(schema place, text string) error {
	v, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return err
	}
	return s.validate(schema, v)
}

var parameter = regexp.MustCompile(`\{[a-z-]+\}`)

func (s *spec) check(e exchange) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checked++
	top := place{value: s.document}
	path, query, _ := strings.Cut(e.uri, "?")
	var operation place
	for pattern := range s.at(top, "paths").value.(map[string]any) {
		if regexp.MustCompile("^" + parameter.ReplaceAllString(strings.Replace(pattern, "/{prefix}", "", 1), "[^/]+") + "$").MatchString(path) {
			operation = s.at(top, "paths", pattern, strings.ToLower(e.method))
		}
	}
	anyError := s.at(top, "components", "schemas", "IcebergErrorResponse")
	if operation.value == nil {
		return s.validateJSON(anyError, e.reply)
	}
	if e.status < 300 { // others may be wrong on purpose
		if err := cmp.Or(s.checkQuery(operation, query), s.checkBody(operation, e.request)); err != nil {
			return fmt.Errorf("the request: %w", err)
		}
	}
	reply := s.at(operation, "responses", strconv.Itoa(e.status))
	if reply.value == nil && e.status >= 500 {
		reply = s.at(operation, "responses", "5XX")
	}
	schema := s.at(reply, "content", "application/json", "schema")
	switch {
	case reply.value == nil:
		return fmt.Errorf("the operation has no status %d", e.status)
	case schema.value == nil && e.reply != "":
		return fmt.Errorf("status %d has no body", e.status)
	case schema.value == nil || e.method == "HEAD":
		return nil
	case s.at(schema, "$ref").value == "#/components/schemas/ErrorModel":
		// A few replies lack the wrapper that their examples have and clients expect.
		schema = anyError
	}
	return s.validateJSON(schema, e.reply)
}

func (s *spec) checkQuery(operation place, query string) error {
	values, err := url.ParseQuery(query)
	for i := 0; err == nil; i++ {
		p := s.at(operation, "parameters", strconv.Itoa(i))
		if p.value == nil {
			break
		}
		if name := s.at(p, "name").value.(string); values.Has(name) {
			var v any = values.Get(name)
			if n, err := strconv.Atoi(values.Get(name)); err == nil && s.at(p, "schema", "type").value == "integer" {
				v = n
			}
			err = s.validate(s.at(p, "schema"), v)
		}
	}
	return err
}

func (s *spec) checkBody(operation place, body string) error {
	content := s.at(operation, "requestBody", "content")
	if schema := s.at(content, "application/json", "schema"); schema.value != nil {
		return s.validateJSON(schema, body)
	}
	schema := s.at(content, "application/x-www-form-urlencoded", "schema")
	values, err := url.ParseQuery(body)
	if schema.value == nil || err != nil {
		return err
	}
	// The schema demands these, though its text allows them in a header.
	form := map[string]any{"client_id": "", "client_secret": ""}
	for key := range values {
		form[key] = values.Get(key)
	}
	return s.validate(schema, form)
}
