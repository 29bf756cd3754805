package controller

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Adding partitions to a coordinator topic is rejected, because the partition count determines where a group's offsets
// are stored.
func TestCoordinatorTopicsCannotBeExpanded(t *testing.T) {
	for _, name := range []string{metadata.OffsetsTopic, metadata.TransactionTopic, metadata.ShareStateTopic} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.start(1)
			f.create(name, 3, 1)
			for count, want := range map[int32]string{4: "cannot be changed", 3: "already has 3", 2: "not be an increase"} {
				resp, err := f.c.CreatePartitions(Caller{}, &wire.CreatePartitionsRequest{
					Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: name, Count: count}},
				})
				if err != nil {
					t.Fatal(err)
				}
				r := resp.Results[0]
				if r.ErrorCode != wire.InvalidPartitions || !strings.Contains(*r.ErrorMessage, want) {
					t.Errorf("%d partitions: %v %s", count, r.ErrorCode, *r.ErrorMessage)
				}
			}
			if got := f.image().TopicByName(name).PartitionCount(); got != 3 {
				t.Errorf("%d partitions", got)
			}
		})
	}
}
