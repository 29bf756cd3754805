package schema

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

const maxCheckedRecords = 1_000_000

type checkOptions struct {
	schemaFlags
	topic   string
	records int
	key     bool
}

// checkResult is the output of `brolga schema check`.
type checkResult struct {
	Subject    string   `json:"subject"`
	NewSubject bool     `json:"newSubject"` // the subject has no versions
	Level      string   `json:"compatibilityLevel,omitempty"`
	Compatible bool     `json:"compatible"`
	Reasons    []string `json:"reasons,omitempty"`

	// Set with --topic:
	Topic   string               `json:"topic,omitempty"`
	Records *schemaclient.Report `json:"records,omitempty"`
	Groups  []string             `json:"groups,omitempty"`
}

func (t *tool) checkCommand() *cobra.Command {
	var opts checkOptions
	cmd := t.command(native.Spec{
		Use: "check [SUBJECT] FILE [--topic TOPIC]", Short: "Check a schema against a subject's versions and a topic's records",
		Long: `Checks whether the registry would accept the schema in FILE, without registering it.

With --topic, it also reports which of the topic's most recent records a consumer with this schema could not
read, and which groups consume the topic. SUBJECT then defaults to TOPIC-value, or TOPIC-key with --key.

The exit code is 1 if the schema is incompatible or a record is unreadable.`,
		Args: cobra.RangeArgs(1, 2),
		Example: `brolga schema check orders-value order-v2.avsc
brolga schema check order-v2.avsc --topic orders`,
		Complete: []native.Names{subjectOrFile, native.Files},
	}, func(args []string) error {
		switch flags := t.cli.Cmd.Flags(); {
		case opts.topic == "" && len(args) == 1:
			return native.Usagef("Specify a subject or --topic.")
		case opts.topic == "" && (flags.Changed("records") || flags.Changed("key")):
			return native.Usagef("--records and --key require --topic.")
		case opts.records < 1 || opts.records > maxCheckedRecords:
			return native.Usagef("--records must be between 1 and %d.", maxCheckedRecords)
		case len(args) == 1:
			args = []string{schema.TopicSubject(opts.topic, opts.key), args[0]}
		}
		return t.check(args[0], args[1], opts)
	})

	opts.add(cmd)
	cmd.Flags().StringVar(&opts.topic, "topic", "", "check the records of this `topic`")
	cmd.Flags().IntVar(&opts.records, "records", 1000, "`number` of records to check")
	cmd.Flags().BoolVar(&opts.key, "key", false, "check keys instead of values")
	native.CompleteFlag(t.env, cmd, "topic", native.Topics)
	return cmd
}

// subjectOrFile completes the first argument, which is usually the file if --topic is given.
func subjectOrFile(ctx context.Context, c *native.Call) ([]string, error) {
	if c.Cmd.Flags().Changed("topic") {
		return native.Files(ctx, c)
	}
	return native.Subjects(ctx, c)
}

func (t *tool) check(subject, path string, opts checkOptions) error {
	definition, err := t.readSchema(path, opts.schemaFlags)
	if err != nil {
		return err
	}

	inSubject := definition
	inSubject.Subject = subject // references are relative to its context
	parsed, err := t.registry.Parse(t.ctx, inSubject)
	if err != nil {
		return fmt.Errorf("Invalid %s schema in %s: %w", definition.Type, path, err)
	}

	result := checkResult{Subject: subject, Topic: opts.topic}
	if err := t.checkCompatibility(definition, &result); err != nil {
		return err
	}
	if opts.topic != "" {
		if err := t.checkRecords(parsed, opts, &result); err != nil {
			return err
		}
	}

	if t.cli.JSON {
		err = t.cli.Result(result)
	} else {
		result.print(t.env)
	}
	if !result.Compatible || (result.Records != nil && result.Records.Unreadable > 0) {
		return native.Exit(native.ExitFailure)
	}
	return err
}

// checkCompatibility fills in whether the registry would accept a schema under the result's subject.
func (t *tool) checkCompatibility(definition schemaclient.Definition, result *checkResult) error {
	if _, err := t.registry.SubjectVersions(t.ctx, result.Subject); err != nil {
		result.NewSubject, result.Compatible = true, true
		if schemaclient.IsNotFound(err) {
			return nil
		}
		return err
	}

	var response sr.CheckCompatibilityResult
	path := "/compatibility" + schemaclient.SubjectPath(result.Subject) + "/versions"
	if err := t.registry.Do(sr.WithParams(t.ctx, sr.Verbose), http.MethodPost, path, definition, &response); err != nil {
		return err
	}
	result.Compatible, result.Reasons = response.Is, response.Messages

	// The level is only informative, so it is omitted if it cannot be read.
	if config := t.registry.Compatibility(sr.WithParams(t.ctx, sr.DefaultToGlobal), result.Subject)[0]; config.Err == nil {
		result.Level = config.Level.String()
	}
	return nil
}

// checkRecords fills in which of the topic's latest records a schema cannot read, and which groups consume the topic.
func (t *tool) checkRecords(reader *schema.Schema, opts checkOptions, result *checkResult) error {
	view, err := t.cli.Open()
	if err != nil {
		return err
	}
	cluster := view.Client
	cluster.Timeout = t.cli.TimeoutOr(15 * time.Second)

	records, err := lastRecords(t.ctx, cluster, opts.topic, opts.records)
	if err != nil {
		return fmt.Errorf("Failed to read topic %s: %w", opts.topic, err)
	}

	checker := schemaclient.Checker{Client: t.registry, Reader: reader, Key: opts.key}
	for _, record := range records {
		if err := checker.Add(t.ctx, record); err != nil {
			return err
		}
	}
	result.Records = &checker.Report

	ctx, cancel := context.WithTimeout(t.ctx, cluster.Timeout)
	defer cancel()
	result.Groups, err = schemaclient.ConsumerGroups(ctx, kadm.NewClient(cluster.Client.Client), opts.topic)
	return err
}

func (r *checkResult) print(env *process.Env) {
	level := ""
	if r.Level != "" {
		level = " (" + r.Level + ")"
	}
	switch {
	case r.NewSubject:
		env.Outf("Subject %s has no versions, so any valid schema is compatible.\n", r.Subject)
	case r.Compatible:
		env.Outf("The schema is compatible with subject %s%s.\n", r.Subject, level)
	default:
		env.Outf("The schema is not compatible with subject %s%s:\n", r.Subject, level)
		for _, reason := range r.Reasons {
			if text := describeReason(reason); text != "" {
				env.Outln("  " + text)
			}
		}
	}

	if r.Records == nil {
		return
	}
	switch checked := wording.Count(r.Records.Checked, "record"); {
	case r.Records.Checked == 0:
		env.Outf("Topic %s has no records.\n", r.Topic)
	case r.Records.Unreadable == 0:
		env.Outf("It can read the last %s of topic %s.\n", checked, r.Topic)
	default:
		env.Outf("It cannot read %d of the last %s of topic %s:\n", r.Records.Unreadable, checked, r.Topic)
	}

	for _, p := range r.Records.Problems {
		written := ""
		if p.SchemaID != "" {
			written = " written with schema " + p.SchemaID
		}
		env.Outf("  %s%s: %s\n", wording.Count(p.Count, "record"), written, p.Reason)
		for _, e := range p.Examples {
			env.Outf("    partition %d, offset %d: %s\n", e.Partition, e.Offset, e.Data)
		}
	}
	env.Outf("Groups that consume %s: %s\n", r.Topic, cmp.Or(strings.Join(r.Groups, ", "), "none"))
}

// describeReason returns the readable part of one of Confluent's verbose compatibility messages, or "" if it has none.
func describeReason(reason string) string {
	if _, text, ok := strings.Cut(reason, "description:"); ok && strings.HasPrefix(reason, "{errorType:") {
		text, _, _ = strings.Cut(strings.TrimSuffix(text, "}"), ", additionalInfo:")
		return strings.TrimSuffix(strings.TrimLeft(text, `'"`), "'")
	}
	if version, ok := strings.CutPrefix(reason, "{oldSchemaVersion:"); ok {
		return "(compared with version " + strings.Trim(version, " }") + ")"
	}
	if strings.HasPrefix(reason, "{oldSchema:") || strings.HasPrefix(reason, "{validateFields:") {
		return ""
	}
	return reason
}
