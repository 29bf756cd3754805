package services

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/registry"
)

func registryCommand() *cobra.Command {
	return &cobra.Command{
		Use: "schema-registry [schema-registry.properties]", Short: "Run a schema registry for any Kafka cluster",
		Example: "brolga schema-registry -b localhost:9092\nbrolga schema-registry schema-registry.properties",
		Long:    "Runs a schema registry for any Kafka cluster. It also accepts the property names of Confluent's registry.",
	}
}

// Registry declares the schema registry.
func Registry() *host.Service {
	return &host.Service{
		Name: "schema registry", Start: startRegistry, Defs: registryDefs, HasIdentity: true, ClientAlias: "kafkastore.",
		ListenerKey: RegistryKey, DefaultListener: "http://localhost:8081",
		ServersVariable: "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS", ReadyText: confluentReadyText,
		Unknown: host.UnknownSettings{
			Reject:      `\.search\.|^schema\.(providers|canonicalize|validate)|^size\.limit|update\.handlers`,
			Ignore:      confluentHarmless,
			LoginAdvice: "To require a login, set users.file (SCHEMA_REGISTRY_USERS_FILE)",
		},
	}
}

// positive is the rule of a number that must be at least 1.
var positive = config.Rule{Kind: config.AtLeast, Min: 1}

func registryDefs() []config.Def {
	return append(host.GateDefs(), []config.Def{
		{Name: "host.name", Type: config.String, Doc: "One more name for allowed.hosts."},
		{Name: "kafkastore.topic", Type: config.String, Default: registry.Topic,
			Doc: "Topic that stores the schemas. For any but the default, a loss of schemas appears only in /brolga/status."},
		{Name: "kafkastore.topic.replication.factor", Type: config.Long, Default: "3", Rule: positive,
			Doc: "Replication factor with which the topic is created, or the number of live brokers if that is lower."},
		{Name: "kafkastore.topic.min.replication.factor", Type: config.Long, Default: "1", Rule: positive,
			Doc: "Smallest replication factor with which the topic is created."},
		{Name: "mode.mutability", Type: config.Boolean, Default: "true", Doc: "Whether clients can change modes, such as READONLY."},
		{Name: "schema.compatibility.level", Type: config.String, Default: "BACKWARD", Synonyms: []string{"avro.compatibility.level"},
			Doc: "Compatibility level that applies until a client sets another."},
		{Name: "schema.validate.fields", Type: config.Boolean, Doc: "Default of the validateFields setting of subjects."},
		{Name: "schema.validate.new.schemas", Type: config.Boolean, Doc: "Default of the validateNewSchemas setting of subjects."},
		{Name: "stored.state.max.bytes", Type: config.Long, Default: "-1", Rule: config.Rule{Kind: config.AtLeast, Min: -1},
			Doc: "Bytes of memory for the stored schemas and settings, which cannot be 0; -1 derives them from the memory limit."},
	}...)
}

func startRegistry(h *host.Host) error {
	h.Hosts = append(h.Hosts, h.Settings.String("host.name"))
	opts, audience, err := h.Gate()
	if err != nil {
		return err
	}

	if h.Broker != nil {
		builtInRegistryOptions(h.Broker, &opts)
	} else if err := standaloneRegistryOptions(h.Settings, &opts); err != nil {
		return err
	}

	server, err := registry.New(opts)
	if err != nil {
		return err
	}
	h.Defer(server.Close)
	h.Metrics.SchemaRegistry.Set(server.Counts)
	if err := h.Listen(audience, server.Listen); err != nil {
		return err
	}

	if h.Broker != nil {
		attachRegistry(h, server)
	} else {
		server.Preload(func(context.Context) {})
	}
	return nil
}

func standaloneRegistryOptions(settings host.Settings, opts *registry.Options) error {
	optionalBool := func(name string) *bool {
		if settings.String(name) == "" {
			return nil
		}
		return new(settings.Bool(name))
	}
	opts.Topic = settings.String("kafkastore.topic")
	opts.Compatibility = settings.String("schema.compatibility.level")
	opts.FixedModes = !settings.Bool("mode.mutability")
	opts.ValidateFields = optionalBool("schema.validate.fields")
	opts.ValidateNewSchemas = optionalBool("schema.validate.new.schemas")
	// Health checks probe the root without a login.
	opts.PublicRoot = settings.String(host.UsersFileKey) == ""

	wanted := int(settings.Long("kafkastore.topic.replication.factor"))
	fewest := int(settings.Long("kafkastore.topic.min.replication.factor"))
	opts.ReplicationFactor = func(liveBrokers int) int { return max(fewest, min(wanted, liveBrokers)) }

	switch capacity := settings.Long("stored.state.max.bytes"); {
	case capacity == 0: // a broker takes this as unlimited
		return settings.Invalid("stored.state.max.bytes", "expected a positive number or -1")
	case capacity > 0:
		opts.Stored = fair.NewStateBudget(capacity)
	}
	return nil
}

// builtInRegistryOptions sets the options that a broker determines.
func builtInRegistryOptions(broker *host.Broker, opts *registry.Options) {
	opts.Stored = broker.StoredState()
	if faults := broker.Faults(); faults != nil {
		opts.Intercept = faults.ServeRegistry
	}

	// Brokers that are down count too, and a configured offsets.topic.replication.factor is a minimum, so that a partly started cluster
	// does not leave the schemas with one replica.
	opts.ReplicationFactor = func(int) int {
		if broker.Config.IsStandalone() {
			return 1
		}
		registered := len(slices.Collect(broker.Image().Brokers()))
		wanted := broker.Config.Int("offsets.topic.replication.factor")
		if broker.Config.IsSet("offsets.topic.replication.factor") {
			return max(wanted, min(3, registered))
		}
		return min(wanted, registered)
	}
}

// attachRegistry makes a broker's registry known to its other services and to its clients.
func attachRegistry(h *host.Host, server *registry.Server) {
	broker := h.Broker
	broker.Registry = server
	if principal, unrestricted := broker.Security().NodePrincipal(); !unrestricted {
		h.Log.Warn("This node's principal is not in super.users, so the schema registry needs ACLs for its topic",
			"principal", principal.String(), "topic", registry.Topic)
	}

	// If the system chose the port, tools cannot find it in the configuration.
	chosenURL := ""
	if len(h.URLs) > 0 && h.Listeners[0].Port == "0" {
		chosenURL = h.URLs[0]
	}
	advertise(broker, server, chosenURL)
}

// FollowSchemas lets a broker that serves no registry say which topics have subjects. It starts a private one, which only reads.
func FollowSchemas(broker *host.Broker) error {
	if broker.Registry != nil || !broker.Config.HasRole(config.RoleBroker) {
		return nil
	}

	server, err := registry.New(registry.Options{Client: broker.Client(), Passive: true})
	if err == nil {
		broker.Defer(server.Close)
		advertise(broker, server, "")
	}
	return err
}

// advertise makes a broker answer from a registry. url is api.Registry.URL.
func advertise(broker *host.Broker, server *registry.Server, url string) {
	// The registry follows its topic as soon as there is one, so that it can answer during an outage. Until then, it does not connect.
	server.Preload(func(ctx context.Context) {
		for ctx.Err() == nil {
			changed, image := broker.NextImage(), broker.Image() // in this order, so that no change is missed
			if _, existed := image.SchemaTopic(registry.Topic); existed || image.TopicByName(registry.Topic) != nil {
				return
			}

			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	})
	broker.AdvertiseRegistry(api.Registry{URL: url, Subjects: server.TopicSubjects, Private: server != broker.Registry})
}
