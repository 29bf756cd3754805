package wire

import (
	"reflect"
	"testing"
)

func balanceMessages() []Message {
	return []Message{
		&BalanceRequest{Action: "plan", Kind: "decommission", Id: "x", BrokerIds: []int32{4, 5}, Throttle: 6, Force: true},
		&BalanceResponse{ErrorCode: InvalidRequest, ErrorMessage: new("no"), Body: []byte("{}")},
		&ReportDiskUsageRequest{BrokerId: 1, Survey: "s", FreeBytes: -1, Replicas: []ReplicaSize{{UUID{2}, 3, 4}}},
		&ReportDiskUsageResponse{ErrorCode: NotController},
	}
}

func checkBalanceRoundTrip(t *testing.T, in Message) {
	t.Helper()
	out := reflect.New(reflect.TypeOf(in).Elem()).Interface().(Message)
	if mustDecode(t, out, in.Append(nil, 0), 0); !reflect.DeepEqual(in, out) {
		t.Errorf("%+v became %+v", in, out)
	}
}

func TestBalanceRoundTrip(t *testing.T) {
	for _, m := range balanceMessages() {
		checkBalanceRoundTrip(t, m)
	}
}

func FuzzBalance(f *testing.F) {
	for _, m := range balanceMessages() {
		f.Add(m.Append(nil, 0))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, m := range balanceMessages() {
			r := NewReader(b)
			if m.Decode(r, 0); r.Err() == nil {
				checkBalanceRoundTrip(t, m)
			}
		}
	})
}
