//go:build integration && linux

package amplification

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
)

// proxyOperation is the part of an operation in the HTTP proxy's OpenAPI description that the generator needs.
type proxyOperation struct {
	OperationID string
	RequestBody struct {
		Content map[string]struct{ Schema *jsonType }
	}
	Parameters []struct {
		Name, In string
		Schema   *jsonType
	}
}

// proxyTargets returns a target for each route of the HTTP proxy, and for each format in which it accepts records.
func proxyTargets(t *testing.T) (all []target) {
	var api struct {
		Components struct{ Schemas map[string]*jsonType }
		Paths      map[string]map[string]proxyOperation
	}
	description := string(must(os.ReadFile("../../internal/httpproxy/openapi.json")))
	description = strings.ReplaceAll(description, `"additionalProperties": false`, `"additionalProperties": null`)
	if err := json.Unmarshal([]byte(description), &api); err != nil {
		t.Fatal(err)
	}
	types := api.Components.Schemas
	// The description allows any JSON for a key or a value, and most fields are optional, although a request needs some of them.
	text := &jsonType{Type: "string"}
	types["Integer"] = &jsonType{Type: "integer"} // rather than a string
	record := types["ProduceRequest"].Properties["records"].Items
	record.Properties["key"], record.Properties["value"], record.Required = text, text, []string{"value"}
	types["RecordData"].Properties["data"] = text
	types["RecordData"].Properties["type"].Enum = []any{"STRING"}
	types["RecordData"].Required = []string{"type", "data"}
	types["Record"].Required = []string{"value"}
	for path, methods := range api.Paths {
		for method, op := range methods {
			r := httpRoute{method: strings.ToUpper(method), path: path, types: types, query: &jsonType{Properties: map[string]*jsonType{}}}
			for _, p := range op.Parameters {
				if p.In == "query" {
					r.query.Properties[p.Name] = p.Schema
				}
			}
			all = append(all, op.targets(r)...)
		}
	}
	slices.SortFunc(all, func(a, b target) int { return strings.Compare(a.name, b.name) })
	return all
}

func (op proxyOperation) targets(r httpRoute) (all []target) {
	contentTypes := slices.Sorted(maps.Keys(op.RequestBody.Content))
	switch op.OperationID {
	case "produce", "produceToPartition":
		contentTypes = []string{"application/vnd.kafka.binary.v2+json", "application/vnd.kafka.avro.v2+json"}
	case "streamRecords":
		r.query.Required = []string{"follow"}
	}
	if len(contentTypes) == 0 {
		contentTypes = []string{"application/json"}
	}
	for _, contentType := range contentTypes {
		r, name := r, "proxy_"+op.OperationID
		r.contentType = contentType
		if body := op.RequestBody.Content[contentType].Schema; body != nil {
			r.body = new(*body)
			for _, field := range []string{"topics", "offsets"} {
				if body.Properties[field] != nil {
					r.body.Required = []string{field}
				}
			}
		}
		if len(contentTypes) > 1 {
			name += "_" + strings.Split(contentType, ".")[2]
		}
		if strings.HasSuffix(name, "_avro") {
			r.body = new(*r.types["ProduceRequest"])
			r.body.Required = []string{"records", "value_schema"}
			r.body.Properties = maps.Clone(r.body.Properties)
			tombstone := &jsonType{Type: "object", Properties: r.body.Properties["records"].Items.Properties} // valid with any schema
			r.body.Properties["records"] = &jsonType{Type: "array", Items: tombstone}
		}
		all = append(all, r.target(name, func(n *node) string { return "http://" + n.proxy }, (*node).createConsumer))
	}
	return all
}

// createConsumer gives a user a consumer instance that is at the start of its topic, and learns the cluster's ID.
func (n *node) createConsumer(user string) {
	group := "http://" + n.proxy + "/consumers/" + own
	n.http(user, "POST", group, []byte(`{"name":"own","auto.offset.reset":"earliest","auto.commit.enable":false,`+
		`"consumer.request.timeout.ms":0}`))
	n.http(user, "POST", group+"/instances/own/assignments", []byte(`{"partitions":[{"topic":"own","partition":0}]}`))
	if n.clusterID == "" {
		var clusters struct {
			Data []struct {
				ID string `json:"cluster_id"`
			}
		}
		resp := must(http.Get("http://" + user + ":pw@" + n.proxy + "/v3/clusters"))
		defer resp.Body.Close()
		must(0, json.Unmarshal(must(io.ReadAll(resp.Body)), &clusters))
		n.clusterID = clusters.Data[0].ID
	}
}
