package wire

import (
	"reflect"
	"testing"
)

func TestPrivateAPIs(t *testing.T) {
	a, ok := LookupAPI(APIKeyRaftMessages)
	if !ok {
		t.Fatal("the API is unknown")
	}
	if a.Name != "RaftMessages" {
		t.Errorf("got name %q, want RaftMessages", a.Name)
	}
	if got := a.RequestHeaderVersion(0); got != 2 {
		t.Errorf("got request header version %d, want 2", got)
	}
	if got := a.ResponseHeaderVersion(0); got != 1 {
		t.Errorf("got response header version %d, want 1", got)
	}
	if !a.Valid(0) || a.Valid(1) {
		t.Errorf("got versions %d to %d, want only 0", a.MinVersion, a.MaxVersion)
	}
	if a.Listeners.Has(BrokerListener) {
		t.Error("raft messages are allowed on client listeners")
	}
	if _, ok := LookupAPI(PrivateAPIKeys + 1); ok {
		t.Error("unknown API key was found")
	}
	for a := range APIs() {
		if a.Key >= PrivateAPIKeys {
			t.Errorf("%s is listed", a.Name)
		}
	}
}

func TestRaftMessagesAreReadAsWritten(t *testing.T) {
	text := "why"
	for _, m := range []struct{ in, out Message }{
		{&RaftMessagesRequest{ClusterId: "c", NodeId: 3, DirectoryId: UUID{1, 2}, Messages: [][]byte{{1}, {}, {2, 3}}}, &RaftMessagesRequest{}},
		{&RaftMessagesRequest{Messages: [][]byte{}}, &RaftMessagesRequest{Messages: [][]byte{}}},
		{&RaftMessagesResponse{ErrorCode: InconsistentClusterId, ErrorMessage: &text}, &RaftMessagesResponse{}},
		{&RaftMessagesResponse{}, &RaftMessagesResponse{ErrorCode: 5}},
		{&RaftMessagesRequest{Messages: [][]byte{{1}}, Context: []byte{4, 5}}, &RaftMessagesRequest{}},
		{&RaftMessagesResponse{State: &RaftState{LeaderId: -1, LastEpoch: 2, LastIndex: 3}}, &RaftMessagesResponse{}},
		{&RaftMessagesResponse{State: &RaftState{LastIndex: 3}, Detail: make([]byte, 300)}, &RaftMessagesResponse{}},
	} {
		mustDecode(t, m.out, m.in.Append(nil, 0), 0)
		if !reflect.DeepEqual(m.in, m.out) {
			t.Errorf("%+v became %+v", m.in, m.out)
		}
	}
}

// FuzzRaftMessages verifies that arbitrary input is either rejected or survives a round trip.
func FuzzRaftMessages(f *testing.F) {
	f.Add((&RaftMessagesRequest{ClusterId: "c", Messages: [][]byte{{1, 2}}}).Append(nil, 0))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := NewReader(b)
		var m, again RaftMessagesRequest
		if m.Decode(r, 0); r.Err() != nil {
			return
		}
		mustDecode(t, &again, m.Append(nil, 0), 0)
		if len(m.Messages) != len(again.Messages) || m.DirectoryId != again.DirectoryId {
			t.Errorf("%+v became %+v", m, again)
		}
	})
}
