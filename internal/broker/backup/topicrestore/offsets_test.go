package topicrestore

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRestoredOffsetsAreThoseCommittedAtTheCheckpoint(t *testing.T) {
	f := newFixture(t)
	id := f.topic("t", 2)
	log := func(b []byte) { f.append(metadata.OffsetsTopic, 0, b) }
	end := func(producerID int64, commit bool) {
		log(batch.BuildMarker(producerID, producerEpoch, batch.EndTxnMarker{Commit: commit}, 1))
	}
	for _, group := range []string{"plain", "deleted", "committed", "aborted", "open", "prepared", "overtaken", "recreated", "reset"} {
		f.commit(0, group, 1)
	}
	f.commit(0, "plain", 2)
	log(offsetRecord(0, "plain", "t", wire.ZeroUUID, 1, 3))
	log(offsetRecord(0, "plain", "other", wire.ZeroUUID, 0, 9))
	log(offsetRecord(0, "plain", "t", id, 2, 9))
	log(offsetRecord(0, "recreated", "t", wire.UUID{99}, 0, 9))
	log(record(0, wire.AppendCoordinatorKey(nil, &wire.GroupMetadataKey{Group: "plain"}), nil))
	f.commit(0, "reset", -1)
	f.commit(1, "committed", 2)
	f.commit(1, "overtaken", 9)
	f.commit(1, "deleted", 9)
	f.commit(2, "aborted", 9)
	f.commit(3, "open", 9)
	f.commit(4, "prepared", 2)
	f.commit(0, "overtaken", 2)
	f.commit(0, "deleted", 0)
	end(1, true)
	end(2, false)
	f.transaction(4, producerEpoch+1, prepareCommit, 2, metadata.OffsetsTopic, 0)
	f.backup("")
	f.commit(0, "plain", 9)

	if f.restore(adminapi.RestoreTopic{Topic: "t", As: "without"}); len(f.offsets) > 0 {
		t.Errorf("offsets without the option: %v", f.offsets)
	}
	result := f.restore(adminapi.RestoreTopic{Topic: "t", As: "with", WithOffsets: true})
	const want = "map[aborted 0:1 committed 0:2 open 0:1 overtaken 0:2 plain 0:2 plain 1:3 prepared 0:2]"
	if got := fmt.Sprint(f.offsets); got != want {
		t.Errorf("offsets:\ngot  %s\nwant %s", got, want)
	}
	if len(result.Groups) != 6 {
		t.Errorf("got the groups %v, want 6", result.Groups)
	}
	if len(result.Warnings) > 0 {
		t.Errorf("got the warnings %q, want none", result.Warnings)
	}
}

func TestGroupsThatAreNotRestoredAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.topic("t", 1)
		for _, group := range []string{"active", "down", "slow", "secret"} {
			f.commit(0, group, 1)
		}
		f.backup("")
		attempts := map[string]int{}
		f.commitError = func(group string) wire.ErrorCode {
			switch attempts[group]++; {
			case group == "active":
				return wire.UnknownMemberId
			case group == "down":
				return wire.NotCoordinator
			case attempts[group] < 3:
				return wire.UnknownTopicId
			}
			return wire.None
		}
		result, err := f.r.Restore(adminapi.RestoreTopic{Topic: "t", As: "new", WithOffsets: true}, func(g string) bool { return g != "secret" })
		must(t, err)
		warnings := strings.Join(result.Warnings, "\n")
		for _, want := range []string{"1 of 4 groups", "group active were not restored, because it has members", "group down"} {
			if !strings.Contains(warnings, want) || strings.Contains(warnings, "secret") {
				t.Errorf("want %q in:\n%s", want, warnings)
			}
		}
		if got := fmt.Sprint(result.Groups, f.offsets); got != "[slow] map[slow 0:1]" {
			t.Error(got)
		}
	})
}

func TestMemoryForOffsetsIsBounded(t *testing.T) {
	f := newFixture(t)
	id := f.topic("t", 1)
	r := newOffsetReplay(f.image().TopicByID(id), 10*offsetOverhead)
	apply := func(b []byte) error {
		h, _ := batch.ParseHeader(b)
		return r.apply(0, &h, b)
	}
	for i := range int64(100) { // offsets that replace each other need no more memory
		must(t, apply(offsetRecord(1, "g", "t", id, 0, i+1)))
		must(t, apply(batch.BuildMarker(1, producerEpoch, batch.EndTxnMarker{Commit: i%2 == 0}, 1)))
	}
	var err error
	for i := 0; i < 10 && err == nil; i++ {
		err = apply(offsetRecord(int64(i%2), fmt.Sprint(i), "t", id, 0, 1))
	}
	if !errors.Is(err, errTooManyOffsets) {
		t.Error(err)
	}
}

func FuzzInternalRecords(f *testing.F) {
	f.Add(wire.AppendCoordinatorKey(nil, &wire.OffsetCommitKey{Group: "g", Topic: "t"}),
		wire.AppendCoordinatorValue(nil, &wire.OffsetCommitValue{}, 4))
	f.Add(wire.AppendCoordinatorKey(nil, &wire.TransactionLogKey{TransactionalId: "id"}),
		wire.AppendCoordinatorValue(nil, &wire.TransactionLogValue{TransactionStatus: prepareCommit}, 1))
	f.Fuzz(func(t *testing.T, key, value []byte) {
		fix := newFixture(t)
		id := fix.topic("t", 1)
		r := newOffsetReplay(fix.image().TopicByID(id), maxOffsetBytes)
		if err := r.apply(0, new(batch.Header), record(0, key, value)); err != nil && len(r.finish(nil)) > 0 {
			t.Errorf("a malformed offset was applied: %v", err)
		}
		prepared := map[string]preparedCommit{}
		if err := applyTransaction(prepared, key, value); err != nil && len(prepared) > 0 {
			t.Errorf("a malformed transaction was applied: %v", err)
		}
	})
}
