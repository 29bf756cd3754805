package connection

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCheckFieldSizes(t *testing.T) {
	request := func(resource, key, value string) kmsg.Request {
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		r := kmsg.NewIncrementalAlterConfigsRequestResource()
		r.ResourceName = resource
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Value = key, &value
		r.Configs = append(r.Configs, c)
		req.Resources = append(req.Resources, r)
		return req
	}
	fits, long := strings.Repeat("x", 32767), strings.Repeat("y", 32768)
	for _, tt := range []struct {
		req  kmsg.Request
		want string
	}{
		{request(fits, fits, fits), ""},
		{request("t", "retention.ms", long),
			"The value of retention.ms is too long: it has 32768 bytes, but the Kafka protocol allows at most 32767."},
		{request("t", long, "1"), "'yyyyyyyyyyyyyyyyyyyy…' is too long: it has 32768 bytes, but the Kafka protocol allows at most 32767."},
		{request(long, "k", "1"), "'yyyyyyyyyyyyyyyyyyyy…' is too long: it has 32768 bytes, but the Kafka protocol allows at most 32767."},
	} {
		got := ""
		if err := checkFieldSizes(tt.req); err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%q, want %q", got, tt.want)
		}
	}
}
