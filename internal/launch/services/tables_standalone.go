package services

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/tables"
)

// standaloneWriterOptions sets the options that a broker would take from its cluster.
func standaloneWriterOptions(h *host.Host, opts *tables.WriterOptions) error {
	if h.Settings.String(TablesURLKey) == "" {
		return errors.New("Set tables.url to the location of the tables, such as s3://bucket/prefix or file:///directory")
	}
	// A broker's configuration has the rules that relate these keys to one another.
	asBroker := config.Standalone()
	maps.Copy(asBroker, valuesOf(h.Settings, warehouseDefs()))
	asBroker["log.dirs"] = os.DevNull // there are no logs that the tables could overlap
	if _, err := config.Load(asBroker, nil); err != nil {
		return err
	}

	topics, err := listedTopics(h.Settings)
	if err != nil {
		return err
	}
	opts.Topics = func() []tables.Topic { return slices.Clone(topics) }

	// A cluster is secured if the writer logs in, or unless it says that it has no authorizer. Only that is asked again, because the
	// cluster may get one.
	secured := h.Settings.UsesSASL() || h.Settings.HasCertificate()
	opts.Secured = func(ctx context.Context, kafka *kgo.Client) (_ bool, err error) {
		if !secured {
			secured, err = connpool.HasAuthorizer(ctx, kafka)
		}
		return secured, err
	}

	opts.Registry, err = standaloneSchemas(h)
	return err
}

func listedTopics(settings host.Settings) (topics []tables.Topic, _ error) {
	retention := config.TableRetention(settings.Long("table.retention.ms"))
	for _, name := range slices.Sorted(slices.Values(settings.List("topics"))) {
		if reason := metadata.InvalidTopicNameReason(name); reason != "" {
			return nil, settings.Invalid("topics", reason)
		}
		topics = append(topics, tables.Topic{Name: name, Retention: retention, RawJSON: !settings.Bool("table.json.columns")})
	}

	if len(topics) == 0 {
		return nil, errors.New("Set topics to a comma-separated list of the topics to copy")
	}
	return topics, nil
}

// standaloneSchemas returns tables.WriterOptions.Registry.
func standaloneSchemas(h *host.Host) (func() (*schemaclient.Client, error), error) {
	opts, err := remoteRegistry(h.Settings)
	urls, login := h.Settings.String(registryURLKey), h.Settings.String(registryLoginKey)
	switch {
	case err != nil:
		return nil, err
	case login != "" && (urls == "" || urls == web.Off):
		return nil, errors.New(registryLoginKey + " requires " + registryURLKey)
	case urls == web.Off:
		return func() (*schemaclient.Client, error) { return nil, nil }, nil
	case urls == "":
		return func() (*schemaclient.Client, error) { return nil, checkNoSchemas(h.Client) }, nil
	case login != "":
		user, password, _ := strings.Cut(login, ":")
		opts.Login = url.UserPassword(user, password)
	}

	opts.Timeout, opts.Now = schemaTimeout, time.Now
	schemas, err := schemaclient.New(opts)
	return func() (*schemaclient.Client, error) { return schemas, nil }, err
}

// checkNoSchemas fails if the cluster may have a registry, because a forgotten setting would turn records into permanent error rows.
func checkNoSchemas(options []kgo.Opt) error {
	kafka, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer kafka.Close()

	ctx, cancel := context.WithTimeout(context.Background(), schemaTimeout)
	defer cancel()
	resp, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(registry.Topic)}}}).RequestWith(ctx, kafka)
	if err != nil || (len(resp.Topics) == 1 && resp.Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code) {
		return err
	}
	return errors.New("a key or value may have a schema ID; set schema.registry.url to the registry, or to none to copy it undecoded")
}

// tableFindings lets the brokers' alert rules cover a standalone writer.
func tableFindings(writer *tables.Writer) []metrics.Finding {
	var problems []health.TableProblem
	for _, t := range writer.Status() {
		problems = append(problems, t.Problems()...)
	}

	now := time.Now()
	return health.Evaluate(health.Observations{Now: now, Tables: health.Current(problems, now)}).Metrics()
}
