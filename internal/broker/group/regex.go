package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// regexPauseMs is the minimum interval between two resolutions of a regular expression when topics are created.
const regexPauseMs = 10_000

// resolveRegex returns the topics whose full names match and that the client is authorized to describe. The syntax is
// RE2, as in Kafka.
func resolveRegex(topics Topics, regex string, mayDescribe func(topic string) bool) (*wire.ConsumerGroupRegularExpressionValue, error) {
	re, err := pattern.Compile(regex)
	if err != nil {
		return nil, err
	}
	re.Longest() // leftmost-longest matching finds a full match if one exists

	v := &wire.ConsumerGroupRegularExpressionValue{Topics: []string{}, Version: topics.Version()}
	for name := range topics.Names() {
		if at := re.FindStringIndex(name); at != nil && at[0] == 0 && at[1] == len(name) && mayDescribe(name) {
			v.Topics = append(v.Topics, name)
		}
	}
	slices.Sort(v.Topics)
	return v, nil
}

// regexToResolve returns the member's regular expression if it must be resolved before the heartbeat can be handled, and ""
// otherwise. group may be nil.
func (m *machine) regexToResolve(group *consumerGroup, req *consumerHeartbeat) string {
	if req.resolved != nil {
		return ""
	}

	// A heartbeat omits the expression if it has not changed.
	regex := req.SubscribedTopicRegex
	if regex == nil && group != nil && group.members[req.MemberId] != nil {
		regex = group.members[req.MemberId].meta.SubscribedTopicRegex
	}
	if regex == nil || *regex == "" {
		return ""
	}

	if group == nil || group.regexes[*regex] == nil {
		return *regex
	}

	resolved := group.regexes[*regex]
	ageMs := m.Runtime.SteadyMs() - resolved.Timestamp
	switch {
	case ageMs < 0: // the previous coordinator's clock was ahead
		return *regex
	case ageMs < regexPauseMs:
		return ""
	case ageMs < m.config.ConsumerRegexRefreshMs && resolved.Version >= m.topicsVersion: // no topic has changed since
		return ""
	}
	return *regex
}

// storeMatches stores the topics that match a regular expression and reports whether they have changed.
func (c *groupChange) storeMatches(regex string, v *wire.ConsumerGroupRegularExpressionValue) bool {
	old := c.consumerGroup.regexes[regex]
	v.Timestamp = c.m.Runtime.SteadyMs()
	c.setRegex(regex, v)
	c.op.Append(regexRecord(c.id, regex, v))

	if old == nil {
		return len(v.Topics) > 0
	}
	return !slices.Equal(old.Topics, v.Topics)
}
