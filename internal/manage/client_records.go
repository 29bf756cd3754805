package manage

import (
	"cmp"
	"context"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// Registry returns the schema registry, or the error of ClientOptions.Registry.
func (cl *Client) Registry() (*schemas.Registry, error) { return cl.registry() }

// Producer checks that the topic exists and may be written to.
func (cl *Client) Producer(topic string, options records.ProducerOptions) (*records.Producer, error) {
	return invoke(cl, Target{Name: "produceMessages", topic: topic}, func(c *Operation) (*records.Producer, error) {
		o := records.StreamOptions{ProducerOptions: options, Timeout: cl.timeout, DryRun: c.DryRun, Explain: c.commandError}
		return cl.k.Records.NewProducer(c, topic, o)
	})
}

// Reader validates a selection. It fails if a selected partition is unavailable.
func (cl *Client) Reader(in records.Selection) (*records.Reader, error) {
	return invoke(cl, Target{topic: in.Topic}, func(c *Operation) (*records.Reader, error) {
		return cl.k.Records.NewReader(c, in, records.ReaderOptions{Patience: cl.timeout, Registry: cl.registry, Explain: c.commandError})
	})
}

// Read passes on the records of the readers, as records.Cluster.Read does.
func (cl *Client) Read(readers []*records.Reader, follow bool, each records.RecordFunc) error {
	var topics []string
	for _, r := range readers {
		topics = append(topics, r.Topic())
	}
	// Each reader has loaded only its own topic, and the others would appear to have been deleted.
	if _, err := cl.k.LoadTopics(cl.ctx, topics...); err != nil {
		return cl.operation(Target{topic: topics[0]}).commandError(err)
	}
	return cl.k.Records.Read(cl.ctx, readers, follow, each)
}

// Resume makes a reader start at the committed offsets of a consumer group, which must have no members.
func (cl *Client) Resume(r *records.Reader, group string) error {
	s, err := invoke(cl, Target{group: group}, func(*Operation) (*sampler.Group, error) {
		s := cmp.Or(cl.k.Groups.Newest.Load().Get(group), &sampler.Group{})
		switch {
		case s.Kind == sampler.KindShare:
			return nil, failure.Invalid("group", "Group "+group+" is a share group. Use kafka-console-share-consumer.")
		case len(s.Members) > 0:
			return nil, NonEmptyGroup(s)
		}
		return s, nil
	})
	if err != nil {
		return err
	}
	committed := map[int32]int64{}
	for p, commit := range s.Commits {
		if p.Topic == r.Topic() {
			committed[p.Partition] = commit.Offset
		}
	}
	r.Resume(committed)
	return nil
}

// Commit stores how far Read has got with a reader as the offsets of a group without members.
func (cl *Client) Commit(ctx context.Context, r *records.Reader, group string) error {
	offsets := r.Offsets()
	if len(offsets) == 0 {
		return nil
	}
	failed, err := cl.k.setOffsets(ctx, &sampler.Group{Name: group}, offsets)
	for _, problem := range failed {
		err = cmp.Or(err, problem)
	}
	return cl.operation(Target{Name: "resetGroup", group: group, topic: r.Topic()}).commandError(err)
}

// Redrive sends the dead letters that a reader selects. It can be called again after a dry run, and then covers the same offsets.
// The counts are valid even after an error.
func (cl *Client) Redrive(r *records.Reader, o records.RedriveOptions) (records.RedriveEnd, error) {
	o.DryRun = cl.DryRun
	job := r.NewRedrive(cl.ctx, o)
	_, err := cl.Topics() // a dead letter can come from any topic
	if err == nil {
		err = job.Run()
	}
	return job.Result(), cl.operation(Target{Name: "redrive", topic: r.Topic()}).commandError(cmp.Or(err, job.Incomplete()))
}
