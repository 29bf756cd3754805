package console

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const namedTypeDir = "../../client/records/codec/testdata/proto"

// checkNamedType produces and reads shop.Order values. named and query name the type unless it is configured.
func checkNamedType(w *testEnv, named view.Produce, query string) {
	const path = "topics/orders/messages"
	w.topic("orders", 1)
	next := openEvents[view.TailEvent](w, "/api/v1/clusters/fake/"+path+"/tail?"+query)
	next()
	binary := func(s string) view.NewMessage {
		return view.NewMessage{Value: new(base64.StdEncoding.EncodeToString([]byte(s))), Encoding: records.EncodingBase64}
	}
	for _, bad := range []view.NewMessage{{Value: new(`{"other":1}`)}, binary(`{"id":`)} {
		named.Messages = []view.NewMessage{bad}
		w.rejected("POST", path, named, 400, "INVALID_REQUEST")
	}
	const text = `{"id":7}`
	named.Messages = []view.NewMessage{{Value: new(text)}, binary(text), binary("\x08\x07"), {Value: new("{}")}, {}}
	get[records.Produced](w, "POST", path, named)
	page := get[view.MessagePage](w, "GET", path+"?filter=value.id%3D%3D7&"+query, nil)
	if len(page.Messages) != 3 {
		w.t.Errorf("page = %+v", page)
	}
	for _, m := range page.Messages {
		if m.Value.Data != *binary("\x08\x07").Value {
			w.t.Errorf("stored %+v", m.Value)
		}
	}
	e := next()
	for len(e.Messages) == 0 {
		e = next()
	}
	_, export := w.send("GET", path+"/export?position=oldest&"+query, nil)
	for place, got := range map[string]string{
		"tail":   e.Messages[0].Value.Text,
		"export": *readLines[exportedLine](w.t, export)[0].Value,
		"record": get[records.Message](w, "GET", path+"/0/0?"+query, nil).Value.Editable,
	} {
		if got != text {
			w.t.Errorf("%s = %q", place, got)
		}
	}
}

func TestNamedTypeFromKafkaUI(t *testing.T) {
	t.Parallel()
	w := newKafkaUI(t, "KAFKA_CLUSTERS_0_DEFAULTVALUESERDE=String", "kafka.clusters.0.serde.0.name=ProtobufFile",
		"kafka.clusters.0.serde.0.properties.protobufFilesDir="+namedTypeDir,
		"kafka.clusters.0.serde.0.properties.protobufMessageNameByTopic.orders=shop.Order")
	checkNamedType(w, view.Produce{}, "")
	w.topic("orders-text", 1)
	get[records.Produced](w, "POST", "topics/orders-text/messages", view.Produce{Messages: []view.NewMessage{{Value: new("text")}}})
}

func TestNamedTypeFromSubject(t *testing.T) {
	t.Parallel()
	r := newFakeRegistry(t)
	order := sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; package shop; message Order { int32 id = 1; }`}
	r.SeedSchema("orders-value", 1, 1, order)
	r.SeedSchema("secret-value", 1, 1, order)
	const query, path = "valueMessage=shop.Order&protoSubject=", "topics/orders/messages?"
	w := newTestEnv(t, r.configure)
	checkNamedType(w, view.Produce{ValueMessage: "shop.Order", ProtoSubject: "orders-value"}, query+"orders-value")
	w.rejected("GET", path+query, nil, 400, "INVALID_REQUEST")
	if p := w.rejected("GET", path+"protoSubject=orders-value", nil, 400, "INVALID_REQUEST"); !strings.Contains(p.Message, "shop.Order") {
		t.Errorf("problem = %+v", p)
	}

	w = newSecured(t, r.configure)
	w.extra = http.Header{}
	w.login("ada", "pw")
	get[view.MessagePage](w, "GET", path+query+"orders-value", nil)
	if status, text := w.send("GET", path+query+"secret-value", nil); status != http.StatusForbidden {
		t.Errorf("the subject of another topic: %d %s", status, text)
	}
}
