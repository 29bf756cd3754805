package group

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestDescriptionsKeepTheirOrderAcrossBatches(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		wantCode(t, "join", w.newConsumer("g", "a", "t").heartbeat(), wire.None)
		var ids []string
		for i := range describeBatchSize {
			ids = append(ids, fmt.Sprint("missing-", i))
		}
		ids = append(ids, "", "g")
		got := begin(w, "describe", func() *wire.ConsumerGroupDescribeResponse {
			return w.c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: ids})
		}).result().Groups
		if len(got) != len(ids) {
			t.Fatalf("got %d descriptions, want %d", len(got), len(ids))
		}
		for i, id := range ids {
			if got[i].GroupId != id {
				t.Fatalf("description %d is for %q, want %q", i, got[i].GroupId, id)
			}
		}
		wantCode(t, "a missing group", got[describeBatchSize-1].ErrorCode, wire.GroupIdNotFound)
		wantCode(t, "the empty ID", got[describeBatchSize].ErrorCode, wire.InvalidGroupId)
		wantCode(t, "an existing group", got[describeBatchSize+1].ErrorCode, wire.None)
	})
}
