package cli

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// countingSession returns a session with one broker, and that broker's count of one kind of request.
func countingSession(t *testing.T, key kmsg.Key) (session, *atomic.Int64) {
	t.Parallel()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)

	var count atomic.Int64
	fake.ControlKey(key.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		count.Add(1)
		return nil, nil, false
	})
	return session{T: t, address: fake.ListenAddrs()[0]}, &count
}

// numbered returns the names a0, a1 and so on, separated by spaces.
func numbered(count int) string {
	names := make([]string, count)
	for i := range names {
		names[i] = fmt.Sprint("a", i)
	}
	return strings.Join(names, " ")
}

func TestDescribingGroupsListsThemOnce(t *testing.T) {
	s, lists := countingSession(t, kmsg.ListGroups)
	s.expect(0, "topic create t -r 1", "")
	for group := range strings.FieldsSeq(numbered(10)) {
		s.expect(0, "group reset-offsets "+group+" --topic t --to-earliest --yes", "")
	}

	lists.Store(0)
	s.expect(0, "group describe "+numbered(10), `(a\d classic Empty.*){10}`)
	if got := lists.Load(); got != 1 {
		t.Errorf("got %d ListGroups requests, want 1", got)
	}
	s.expect(1, "group describe a0 a00 a1", "a0 classic.*a1 classic.*a00: Group not found")
}

func TestDescribingTopicsRequestsTheSizesOnce(t *testing.T) {
	s, sizes := countingSession(t, kmsg.DescribeLogDirs)
	s.expect(0, "topic create -r 1 "+numbered(10), "")

	s.expect(0, "topic describe a* --wide", `(RECORDS SIZE\n0 0 bytes.*){10}`)
	if got := sizes.Load(); got != 1 {
		t.Errorf("got %d DescribeLogDirs requests, want 1", got)
	}
}
