package wire

import (
	"encoding/json"
	"reflect"
	"testing"
)

func privateMessages() []Message {
	pointer := RemoteLogRecord{UUID{1}, 2, UUID{3}, 4, 5, 6, 7, 1 << 40, -1, 10, 11, 0}
	state := StorageRecord{UUID{1}, 2, 3, 4, []UUID{{5}, {6}}, UUID{}}
	return []Message{
		&AdminRequest{Operation: "storage.status", Arguments: []byte("{}")},
		&DocumentResponse{ErrorCode: InvalidRequest, ErrorMessage: new("no"), Body: []byte("{}")},
		&ReportDiskUsageRequest{BrokerId: 1, Survey: "s", FreeBytes: -1, Replicas: []ReplicaSize{{UUID{2}, 3, 4}}},
		&ReportDiskUsageResponse{ErrorCode: NotController},
		&UpdateRemoteLogsRequest{1, 2, []RemoteLogUpdate{{pointer, 3, -1}, {}}},
		&UpdateRemoteLogsRequest{1, 2, make([]RemoteLogUpdate, 100)},
		&UpdateRemoteLogsResponse{NotController, []ErrorCode{None, FencedLeaderEpoch}},
		&UpdateStorageRequest{1, 2, state},
		&UpdateStorageResponse{InvalidUpdateVersion},
		&RemoteLogRecord{StaleGeneration: 1}, &StorageRecord{Tokens: []UUID{{2}}, StoreId: UUID{1}},
		&pointer, &state, &RemoveRemoteLogsRecord{UUID{1}},
		&ChangeStorageRequest{1, 2, "backup.register", []byte("{}")}, &BackupRequest{"pause", []byte("{}")},
		&BackupRecord{UUID{1}, 2, 3, "name", 4, true, false}, &RemoveBackupRecord{UUID{1}}, &RemoveRemoteLogRecord{UUID{1}, 2},
		&RestoreRecord{UUID{1}, 2, "file:///x", UUID{3}, 4, UUID{5}, 6, true, false, 7, UUID{8}},
		&RestoredTopicRecord{UUID{1}, true, []string{"a"}},
	}
}

func checkPrivateRoundTrip(t *testing.T, in Message) {
	t.Helper()
	out := reflect.New(reflect.TypeOf(in).Elem()).Interface().(Message)
	if mustDecode(t, out, in.Append(nil, 0), 0); !reflect.DeepEqual(in, out) {
		t.Errorf("%+v became %+v", in, out)
	}
	record, ok := in.(Record)
	if !ok {
		return
	}
	if stored, _, err := DecodeMetadataRecord(AppendMetadataRecord(nil, record, 0)); err != nil || !reflect.DeepEqual(record, stored) {
		t.Errorf("stored record %+v became %+v, %v", record, stored, err)
	}
	if text := record.AppendJSON(nil, 0); !json.Valid(text) {
		t.Errorf("invalid JSON: %s", text)
	}
}

func TestPrivateMessagesRoundTrip(t *testing.T) {
	for _, m := range privateMessages() {
		checkPrivateRoundTrip(t, m)
	}
}

func TestDocumentOutlivesItsFrame(t *testing.T) {
	frame := (&DocumentResponse{Body: []byte("{}")}).Append(nil, 0)
	var resp DocumentResponse
	mustDecode(t, &resp, frame, 0)
	if clear(frame); string(resp.Body) != "{}" {
		t.Errorf("the next response changed the document to %q", resp.Body)
	}
}

func FuzzPrivateMessages(f *testing.F) {
	for _, m := range privateMessages() {
		f.Add(m.Append(nil, 0))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, info := range allPrivateMessages {
			m := info.new()
			r := NewReader(b)
			if m.Decode(r, 0); r.Err() == nil {
				checkPrivateRoundTrip(t, m)
			}
		}
	})
}
