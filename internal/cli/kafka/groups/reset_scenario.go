package groups

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// resetOptions are the options that select a group's new offsets. Options that a tool does not support are nil.
type resetOptions struct {
	set *joptsimple.OptionSet

	group, topic                     *joptsimple.Option
	dryRun, execute, export          *joptsimple.Option
	toOffset, fromFile, toDatetime   *joptsimple.Option
	byDuration, toEarliest, toLatest *joptsimple.Option
	toCurrent, shiftBy               *joptsimple.Option
}

// Help texts that several tools share.
const (
	verboseHelp = "Provide additional information, if any, when describing the group. " +
		"This option may be used with the --describe option only."
	dryRunHelp  = "Output offset reset information without executing the operation. Supported operation: reset-offsets."
	timeoutHelp = "The timeout that can be set for some use cases. For example, it can be used when describing the group " +
		"to specify the maximum amount of time in milliseconds to wait before the group stabilizes."
)

// acceptReset defines the options that all tools with --reset-offsets have.
func (o *resetOptions) acceptReset(p *joptsimple.Parser, dryRun string) {
	o.dryRun = p.Accepts("dry-run", dryRun)
	o.execute = p.Accepts("execute", "Execute the offset reset operation. Supported operation: reset-offsets.")
	o.export = p.Accepts("export", "Generate offset reset information in CSV format for export to a file. Supported operation: reset-offsets.")
	o.toOffset = p.Accepts("to-offset", "Reset offsets to a specific offset.").WithRequired("offset").OfType("Long")
	o.fromFile = p.Accepts("from-file", "Reset offsets to values defined in CSV file.").WithRequired("path to CSV file")
	o.toDatetime = p.Accepts("to-datetime",
		"Reset offsets to offset from datetime. Format: 'YYYY-MM-DDThh:mm:ss.sss'").WithRequired("datetime")
	o.toEarliest = p.Accepts("to-earliest", "Reset offsets to earliest offset.")
	o.toLatest = p.Accepts("to-latest", "Reset offsets to latest offset.")
	o.toCurrent = p.Accepts("to-current", "Reset offsets to current offset.")
}

// acceptRelative defines the scenarios that share groups do not have.
func (o *resetOptions) acceptRelative(p *joptsimple.Parser) {
	o.byDuration = p.Accepts("by-duration", "Reset offsets by duration from current timestamp. Format: 'PnDTnHnMnS'").WithRequired("duration")
	o.shiftBy = p.Accepts("shift-by", "Reset offsets shifting current offset by 'n', where 'n' can be positive or negative.").
		WithRequired("number-of-offsets").OfType("Long")
}

// scenarios returns the options that select new offsets, in the order in which Kafka's tools check them for conflicts.
// It requires acceptRelative.
func (o *resetOptions) scenarios() []*joptsimple.Option {
	return []*joptsimple.Option{o.toOffset, o.toDatetime, o.byDuration, o.toEarliest, o.toLatest, o.toCurrent, o.shiftBy, o.fromFile}
}

// scenarioRequired returns the usage error for errNoScenario.
func (o *resetOptions) scenarioRequired(reset *joptsimple.Option) error {
	return joptsimple.Usage("Option '%s' requires one of the following scenarios: [%s]", reset, joptsimple.JoinOptions(o.scenarios()))
}

// rejectCombinations returns an error if more than one of the options is given.
func rejectCombinations(s *joptsimple.OptionSet, options ...*joptsimple.Option) error {
	for _, o := range options {
		if err := joptsimple.RejectOptions(s, o, options...); err != nil {
			return err
		}
	}
	return nil
}

// offsetResetter computes the new offsets for a group of any type.
type offsetResetter struct {
	*adminclient.Client
	*resetOptions
	// current returns the offsets that --shift-by and --to-current start from.
	current func(group string) (map[clusterinfo.TopicPartition]committedOffset, error)
}

// errNoScenario means that no option specifies the new offsets.
var errNoScenario = errors.New("no scenario")

const resetterLogger = "org.apache.kafka.tools.GroupOffsetsResetter"

// newOffsets computes the new offsets according to the given scenario.
func (t *offsetResetter) newOffsets(group string, partitions []clusterinfo.TopicPartition) (map[clusterinfo.TopicPartition]int64, error) {
	switch {
	case t.set.Has(t.toOffset):
		offset, err := t.set.Number(t.toOffset)
		if err != nil {
			return nil, err
		}
		return t.clamp(partitions, func(clusterinfo.TopicPartition) int64 { return offset })
	case t.set.Has(t.toEarliest):
		return t.offsetsAt(partitions, adminclient.EarliestOffset)
	case t.set.Has(t.toLatest):
		return t.offsetsAt(partitions, adminclient.LatestOffset)
	case t.set.Has(t.shiftBy):
		return t.shifted(group, partitions)
	case t.set.Has(t.toDatetime):
		return t.atDatetime(partitions)
	case t.set.Has(t.byDuration):
		return t.beforeNow(partitions)
	case t.set.Has(t.fromFile):
		return t.planned(group)
	case t.set.Has(t.toCurrent):
		return t.currentOffsets(group, partitions)
	}
	return nil, errNoScenario
}

// offsetsAt returns the offsets for a timestamp, or an error if the lookup fails for any partition. The offset is negative if no
// record has this or a later timestamp.
func (t *offsetResetter) offsetsAt(partitions []clusterinfo.TopicPartition, timestamp int64) (map[clusterinfo.TopicPartition]int64, error) {
	listed, err := t.ListOffsets(partitions, timestamp)
	if err != nil {
		return nil, runtimeFailed(err)
	}

	offsets := map[clusterinfo.TopicPartition]int64{}
	for _, tp := range partitions {
		if err := listed[tp].Err; err != nil {
			return nil, runtimeFailed(err)
		}
		offsets[tp] = listed[tp].Offset
	}
	return offsets, nil
}

// runtimeFailed wraps the error of a failed request in a RuntimeException, as Kafka's tool
// does.
func runtimeFailed(err error) error {
	return &java.Exception{Class: "java.lang.RuntimeException", Text: java.ExceptionLine(java.ExecutionFailed(err)), Cause: err}
}

// clamp limits the requested offsets to the range of the log.
func (t *offsetResetter) clamp(
	partitions []clusterinfo.TopicPartition, want func(clusterinfo.TopicPartition) int64,
) (map[clusterinfo.TopicPartition]int64, error) {
	starts, err := t.offsetsAt(partitions, adminclient.EarliestOffset)
	if err != nil {
		return nil, err
	}
	ends, err := t.offsetsAt(partitions, adminclient.LatestOffset)
	if err != nil {
		return nil, err
	}

	offsets := map[clusterinfo.TopicPartition]int64{}
	for _, tp := range partitions {
		offset := want(tp)
		switch start, end := starts[tp], ends[tp]; {
		case offset > end:
			t.Env.Log("WARN", fmt.Sprintf("New offset (%d) is higher than latest offset for topic partition %s. Value will be set to %d.",
				offset, tp, end), resetterLogger)
			offset = end
		case offset < start:
			t.Env.Log("WARN", fmt.Sprintf("New offset (%d) is lower than earliest offset for topic partition %s. Value will be set to %d.",
				offset, tp, start), resetterLogger)
			offset = start
		}
		offsets[tp] = offset
	}
	return offsets, nil
}

// shifted implements --shift-by. Every partition must have a committed offset.
func (t *offsetResetter) shifted(group string, partitions []clusterinfo.TopicPartition) (map[clusterinfo.TopicPartition]int64, error) {
	by, err := t.set.Number(t.shiftBy)
	if err != nil {
		return nil, err
	}
	commits, err := t.current(group)
	if err != nil {
		return nil, err
	}

	for _, tp := range partitions {
		if _, ok := commits[tp]; !ok {
			return nil, java.IllegalArgument("Cannot shift offset for partition " + tp.String() + " since there is no current committed offset")
		}
	}

	return t.clamp(partitions, func(tp clusterinfo.TopicPartition) int64 { return commits[tp].offset + by })
}

func (t *offsetResetter) atDatetime(partitions []clusterinfo.TopicPartition) (map[clusterinfo.TopicPartition]int64, error) {
	text, err := t.set.Value(t.toDatetime)
	if err != nil {
		return nil, err
	}
	at, err := java.ParseDatetime(text)
	if err != nil {
		return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: java.ExceptionLine(err), Cause: err}
	}
	return t.atTimestamp(partitions, at)
}

// beforeNow implements --by-duration.
func (t *offsetResetter) beforeNow(partitions []clusterinfo.TopicPartition) (map[clusterinfo.TopicPartition]int64, error) {
	text, err := t.set.Value(t.byDuration)
	if err != nil {
		return nil, err
	}
	d, err := java.ParseDuration(text)
	if err != nil {
		return nil, err
	}
	return t.atTimestamp(partitions, t.Env.Now().Add(-d))
}

// atTimestamp returns the first offset with this or a later timestamp, or the end of the log
// if there is none.
func (t *offsetResetter) atTimestamp(partitions []clusterinfo.TopicPartition, at time.Time) (map[clusterinfo.TopicPartition]int64, error) {
	offsets, err := t.offsetsAt(partitions, max(at.UnixMilli(), 0)) // negative timestamps have special meanings in ListOffsets
	if err != nil {
		return nil, err
	}

	var beyond []clusterinfo.TopicPartition
	for _, tp := range partitions {
		if offsets[tp] < 0 {
			t.Env.Outf("\nWarn: Partition %d from topic %s is empty. Falling back to latest known offset.\n", tp.Partition, tp.Topic)
			beyond = append(beyond, tp)
		}
	}

	ends, err := t.offsetsAt(beyond, adminclient.LatestOffset)
	maps.Copy(offsets, ends)
	return offsets, err
}

// currentOffsets returns the committed offsets, using the log end offset for partitions without one.
func (t *offsetResetter) currentOffsets(group string, partitions []clusterinfo.TopicPartition) (partitionOffsets, error) {
	commits, err := t.current(group)
	if err != nil {
		return nil, err
	}

	offsets := map[clusterinfo.TopicPartition]int64{}
	var uncommitted []clusterinfo.TopicPartition
	for _, tp := range partitions {
		if c, ok := commits[tp]; ok {
			offsets[tp] = c.offset
		} else {
			uncommitted = append(uncommitted, tp)
		}
	}

	ends, err := t.offsetsAt(uncommitted, adminclient.LatestOffset)
	maps.Copy(offsets, ends)
	return offsets, err
}

// planned returns the group's offsets from --from-file, limited to the range of the log. If the file lacks the group, it prints an
// error and returns none.
func (t *offsetResetter) planned(group string) (map[clusterinfo.TopicPartition]int64, error) {
	path, err := t.set.Value(t.fromFile)
	if err != nil {
		return nil, err
	}
	plan, err := readResetPlan(path, t.set.All(t.group))
	if err != nil {
		return nil, err
	}

	wanted, ok := plan[group]
	if !ok {
		printGroupsError(t.Env, "No reset plan for group "+group+" found.")
		return nil, nil
	}
	for _, offset := range wanted {
		if offset < 0 {
			return nil, joptsimple.Usage("Invalid negative offset")
		}
	}
	return t.clamp(clusterinfo.SortedPartitions(wanted), func(tp clusterinfo.TopicPartition) int64 { return wanted[tp] })
}
