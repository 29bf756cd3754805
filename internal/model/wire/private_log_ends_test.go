package wire

import (
	"reflect"
	"testing"
)

var someLogEnds = &ReportLogEndsRequest{BrokerId: 1, BrokerEpoch: 2, Partitions: []LogEnd{{UUID{3}, 4, 5, 6, 7}, {UUID{8}, 0, 1, -1, -1}}}

func TestReportLogEndsRoundTrip(t *testing.T) {
	for in, out := range map[Message]Message{
		someLogEnds: &ReportLogEndsRequest{}, &ReportLogEndsResponse{ErrorCode: StaleBrokerEpoch}: &ReportLogEndsResponse{},
	} {
		if mustDecode(t, out, in.Append(nil, 0), 0); !reflect.DeepEqual(in, out) {
			t.Errorf("%+v became %+v", in, out)
		}
	}
}

func FuzzReportLogEnds(f *testing.F) {
	f.Add(someLogEnds.Append(nil, 0))
	f.Fuzz(func(t *testing.T, b []byte) {
		new(ReportLogEndsResponse).Decode(NewReader(b), 0)
		var m, again ReportLogEndsRequest
		r := NewReader(b)
		if m.Decode(r, 0); r.Err() != nil {
			return
		}
		if mustDecode(t, &again, m.Append(nil, 0), 0); !reflect.DeepEqual(m, again) {
			t.Errorf("%+v became %+v", m, again)
		}
	})
}
