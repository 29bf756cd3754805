package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/validation"
	"github.com/brolga-io/brolga/internal/service/tables"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// builtInWriterOptions sets the options that come from a broker's cluster.
func builtInWriterOptions(h *host.Host, opts *tables.WriterOptions) error {
	broker := h.Broker
	software := kgo.SoftwareNameAndVersion(adminapi.TableGroup, "1") // keeps the writer's commits out of the audit log
	opts.Client = append(broker.Client(), software)
	opts.Secured = func(context.Context, *kgo.Client) (bool, error) { return broker.IsSecured(), nil }
	opts.Topics = func() (topics []tables.Topic) {
		for name, c := range broker.ExportedTopics() {
			topics = append(topics, tables.Topic{Name: name, Retention: config.TableRetention(c.TableRetentionMs), RawJSON: !c.TableJSONColumns})
		}
		slices.SortFunc(topics, func(a, b tables.Topic) int { return cmp.Compare(a.Name, b.Name) })
		return topics
	}

	schemas, err := externalSchemas(broker)
	if schemas != nil || err != nil {
		opts.Registry = func() (*schemaclient.Client, error) { return schemas, nil }
		return err
	}

	schemas, err = localSchemas(h)
	opts.RegistryLag = 0
	opts.Registry = func() (*schemaclient.Client, error) {
		if err := checkSchemasReadable(broker.Image()); err != nil {
			return nil, err
		}
		return schemas, nil
	}
	return err
}

// externalSchemas returns a client of the registry that a broker validates records with, or else of that of its console. It returns nil if
// both use the built-in one.
func externalSchemas(broker *host.Broker) (*schemaclient.Client, error) {
	if schemas, err := validation.RemoteClient(broker.Config, textfile.Read, time.Now); schemas != nil || err != nil {
		return schemas, err
	}

	external, err := consoleRegistry(broker)
	if !external.Configured() {
		return nil, err
	}
	opts := schemaclient.Options{URLs: external.URLs, Timeout: schemaTimeout, Now: time.Now}
	if external.User != "" {
		opts.Login = url.UserPassword(external.User, external.Password)
	}
	return schemaclient.New(opts)
}

// localSchemas returns a client of a broker's registry. If the broker serves none, it starts a private one, which connects on first use.
func localSchemas(h *host.Host) (_ *schemaclient.Client, err error) {
	server := h.Broker.Registry
	if server == nil {
		opts := registry.Options{Client: h.Client, MaxConns: h.MaxConns, Log: h.Log, Audit: h.Audit}
		builtInRegistryOptions(h.Broker, &opts)
		if server, err = registry.New(opts); err != nil {
			return nil, err
		}
		h.Defer(server.Close)
	}

	writer := registry.User{Principal: auth.User("brolga-tables"), ReadOnly: true, Source: allSubjects{}}
	return schemaclient.New(schemaclient.Options{
		URLs: []string{"http://localhost"}, Transport: server.TransportAs(writer), Timeout: schemaTimeout, Now: time.Now,
	})
}

// checkSchemasReadable fails if the cluster has schemas that the built-in registry cannot read, because error rows are permanent.
func checkSchemasReadable(image *metadata.Image) error {
	if loss := image.SchemaLoss(registry.Topic); loss != "" {
		return fmt.Errorf("topic %s %s; run brolga doctor", registry.Topic, loss)
	}
	if image.TopicByName(registry.Topic) != nil {
		return nil
	}

	for record := range image.SchemaRecords() {
		if _, ok := record.(*wire.SchemaTopicRecord); ok {
			return errors.New("the cluster's schemas are not in " + registry.Topic + "; set confluent.schema.registry.url on all brokers")
		}
	}
	return nil // the registry asks the cluster, in case the image is outdated
}

// allSubjects is the registry.PermissionSource of a writer, which itself decides what each table may use.
type allSubjects struct{}

func (allSubjects) Permissions(context.Context, netip.Addr, []string) (registry.Permissions, error) {
	return registry.Permissions{Unrestricted: true}, nil
}

// attachTables lets a broker's Admin API describe the tables.
func attachTables(h *host.Host, writer *tables.Writer, warehouse *tables.Warehouse) {
	broker := h.Broker
	catalogURL := broker.URLs[CatalogKey]
	public := adminapi.TableSettings{
		// storage.azure.endpoint is omitted, because commands must not send their user's token to a host that a broker names.
		Configs: valuesOf(h.Settings, host.BrokerDefs(
			TablesURLKey, "tables.namespace", "tables.catalog.url", "tables.catalog.warehouse", "tables.catalog.token.url", "tables.catalog.scope",
			"storage.s3.endpoint", "storage.s3.region", "storage.s3.path.style", "storage.s3.kms.key",
		)),
		CatalogURL: cmp.Or(catalogURL, h.Settings.String("tables.catalog.url")),
		AnyHost:    catalogURL != "" && h.Listeners[0].IsWildcard(),
		Login:      catalogURL != "" && broker.Security().ConsoleAccess().Mode != config.ConsoleAnonymous,
	}

	ownHost, _, _ := net.SplitHostPort(broker.Advertised(broker.Config.InterBrokerListener()))
	isOneMachine := broker.Config.IsStandalone() || (web.Address{Host: ownHost}).IsLoopback()
	if strings.HasPrefix(public.Configs[TablesURLKey], "file:") && !isOneMachine {
		public.Warning = "tables.url is a directory. Unless all brokers share it, each keeps a separate, outdated copy of a table."
		h.Log.Warn(public.Warning)
	}

	store := tableStore{warehouse, fair.NewSemaphore[string](2, 1)}
	broker.AttachTables(&node.TableService{Settings: public, Wake: writer.Wake, Status: writer.Status, Stored: store.describe})
}

// tableStore reads the store for the Admin API.
type tableStore struct {
	warehouse *tables.Warehouse
	reads     *fair.Semaphore[string] // by user
}

// describe implements node.TableService.Stored.
func (s tableStore) describe(
	ctx context.Context, user, topic string, wanted func(string) bool,
) (_ map[string]adminapi.TableContents, firstErr error) {
	if err := s.reads.Acquire(ctx, user, 1); err != nil {
		return nil, fmt.Errorf("earlier requests are still waiting for the store: %w", err)
	}
	defer s.reads.Release(user, 1)

	names := []string{topic}
	if topic == "" {
		names, firstErr = s.warehouse.Names(ctx)
		names = slices.DeleteFunc(names, func(name string) bool { return !wanted(name) })
	}

	found := map[string]adminapi.TableContents{}
	for _, name := range names {
		contents, err := s.warehouse.Describe(ctx, name)
		if topic == "" {
			contents.OmitColumns()
		}
		if err == nil {
			found[name] = contents
		} else if !errors.Is(err, iceberg.ErrNoTable) {
			firstErr = cmp.Or(firstErr, err)
		}
	}
	return found, firstErr
}
