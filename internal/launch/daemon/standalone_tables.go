package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/tables"
)

// RunTableWriter is `brolga table-writer`: it writes tables until a stop signal, and returns the exit code.
func RunTableWriter(args []string, stdout, stderr io.Writer) int {
	env := process.EnvWithOutput(stdout, stderr)
	return native.Run(env, TableWriterCommand(env), args)
}

// TableWriterCommand returns `brolga table-writer`.
func TableWriterCommand(env *process.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "table-writer [table-writer.properties]", Short: "Run an Iceberg table writer for any Kafka cluster",
		Example: "brolga table-writer -b localhost:9092 --override topics=orders --override tables.url=s3://lake/tables\n" +
			"brolga table-writer table-writer.properties",
		Long: "Copies the listed topics of any Kafka cluster to Iceberg tables, and serves a catalog for them. The tables.* properties " +
			"are those of a broker. This feature is a preview.",
	}
	listener, _ := config.Broker(catalogKey)
	addPropertyFlags(cmd, "bootstrap.servers", "client.", listener.Default, func(props config.Properties) error {
		return serveStandalone(nil, env.Stdout, func(log *slog.Logger) (func(), error) {
			s, err := startTableWriter(props, log)
			return s.Close, err
		})
	})
	native.AddServiceProfile(env, cmd, "override", "client.")
	return native.Service(env, cmd)
}

func startTableWriter(props config.Properties, log *slog.Logger) (*tableService, error) {
	props, err := props.Resolve(config.Sources{Env: os.LookupEnv, File: os.ReadFile})
	if err != nil {
		return nil, err
	}
	u := unread(maps.Clone(props))
	maps.DeleteFunc(u, func(key, _ string) bool { return strings.HasPrefix(key, "config.providers") })
	if u["bootstrap.servers"] == "" {
		return nil, errors.New("Set bootstrap.servers (--bootstrap-server) to the brokers of the cluster")
	}
	cfg, cfgErr := takeTableConfig(u)
	topics, topicsErr := takeTableTopics(u)
	security := u.takeSecurity("client.", "ssl", "sasl")
	security["security.protocol"] = strings.ToUpper(u.take("client.security.protocol"))
	seeds, err := parseSeeds(u.take("bootstrap.servers"), security, "", "")
	if err := cmp.Or(cfgErr, topicsErr, err); err != nil {
		return nil, err
	}
	o := tables.WriterOptions{Topics: func() []tables.Topic { return slices.Clone(topics) }, Log: log}
	if o.Client, err = connection.SecurityOptions(security, nil); err != nil {
		return nil, fmt.Errorf("Invalid client settings: %w", err)
	}
	o.Client = slices.Clip(append(o.Client, kgo.SeedBrokers(seeds...)))
	if o.Registry, err = takeTableRegistry(u, o.Client); err != nil {
		return nil, err
	}
	o.Secured, o.RegistryLag = detectSecured(security), externalRegistryLag
	s, err := newTableService(cfg, o)
	if err != nil {
		return nil, err
	}
	if err := s.listenStandalone(u, registry.Options{Client: o.Client, Log: log}, security, seeds); err != nil {
		s.Close()
		return nil, err
	}
	s.run()
	log.Info("The table writer has started", "topics", len(topics))
	return s, nil
}

// detectSecured returns tables.WriterOptions.Secured. A cluster is secured if the writer logs in, or unless it says that it has no
// authorizer. Only that answer is asked for again, because the cluster may get one.
func detectSecured(security connection.Props) func(context.Context, *kgo.Client) (bool, error) {
	certificate := cmp.Or(security["ssl.keystore.location"], security["ssl.keystore.key"])
	secured := strings.HasPrefix(security["security.protocol"], "SASL_") || certificate != ""
	return func(ctx context.Context, kafka *kgo.Client) (_ bool, err error) {
		if !secured {
			secured, err = connpool.HasAuthorizer(ctx, kafka)
		}
		return secured, err
	}
}

// takeTableConfig validates the keys that the writer shares with a broker.
func takeTableConfig(u unread) (*config.Static, error) {
	props := config.Standalone()
	for key := range u {
		_, known := config.Broker(key)
		shared := config.MatchesTopic([]string{"tables.*", "storage.s3.*", "storage.azure.*", "storage.request.timeout.ms"}, key)
		if known && shared && key != "tables.allowed.topics" {
			props[key] = u.take(key)
		}
	}
	if listener := u.take("listeners"); listener != "" { // from --listener
		props[catalogKey] = listener
	}
	if props[tablesURLKey] == "" {
		return nil, errors.New("Set tables.url to the location of the tables, such as s3://bucket/prefix or file:///directory")
	}
	props["log.dirs"] = os.DevNull // there are no logs that the tables could overlap
	cfg, err := config.Load(props, nil)
	if err != nil {
		return nil, err
	}
	return cfg, checkTables(cfg)
}

func takeTableTopics(u unread) (topics []tables.Topic, _ error) {
	ms, err := strconv.ParseInt(cmp.Or(u.take("table.retention.ms"), "-1"), 10, 64)
	if err != nil || ms < -1 {
		return nil, errors.New("Invalid value for configuration table.retention.ms: expected milliseconds, or -1 for no limit")
	}
	jsonColumns := strings.ToLower(cmp.Or(u.take("table.json.columns"), "true"))
	if jsonColumns != "true" && jsonColumns != "false" {
		return nil, errors.New("Invalid value for configuration table.json.columns: expected true or false")
	}
	names := config.SplitList(u.take("topics"))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if reason := metadata.InvalidTopicNameReason(name); reason != "" {
			return nil, errors.New("Invalid value for configuration topics: " + reason)
		}
		topics = append(topics, tables.Topic{Name: name, Retention: config.TableRetention(ms), RawJSON: jsonColumns == "false"})
	}
	if len(topics) == 0 {
		return nil, errors.New("Set topics to a comma-separated list of the topics to copy")
	}
	return topics, nil
}

// takeTableRegistry returns tables.WriterOptions.Registry.
func takeTableRegistry(u unread, kafka []kgo.Opt) (func() (*schemaclient.Client, error), error) {
	none := strings.TrimSpace(u["schema.registry.url"]) == web.Off
	o, err := takeProxyRegistry(u)
	switch {
	case err != nil:
		return nil, err
	case none:
		return func() (*schemaclient.Client, error) { return nil, nil }, nil
	case len(o.URLs) == 0:
		return func() (*schemaclient.Client, error) { return nil, checkNoSchemas(kafka) }, nil
	}
	if login := u.take("schema.registry.basic.auth.user.info"); login != "" {
		user, password, _ := strings.Cut(login, ":")
		o.Login = url.UserPassword(user, password)
	}
	o.Timeout = schemaTimeout
	o.Now = time.Now
	schemas, err := schemaclient.New(o)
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

// listenStandalone takes all remaining properties, and opens the metrics listener and the catalog.
func (s *tableService) listenStandalone(u unread, o registry.Options, security connection.Props, seeds []string) error {
	access, err := takeRegistryAccess(u)
	if err != nil {
		return err
	}
	metricsAddress := u.take(metricsKey)
	address, err := web.ParseAddress(s.cfg.String(catalogKey))
	if err != nil { // there is no catalog, and serveServiceMetrics validates its own address
		address, _ = web.ParseAddress(metricsAddress)
	}
	if o.TLS, err = registryTLS(u, []web.Address{address}, o.Log); err != nil {
		return err
	}
	o.Hosts = config.SplitList(u.take("allowed.hosts"))
	auditFile := u.take("audit.log.file")
	if len(u) > 0 {
		return fmt.Errorf("Unsupported settings %v: check their spelling, or remove them", slices.Sorted(maps.Keys(u)))
	}
	counts := &metrics.Service{}
	counts.Tables.Set(s.counts)
	counts.Health.Set(s.findings)
	stopMetrics, err := serveServiceMetrics(metricsAddress, web.Options{TLS: o.TLS, Log: o.Log}, o.Hosts, counts)
	if err != nil {
		return err
	}
	s.closers = append(s.closers, stopMetrics)
	if !config.ServesTableCatalog(s.cfg.String) {
		return nil
	}
	if auditFile != "" {
		// Audit events carry a node ID, which is -1 because this service is not a node.
		audit, err := logging.OpenAuditFile(auditFile, -1, o.Log)
		if err != nil {
			return fmt.Errorf("Invalid value %s for configuration audit.log.file: %w", auditFile, err)
		}
		s.closers = append(s.closers, func() { audit.Close() })
		o.Audit = audit.Logger()
	}
	cluster, err := access.apply(&o, security, seeds)
	if err != nil {
		return err
	}
	if cluster != nil {
		s.closers = append(s.closers, cluster.Close)
	}
	return s.listen(o)
}

// findings lets the brokers' alert rules cover a standalone writer.
func (s *tableService) findings() []metrics.Finding {
	var problems []health.TableProblem
	for _, t := range s.writer.Status() {
		problems = append(problems, t.Problems()...)
	}
	now := time.Now()
	return health.Evaluate(health.Observations{Now: now, Tables: health.Current(problems, now)}).Metrics()
}
