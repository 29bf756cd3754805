package schema_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
)

const jsonOrder = `{"title":"Order","type":"object","properties":{` +
	`"id":{"type":"integer","minimum":1},"code":{"type":"string","pattern":"^[A-Z]{3}-\\d+$"},"at":{"type":"string","format":"date-time"},` +
	`"state":{"enum":["NEW","PAID"]},"note":{"oneOf":[{"type":"null"},{"type":"string","maxLength":4}]},` +
	`"lines":{"type":"array","items":{"$ref":"#/definitions/line"}},"next":{"$ref":"#"}},"required":["id"],"additionalProperties":false,` +
	`"definitions":{"line":{"type":"object","properties":{"price":{"type":"number","exclusiveMinimum":0,"multipleOf":0.050}}}}}`

const draft2020 = `"$schema":"https://json-schema.org/draft/2020-12/schema",`

// Karapace 89 and 442.
func TestJSONFormattingDoesNotMatter(t *testing.T) {
	s := parse(t, schema.JSON, strings.NewReplacer(`,"`, ",\n  \"", `":`, `" : `, "Order", `\u004frder`).Replace(jsonOrder))
	wantText(t, "Canonical", s.Canonical(), jsonOrder)
	wantText(t, "RecordName", s.RecordName(nil), "Order")
	wantText(t, "Normalized", parse(t, schema.JSON, `{"type":"object","properties":{"b":{},"a":{}},"required":["b","a"]}`).Normalized(),
		`{"properties":{"a":{},"b":{}},"required":["b","a"],"type":"object"}`)
}

func TestInvalidJSONSchemas(t *testing.T) {
	for text, want := range map[string]string{
		`"string"`:                              "expected an object or a boolean",
		`{"type":"object"} x`:                   "invalid JSON",
		`{"properties":{"a":{"type":"strin"}}}`: "field properties.a.type",
		`{"pattern":"("}`:                       "missing closing )",
		`{"$ref":"#/definitions/missing"}`:      "not found",
		`{"$ref":"other.json"}`:                 `"other.json" cannot be resolved: add a reference with that name`,
		`{"$ref":"#"}`:                          "reference cycle",
		`{"allOf":[{"not":{"$ref":"#"}}]}`:      "reference cycle",
	} {
		_, err := schema.Parse(schema.Source{Type: schema.JSON, Text: text})
		wantError(t, err, want)
	}
}

func TestParsingReadsNoFilesOrURLs(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s was fetched", r.URL) }))
	defer server.Close()
	dir := t.TempDir()
	t.Chdir(dir)
	for name, text := range map[string]string{"a.json": `{"type":"string"}`, "a.proto": proto3("message A {}")} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, prefix := range []string{"", "./", dir + "/", "file://" + filepath.ToSlash(dir) + "/", server.URL + "/"} {
		for _, text := range []string{
			`{"$ref":"` + prefix + `a.json"}`,
			`{"$id":"` + prefix + `b.json","items":{"$ref":"a.json"}}`,
			`{` + draft2020 + `"$dynamicRef":"` + prefix + `a.json"}`,
		} {
			_, err := schema.Parse(schema.Source{Type: schema.JSON, Text: text})
			wantError(t, err, "files and URLs are never read")
		}
		encode(t, parse(t, schema.JSON, `{"$schema":"`+prefix+`a.json"}`), "1") // an unknown meta-schema means draft 7
		encode(t, parse(t, schema.JSON, `{"items":{"$id":"x","$schema":"`+prefix+`a.json"}}`), "1")
		_, err := schema.Parse(schema.Source{Type: schema.Protobuf, Text: proto3(`import "` + prefix + `a.proto"; message M { A a = 1; }`)})
		wantError(t, err, "is not built in")
	}
}

func TestLenientJSONSchemaDisplaysRecords(t *testing.T) {
	s, err := schema.Parse(schema.Source{Type: schema.JSON, Text: `{"$ref":"https://example.com/a.json"}`, Lenient: true})
	if err != nil {
		t.Fatal(err)
	}
	got, err := s.Decode([]byte(`{ "a": 1 }`), nil)
	wantError(t, err, "")
	wantText(t, "Decode", string(got), `{"a":1}`)
	_, err = s.Encode(got, nil)
	wantError(t, err, "cannot be resolved")
	if reasons := schema.Incompatibilities(parse(t, schema.JSON, `{"type":"string"}`), s); len(reasons) == 0 {
		t.Error("a schema that cannot be compiled is compatible")
	}
}

func TestJSONReferences(t *testing.T) {
	const target = `{"$id":"https://example.com/ids/n","definitions":{"n":{"type":"integer"}}}`
	for _, c := range []struct{ id, ref, name string }{
		{"", "n.json", "n.json"},
		{"", "../common/n.json", "../common/n.json"},
		{"", "my type", "my type"},
		{"https://example.com/a/root.json", "n.json", "n.json"},
		{"https://example.com/a/root.json", "n.json", "https://example.com/a/n.json"},
		{"", "urn:example:n", "urn:example:n"},
		{"", "https://example.com/ids/n", "anything"},
	} {
		s := parse(t, schema.JSON, `{"$id":"`+c.id+`","items":{"$ref":"`+c.ref+`#/definitions/n"}}`,
			schema.Dependency{Name: c.name, Text: target})
		_, err := s.Encode([]byte(`[1,"a"]`), nil)
		wantError(t, err, "field [1]: got string, want integer")
	}
	old := parse(t, schema.JSON, `{"$ref":"n"}`, schema.Dependency{Name: "n", Text: `{"type":"number"}`})
	changed := parse(t, schema.JSON, `{"$ref":"n"}`, schema.Dependency{Name: "n", Text: `{"type":"integer"}`})
	wantText(t, "the reason", strings.Join(schema.Explain(changed, old, "new", "old"), "|"),
		`{errorType:"TYPE_NARROWED", description:"A type at path '#/' is different between the new schema and the old schema"}`)
}

func TestJSONRecords(t *testing.T) {
	s := parse(t, schema.JSON, jsonOrder)
	const fields = `"id":1,"code":"AAA-0","at":"2025-01-01T12:00:00Z","state":"NEW","note":"stri","lines":[{"price":0.05}]`
	wantText(t, "Example", string(s.Example(nil)), `{`+fields+`,"next":{`+fields+`}}`)
	const record = `{"state":"NEW","id":12345678901234567890}`
	wantDecoded(t, s, encode(t, s, " "+record+"\n"), record, record)
	for json, want := range map[string]string{
		`{"id":1,"at":"formats are annotations"}`: "",
		`{"id":1`:                          "invalid JSON",
		`{}`:                               "missing property 'id'",
		`{"id":1,"nte":1}`:                 "additional properties 'nte' not allowed",
		`{"id":1,"note":"too long"}`:       "field note: maxLength: got 8, want 4",
		`{"id":1,"lines":[{"price":"a"}]}`: "field lines[0].price: got string, want number",
	} {
		_, err := s.Encode([]byte(json), nil)
		wantError(t, err, want)
		wantError(t, s.CanRead(s, []byte(json), nil), want)
	}
}

func TestJSONDrafts(t *testing.T) {
	for _, c := range []struct{ draft, keywords, valid, invalid string }{
		{"http://json-schema.org/draft-04/schema#", `"minimum":1,"exclusiveMinimum":true`, "2", "1"},
		{"http://json-schema.org/draft-06/schema#", `"const":1`, "1.0", "2"},
		{"http://json-schema.org/draft-07/schema#", `"if":{"minimum":0},"then":{"multipleOf":2}`, "-1", "1"},
		{"https://json-schema.org/draft/2019-09/schema", `"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false`, `{"a":1}`, `{"b":1}`},
		{"https://json-schema.org/draft/2020-12/schema", `"prefixItems":[{"type":"string"}],"items":false`, `["a"]`, `["a",1]`},
		{"https://json-schema.org/draft/2020-12/schema", `"$dynamicAnchor":"n","type":"array","items":{"$dynamicRef":"#n"}`, `[[]]`, `[[1]]`},
		{"https://json-schema.org/draft/2020-12/schema", `"type":"array","contains":{"type":"number"},"minContains":2`, `[1,2]`, `[1]`},
		{"http://json-schema.org/draft-07/schema#", `"type":"array","minItems":3,"uniqueItems":true,"items":{"type":"string"}`,
			`["a","b","c"]`, `[]`},
		{"http://json-schema.org/draft-07/schema#", `"type":"string","pattern":"^\\u00e9+$","minLength":3`, `"ééé"`, `"eee"`},
	} {
		s := parse(t, schema.JSON, `{"$schema":"`+c.draft+`",`+c.keywords+`}`)
		encode(t, s, c.valid)
		encode(t, s, string(s.Example(nil)))
		if _, err := s.Encode([]byte(c.invalid), nil); err == nil {
			t.Errorf("%s accepts %s", c.keywords, c.invalid)
		}
	}
}

func TestJSONCompatibility(t *testing.T) {
	const (
		a, ab           = `"properties":{"a":{"type":"string"}}`, `"properties":{"a":{"type":"string"},"b":{"type":"integer"}}`
		closed, partial = `,"additionalProperties":false`, `,"additionalProperties":{"type":"integer"}`
		s, i, null      = `{"type":"string"}`, `{"type":"integer"}`, `{"type":"null"}`
		tree            = `"properties":{"next":{"$ref":"#"},"v":`
	)
	checkEvolutions(t, schema.JSON, func(keywords string) string { return "{" + keywords + "}" }, []evolution{
		{"annotations", a, a + `,"title":"T","description":"D"`, ""},
		{"add to an open model", a, ab, "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"},
		{"add a required property to an open model", a, ab + `,"required":["b"]`, "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"},
		{"add an empty schema to an open model", ``, `"properties":{"a":{"title":"A"}}`, ""},
		{"remove from an open model", ab, a, ""},
		{"add to a closed model", a + closed, ab + closed, ""},
		{"add a required property to a closed model", a + closed, ab + closed + `,"required":["b"]`,
			"REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL"},
		{"add a required property with a default", `"type":"object"` + closed, `"properties":{"b":{"default":1}},"required":["b"]`, ""},
		{"remove from a closed model", ab + closed, a + closed, "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
		{"add to a partially open model", a + partial, ab + partial, ""},
		{"remove from a partially open model", ab + partial, a + partial, ""},
		{"add what the model does not cover", partial[1:], a + partial,
			"PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL TYPE_CHANGED"},
		{"covered by a pattern", ab + closed, a + closed + `,"patternProperties":{"^b":` + i + `}`, ""},
		{"add a disjoint pattern", `"patternProperties":{"^s_":` + s + `}` + closed, `"patternProperties":{"^s_":` + s + `,"^i_":` + i + `}`, ""},
		{"close a model", a, a + closed, "ADDITIONAL_PROPERTIES_REMOVED"},
		{"open a model", a + closed, a, ""},
		{"unevaluatedProperties", draft2020 + a + `,"unevaluatedProperties":false`, draft2020 + ab + `,"unevaluatedProperties":false`, ""},
		{"require", a, a + `,"required":["a"]`, "REQUIRED_ATTRIBUTE_ADDED"},
		{"make optional", a + `,"required":["a"]`, a, ""},
		{"widen", `"type":"integer","maximum":5`, `"type":"number","exclusiveMaximum":6`, ""},
		{"narrow", `"type":"number"`, `"type":"integer"`, "TYPE_NARROWED"},
		{"change the type", `"type":"number"`, `"type":"string"`, "TYPE_CHANGED"},
		{"tighten a string", `"maxLength":5`, `"maxLength":4,"minLength":1,"pattern":"a"`, "MIN_LENGTH_ADDED MAX_LENGTH_DECREASED PATTERN_ADDED"},
		{"tighten a number", `"minimum":1,"multipleOf":2`, `"minimum":2,"multipleOf":4`, "MINIMUM_INCREASED MULTIPLE_OF_EXPANDED"},
		{"make nullable", `"type":"string"`, `"type":["string","null"]`, ""},
		{"make nullable with oneOf", `"type":"string"`, `"oneOf":[` + null + `,` + s + `]`, ""},
		{"types to anyOf", `"type":["string","null"]`, `"anyOf":[` + null + `,` + s + `]`, ""},
		{"remove null", `"type":["string","null"]`, `"type":"string"`, "TYPE_CHANGED"},
		{"extend an enum", `"type":"string","enum":["a"]`, `"type":"string","enum":["b","a"]`, ""},
		{"narrow an enum", `"enum":["a","b"]`, `"enum":["a"]`, "ENUM_ARRAY_NARROWED"},
		{"enum to string", `"type":"string","enum":["a"]`, `"type":"string"`, ""},
		{"add an alternative", `"oneOf":[` + s + `,` + i + `]`, `"oneOf":[` + i + `,` + null + `,` + s + `]`, ""},
		{"remove an alternative", `"oneOf":[` + s + `,` + i + `,` + null + `]`, `"oneOf":[` + s + `,` + i + `]`, "SUM_TYPE_NARROWED"},
		{"change an alternative", `"oneOf":[` + s + `,` + i + `]`, `"oneOf":[` + s + `,` + null + `]`,
			"COMBINED_TYPE_SUBSCHEMAS_CHANGED TYPE_CHANGED"},
		{"anyOf to oneOf", `"anyOf":[` + s + `,` + i + `]`, `"oneOf":[` + s + `,` + i + `]`, "COMBINED_TYPE_CHANGED"},
		{"extend allOf", `"allOf":[` + s + `,{"minLength":1}]`, `"allOf":[` + s + `,{"minLength":1},{"maxLength":9}]`, "PRODUCT_TYPE_EXTENDED"},
		{"exclude more", `"not":` + i, `"not":{"type":"number"}`, "NOT_TYPE_EXTENDED"},
		{"change items", `"items":` + s, `"items":` + i + `,"uniqueItems":true`, "TYPE_CHANGED UNIQUE_ITEMS_ADDED"},
		{"extend an open tuple", `"items":[` + s + `]`, `"items":[` + s + `,` + i + `]`, "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"},
		{"extend a closed tuple in a new draft", `"items":[` + s + `],"additionalItems":false`,
			draft2020 + `"prefixItems":[` + s + `,` + i + `]`, ""},
		{"add a dependency", a, a + `,"dependencies":{"a":["b"]}`, "DEPENDENCY_ARRAY_ADDED"},
		{"widen a recursive schema", tree + i + `}`, tree + `{"type":"number"}}`, ""},
		{"narrow a recursive schema", tree + `{"type":"number"}}`, tree + i + `}`, "TYPE_NARROWED"},
		{"extract a definition", a, `"properties":{"a":{"$ref":"#/$defs/s"}},"$defs":{"s":` + s + `}`, ""},
	})
}

// The reader's first alternative fails only after b has been compared on the assumption that it succeeds. The second
// alternative must not reuse that result.
func TestJSONCompatibilityRevisitsAssumptions(t *testing.T) {
	build := func(root, leaf string) *schema.Schema {
		return parse(t, schema.JSON, `{`+root+`,"definitions":{"a":{"type":"object","properties":{"b":{"$ref":"#/definitions/b"},`+
			`"z":{"type":"`+leaf+`"}}},"b":{"type":"object","properties":{"a":{"$ref":"#/definitions/a"}}}}}`)
	}
	writer := build(`"$ref":"#/definitions/a"`, "string")
	reader := build(`"anyOf":[{"$ref":"#/definitions/a"},{"properties":{"b":{"$ref":"#/definitions/b"}}}]`, "integer")
	wantError(t, reader.CanRead(writer, encode(t, writer, `{"b":{"a":{"z":"x"}}}`), nil), "field b.a.z")
	if len(schema.Incompatibilities(reader, writer)) == 0 {
		t.Error("the schemas are reported as compatible")
	}
}
