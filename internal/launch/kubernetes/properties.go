package kubernetes

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/model/config"
)

const scramMechanism = "SCRAM-SHA-512"

// complete adds the pod's own settings to the properties from the environment. Setting one of them there is an error.
func (p *pod) complete(properties map[string]string) error {
	own := p.listenerProperties()
	own["node.id"] = strconv.Itoa(int(p.id))
	own["log.dirs"] = p.dataDir
	own["metrics.listener"] = fmt.Sprintf("http://:%d", metricsPort)
	if p.rack != "" {
		own["broker.rack"] = p.rack
	}

	if p.isController() && !p.joining {
		own["controller.quorum.voters"] = p.controllers.String()
	} else {
		own["controller.quorum.bootstrap.servers"] = strings.Join(p.controllers.addresses(), ",")
	}
	if p.joining {
		own["controller.quorum.auto.join.enable"] = "true"
	}

	if p.keys != nil {
		own["ssl.keystore.type"], own["ssl.keystore.location"] = "PEM", p.keys.file
		own["ssl.truststore.type"], own["ssl.truststore.location"] = "PEM", p.trustFile()
	}

	if p.usesSASL() {
		jaas, err := p.jaas(p.nodeUser())
		if err != nil {
			return err
		}
		// The password is not needed here, but a Secret without it should fail now.
		if _, err := p.password(provision.AdminUser); err != nil {
			return err
		}
		own["sasl.enabled.mechanisms"] = scramMechanism
		own["sasl.mechanism.inter.broker.protocol"] = scramMechanism
		own["sasl.mechanism.controller.protocol"] = scramMechanism
		own["listener.name.controller.scram-sha-512.sasl.jaas.config"] = jaas
		if p.broker {
			own["listener.name.internal.scram-sha-512.sasl.jaas.config"] = jaas
		}
	}

	for _, key := range slices.Sorted(maps.Keys(own)) {
		if _, set := properties[key]; set {
			return fmt.Errorf("%s is determined by the chart: remove it from config and extraEnv", key)
		}
	}
	maps.Copy(properties, own)
	return p.addRegistry(properties)
}

// addRegistry makes the broker validate records with the release's standalone registry, unless it has another one.
func (p *pod) addRegistry(properties map[string]string) error {
	if p.registryURL == "" || properties["confluent.schema.registry.url"] != "" {
		return nil
	}

	properties["confluent.schema.registry.url"] = p.registryURL
	if p.usesTLS() {
		properties["confluent.ssl.truststore.type"], properties["confluent.ssl.truststore.location"] = "PEM", p.trustFile()
	}

	if !p.registry.usesSASL() {
		return nil
	}
	password, err := p.registry.password(registryUser)
	properties["confluent.basic.auth.user.info"] = registryUser + ":" + password
	return err
}

// listenerProperties returns the roles and listeners. All listeners use the same security protocol.
func (p *pod) listenerProperties() config.Properties {
	var roles, listeners, advertised []string
	add := func(name string, port int, address string) {
		if address == "" {
			address = fmt.Sprintf("%s:%d", p.fqdn(), port)
		}
		listeners = append(listeners, fmt.Sprintf("%s://:%d", name, port))
		advertised = append(advertised, name+"://"+address)
	}

	own := config.Properties{"controller.listener.names": "CONTROLLER"}
	if p.broker {
		roles = append(roles, "broker")
		own["inter.broker.listener.name"] = "INTERNAL"
		add("CLIENT", clientPort, "")
		add("INTERNAL", internalPort, "")
	}
	if p.advertised != "" {
		add("EXTERNAL", externalPort, p.advertised)
	}
	if p.isController() {
		roles = append(roles, "controller")
		add("CONTROLLER", controllerPort, "")
	}

	own["process.roles"] = strings.Join(roles, ",")
	own["listeners"] = strings.Join(listeners, ",")
	own["advertised.listeners"] = strings.Join(advertised, ",")
	own["listener.security.protocol.map"] = fmt.Sprintf("CLIENT:%s,INTERNAL:%[1]s,EXTERNAL:%[1]s,CONTROLLER:%[1]s", p.protocol())
	return own
}

// clientProperties returns the settings with which a client connects as a built-in user, or without credentials for "".
func (s secrets) clientProperties(user string) (config.Properties, error) {
	client := config.Properties{"security.protocol": s.protocol()}
	if s.usesTLS() {
		client["ssl.truststore.type"], client["ssl.truststore.location"] = "PEM", s.trustFile()
	}

	if !s.usesSASL() || user == "" {
		return client, nil
	}
	jaas, err := s.jaas(user)
	client["sasl.mechanism"], client["sasl.jaas.config"] = scramMechanism, jaas
	return client, err
}

// jaas returns the sasl.jaas.config with which a built-in user authenticates.
func (s secrets) jaas(user string) (string, error) {
	password, err := s.password(user)
	options := map[string]string{"username": user, "password": password}
	if err == nil && user == s.nodeUser() && len(s.nodeUsers) > 1 {
		options["secondUsername"] = s.nodeUsers[1]
		options["secondPassword"], err = s.password(s.nodeUsers[1])
	}
	return auth.JAAS{Module: auth.ScramModule, Options: options}.String(), err
}
