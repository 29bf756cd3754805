package daemon

import (
	"net/http"
	"strings"
	"testing"
)

func TestConsoleAppliesConfiguredProtobufTypes(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, "console.protobuf.types=orders=shop.Order:../../client/records/codec/testdata/proto")
	defer n.stop()
	topics := consoleAddress(t, n.text.String()) + "/api/v1/clusters/brolga/topics"
	post := func(url, body string) {
		resp := must(http.Post(url, "application/json", strings.NewReader(body)))(t)
		resp.Body.Close()
		mustEqual(t, resp.StatusCode, http.StatusOK)
	}
	post(topics, `{"name":"orders","partitions":1,"replicationFactor":1}`)
	post(topics+"/orders/messages", `{"messages":[{"value":"{\"id\":7}"}]}`)
	if got := fetchText(t, topics+"/orders/messages/0/0"); !strings.Contains(got, `"data":"CAc="`) || !strings.Contains(got, "shop.Order") {
		t.Errorf("record = %s", got)
	}
}
