package topicrestore

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

func TestMirroredTransactionIsAbortedDespiteCollidingCommit(t *testing.T) {
	f := newFixture(t)
	id := f.topic("copy", 1)
	f.apply(metadata.MirrorTopic{ID: id, State: metadata.Mirroring}.Record(), metadata.NewMirrorPartition(0).Record(id, 0))
	f.append("copy", 0, record(7, nil, []byte("a")))
	f.transaction(7, producerEpoch, prepareCommit, 0, "copy", 0)
	f.backup("first")
	f.restore(adminapi.RestoreTopic{Topic: "copy", As: "restored"})
	if got := f.content(0); got != "a abort-7 reset" {
		t.Error(got)
	}
}

func TestRestoreOfAMirrorsCopySaysWhatItLacks(t *testing.T) {
	f := newFixture(t)
	id := f.topic("copy", 1)
	f.apply(metadata.MirrorTopic{ID: id, State: metadata.Mirroring}.Record(), metadata.NewMirrorPartition(0).Record(id, 0))
	f.backup("first")
	result, err := f.r.Restore(adminapi.RestoreTopic{Topic: "copy", As: "restored", WithOffsets: true}, func(string) bool { return true })
	must(t, err)
	if got := strings.Join(result.Warnings, "\n"); !strings.Contains(got, "lacks the source's deletion protection and the positions") {
		t.Errorf("got the warnings %q, want one about the mirror", got)
	}
}
