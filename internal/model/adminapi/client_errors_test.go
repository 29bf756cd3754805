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
	brokers := map[int32]kmsg.Requestor{4: nil} // offline
	for id := range int32(3) {
		brokers[id] = denyingNode{Node: id, Denials: []ClientError{
			{ClientErrorKey: ClientErrorKey{ClientID: "retrying"}, Count: 1,
				LastMs: 2, AgesMs: []int64{int64(id) * 10}, PersistMs: 20, Routine: true},
			{ClientErrorKey: ClientErrorKey{ClientID: "fenced once"}, Count: 1, LastMs: 1, AgesMs: []int64{5}, PersistMs: 20},
			{ClientErrorKey: ClientErrorKey{ClientID: "checking", ResourceType: int8(id)}, Count: 1, Routine: true},
		}}
	}
	collector := ClientErrorCollector{Query: ClientErrorsQuery{AllErrors: true, Controller: true}, Timeout: time.Minute}
	all, err := collector.Collect(t.Context(), brokers)
	if err != nil {
		t.Fatal(err)
	}
	if len(all) != 2 {
		t.Fatalf("got client errors %+v, want 2", all)
	}
	if all[0].Count != 3 {
		t.Errorf("the first error has count %d, want 3", all[0].Count)
	}
	if !all[0].Failing() {
		t.Errorf("the first client is not failing: %+v", all[0])
	}
	if all[1].Failing() {
		t.Errorf("the second client is failing: %+v", all[1])
	}
	if len(collector.Missing) != 1 {
		t.Errorf("got missing nodes %v, want 1", collector.Missing)
	}
}
