package reassign

import (
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

const leaderElectionAbout = "This tool attempts to elect a new leader for a set of topic partitions. " +
	"The type of elections supported are preferred replicas and unclean replicas."

// leaderElectionOptions are the options of kafka-leader-election.
type leaderElectionOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, commandConfig, adminConfig, file *joptsimple.Option
	topic, partition, all, electionType         *joptsimple.Option
}

func newLeaderElectionOptions() *leaderElectionOptions {
	p := joptsimple.NewParser()
	o := &leaderElectionOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "A hostname and port for the broker to connect to, in the form host:port. "+
		"Multiple comma separated URLs can be given. REQUIRED.").WithRequired("host:port")
	o.adminConfig = p.Accepts("admin.config", "(DEPRECATED) Configuration properties files to pass to the admin client. "+
		"This option will be removed in a future version. Use --command-config instead.").WithRequired("config file")
	o.commandConfig = p.Accepts("command-config", "Config properties file to pass to the admin client.").WithRequired("Config file")
	o.file = p.Accepts("path-to-json-file", "The JSON file with the list  of partition for which leader elections should be performed. "+
		"This is an example format. \n{\"partitions\":\n\t[{\"topic\": \"foo\", \"partition\": 1},\n"+
		"\t {\"topic\": \"foobar\", \"partition\": 2}]\n}\n"+
		"Not allowed if --all-topic-partitions or --topic flags are specified.").WithRequired("Path to JSON file")
	o.topic = p.Accepts("topic", "Name of topic for which to perform an election. Not allowed if --path-to-json-file or "+
		"--all-topic-partitions is specified.").WithRequired("topic name")
	o.partition = p.Accepts("partition", "Partition id for which to perform an election. REQUIRED if --topic is specified.").
		WithRequired("partition id").OfType("Integer")
	o.all = p.Accepts("all-topic-partitions", "Perform election on all of the eligible topic partitions based on the type of election "+
		"(see the --election-type flag). Not allowed if --topic or --path-to-json-file is specified.")
	o.electionType = p.Accepts("election-type",
		"Type of election to attempt. Possible values are \"preferred\" for preferred leader election "+
			"or \"unclean\" for unclean leader election. If preferred election is selection, the election is only performed if the current leader "+
			"is not the preferred leader for the topic partition. If unclean election is selected, the election is only performed if there are no "+
			"leader for the topic partition. REQUIRED.").WithRequired("election type").OfType("[PREFERRED,UNCLEAN]")
	return o
}

func adminCommandFailed(text string) error {
	return &java.Exception{Class: "org.apache.kafka.tools.AdminCommandFailedException", Text: text}
}

func adminOperationFailed(text string) error {
	return &java.Exception{Class: "org.apache.kafka.tools.AdminOperationException", Text: text}
}

// check reports missing options and invalid combinations.
func (o *leaderElectionOptions) check() error {
	var missing []string
	for _, opt := range []*joptsimple.Option{o.bootstrap, o.electionType} {
		if !o.set.Has(opt) {
			missing = append(missing, opt.Name)
		}
	}

	switch {
	case len(missing) > 0:
		return adminCommandFailed("Missing required option(s): " + strings.Join(missing, ", "))
	case joptsimple.CountGiven(o.set, o.topic, o.all, o.file) != 1:
		return adminCommandFailed("One and only one of the following options is required: topic, all-topic-partitions, path-to-json-file")
	case o.set.Has(o.topic) && !o.set.Has(o.partition):
		return adminCommandFailed("Missing required option(s): partition")
	case !o.set.Has(o.topic) && o.set.Has(o.partition):
		return adminCommandFailed("Option partition is only allowed if topic is used")
	}
	return joptsimple.RejectOptions(o.set, o.adminConfig, o.commandConfig)
}

// The election types in an ElectLeaders request.
const (
	electPreferred int8 = 0
	electUnclean   int8 = 1
)

func (o *leaderElectionOptions) givenElectionType() (int8, error) {
	text, err := o.set.Value(o.electionType)
	switch {
	case err != nil:
		return 0, err
	case strings.EqualFold(text, "preferred"):
		return electPreferred, nil
	case strings.EqualFold(text, "unclean"):
		return electUnclean, nil
	}
	return 0, &joptsimple.OptionError{
		Class: "joptsimple.OptionArgumentConversionException", Text: "Cannot parse argument '" + text + "' of option election-type",
	}
}

// partitions returns the given partitions. nil means all partitions of the cluster.
func (o *leaderElectionOptions) partitions() ([]clusterinfo.TopicPartition, error) {
	if o.set.Has(o.file) {
		path, err := o.set.Value(o.file)
		if err != nil {
			return nil, err
		}
		return readElectionFile(path)
	}

	if !o.set.Has(o.topic) {
		return nil, nil
	}

	topic, err := o.set.Value(o.topic)
	if err != nil {
		return nil, err
	}
	id, err := o.set.Number(o.partition)
	return []clusterinfo.TopicPartition{{Topic: topic, Partition: int32(id)}}, err
}

const electionTimeout = 30 * time.Second

func readElectionFile(path string) ([]clusterinfo.TopicPartition, error) {
	raw, err := textfile.Read(path)
	if err != nil {
		missing := &java.Exception{Class: "java.io.IOException", Text: "Unable to read file " + path, Cause: err}
		return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: java.ExceptionLine(missing), Cause: missing}
	}

	root, ok := java.ParseJSON(string(raw))
	if !ok {
		return nil, adminOperationFailed("Replica election data is empty")
	}
	fields, err := root.Object()
	if err != nil {
		return nil, err
	}

	list, ok := fields["partitions"]
	if !ok {
		return nil, adminOperationFailed("Replica election data is missing \"partitions\" field")
	}
	items, err := java.JSONValue{Raw: list}.Array()
	if err != nil {
		return nil, err
	}

	partitions := []clusterinfo.TopicPartition{} // not nil, which would select all partitions
	var duplicates []string
	for _, item := range items {
		tp, err := readTopicPartition(item)
		if err != nil {
			return nil, err
		}
		if slices.Contains(partitions, tp) {
			duplicates = append(duplicates, tp.String())
			continue
		}
		partitions = append(partitions, tp)
	}

	if len(duplicates) > 0 {
		slices.Sort(duplicates)
		return nil, adminOperationFailed("Replica election data contains duplicate partitions: [" +
			strings.Join(slices.Compact(duplicates), ", ") + "]")
	}
	return partitions, nil
}

// readTopicPartition parses {"topic":"t","partition":0}.
func readTopicPartition(v java.JSONValue) (clusterinfo.TopicPartition, error) {
	fields, err := v.Object()
	if err != nil {
		return clusterinfo.TopicPartition{}, err
	}

	topic, err := fields.Field("topic")
	if err != nil {
		return clusterinfo.TopicPartition{}, err
	}
	partition, err := fields.Field("partition")
	if err != nil {
		return clusterinfo.TopicPartition{}, err
	}

	name, err := topic.Text()
	if err != nil {
		return clusterinfo.TopicPartition{}, err
	}
	id, err := partition.Int32()
	return clusterinfo.TopicPartition{Topic: name, Partition: id}, err
}
