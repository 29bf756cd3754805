package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/login"
)

// ApplyKafkaUI adds the clusters and the login of Kafka UI's settings. It fails if they ask for a protection that it cannot apply.
func (o *Options) ApplyKafkaUI(s kafkaui.Settings) (err error) {
	if _, err := s.Check(); err != nil {
		return err
	}

	for _, prefix := range s.List("KAFKA_CLUSTERS") {
		k, err := kafkaUICluster(s, prefix)
		if err != nil {
			return err
		}
		if k.Types, err = compileTypes(s.ProtobufTypes(prefix)); err != nil {
			return err
		}
		if len(k.Mechanisms) > 0 && o.UsersFile != "" {
			return fmt.Errorf("KAFKA_CONSOLE_USERS_FILE is not supported: users log in with their own credentials for cluster %s. "+
				"Remove it, or set %sPROPERTIES_SASL_JAAS_CONFIG", k.Name, prefix)
		}
		o.Clusters = append(o.Clusters, k)
	}

	// A visitor could add a read-only cluster again under another name.
	o.FixedClusters = s.Off("DYNAMIC_CONFIG_ENABLED") || (o.HasReadOnlyCluster() && !s.On("DYNAMIC_CONFIG_ENABLED"))

	if !s.LoginForm() {
		return nil
	}

	password := strings.TrimPrefix(s.Get("SPRING_SECURITY_USER_PASSWORD"), "{noop}")
	if (password == "") == (o.UsersFile == "") { // both or neither
		return errors.New("AUTH_TYPE=LOGIN_FORM needs either SPRING_SECURITY_USER_PASSWORD or KAFKA_CONSOLE_USERS_FILE. Set one of them")
	}

	hash, hashed := strings.CutPrefix(password, "{bcrypt}")
	if !hashed {
		if hash, err = login.HashPassword([]byte(password)); err != nil {
			return fmt.Errorf("invalid SPRING_SECURITY_USER_PASSWORD: %w", err)
		}
	}
	if password != "" {
		o.formUser = cmp.Or(s.Get("SPRING_SECURITY_USER_NAME"), "user") + ":" + hash + ":connectors"
	}
	return nil
}

// HasReadOnlyCluster reports whether one of the configured clusters is read-only.
func (o *Options) HasReadOnlyCluster() bool {
	return slices.ContainsFunc(o.Clusters, func(k ClusterOptions) bool { return k.ReadOnly })
}

// kafkaUICluster returns the cluster whose settings start with prefix.
func kafkaUICluster(s kafkaui.Settings, prefix string) (ClusterOptions, error) {
	o := ClusterOptions{Source: sampler.SourceEnvironment, ReadOnly: s.On(prefix + "READONLY")}
	o.Bootstrap = splitServers(s.Get(prefix + "BOOTSTRAPSERVERS"))
	if len(o.Bootstrap) == 0 {
		return o, fmt.Errorf("%sBOOTSTRAPSERVERS is not set", prefix)
	}

	o.Name = cmp.Or(s.Get(prefix+"NAME"), o.Bootstrap[0])
	o.Properties = kafkaUITLS(s, prefix, "SSL")
	maps.Copy(o.Properties, s.Properties(prefix+"PROPERTIES", ""))

	for _, connect := range s.List(prefix + "KAFKACONNECT") {
		at, err := connectors.Parse(s.Get(connect + "ADDRESS"))
		if err != nil {
			return o, fmt.Errorf("%sADDRESS: %w", connect, err)
		}
		at.Name = cmp.Or(s.Get(connect+"NAME"), at.Name)
		if user := s.Get(connect + "USERNAME"); user != "" {
			at.User, at.Password = user, s.Get(connect+"PASSWORD")
		}
		at.TLS = kafkaUITLS(s, prefix, strings.TrimPrefix(connect, prefix))
		o.Connect = append(o.Connect, at)
	}

	if err := applyKafkaUIRegistry(s, prefix, &o); err != nil {
		return o, fmt.Errorf("invalid settings for %sSCHEMAREGISTRY: %w", prefix, err)
	}
	if o.Properties["sasl.jaas.config"] == "" {
		UseClusterLogin(&o)
	}
	return o, nil
}

// kafkaUITLS returns the TLS properties for one of a cluster's services. As in Kafka UI, the trust store defaults to the cluster's, and
// then to the JVM's.
func kafkaUITLS(s kafkaui.Settings, cluster, service string) map[string]string {
	props := s.Properties(cluster+service, "ssl.")
	for _, fallback := range []string{cluster + "SSL_TRUSTSTORE", "javax.net.ssl.trustStore"} {
		if location := cmp.Or(s.Get(fallback+"LOCATION"), s.Get(fallback)); location != "" && props[trustStore] == "" {
			maps.Copy(props, s.Properties(fallback, "ssl.truststore."))
			props[trustStore] = location
		}
	}

	if s.Off(cluster+"SSL_VERIFYSSL") || s.Off(cluster+"SSL_VERIFY") {
		props["ssl.endpoint.identification.algorithm"] = ""
	}
	return props
}

// UseClusterLogin configures a SASL cluster so that console users log in with their own credentials. Any credentials in
// the client properties are discarded.
func UseClusterLogin(o *ClusterOptions) {
	const protocol, mechanism = "security.protocol", "sasl.mechanism"
	below, ok := strings.CutPrefix(strings.ToUpper(o.Properties[protocol]), "SASL_")
	only := strings.ToUpper(o.Properties[mechanism])
	if !ok || (only != "" && !slices.Contains(auth.Mechanisms, only)) { // opening the cluster explains what such a mechanism lacks
		return
	}

	o.Protocol, o.Mechanisms = "SASL_"+below, connpool.LoginMechanisms
	if only != "" {
		o.Mechanisms = []string{only}
	}

	// The cluster keeps the protocol below SASL. Each user's connections add their own login.
	delete(o.Properties, mechanism)
	delete(o.Properties, "sasl.jaas.config")
	o.Properties[protocol] = below
}

func splitServers(list string) (addresses []string) {
	for server := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		_, address, _ := strings.Cut(server, "://") // Java clients ignore the name of a listener
		addresses = append(addresses, cmp.Or(address, server))
	}
	return addresses
}
