//go:build integration

package takeover

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// work resumes a share group with default settings. It must receive only the new jobs and the one that was released last. In a round of
// brolga, it leaves a dead letter in an automatic topic, and a record that waits for its retry. It also subscribes to a topic before
// that exists, which is stored in another way.
func (n *node) work(round int) {
	ctx, cancel := context.WithTimeout(n.Context(), timeout)
	defer cancel()
	client := n.client()
	defer client.Close()
	admin := kadm.NewClient(client)
	job := func(action string, round int) string { return fmt.Sprint(action, " ", round) }
	acks := map[string]kgo.AckStatus{job("accept", round): kgo.AckAccept, job("reject", round): kgo.AckReject}
	if round == 0 {
		_, err := admin.CreateTopic(ctx, 1, 1, nil, "jobs")
		n.check(err)
		r := harness.BrolgaTools().Run(n.T, "", "brolga", "group", "alter", "workers", "-b", n.address,
			"--set", "share.auto.offset.reset=earliest")
		if r.Code != 0 {
			n.Fatal(r.Stdout, r.Stderr)
		}
	} else {
		acks[job("release", round-1)] = kgo.AckAccept
	}

	awaited := fmt.Sprint("awaited-", round)
	worker := n.client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs", awaited), kgo.ShareMaxRecordsStrict())
	defer worker.Close()
	process := func(acks map[string]kgo.AckStatus, actions ...string) {
		for _, action := range actions {
			n.check(client.ProduceSync(ctx, &kgo.Record{Topic: "jobs", Value: []byte(job(action, round))}).FirstErr())
		}
		for len(acks) > 0 {
			fetches := worker.PollFetches(ctx)
			n.check(ctx.Err())
			for _, r := range fetches.Records() {
				ack, expected := acks[string(r.Value)]
				if !expected {
					n.Fatalf("round %d: the share group received %q again", round, r.Value)
				}
				r.Ack(ack)
				delete(acks, string(r.Value))
			}
			n.check(worker.FlushAcks(ctx))
		}
	}
	process(acks, "accept", "reject")
	isBrolga := round%2 == 1
	if isBrolga {
		_, err := admin.CreateTopic(ctx, 1, 1, nil, awaited)
		n.check(err)
		n.check(client.ProduceSync(ctx, &kgo.Record{Topic: awaited, Value: []byte("first")}).FirstErr())
		process(map[string]kgo.AckStatus{"first": kgo.AckAccept})
	}
	process(map[string]kgo.AckStatus{job("release", round): kgo.AckRelease}, "release")

	if isBrolga {
		waittest.Until(n.T, "the rejected job has a dead letter", func() bool {
			ends, err := admin.ListEndOffsets(ctx, "dlq.workers")
			end, _ := ends.Lookup("dlq.workers", 0)
			return err == nil && end.Offset > int64(round/2)
		})
	}
}
