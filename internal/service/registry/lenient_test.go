package registry_test

import "testing"

// Confluent's registry has stored invalid Avro defaults for years.
func TestInvalidSchemasOfOtherRegistriesRemainUsable(t *testing.T) {
	const invalid = `{"type":"record","name":"R","fields":[{"name":"f","type":"string","default":null}]}`
	r := newRegistry(t)
	r.fails("POST /subjects/s/versions", body(invalid), 42201, "default")
	r.is("PUT /mode/s", `{"mode":"IMPORT"}`, `{"mode":"IMPORT"}`)
	r.register("s", body(invalid, `"id":1`, `"version":1`), 1, 1)
	r.is("PUT /mode/s", `{"mode":"READWRITE"}`, `{"mode":"READWRITE"}`)
	r.register("s", body(invalid), 1, 1)
	r.fails("POST /subjects/other/versions", body(invalid), 42201, "default")
	r.register("s", body(`{"type":"record","name":"R","fields":[{"name":"f","type":"string"}]}`), 2, 2)
}
