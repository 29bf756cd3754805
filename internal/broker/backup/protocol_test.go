package backup

import (
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/model/wire/wiretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

func exampleMessage() *message {
	m := &message{problem: "problem", entries: []entry{{
		Key: metadata.PartitionID{TopicID: wire.UUID{9}, Partition: 10},
		Log: metadata.RemoteLog{
			Manifest:    metadata.ManifestLocation{Object: wire.UUID{11}, Generation: 12, Offset: 13, Length: 14},
			StartOffset: 15, EndOffset: 16, LastEpoch: 17, Bytes: 18, Version: 19,
		},
		RewrittenMs: 20, Epoch: 21, Complete: true,
	}, {Epoch: -1}}}
	m.attempt = attemptID{
		StorageID: wire.UUID{1}, Probe: remotelog.Object{ID: wire.UUID{2}, Generation: 3}, Coordinator: 4, Offset: 5,
	}
	m.progress = wire.BackupProgress{Done: true, PauseMicros: 6, Partitions: 7, Bytes: 8}
	return m
}

func TestMessagesMatchGolden(t *testing.T) {
	paused := &message{entries: []entry{}}
	paused.progress.Paused = true
	got := map[string]string{"operations": strings.Join([]string{opBegin, opPrepare, opPause, opResume, opUpload, opPoll, opEnd}, " ")}
	for name, m := range map[string]*message{"full": exampleMessage(), "paused": paused} {
		got[name] = hex.EncodeToString(m.encode())
		if decoded, err := decodeMessage(m.encode()); err != nil || !reflect.DeepEqual(decoded, m) {
			t.Errorf("%+v became %+v, %v", m, decoded, err)
		}
	}
	wiretest.Golden(t, "testdata/messages.golden", got)
}

func TestMalformedMessagesAreRejected(t *testing.T) {
	m := exampleMessage()
	valid := m.encode()
	m.entries[0].Log.EndOffset = 0
	for name, b := range map[string][]byte{
		"truncated":       valid[:len(valid)-len(m.problem)-1],
		"unknown version": append([]byte{0, 1}, valid[2:]...),
		"invalid pointer": m.encode(),
	} {
		if _, err := decodeMessage(b); !errors.Is(err, errMalformed) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
