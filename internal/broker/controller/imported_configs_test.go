package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRemovedTopicConfigDoesNotBlockChanges(t *testing.T) {
	const removed = "message.format.version"
	f := newFixture(t)
	f.start(1)
	f.create("t", 1, 1)
	if _, err := decide(f.c, func(d *decision) (bool, error) {
		d.add(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t", Name: removed, Value: new("3.0")})
		return true, nil
	}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		key, value string
		want       wire.ErrorCode
	}{{"retention.ms", "1", wire.None}, {removed, "2.8", wire.InvalidConfig}, {removed, "", wire.None}, {removed, "3.0", wire.InvalidConfig}} {
		resp := f.alter(metadata.Resource{Type: metadata.TopicResource, Name: "t"}, c.key, c.value)
		if got := resp.Responses[0].ErrorCode; got != c.want {
			t.Errorf("%s=%s: got %s, want %s", c.key, c.value, got.Name(), c.want.Name())
		}
	}
}
