package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestGroupThatReadsAHiddenTopic(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fake.ControlKey(kmsg.DescribeGroups.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
		resp.Groups = []kmsg.DescribeGroupsResponseGroup{{Group: "g", ErrorCode: kerr.TopicAuthorizationFailed.Code}}
		return resp, nil, true
	})
	w.fake.ControlKey(kmsg.ListGroups.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.ListGroupsResponse)
		resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "g", GroupState: "Stable"}}
		return resp, nil, true
	})
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(w.fake.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for offset := range int64(2) {
		var offsets kadm.Offsets
		offsets.AddOffset("t", 0, offset, -1)
		if err := admin.CommitAllOffsets(t.Context(), "g", offsets); err != nil {
			t.Fatal(err)
		}
		waittest.Eventually(t, func() error {
			_, body := w.send("GET", "groups/g", nil)
			if text := string(body); !strings.Contains(text, `"members":-1`) || !strings.Contains(text, fmt.Sprintf(`"committed":"%d"`, offset)) {
				return fmt.Errorf("got %s, want hidden members and offset %d", text, offset)
			}
			return nil
		})
	}
}
