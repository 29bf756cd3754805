package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// runReader runs a member of the long-lived group that consumes the kept topic.
func (r *run) runReader(ctx context.Context) error {
	client, err := r.member("steady", keptTopic)
	if err != nil {
		return err
	}
	defer client.Close()
	r.poll(ctx, client)
	return nil
}

func (r *run) member(group, topic string) (*kgo.Client, error) {
	return kgo.NewClient(kgo.SeedBrokers(r.cluster.Addresses()...), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.AutoCommitInterval(2*time.Second), kgo.SessionTimeout(10*time.Second))
}

// poll consumes records until ctx is canceled.
func (r *run) poll(ctx context.Context, client *kgo.Client) {
	for ctx.Err() == nil {
		// Ignore errors: the client retries those caused by node restarts.
		r.load.consumed.Add(int64(client.PollFetches(ctx).NumRecords()))
	}
}

// groupEvery is the interval between group creations, and groupLife is the lifetime of each group.
const (
	groupEvery = 10 * time.Second
	groupLife  = 15 * time.Second
)

// runGroups repeatedly creates groups of one to three members, which read the topic with
// expiring records for a while, and then deletes them.
func (r *run) runGroups(ctx context.Context) error {
	number := 0
	return every(ctx, groupEvery, func() error {
		number++
		group, members := fmt.Sprint("passing-", number), 1+number%3
		for range members {
			r.wg.Go(func() { r.abortOnError(r.runMember(ctx, group)) })
		}
		r.wg.Go(func() { r.removeLater(ctx, group) })
		r.load.groups.Add(1)
		return nil
	})
}

// runMember runs a group member for a limited time.
func (r *run) runMember(ctx context.Context, group string) error {
	client, err := r.member(group, expiredTopic)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, groupLife)
	defer cancel()
	r.poll(ctx, client)
	return nil
}

// removeLater deletes a group after its members have left.
func (r *run) removeLater(ctx context.Context, group string) {
	wait := groupLife + 12*time.Second // long enough for the members' sessions to expire
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		resp, err := kadm.NewClient(r.client).DeleteGroup(ctx, group)
		if err == nil {
			err = resp.Err
		}
		if err == nil || errors.Is(err, kerr.GroupIDNotFound) {
			return
		}
		r.load.adminFailures.Add(1)
		wait = groupEvery
	}
}
