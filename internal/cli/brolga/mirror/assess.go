package mirror

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// assessedTopic is a topic that a mirror would copy.
type assessedTopic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	// Offsets includes transaction markers and records that compaction has removed. Bytes covers one local replica.
	Offsets *int64 `json:"offsets"`
	Bytes   *int64 `json:"bytes"`

	detail kadm.TopicDetail
}

// assessment is a run of assess.
type assessment struct {
	*tool
	findings
	selected []*assessedTopic
	groups   int
	// The settings are nil if they could not be read.
	sourceSettings, localSettings settings
}

const useMirrorMaker = "Exclude the topic and copy it with MirrorMaker, or wait until all records in the old format have expired."

const howToGrant = "A wildcard ACL can lock other applications out; assess prints safe commands if an administrator runs it."

// assess reports what would block or endanger a migration from the source that the file args[0] describes.
func (t *tool) assess(args []string) error {
	a := &assessment{tool: t, selected: []*assessedTopic{}}
	wanted := t.selectedTopics().permit(t.source, adminapi.MirrorTopicsKey)
	all, err := t.source.topics()
	if err := cmp.Or(wanted.err, t.permittedGroups().err, err); err != nil {
		return err
	}

	for _, topic := range wanted.matchingTopics(all) {
		a.selected = append(a.selected, &assessedTopic{Topic: topic.Topic, Partitions: len(topic.Partitions), detail: topic})
	}

	a.add(health.Warning, "source", "Kafka omits the topics and groups that the principal may not describe.",
		"Check that this report has everything that you expect.")
	a.addList(health.Warning, "--topics", "No topic matches ", t.unmatchedTopics(all.Names()), "")
	if len(a.selected) == 0 {
		a.add(health.Warning, "source", "No topic is visible and selected.", "Check --topics and mirror.topics. "+howToGrant)
	}

	a.checkConnection()
	a.measure()
	inParallel(a.selected, func(topic *assessedTopic) {
		a.blockOnError("topic "+topic.Topic, a.checkConfigs(topic.Topic), "Grant DESCRIBE_CONFIGS on the topic. "+howToGrant)
		a.blockOnError("topic "+topic.Topic, a.checkRecords(topic), "Grant READ on the topic. "+howToGrant)
	})

	a.blockOnError("groups", a.checkGroups(), "Grant DESCRIBE on the groups. "+howToGrant)
	a.warnOnError("settings", a.checkSettings())
	a.checkUsers()
	a.warnOnError("ACLs", a.checkACLs(args[0]))
	if quotas, err := a.source.quotas(); len(quotas) > 0 || err != nil {
		a.add(health.Notice, "quotas", "A mirror does not copy any that the source has.", "Run brolga mirror copy-access.")
	}

	if t.destination != nil {
		a.checkDestination()
	} else {
		a.add(health.Notice, "destination", "None is selected, so brolga's default settings stand for it.", "")
	}
	return a.conclude()
}

// remedyFor returns grant if err is an authorization failure.
func remedyFor(err error, grant string) string {
	for _, denied := range []error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, wire.ClusterAuthorizationFailed,
	} {
		if errors.Is(err, denied) {
			return grant
		}
	}
	return "Check the health of the cluster, and run the command again."
}

// blockOnError reports the failure of a request that a mirror also needs.
func (a *assessment) blockOnError(subject string, err error, grant string) {
	if err != nil {
		a.add(health.Critical, subject, err.Error(), remedyFor(err, grant))
	}
}

// warnOnError reports the failure of a request that a mirror does not need.
func (a *assessment) warnOnError(subject string, err error) {
	if err != nil {
		a.add(health.Warning, subject, "Not checked, so the result is unknown. "+err.Error(),
			remedyFor(err, "Run the command as an administrator. Copying records and offsets does not need this permission."))
	}
}

// oldestMetadataVersion is the version of the Metadata request that Kafka 2.4 introduced.
const oldestMetadataVersion = 9

// checkConnection examines the source's file, and checks that each broker of the source is reachable and recent enough.
func (a *assessment) checkConnection() {
	props := a.source.props
	if !strings.HasSuffix(props.Protocol(), "SSL") {
		a.add(health.Warning, "source", "The connection is not encrypted.", "Use a listener with security.protocol=SASL_SSL or SSL.")
	}

	for _, key := range []string{adminapi.MirrorTopicsKey, adminapi.MirrorGroupsKey} {
		if _, ok := props[key]; !ok {
			a.add(health.Notice, "file", "It does not list what a mirror may copy in "+key+".",
				"Add "+key+"=REGEX before you install it on the brokers.")
		}
	}

	inParallel(a.source.brokers, func(id int32) {
		subject := fmt.Sprint("broker ", id)
		resp, err := call(a.source, "reach the broker", func(ctx context.Context) (*kmsg.MetadataResponse, error) {
			req := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}} // an empty list selects no topics, whereas null selects all
			return req.RequestWith(ctx, a.source.conn.Broker(int(id)))
		})
		switch {
		case err != nil:
			a.add(health.Critical, subject, err.Error(), "Start it, or make its advertised address reachable.")
		case resp.Version < oldestMetadataVersion:
			a.add(health.Critical, subject, "It runs a release before Kafka 2.4.", "Upgrade it, or migrate with MirrorMaker.")
		}
	})

	if slices.ContainsFunc(a.selected, func(topic *assessedTopic) bool { return topic.detail.ID == kadm.TopicID{} }) {
		a.add(health.Warning, "source", "It has no topic IDs (Kafka 2.8), so a topic fails if its last copied records expire during an outage.",
			"Keep outages shorter than the retention.")
	}
}

func (c *cluster) logDirs() (kadm.DescribedAllLogDirs, error) {
	return call(c, "describe the log directories", func(ctx context.Context) (kadm.DescribedAllLogDirs, error) {
		dirs, err := c.admin.DescribeAllLogDirs(ctx, nil)
		if err == nil && len(dirs.Sorted()) == 0 { // Kafka before 3.2 has no error code for this
			err = kerr.ClusterAuthorizationFailed
		}
		return dirs, err
	})
}

// measure sets the size of each topic from the largest replica of each partition.
func (a *assessment) measure() {
	dirs, err := a.source.logDirs()
	if err != nil {
		a.warnOnError("sizes", err)
		return
	}

	for _, topic := range a.selected {
		topic.Bytes = new(int64)
		for p := range topic.detail.Partitions {
			var largest int64
			dirs.Each(func(d kadm.DescribedLogDir) { largest = max(largest, d.Topics[topic.Topic][p].Size) })
			*topic.Bytes += largest
		}
	}
}

var oldFormatVersion = regexp.MustCompile(`^0\.(8|9|10)\b`)

// checkConfigs reports the configs of a topic that would block its copy, or that the copy would not have.
func (a *assessment) checkConfigs(topic string) error {
	configs, err := a.source.configs(topic)
	if err != nil {
		return err
	}

	subject := "topic " + topic
	copied := maps.Clone(configs.values)
	maps.DeleteFunc(copied, func(key, _ string) bool { return !config.MirroredTopicConfig(key) })
	if err := config.ValidateTopic(copied, func(string) (string, bool) { return "", false }); err != nil {
		a.add(health.Critical, subject, "brolga does not support its configuration: "+err.Error(),
			"Change the value in the source with kafka-configs.")
	}

	for _, key := range configs.overrides {
		setting := key + "=" + configs.values[key]
		switch _, known := config.Topic(key); {
		case !known:
			a.add(health.Warning, subject, "brolga does not support "+setting+", so it is not copied.", "Check that no application depends on it.")
		case !config.MirroredTopicConfig(key) && key != config.DeletionProtectionKey:
			a.add(health.Warning, subject, setting+" is not copied.", "If you need it, set it on the copy, or pass it to create with --config.")
		}
	}

	if format := configs.values["message.format.version"]; oldFormatVersion.MatchString(format) {
		a.add(health.Critical, subject, "It uses the message format of Kafka "+format+".", useMirrorMaker)
	}
	if config.IsTiered(configs.values) {
		a.add(health.Warning, subject, "It is tiered. The mirror also copies its remote records, which its size omits.",
			"Provide the disk space, or create the mirror with --config remote.storage.enable=true.")
	}
	if kept := configs.number("delete.retention.ms"); configs.hasPolicy("compact") && kept < time.Hour.Milliseconds() {
		a.add(health.Warning, subject, fmt.Sprintf("With delete.retention.ms=%d, the copy can fail if it takes or lags longer than that.", kept),
			"Raise it in the source until the migration is complete.")
	}
	return nil
}

var errOldFormat = errors.New("a message has format v0 or v1")

// checkFormat is a rangeread decoder that only looks at the format of each batch.
func checkFormat(opts kgo.ProcessFetchPartitionOpts, fetched *kmsg.FetchResponseTopicPartition) (kgo.FetchPartition, int64) {
	const lengthAt, lengthEnd, magicAt = 8, 12, 16 // the same in every format
	next := opts.Offset
	for b := fetched.RecordBatches; len(b) > magicAt; {
		if b[magicAt] < 2 {
			return kgo.FetchPartition{Err: errOldFormat}, opts.Offset
		}
		b = b[min(int64(len(b)), lengthEnd+int64(binary.BigEndian.Uint32(b[lengthAt:]))):]
		next++
	}
	return kgo.FetchPartition{}, next
}

// checkRecords reads the start and the end of each partition, and looks for hanging transactions.
func (a *assessment) checkRecords(topic *assessedTopic) error {
	for _, p := range topic.detail.Partitions.Sorted() {
		if p.Leader < 0 {
			return fmt.Errorf("Partition %d has no leader.", p.Partition)
		}
	}
	partitionBounds, err := a.source.bounds(topic.Topic)
	if err != nil {
		return err
	}

	topic.Offsets = new(int64)
	var oldest, newest []rangeread.Position
	for p, span := range partitionBounds {
		*topic.Offsets += span.end - span.start
		oldest = append(oldest, rangeread.Position{Partition: p, Offset: span.start})
		newest = append(newest, rangeread.Position{Partition: p, Offset: max(span.start, span.end-1)})
	}

	reader := a.source.reader(topic.detail)
	reader.Decode, reader.MaxBytes, reader.MaxWait = checkFormat, 64<<10, 10*time.Millisecond
	for _, positions := range [][]rangeread.Position{oldest, newest} {
		for p, got := range reader.Read(context.Background(), positions) {
			switch {
			case errors.Is(got.Err, errOldFormat):
				a.add(health.Critical, "topic "+topic.Topic, fmt.Sprintf("Partition %d has messages in format v0 or v1.", p), useMirrorMaker)
				return nil
			case got.Err != nil && !errors.Is(got.Err, rangeread.ErrDeleted):
				return fmt.Errorf("Partition %d: %w", p, got.Err)
			}
		}
	}

	return a.checkTransactions(topic.detail, partitionBounds)
}

// longestTransaction is the default of transaction.max.timeout.ms.
const longestTransaction = 15 * time.Minute

// checkTransactions reports the transactions that are open in before and do not end within a few seconds.
func (a *assessment) checkTransactions(topic kadm.TopicDetail, before map[int32]bounds) error {
	open := where(sortedKeys(before), func(partition int32) bool { return before[partition].stable < before[partition].end })
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	for len(open) > 0 && sched.Sleep(ctx, 200*time.Millisecond) == nil {
		after, err := a.source.bounds(topic.Topic)
		if err != nil {
			return err
		}
		open = where(open, func(partition int32) bool { return after[partition].stable == before[partition].stable })
	}

	for _, partition := range open {
		log := partitionLog{a.source, topic, partition}
		records := log.read(before[partition].stable, before[partition].end, everything)
		first := records.next()
		hanging := first != nil && a.isHanging(first)
		// The transaction may have ended while it was being examined, so the last stable offset is read again.
		after, err := log.bounds()
		if err := cmp.Or(records.err, err); err != nil {
			return err
		}

		if first == nil || after.stable != before[partition].stable {
			continue
		}
		kind, verdict := health.Warning, "is open"
		if hanging {
			kind, verdict = health.Critical, "appears to be hanging"
		}
		a.add(kind, "partition "+log.String(), fmt.Sprintf("The transaction of producer %d at offset %d %s; its first record is %s old. "+
			"It delays all group offsets and the promotion.", first.ProducerID, first.Offset, verdict,
			wording.FormatDuration(a.env.Now().Sub(first.Timestamp))),
			"If it does not end, confirm it as a super user with kafka-transactions find-hanging and end it with kafka-transactions abort.")
	}
	return nil
}

// isHanging reports whether the coordinator of a record's open transaction will never write a marker. Asking it needs Kafka 3.0 and
// permission for the transactional ID. Otherwise the record's timestamp decides, although a producer can choose that.
func (a *assessment) isHanging(first *kgo.Record) bool {
	listed, _ := call(a.source, "list the transactions", func(ctx context.Context) (kadm.ListedTransactions, error) {
		return a.source.admin.ListTransactions(ctx, []int64{first.ProducerID}, nil)
	})
	if len(listed) == 0 {
		return a.env.Now().Sub(first.Timestamp) > longestTransaction
	}
	return slices.Contains([]string{"Empty", "CompleteCommit", "CompleteAbort"}, listed.Sorted()[0].State)
}

// checkGroups counts the groups that a mirror may copy, and checks that the principal can read their offsets. Share groups get a
// warning instead.
func (a *assessment) checkGroups() error {
	listed, err := a.source.groups()
	if err != nil {
		return err
	}

	permitted := a.permittedGroups()
	groups := where(listed.Sorted(), func(group kadm.ListedGroup) bool { return permitted.matches(group.Group) })
	a.groups = len(groups)
	inParallel(groups, func(group kadm.ListedGroup) {
		if isShareGroup(group) {
			a.add(health.Warning, "share group "+group.Group,
				"Its finished jobs may run again, unless it moves with a promotion and the mirror's user has CLUSTER_ACTION.",
				"If it starts before its topics are promoted, first run brolga mirror sync-group NAME GROUP, or it skips its backlog.")
			return
		}
		_, err := a.source.committed(group.Group, false)
		a.blockOnError("group "+group.Group, err, "Grant DESCRIBE on the group. "+howToGrant)
	})

	a.warnOnError("group configs", a.checkGroupConfigs(listed))
	return nil
}

// checkUsers reports the SCRAM credentials that the destination lacks. Passwords cannot be compared.
func (a *assessment) checkUsers() {
	const remedy = "Create them in the destination with kafka-configs --alter --user NAME --add-config 'MECHANISM=[password=PASSWORD]', " +
		"and issue new delegation tokens."
	users, err := call(a.source, "list the SCRAM users", a.source.manager.Users)
	var local map[string]map[kadm.ScramMechanism]int32 // the iteration counts
	if a.destination != nil {
		local, _ = call(a.destination, "list the SCRAM users", a.destination.manager.Users) // after a failure, all count as missing
	}

	if errors.Is(err, errors.ErrUnsupported) {
		a.add(health.Warning, "users", "SCRAM credentials are not copied, and Kafka before 2.7 cannot list them.", remedy)
		return
	}
	a.warnOnError("users", err)

	for _, m := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		missing := where(sortedKeys(users), func(user string) bool { return users[user][m] > 0 && local[user][m] == 0 })
		a.addList(health.Warning, "users", "SCRAM credentials are not copied, so these users cannot log in here with "+m.String()+": ",
			missing, remedy)
	}
}

// checkACLs reports what to do about the source's ACLs, if it has an authorizer. It uses the settings that checkSettings has read.
func (a *assessment) checkACLs(file string) error {
	entries, err := a.source.allACLs()
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil
	}
	if err != nil {
		return err
	}

	principals := map[string]bool{}
	for _, entry := range entries {
		principals[entry.Principal] = true
	}
	a.addList(health.Notice, "ACLs", "They name ", sortedKeys(principals),
		"Give these principals the same names in the destination, and run brolga mirror copy-access.")
	a.addList(health.Warning, "ACLs", "Those of the cluster resource are not copied: ", describeEach("", where(entries, acl.onCluster)),
		"Create the ones that applications need in the destination, such as CREATE and IDEMPOTENT_WRITE.")

	a.adviseGrants(entries, file)
	a.add(health.Notice, "mirror's user",
		"It cannot see a topic or group that it may not describe, and neither status nor a failover names one.",
		"Unless it has ACLs for '*', run assess again after you add ACLs for other names.")
	a.compareAuthorizers(health.Warning, health.Warning, a.sourceSettings, a.localSettings)
	return nil
}

func bytesText(n *int64) string {
	if n == nil {
		return unknown
	}
	return wording.FormatBytes(*n)
}

// conclude prints the report. Unless that fails, it returns an ExitError, whose code is 0 if there are no blockers.
func (a *assessment) conclude() error {
	report := a.report("blocker")
	blockers := a.count(health.Critical)
	exit := &process.ExitError{Code: min(blockers, 1)}
	if a.cli.JSON {
		return cmp.Or[error](a.cli.Result(map[string]any{
			"clusterId": a.source.id, "brokers": len(a.source.brokers), "topics": a.selected, "groups": a.groups, "findings": report,
		}), exit)
	}

	a.env.Outf("Cluster %s has %s. A mirror would copy %s and %s.\n\n", a.source.id,
		wording.Count(len(a.source.brokers), "broker"), wording.Count(len(a.selected), "topic"), wording.Count(a.groups, "group"))

	rows := []string{"TOPIC\tPARTITIONS\tOFFSETS\tSIZE"}
	var total int64
	for _, topic := range a.selected {
		rows = append(rows, fmt.Sprintf("%s\t%d\t%s\t%s", wording.Escape(topic.Topic), topic.Partitions,
			numberText(topic.Offsets), bytesText(topic.Bytes)))
		if topic.Bytes != nil {
			total += *topic.Bytes
		}
	}
	native.PrintRows(a.env, rows)
	if total > 0 {
		a.env.Outf("Total: %s before replication\n", wording.FormatBytes(total))
	}

	a.env.Outln("")
	printReport(a.env, report)
	a.env.Outf("\nFound %s and %s.\n", wording.Count(blockers, "blocker"), wording.Count(a.count(health.Warning), "warning"))
	return exit
}
