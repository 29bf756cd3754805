// Package subjectcheck tells a producer that cannot ask the schema registry whether a topic has subjects, and whether they encrypt.
// brolga produce, the HTTP proxy and the console use it.
//
// It asks the brokers, which requires only the permission to describe the topic. Apache Kafka and earlier releases cannot say, so there it
// reads the registry's topic, and misses the subjects that the caller may not read.
package subjectcheck

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/service/registry/store"
	"github.com/brolga-io/brolga/internal/service/registry/topiclog"
)

const (
	// brokerTimeout is longer than a broker waits for the registry's topic, and leaves time for the next broker.
	brokerTimeout = 6 * time.Second
	// patience is how long Find keeps asking brokers that have yet to read the schemas, as they do after a start.
	patience = 5 * time.Second
)

// ErrUnavailable means that no broker can tell at present. The caller must not write, and may try again.
var ErrUnavailable = &failure.Error{Status: http.StatusServiceUnavailable, Code: failure.CodeOffline,
	Message: "No broker can tell yet whether the topic has a schema, so nothing was written. Try again when topic _schemas is available."}

// Ask asks the brokers in turn, with a client that has adminapi.ClientOptions. The result is empty for Apache Kafka and for a caller who
// may not describe the topic. Its only error is ErrUnavailable.
func Ask(ctx context.Context, client *kgo.Client, topic string) (found adminapi.TopicSubjects, _ error) {
	cluster, _ := kadm.NewClient(client).BrokerMetadata(ctx) // after an error, there is no broker to ask
	for _, broker := range cluster.Brokers {
		ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
		answer, err := adminapi.Call[adminapi.SchemaAddress](ctx, client.Broker(int(broker.NodeID)), adminapi.SchemaAddressOperation,
			adminapi.SchemaTopic{Topic: topic})
		cancel()

		switch {
		case adminapi.IsUnsupported(err), failure.Denied(err):
			return found, nil
		case err != nil:
		case isComplete(answer.TopicSubjects):
			return answer.TopicSubjects, nil
		case found.Subjects != adminapi.SomeSubjects: // during an upgrade, another broker may know more
			found = answer.TopicSubjects
		}
	}

	if found.Subjects == "" {
		return found, ErrUnavailable
	}
	return found, nil
}

func isComplete(found adminapi.TopicSubjects) bool {
	return found.Subjects == adminapi.NoSubjects || found.Exist()
}

// Finder finds subjects for one principal. The zero value is ready, and it is safe for concurrent use.
type Finder struct{ last atomic.Pointer[reading] }

// reading is what the registry's topic says about a topic, up to an offset.
type reading struct {
	topic    string
	id       [16]byte // of the registry's topic
	end      int64
	subjects adminapi.TopicSubjects
}

// Find is like Ask, but tries again for a while. If the brokers cannot say, it reads the registry's topic for up to readTime, and takes
// Key and Value from there.
func (f *Finder) Find(ctx context.Context, client *kgo.Client, topic string, readTime time.Duration) (adminapi.TopicSubjects, error) {
	start := time.Now()
	found, err := Ask(ctx, client, topic)
	for err != nil && time.Since(start) < patience && sched.Sleep(ctx, time.Second/4) == nil {
		found, err = Ask(ctx, client, topic)
	}

	if err == nil && !isComplete(found) && readTime > 0 {
		ctx, cancel := context.WithTimeout(ctx, readTime)
		defer cancel()
		stored := f.read(ctx, client, topic)
		found.Key, found.Value = stored.Key, stored.Value
	}
	return found, err
}

// read reads the registry's topic until its end or an error. If it cannot get further than the last call for the same topic, that call's
// result stands, because the console's form sends dry runs as the user types.
func (f *Finder) read(ctx context.Context, client *kgo.Client, topic string) adminapi.TopicSubjects {
	last := f.last.Load()
	if last == nil || last.topic != topic {
		last = &reading{}
	}

	request := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(metadata.SchemasTopic)}}}
	resp, err := request.RequestWith(ctx, client)
	if err != nil || len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 {
		return last.subjects
	}

	id := resp.Topics[0].TopicID
	reader := topiclog.ReaderAt(client, resp.Topics[0].Partitions[0].Leader, metadata.SchemasTopic, id)
	reader.Patience = time.Second
	fetch := func(offset int64) rangeread.Result {
		return reader.Read(ctx, []rangeread.Position{{Offset: offset}})[0]
	}
	if last.end > 0 && last.id == id && fetch(last.end).Next <= last.end {
		return last.subjects
	}

	stored, end := store.New(), int64(0)
	for got := fetch(end); got.Next > end; got = fetch(end) {
		stored.Apply(slices.DeleteFunc(got.Records, func(r *kgo.Record) bool { return !concerns(r, topic) }))
		end = got.Next
	}

	subjects := stored.TopicSubjects(topic)
	f.last.Store(&reading{topic, id, end, subjects})
	return subjects
}

// concerns reports whether the key of a record has the topic's name, or its value has rules or references that may have to be followed.
func concerns(r *kgo.Record, topic string) bool {
	mayLeadToRule := bytes.Contains(r.Value, []byte(`"ruleSet":{`)) || bytes.Contains(r.Value, []byte(`"references":[{`))
	return mayLeadToRule || bytes.Contains(r.Key, []byte(topic+"-"))
}
