package manage

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The leader of a partition knows the states of its jobs, and the log their keys and timestamps. A search joins the two.

// maxSearchKeyBytes ends a search that has a deadline, because the console shares its memory among its users.
const maxSearchKeyBytes = 16 << 20

// jobSearch collects the jobs of a selection.
type jobSearch struct {
	JobSelection
	op       *Operation
	group    *sampler.Group
	key      []byte    // nil unless the selection has one
	deadline time.Time // zero if there is none
	keyBytes int       // in the jobs that have been found

	list  JobList
	pages map[adminapi.JobPartition]adminapi.Jobs // the first of each partition, without its spans
}

// ListJobs returns the selected jobs of a share group. Unless patience is 0, it ends the search after about that time.
func (op *Operation) ListJobs(group string, selection JobSelection, patience time.Duration) (JobList, error) {
	search, err := op.searchJobs(group, selection, patience)
	return search.list, err
}

func (op *Operation) searchJobs(group string, selection JobSelection, patience time.Duration) (s *jobSearch, err error) {
	s = &jobSearch{JobSelection: selection, op: op, pages: map[adminapi.JobPartition]adminapi.Jobs{}}
	s.Limit = cmp.Or(max(s.Limit, 0), math.MaxInt)
	if patience > 0 {
		s.deadline = op.Manager.Now().Add(patience)
	}
	if s.key, err = records.DecodeBytes(s.Key, s.KeyEncoding); err != nil {
		return s, failure.Invalid("key", "The key is invalid: "+err.Error()+".")
	}
	if s.State != "" && !slices.Contains(s.State.Values(), string(s.State)) {
		return s, failure.Invalid("state", "The state must be one of "+strings.Join(s.State.Values(), ", ")+".")
	}
	if s.group, err = op.findQueue(group); err != nil {
		return s, err
	}

	partitions, err := s.partitions()
	for _, p := range partitions {
		if err = s.searchPartition(p); err != nil {
			return s, err
		}

		slices.SortStableFunc(s.list.Jobs, func(a, b Job) int {
			if s.Holding {
				return cmp.Compare(b.Behind, a.Behind)
			}
			return cmp.Compare(a.order, b.order)
		})
		if len(s.list.Jobs) > s.Limit {
			s.list.Jobs, s.list.More = s.list.Jobs[:s.Limit], true
		}
	}
	return s, err
}

var errJobsNeedBrolga = failure.Invalid("", "Access to single jobs needs brolga. The brokers run Apache Kafka or an earlier release.")

// findQueue returns the current state of a share group.
func (op *Operation) findQueue(name string) (*sampler.Group, error) {
	if features, err := clusterinfo.ReadFeatures(op, op.Manager.Client); err == nil && !features.AdminAPI {
		return nil, errJobsNeedBrolga
	}
	group, _, err := op.FindGroup(name)
	switch {
	case err != nil:
		return nil, err
	case group.Kind != sampler.KindShare:
		return nil, failure.Invalid("group", "Group "+name+" is not a share group, so it has no jobs.")
	}
	return group, group.Problem()
}

// partitions returns the partitions to search.
func (s *jobSearch) partitions() (selected []clusterinfo.TopicPartition, _ error) {
	topics := s.group.Topics()
	if len(topics) == 0 { // an empty list would look like an empty queue
		return nil, failure.Invalid("group", "Group "+s.group.Name+" reads no topic yet, or none that you may see. You need READ on its topics.")
	}
	if s.Topic != "" && !slices.Contains(topics, s.Topic) {
		return nil, failure.Invalid("topic", "Group "+s.group.Name+" does not read topic "+s.Topic+", or you may not describe that topic.")
	}

	for _, name := range topics {
		if s.Topic != "" && name != s.Topic {
			continue
		}
		_, topic, err := s.op.Manager.FindTopic(s.op, name)
		if err != nil {
			return nil, err
		}
		for number := range int32(len(topic.Partitions)) {
			if s.Partition == nil || *s.Partition == number {
				selected = append(selected, clusterinfo.TopicPartition{Topic: name, Partition: number})
			}
		}
	}

	switch {
	case s.Partition != nil && len(selected) == 0:
		return nil, failure.Invalid("partition", fmt.Sprintf("The group reads no such topic with a partition %d.", *s.Partition))
	case (s.Offset != nil || s.Through != nil) && len(selected) != 1:
		return nil, failure.Invalid("offset", "An offset belongs to one partition. Name its topic and its partition too.")
	}
	return selected, nil
}

// searchPartition adds the selected jobs of a partition to the list.
func (s *jobSearch) searchPartition(p clusterinfo.TopicPartition) error {
	_, topic, err := s.op.Manager.FindTopic(s.op, p.Topic)
	if err != nil {
		return err
	}
	query := adminapi.JobQuery{
		JobPartition: adminapi.JobPartition{Group: s.group.Name, Topic: p.Topic, TopicID: wire.UUID(topic.ID).String(), Partition: p.Partition},
		From:         int64(jsontype.OrZero(s.Offset)), Notable: s.Holding || s.IsEmpty(),
	}
	end := s.endIn(query.JobPartition)

	found := &partitionJobs{search: s, topic: topic, partition: p.Partition}
	for first := true; ; first = false {
		page, err := callLeader[adminapi.Jobs](s.op, adminapi.ListJobsOperation, query.JobPartition, query)
		if errors.Is(err, kerr.GroupIDNotFound) { // it has no position here
			page, err = &adminapi.Jobs{Status: &adminapi.QueueStatus{}}, nil
		}
		if err != nil {
			return err
		}
		if first {
			end = min(end, page.End)
			s.summarize(query.JobPartition, *page)
		}

		if s.Offset != nil {
			return found.addPosition(page, end)
		}
		if err := found.add(s.selectSpans(page.Spans, end), page.Committed); err != nil || !page.More || found.full() {
			return err
		}
		query.From = page.Spans[len(page.Spans)-1].Last + 1
	}
}

// endIn returns the offset at which the selection ends in a partition.
func (s *jobSearch) endIn(p adminapi.JobPartition) int64 {
	end := int64(math.MaxInt64)
	if s.Through != nil {
		end = min(int64(*s.Through), end-1) + 1
	}
	if s.Seen == nil {
		return end
	}
	for _, seen := range s.Seen {
		if seen.TopicID == p.TopicID && seen.Partition == p.Partition {
			return min(end, int64(seen.End))
		}
	}
	return 0
}

// summarize notes what the first page says about a partition as a whole.
func (s *jobSearch) summarize(p adminapi.JobPartition, page adminapi.Jobs) {
	status, counts := page.Status, &s.list.Counts
	counts.Running += status.InFlight
	counts.Waiting += status.Retrying
	counts.Ready += status.Ready
	counts.Blocked += status.Blocked
	counts.Delayed += status.Delayed
	counts.Uncommitted += status.Uncommitted
	counts.DeadLettering += status.Archiving

	s.list.DeadLetterTopic = cmp.Or(status.DeadLetterTopic, s.list.DeadLetterTopic)
	s.list.Seen = append(s.list.Seen, SeenPartition{Topic: p.Topic, TopicID: p.TopicID, Partition: p.Partition, End: jsontype.Int64(page.End)})
	page.Spans = nil
	s.pages[p] = page
}

// selectSpans returns the spans before end that the selection has, apart from its key.
func (s *jobSearch) selectSpans(all []adminapi.JobSpan, end int64) (spans []adminapi.JobSpan) {
	for _, span := range all {
		selected := s.State == "" || s.State == span.State || (s.State == adminapi.DeliveryFailing && span.Failure != "")
		if s.Holding {
			selected = selected && span.Behind > 0
		} else if s.IsEmpty() {
			selected = span.State == adminapi.DeliveryRunning || span.State == adminapi.DeliveryDeadLettering || span.Failure != ""
		}
		if span.Last = min(span.Last, end-1); selected && span.First <= span.Last {
			spans = append(spans, span)
		}
	}

	if s.Holding && len(spans) > s.Limit { // the records of the others need not be read
		slices.SortStableFunc(spans, func(a, b adminapi.JobSpan) int { return cmp.Compare(b.Behind, a.Behind) })
		spans, s.list.More = spans[:s.Limit], true
		slices.SortFunc(spans, func(a, b adminapi.JobSpan) int { return cmp.Compare(a.First, b.First) })
	}
	return spans
}

// callLeader runs an operation on the jobs of a partition, and follows its leader for a while. Each operation can be repeated, because a
// leader that returns such an error has forgotten what it was asked.
func callLeader[R any](op *Operation, operation string, p adminapi.JobPartition, arguments any) (result *R, err error) {
	const attempts, backoff = 20, 250 * time.Millisecond
	_, topic, err := op.Manager.FindTopic(op, p.Topic)
	for attempt := 1; err == nil; attempt++ {
		if int(p.Partition) >= len(topic.Partitions) {
			return nil, kerr.UnknownTopicID
		}
		err = wire.LeaderNotAvailable
		if leader := topic.Partitions[p.Partition].Leader; leader >= 0 {
			result, err = adminapi.Call[R](op, op.Manager.Client.Broker(int(leader)), operation, arguments)
		}

		var code wire.ErrorCode
		switch answered := errors.As(err, &code); {
		case err == nil:
			return result, nil
		case adminapi.IsUnsupported(err):
			return nil, errJobsNeedBrolga
		case code == wire.TopicAuthorizationFailed:
			return nil, failure.NeedOnTopic("READ", p.Topic)
		case code == wire.InvalidRequest:
			return nil, failure.Invalid("", err.Error())
		case answered && (!code.Retriable() || attempt == attempts):
			return nil, kerr.ErrorForCode(int16(code))
		case attempt == attempts || sched.Sleep(op, backoff) != nil:
			return nil, cmp.Or(op.Err(), err)
		}
		topic, err = op.Manager.CurrentTopic(op, p.Topic)
	}
	return nil, err
}

// partitionJobs reads the records of a partition for a search.
type partitionJobs struct {
	search    *jobSearch
	topic     *clusterinfo.Topic
	partition int32
	count     int   // jobs added so far
	order     int64 // the highest timestamp among them
}

// full reports whether the search of this partition can end. One job beyond the limit shows that there are more.
func (f *partitionJobs) full() bool {
	s := f.search
	if !s.deadline.IsZero() && (s.op.Manager.Now().After(s.deadline) || s.keyBytes > maxSearchKeyBytes) {
		s.list.Unfinished = true
	}
	return f.count > s.Limit || s.list.Unfinished
}

// add adds a job for each record in spans that has the selected key.
func (f *partitionJobs) add(spans []adminapi.JobSpan, committed bool) error {
	s, maxBytes := f.search, int32(1<<20)
	if s.Offset != nil || s.Holding || s.IsEmpty() { // such jobs are few and far apart
		maxBytes = 16 << 10
	}
	reader := s.op.Manager.Reader(f.topic, maxBytes)
	reader.Committed = committed

	for next := int64(0); len(spans) > 0 && !f.full(); {
		at := rangeread.Position{Partition: f.partition, Offset: max(next, spans[0].First), End: spans[len(spans)-1].Last + 1}
		result := reader.Read(s.op, []rangeread.Position{at})[f.partition]
		if err := cmp.Or(s.op.Err(), result.Err); err != nil && !errors.Is(err, rangeread.ErrDeleted) {
			return failure.OfPartition(f.topic.Name, f.partition, err)
		}

		for _, record := range result.Records {
			for spans[0].Last < record.Offset {
				spans = spans[1:]
			}
			// An empty key is a key, and differs from none.
			hasKey := s.Key == nil || (record.Key != nil && bytes.Equal(record.Key, s.key))
			if record.Offset >= spans[0].First && hasKey && f.count <= s.Limit {
				f.addJob(record, &spans[0])
			}
		}
		for next = result.Next; len(spans) > 0 && spans[0].Last < next; {
			spans = spans[1:]
		}
	}
	return nil
}

func (f *partitionJobs) addJob(record *kgo.Record, span *adminapi.JobSpan) {
	s, now := f.search, f.search.op.Manager.Now().UnixMilli()
	job := Job{
		Topic: f.topic.Name, Partition: f.partition, Offset: jsontype.Int64(record.Offset), State: span.State, Attempts: int(span.Attempts),
		Failure: span.Failure, Behind: span.Behind, Worker: span.Member,
	}
	if s.Key != nil && f.count > 0 { // all jobs can share one copy
		previous := &s.list.Jobs[len(s.list.Jobs)-1]
		job.Key, job.KeyEncoding = previous.Key, previous.KeyEncoding
	} else {
		job.Key, job.KeyEncoding = records.EncodeBytes(record.Key)
		s.keyBytes += len(record.Key)
	}
	if at := record.Timestamp.UnixMilli(); at >= 0 {
		job.Age, f.order = new(jsontype.Millis(max(now-at, 0))), max(f.order, at)
	}
	if span.WaitMs > 0 {
		job.NextAttempt = new(jsontype.Millis(now + span.WaitMs))
	}
	if span.Member != "" {
		if i := slices.IndexFunc(s.group.Members, func(m sampler.Member) bool { return m.ID == span.Member }); i >= 0 {
			job.Worker = s.group.Members[i].ClientID + " at " + strings.TrimPrefix(s.group.Members[i].Host, "/")
		}
	}

	job.order = f.order
	s.list.Jobs = append(s.list.Jobs, job)
	f.count++
}

// addPosition adds the job at the selected offset, whatever its state. page begins at that offset, and the selection ends at end.
func (f *partitionJobs) addPosition(page *adminapi.Jobs, end int64) error {
	s, offset := f.search, int64(*f.search.Offset)
	span := adminapi.JobSpan{State: adminapi.DeliveryComplete}
	if offset >= end {
		span.State = adminapi.DeliveryNotReached
	} else if len(page.Spans) > 0 && page.Spans[0].First == offset {
		span = page.Spans[0]
	}
	span.First, span.Last = offset, offset

	spans := s.selectSpans([]adminapi.JobSpan{span}, end)
	if err := f.add(spans, page.Committed); err != nil || f.count > 0 || s.Key != nil || s.State != "" {
		return err
	}
	if span.State != adminapi.DeliveryComplete && span.State != adminapi.DeliveryNotReached {
		span = adminapi.JobSpan{State: adminapi.DeliveryAbsent}
	}
	f.addJob(&kgo.Record{Offset: offset}, &span) // its zero time is before 1970, so the job has no age
	return nil
}
