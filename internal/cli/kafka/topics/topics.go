package topics

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs kafka-topics, which creates, lists, describes, alters and deletes topics.
func Run(env *process.Env, args []string) int {
	opts := newTopicsOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	tool, err := openTopics(env, opts)
	if err != nil {
		return opts.parser.Stop(env, err)
	}
	defer tool.Close()

	if err := tool.run(); err != nil {
		env.Outln("Error while executing topic command : " + err.Error())
		env.Log("ERROR", java.ExceptionLine(err)+"\n", "org.apache.kafka.tools.TopicCommand")
		return 1
	}
	return 0
}

// topicsTool holds the state of one invocation of kafka-topics.
type topicsTool struct {
	*adminclient.Client
	*topicsOptions
}

func openTopics(env *process.Env, o *topicsOptions) (*topicsTool, error) {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return nil, err
	}
	bootstrap, err := o.set.Value(o.bootstrap)
	if err != nil {
		return nil, err
	}
	a, err := adminclient.New(env, props, bootstrap)
	if err != nil {
		return nil, err
	}
	return &topicsTool{a, o}, nil
}

func (t *topicsTool) run() error {
	switch {
	case t.set.Has(t.create):
		return t.createTopic()
	case t.set.Has(t.alter):
		return t.alterTopics()
	case t.set.Has(t.list):
		return t.listTopics()
	case t.set.Has(t.describe):
		return t.describeTopics()
	default:
		return t.deleteTopics()
	}
}

func (t *topicsTool) listTopics() error {
	names, err := t.matchingTopics()
	if err != nil {
		return err
	}
	t.Env.Outln(strings.Join(names, "\n"))
	return nil
}

// matchingTopics returns the sorted names of the topics that match --topic, or of all topics
// without it.
func (t *topicsTool) matchingTopics() ([]string, error) {
	all, err := t.TopicNames()
	if err != nil {
		return nil, err
	}

	keep := func(string) bool { return true }
	if t.set.Has(t.topic) {
		pattern, err := t.set.Value(t.topic)
		if err != nil {
			return nil, err
		}
		filter, err := adminclient.NewTopicFilter(pattern)
		if err != nil {
			return nil, err
		}
		keep = filter.Matches
	}

	noInternal := t.set.Has(t.excludeInternal)
	return slices.DeleteFunc(all, func(name string) bool {
		return !keep(name) || (noInternal && isInternalTopic(name))
	}), nil
}

// mustExist returns an error if no topic matches --topic, unless --if-exists is given. found is the number of matches.
func (t *topicsTool) mustExist(found int) error {
	name, err := t.set.Value(t.topic)
	if err != nil || found > 0 || name == "" || t.set.Has(t.ifExists) {
		return err
	}
	return java.IllegalArgument("Topic '" + name + "' does not exist as expected")
}

// isInternalTopic reports whether Kafka uses the topic internally.
func isInternalTopic(topic string) bool {
	return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state"
}

// openAdmin creates an admin client from the tool's address and config file options.
func openAdmin(env *process.Env, set *joptsimple.OptionSet, bootstrap, commandConfig *joptsimple.Option) (*adminclient.Client, error) {
	props, err := connection.LoadPropsOption(set, commandConfig)
	if err != nil {
		return nil, err
	}
	servers, err := set.Value(bootstrap)
	if err != nil {
		return nil, err
	}
	return adminclient.New(env, props, servers)
}
