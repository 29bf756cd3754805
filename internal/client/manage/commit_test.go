package manage_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/records"
)

func TestOffsetsOfManyTopicsAreLoadedAndCommittedTogether(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const topics, partitions = 4, 300 // more than one commit holds
	for i := range topics {
		f.topic(fmt.Sprint("t", i), partitions)
		f.fill(fmt.Sprint("t", i), 1, i+1)
	}

	var loads, commits atomic.Int64
	f.fake.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		switch req.(type) {
		case *kmsg.OffsetFetchRequest:
			loads.Add(1)
		case *kmsg.OffsetCommitRequest:
			commits.Add(1)
		}
		return nil, nil, false
	})
	catchUp := func() (read int) {
		var readers []*records.Reader
		for i := range topics {
			readers = append(readers, f.reader(fmt.Sprint("t", i)))
		}
		f.check(f.Resume(readers, "g"))
		f.check(f.Read(readers, false, func(*kgo.Record) (bool, error) {
			read++
			return true, nil
		}))
		f.check(f.Commit(t.Context(), readers, "g"))
		return read
	}

	if n := catchUp(); n != 10 {
		t.Errorf("read %d records, want 10", n)
	}
	loads.Store(0)
	if n := catchUp(); n != 0 {
		t.Errorf("read %d records again", n)
	}
	if n := loads.Load(); n != 1 {
		t.Errorf("%d OffsetFetch requests, want 1", n)
	}
	if n := commits.Load(); n != 2 {
		t.Errorf("%d OffsetCommit requests, want 2", n)
	}

	committed, err := kadm.NewClient(f.client()).FetchOffsets(t.Context(), "g")
	f.check(err)
	if n := len(committed.Sorted()); n != topics*partitions {
		t.Errorf("%d offsets were committed, want %d", n, topics*partitions)
	}
}
