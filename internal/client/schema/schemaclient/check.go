package schemaclient

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/schema"
)

const (
	// maxProblems limits the distinct reasons in a Report. Further reasons are counted in one more Problem.
	maxProblems = 20
	// maxExamples and maxExampleBytes limit the examples of a Problem.
	maxExamples     = 3
	maxExampleBytes = 1 << 10
	// groupsPerRequest limits the size of a response.
	groupsPerRequest = 500
	otherReasons     = "other reasons"
)

// Report is the result of checking a schema against records.
type Report struct {
	Checked    int        `json:"checked"`    // records, including null ones
	Null       int        `json:"null"`       // records whose key or value is null, which any schema can read
	Unreadable int        `json:"unreadable"` // the sum of the problems' counts
	Problems   []*Problem `json:"problems"`   // in order of first occurrence
}

// Problem describes the records that cannot be read for the same reason.
type Problem struct {
	Reason   string    `json:"reason"`
	SchemaID string    `json:"schemaId,omitempty"` // ID or GUID of the schema that the records were written with
	Count    int       `json:"count"`
	Examples []Example `json:"examples"`
}

// Example is an unreadable record.
type Example struct {
	Partition int32 `json:"partition"`
	Offset    int64 `json:"offset"`
	// Data is the key or value as JSON, decoded with its own schema, or else its bytes in Go's quoted form. It is
	// truncated to about 1 KiB.
	Data string `json:"data"`
}

// Checker finds the records that a consumer with a new schema could not read. It is not safe for concurrent use.
type Checker struct {
	Client *Client
	Reader *schema.Schema // the new schema
	Key    bool           // check keys instead of values
	Report Report
}

// Add checks one record and updates the report. It returns an error, and does not count the record, only if the result is
// unknown: the registry is unavailable or rejects the request, or the record's own schema cannot be parsed.
func (c *Checker) Add(ctx context.Context, record *kgo.Record) error {
	data := DataOf(record, c.Key)
	if data.Bytes == nil {
		c.Report.Checked++
		c.Report.Null++
		return nil
	}

	framed, err := c.Client.Unframe(ctx, data)
	id := framed.ID.String()
	switch {
	case errors.Is(err, ErrNoSchemaID):
		id = ""
	case IsNotFound(err):
		err = errors.New("the schema that the record was written with is not registered")
	case err != nil && framed.Schema == nil: // the schema could not be fetched or parsed
		return err
	case err != nil: // invalid message index
	case framed.Schema.Type() != c.Reader.Type():
		err = fmt.Errorf("the record was written with a schema of type %s, not %s", framed.Schema.Type(), c.Reader.Type())
	default:
		err = c.Reader.CanRead(framed.Schema, framed.Payload, framed.Message)
	}

	c.Report.Checked++
	if err != nil {
		c.Report.Unreadable++
		p := c.Report.problem(truncate(err.Error()), id)
		p.Count++
		if len(p.Examples) < maxExamples {
			p.Examples = append(p.Examples, Example{Partition: record.Partition, Offset: record.Offset, Data: exampleText(data.Bytes, framed)})
		}
	}
	return nil
}

// problem returns the entry for a reason, adding it if necessary.
func (r *Report) problem(reason, id string) *Problem {
	if i := slices.IndexFunc(r.Problems, func(p *Problem) bool { return p.Reason == reason && p.SchemaID == id }); i >= 0 {
		return r.Problems[i]
	}

	switch {
	case len(r.Problems) > maxProblems:
		return r.Problems[maxProblems]
	case len(r.Problems) == maxProblems:
		reason, id = otherReasons, ""
	}
	p := &Problem{Reason: reason, SchemaID: id}
	r.Problems = append(r.Problems, p)
	return p
}

// exampleText returns the text for Example.Data.
func exampleText(raw []byte, f Framed) string {
	if f.Schema != nil {
		if text, err := f.Schema.DecodePlain(f.Payload, f.Message); err == nil {
			return truncate(string(text))
		}
	}
	return truncate(fmt.Sprintf("%q", raw[:min(len(raw), maxExampleBytes)]))
}

func truncate(s string) string {
	if len(s) <= maxExampleBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxExampleBytes], "") + "…"
}

// ConsumerGroups returns the sorted names of the groups that consume a topic: consumer groups that have committed offsets
// for it or a member that is assigned to it, and share groups with a member that subscribes to it. Groups that the client
// may not describe are omitted. It fails if the coordinator of another group is unavailable.
func ConsumerGroups(ctx context.Context, admin *kadm.Client, topic string) ([]string, error) {
	all, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("failed to list groups: %w", err)
	}

	found := map[string]bool{}
	var undecided []string
	// Committed offsets settle most groups. Only the others have to be described.
	for names := range slices.Chunk(all.Groups(), groupsPerRequest) {
		for name, r := range admin.FetchManyOffsets(ctx, names...) {
			switch {
			case errors.Is(r.Err, kerr.GroupAuthorizationFailed): // describing it would make kadm drop the other groups
			case r.Err != nil && !errors.Is(r.Err, kerr.GroupIDNotFound): // a share group may be reported as not found
				return nil, fmt.Errorf("failed to fetch the offsets of group %s: %w", name, r.Err)
			case len(r.Fetched[topic]) > 0:
				found[name] = true
			default:
				undecided = append(undecided, name)
			}
		}
	}

	for names := range slices.Chunk(undecided, groupsPerRequest) {
		if err := findByMembers(ctx, admin, topic, names, found); err != nil {
			return nil, fmt.Errorf("failed to describe groups: %w", err)
		}
	}
	return slices.Sorted(maps.Keys(found)), ctx.Err()
}

// findByMembers adds to found those of the named groups whose members consume a topic.
func findByMembers(ctx context.Context, admin *kadm.Client, topic string, names []string, found map[string]bool) error {
	classic, classicErr := admin.DescribeGroups(ctx, names...)
	consumer, consumerErr := admin.DescribeConsumerGroups(ctx, names...)
	share, shareErr := admin.DescribeShareGroups(ctx, names...)
	errs := []error{classicErr, consumerErr, shareErr}

	for _, name := range names {
		classicGroup, consumerGroup, shareGroup := classic[name], consumer[name], share[name]
		errs = append(errs, classicGroup.Err, consumerGroup.Err, shareGroup.Err)
		topics := slices.Concat(classicGroup.AssignedPartitions().Topics(), consumerGroup.AssignedPartitions().Topics(),
			shareGroup.SubscribedTopics())
		if slices.Contains(topics, topic) {
			found[name] = true
		}
	}

	denied := false
	for _, err := range errs {
		switch {
		case err == nil, errors.Is(err, kerr.GroupIDNotFound): // each request finds only the groups of one type
		case failure.Unsupported(err), errors.Is(err, kerr.UnsupportedVersion): // the cluster has no groups of that type
		case errors.As(err, new(*kadm.AuthError)):
			denied = true
		default:
			return err
		}
	}

	if !denied || len(names) == 1 {
		return nil
	}

	// A group is denied if the client may not describe one of its topics, and kadm then drops the other groups too.
	for half := range slices.Chunk(names, (len(names)+1)/2) {
		if err := findByMembers(ctx, admin, topic, half, found); err != nil {
			return err
		}
	}
	return nil
}
