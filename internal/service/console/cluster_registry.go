package console

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const trustStore, trustedCertificates = "ssl.truststore.location", "ssl.truststore.certificates"

// openRegistry returns the schema registry of a cluster, or nil if it has none.
func (s *Server) openRegistry(ctx context.Context, opts ClusterOptions) (*codec.Registry, error) {
	if !opts.Registry.Configured() {
		return nil, nil
	}

	var dial, dialTLS codec.Dialer // nil selects the default
	if opts.Source == sampler.SourceAdded || opts.Registry.UseLogin {
		dial = opts.Dial // rejects forbidden addresses, or connects from the user's address
	}
	if opts.Registry.BuiltIn == nil {
		var err error
		if dialTLS, err = connpool.TLSDialer(dial, opts.Registry.TLS); err != nil {
			return nil, fmt.Errorf("invalid TLS settings for the schema registry of cluster %s: %w", opts.Name, err)
		}
	}

	return codec.Open(ctx, opts.Registry, dial, dialTLS, s.now)
}

// addedRegistry validates the registry of a cluster entered by a user. in may be nil.
func addedRegistry(in *view.NewSchemaRegistry) (codec.Config, error) {
	if in == nil {
		return codec.Config{}, nil
	}
	registry, err := codec.ParseURLs(in.URL)
	if err != nil || !registry.Configured() {
		return registry, failure.Invalid("schemaRegistry.url", "Enter up to 10 schema registry URLs in the form http://host:port.")
	}

	if in.Username != "" {
		registry.User, registry.Password = in.Username, in.Password
	}
	if in.Certificates != "" {
		registry.TLS = map[string]string{trustedCertificates: in.Certificates}
		if _, err := connpool.TLSDialer(nil, registry.TLS); err != nil {
			return registry, failure.Invalid("schemaRegistry.certificates", "The value contains no PEM certificate.")
		}
	}
	return registry, nil
}

// applyKafkaUIRegistry configures the registry and the default deserializers of the cluster whose settings start with prefix.
func applyKafkaUIRegistry(settings kafkaui.Settings, prefix string, opts *ClusterOptions) (err error) {
	opts.Deserializers = records.Deserializers{
		KeyDeserializer:   kafkaUISerde(settings.Get(prefix + "DEFAULTKEYSERDE")),
		ValueDeserializer: kafkaUISerde(settings.Get(prefix + "DEFAULTVALUESERDE")),
	}

	registry := &opts.Registry
	if *registry, err = codec.ParseURLs(settings.Get(prefix + "SCHEMAREGISTRY")); err != nil {
		return err
	}
	if user := settings.Get(prefix + "SCHEMAREGISTRYAUTHUSERNAME"); user != "" {
		registry.User, registry.Password = user, settings.Get(prefix+"SCHEMAREGISTRYAUTHPASSWORD")
	}

	registry.KeyTemplate, registry.ValueTemplate = settings.Get(prefix+"KEYSCHEMANAMETEMPLATE"), settings.Get(prefix+"SCHEMANAMETEMPLATE")
	registry.TLS = kafkaUITLS(settings, prefix, "SCHEMAREGISTRYSSL")
	return cmp.Or(codec.CheckTemplate(registry.KeyTemplate), codec.CheckTemplate(registry.ValueTemplate))
}

// kafkaUISerde returns the deserializer that corresponds to one of Kafka UI's serdes, or "" if there is none.
func kafkaUISerde(name string) records.Deserializer {
	return map[string]records.Deserializer{
		"schemaregistry": serde.Schema, "string": serde.String, "int32": serde.Int, "int64": serde.Long, "uuidbinary": serde.UUID,
		"hex": serde.Hex, "messagepack": serde.MessagePack,
	}[strings.ToLower(name)]
}

// ReadProtobufTypes compiles the types of values that the operator has listed as TOPIC=MESSAGE:PATH. In TOPIC, * matches any characters.
func ReadProtobufTypes(list []string) ([]codec.TopicType, error) {
	var types []kafkaui.ProtobufType
	for _, entry := range list {
		topic, rest, _ := strings.Cut(entry, "=")
		message, path, _ := strings.Cut(rest, ":")
		if topic == "" || path == "" {
			return nil, fmt.Errorf("invalid Protobuf type %q: expected TOPIC=MESSAGE:PATH", entry)
		}
		topics := strings.ReplaceAll(regexp.QuoteMeta(topic), `\*`, ".*")
		types = append(types, kafkaui.ProtobufType{Message: kafkaui.Setting{Name: topic, Value: message}, Paths: []string{path}, Topics: topics})
	}
	return compileTypes(types)
}

// compileTypes compiles the Protobuf files and the topic pattern of each type.
func compileTypes(list []kafkaui.ProtobufType) (types []codec.TopicType, _ error) {
	for _, t := range list {
		topics, badPattern := pattern.Compile("^(?:" + t.Topics + ")$")
		named, err := codec.ReadNamedType(t.Paths, t.Message.Value)
		if err = cmp.Or(err, badPattern); err != nil {
			return nil, fmt.Errorf("invalid Protobuf type for %s: %w", t.Message, err)
		}
		types = append(types, codec.TopicType{Topics: topics, Type: named})
	}
	return types, nil
}
