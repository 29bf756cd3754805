//go:build integration && linux

package resourcelimits

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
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
	description := string(must(os.ReadFile("../../../docs/reference/http-proxy-openapi.json")))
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

// TestProxyExpansion stores small batches that become large in the proxy, and reads each with many streams and consumer instances at once.
// A stream must send the record or name its offset, and the node must stay within its memory.
func TestProxyExpansion(t *testing.T) { expandInProxy(t, newTemplate(t)) }

// expandInProxy starts a node that has been provisioned.
func expandInProxy(t *testing.T, n *node) {
	n.start()
	repeat := func(text string, size int) []byte { return bytes.Repeat([]byte(text), size/len(text)) }
	framed := func(id byte, payload []byte) []byte { return append([]byte{0, 0, 0, 0, id}, payload...) }
	items := func(count int64) []byte { return append(binary.AppendVarint(nil, count), 0) }
	var fields strings.Builder
	for i := range 100 {
		fmt.Fprintf(&fields, "int32 f%d = %d; ", i, i+2)
	}
	for i, schema := range [][2]string{ // their IDs start at 2
		{"AVRO", `{"type":"array","items":"null"}`},
		{"AVRO", `{"type":"array","items":{"type":"record","name":"R","fields":[{"name":"` + strings.Repeat("n", 1000) + `","type":"null"}]}}`},
		{"PROTOBUF", `syntax = "proto3"; message M { repeated M m = 1; ` + fields.String() + `}`},
	} {
		body := must(json.Marshal(map[string]string{"schemaType": schema[0], "schema": schema[1]}))
		if status := n.http("tenant", "POST", fmt.Sprint("http://", n.registry, "/subjects/own", i, "-value/versions"), body); status != 200 {
			t.Fatalf("schema %d: status %d", i, status)
		}
	}
	for offset, c := range []struct {
		name       string
		codec      batch.Codec
		key, value []byte
		headers    int
		format     string // of the consumer instances
		readers    int
	}{
		{name: "escapes", codec: batch.Gzip, value: repeat("\x1b", 60<<20), format: "binary", readers: 4},
		{name: "escapes that fit", codec: batch.LZ4, value: repeat("\x1b", 10<<20), format: "binary", readers: 8},
		{name: "text", codec: batch.Zstd, value: repeat("x", 60<<20), format: "json", readers: 4},
		{name: "bytes", codec: batch.Snappy, value: repeat("\x00", 16<<20), format: "binary", readers: 8},
		{name: "headers", codec: batch.Zstd, headers: 100_000, format: "binary", readers: 40},
		{name: "Avro nulls", value: framed(2, items(1e6)), format: "avro", readers: 8},
		{name: "Avro names", key: framed(3, items(1000)), value: framed(3, items(1e6)), format: "avro", readers: 16},
		{name: "Protobuf defaults", value: framed(4, append([]byte{0}, repeat("\x0a\x00", 16_000)...)), format: "protobuf", readers: 4},
	} {
		n.doing = c.name
		options := batch.NoProducer()
		options.Codec, options.Level = c.codec, batch.DefaultLevel
		b := batch.NewBuilder(options)
		b.Append(0, c.key, c.value, make([]batch.RecordHeader, c.headers)...)
		req := n.plain(wire.APIKeyProduce).(*wire.ProduceRequest)
		req.TopicData[0].PartitionData[0].Records = b.Build(nil)
		var resp wire.ProduceResponse
		n.until("the batch is stored", func() bool {
			return n.ask("tenant", req, 9, &resp) && resp.Responses[0].PartitionResponses[0].ErrorCode != wire.NotLeaderOrFollower
		})
		if stored := resp.Responses[0].PartitionResponses[0]; stored.ErrorCode != wire.None || stored.BaseOffset != int64(offset+1) {
			t.Fatalf("%s: %+v", c.name, stored)
		}
		n.readAtOnce(offset+1, c.format, c.readers)
	}
}

// readAtOnce reads a record with several streams and consumer instances, until the first stream has sent or reported it.
func (n *node) readAtOnce(offset int, format string, readers int) {
	ctx, cancel := context.WithTimeout(n.t.Context(), waittest.Timeout)
	defer cancel()
	open := func(path string) (*http.Response, error) {
		return http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, "GET", "http://tenant:pw@"+n.proxy+path, nil)))
	}
	var running sync.WaitGroup
	var instances []string
	for i := range readers / 4 {
		path := fmt.Sprint("/consumers/own/instances/", offset, "-", i)
		instances = append(instances, path)
		n.http("tenant", "POST", "http://"+n.proxy+"/consumers/own",
			fmt.Appendf(nil, `{"name":"%d-%d","format":%q,"auto.commit.enable":false}`, offset, i, format))
		n.http("tenant", "POST", "http://"+n.proxy+path+"/assignments", []byte(`{"partitions":[{"topic":"own","partition":0}]}`))
		seek := fmt.Appendf(nil, `{"offsets":[{"topic":"own","partition":0,"offset":%d}]}`, offset)
		if status := n.http("tenant", "POST", "http://"+n.proxy+path+"/positions", seek); status != http.StatusNoContent {
			n.t.Fatalf("%s: a seek has the status %d", n.doing, status)
		}
	}
	for _, path := range instances {
		running.Go(func() {
			if resp, err := open(path + "/records"); err == nil {
				io.Copy(io.Discard, resp.Body)
				resp.Body.Close()
			}
		})
	}
	for range readers {
		running.Go(func() {
			resp, err := open(fmt.Sprint("/topics/own/records?follow=false&offset=", offset))
			if err != nil {
				return
			}
			defer resp.Body.Close()
			for in := bufio.NewReader(resp.Body); err == nil || errors.Is(err, bufio.ErrBufferFull); {
				var line []byte
				if line, err = in.ReadSlice('\n'); bytes.Contains(line, fmt.Appendf(nil, `"offset":%d,`, offset)) {
					cancel()
				}
			}
		})
	}
	running.Wait()
	n.allocated() // fails if the node has ended
	if !errors.Is(ctx.Err(), context.Canceled) {
		n.t.Errorf("%s: no stream has sent the record or reported its offset", n.doing)
	}
}
