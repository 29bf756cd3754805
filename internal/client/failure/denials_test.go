package failure

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestDenialsSuspendOnlyTheDeniedRequest(t *testing.T) {
	var d Denials
	now := time.Unix(1000, 0)
	denied, failed := DenialKey{"DescribeConfigs", "a"}, DenialKey{"DescribeConfigs", "b"}
	d.Record(denied, now, kerr.TopicAuthorizationFailed)
	d.Record(failed, now, kerr.RequestTimedOut)
	if d.Recent(denied, now.Add(DeniedPause-1)) == nil {
		t.Error("a denied request would be repeated")
	}
	if d.Recent(denied, now.Add(DeniedPause)) != nil || d.Recent(failed, now) != nil {
		t.Error("a request is suspended without a recent denial")
	}
}
