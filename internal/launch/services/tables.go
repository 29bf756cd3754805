package services

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/service/tables"
	"github.com/brolga-io/brolga/internal/service/tables/restcatalog"
)

const (
	// TablesURLKey is the location of the tables. A broker without it has no table writer.
	TablesURLKey = "tables.url"

	registryLoginKey = "schema.registry.basic.auth.user.info"
	// writerStopTimeout limits the wait for a writer whose store hangs. Abandoning a round is as safe as a crash.
	writerStopTimeout = time.Second
	// schemaTimeout limits a table writer's request to a schema registry.
	schemaTimeout = 30 * time.Second
	// externalRegistryLag is tables.WriterOptions.RegistryLag for a registry that may not catch up on request, as brolga's does.
	externalRegistryLag = time.Second
)

func tableWriterCommand() *cobra.Command {
	return &cobra.Command{
		Use: "table-writer [table-writer.properties]", Short: "Run an Iceberg table writer for any Kafka cluster",
		Example: "brolga table-writer -b localhost:9092 --override topics=orders --override tables.url=s3://lake/tables\n" +
			"brolga table-writer table-writer.properties",
		Long: "Copies the listed topics of any Kafka cluster to Iceberg tables, and serves a catalog for them. The tables.* properties " +
			"are those of a broker. This feature is a preview.",
	}
}

// TableWriter declares the table writer, whose listener is the catalog.
func TableWriter() *host.Service {
	return &host.Service{
		Name: "table catalog", Start: startTableWriter, Check: checkTables, Defs: tableWriterDefs, HasIdentity: true,
		ListenerKey: CatalogKey, DefaultListener: "http://localhost:8181", RunsWithoutListener: true, RequiredKey: TablesURLKey,
		// What the writer stores cannot be corrected later, so no misspelling is harmless.
		Unknown: host.UnknownSettings{RejectAll: true, LoginAdvice: "To require a login, set users.file"},
	}
}

func tableWriterDefs() []config.Def {
	retention, _ := config.Topic("table.retention.ms")
	jsonColumns, _ := config.Topic("table.json.columns")
	return slices.Concat([]config.Def{
		{Name: "topics", Type: config.List, Doc: "Topics to copy; required."},
		retention,
		jsonColumns,
		{Name: registryURLKey, Type: config.List,
			Doc: "URLs of the schema registry. Without it, a key or value that may have a schema ID stops its table if the cluster may have " +
				"a registry. With none, such values make error rows, and such keys stay bytes."},
		{Name: registryLoginKey, Type: config.Password, Doc: "Credentials for the schema registry, as user:password."},
	}, registryTLSDefs(), warehouseDefs(), host.GateDefs())
}

// warehouseDefs returns the keys that the table writer shares with a broker.
func warehouseDefs() []config.Def {
	return host.BrokerDefs(TablesURLKey, "tables.catalog.*", "tables.interval.ms", "tables.maintenance", "tables.namespace",
		"tables.shared.subjects", "storage.s3.*", "storage.azure.*", "storage.request.timeout.ms")
}

// valuesOf returns those of some settings that have a value.
func valuesOf(settings host.Settings, defs []config.Def) config.Properties {
	props := config.Properties{}
	for _, def := range defs {
		if value := settings.String(def.Name); value != "" {
			props[def.Name] = value
		}
	}
	return props
}

func checkTables(h *host.Host, _ *security.Listeners) (err error) {
	if h.Settings.String(TablesURLKey) != "" {
		_, err = tables.OpenSettings(valuesOf(h.Settings, warehouseDefs()))
	}
	return err
}

func startTableWriter(h *host.Host) error {
	settings := h.Settings
	if h.Broker != nil && settings.String(TablesURLKey) == "" {
		return nil
	}

	opts := tables.WriterOptions{
		Client:         h.Client,
		Interval:       time.Duration(settings.Long("tables.interval.ms")) * time.Millisecond,
		Maintenance:    settings.Bool("tables.maintenance"),
		SharedSubjects: settings.List("tables.shared.subjects"),
		RegistryLag:    externalRegistryLag,
		Log:            h.Log,
	}
	complete := standaloneWriterOptions
	if h.Broker != nil {
		complete = builtInWriterOptions
	}
	err := complete(h, &opts)
	if err != nil {
		return err
	}
	if opts.Warehouse, err = tables.OpenSettings(valuesOf(settings, warehouseDefs())); err != nil {
		return err
	}

	writer := tables.NewWriter(opts)
	h.Metrics.Tables.Set(func() []metrics.Table { return tableCounts(writer) })
	if h.Broker == nil { // a broker evaluates its own findings
		h.Metrics.Health.Set(func() []metrics.Finding { return tableFindings(writer) })
	}

	ctx, cancel := context.WithCancel(context.Background())
	h.Defer(cancel)
	if err := serveCatalog(ctx, h, opts.Warehouse); err != nil {
		return err
	}
	if h.Broker != nil {
		attachTables(h, writer, opts.Warehouse)
	} else {
		h.Log.Info("The table writer has started", "topics", len(opts.Topics()))
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		writer.Run(ctx)
	}()
	h.Defer(func() {
		cancel()
		select {
		case <-done:
		case <-time.After(writerStopTimeout):
		}
	})
	return nil
}

// serveCatalog opens the built-in catalog, unless it is switched off or replaced.
func serveCatalog(ctx context.Context, h *host.Host, warehouse *tables.Warehouse) error {
	isServed := config.ServesTableCatalog(h.Settings.String)
	if !isServed && h.Broker != nil {
		return nil
	}

	opts, audience, err := h.Gate()
	if err != nil {
		return err
	}
	if !isServed { // a standalone writer still has its metrics
		h.Listeners, audience = nil, host.Audience{Who: "nobody: it is disabled"}
	}

	return h.Listen(audience, func(address web.Address) (string, error) {
		catalog, err := restcatalog.Listen(ctx, address, warehouse, h.Settings.String("tables.namespace"), opts)
		if err != nil {
			return "", err
		}
		h.Defer(catalog.Close)
		return catalog.Address().String(), nil
	})
}

func tableCounts(writer *tables.Writer) (all []metrics.Table) {
	for _, t := range writer.Status() {
		all = append(all, metrics.Table{
			Topic: t.Topic, Lag: t.Lag, StaleMs: t.StaleMs, Loaded: t.UUID != "",
			Rows: t.Rows, Files: t.Files, Bytes: t.Bytes, ErrorRows: t.ErrorRows, MissedOffsets: t.MissedOffsets,
		})
	}
	return all
}
