package adminapi

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/wire"
)

type denyingNode ClientErrors

func (n denyingNode) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	body, err := json.Marshal(n)
	return &response{body: wire.DocumentResponse{Body: body}}, err
}

func TestDenialsOfBrokersAreCombined(t *testing.T) {
	t.Parallel()
	brokers := map[int32]kmsg.Requestor{4: nil, 5: denyingNode{Node: 5}} // offline, and an earlier release
	for id := range int32(3) {
		brokers[id] = denyingNode{Node: id, AllErrors: true, Denials: []ClientError{
			{ClientErrorKey: ClientErrorKey{ClientID: "retrying"}, Count: 1,
				LastMs: 2, AgesMs: []int64{int64(id) * 10}, PersistMs: 20, Routine: true},
			{ClientErrorKey: ClientErrorKey{ClientID: "fenced once"}, Count: 1, LastMs: 1, AgesMs: []int64{5}, PersistMs: 20},
			{ClientErrorKey: ClientErrorKey{ClientID: "checking", ResourceType: int8(id)}, Count: 1, Routine: true},
		}}
	}
	collector := ClientErrorCollector{Query: ClientErrorsQuery{AllErrors: true, Controller: true}, Timeout: time.Minute}
	all, err := collector.Collect(t.Context(), brokers)
	if err != nil || len(all) != 2 || all[0].Count != 3 || !all[0].Failing() || all[1].Failing() || len(collector.Missing) != 2 {
		t.Errorf("got %+v, %v; missing %v", all, err, collector.Missing)
	}
}
