package container

import (
	"errors"
	"os"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// localClient returns the bootstrap address and a new client properties file with which a tool in the container can
// connect to its broker. It uses the inter-broker listener, which is reachable from any broker, and the broker's own
// credentials.
func (c *container) localClient() (bootstrap, file string, err error) {
	name, bootstrap := localListener(c.properties)
	f, err := os.CreateTemp("", "client-*.properties") // readable by its owner only
	if err != nil {
		return "", "", err
	}
	if err := errors.Join(WriteProperties(f, clientOf(c.properties, name)), f.Close()); err != nil {
		return "", "", errors.Join(err, os.Remove(f.Name()))
	}
	return bootstrap, f.Name(), nil
}

// localListener returns the lower-case name and the address of the inter-broker listener, or else of the first one that is not a
// controller listener.
func localListener(props map[string]string) (name, address string) {
	list := props["advertised.listeners"]
	if list == "" {
		list = props["listeners"]
	}
	protocols := map[string]string{}
	for _, l := range protocolsOf(props) {
		protocols[l.name] = l.protocol
	}

	for _, l := range config.SplitList(list) {
		candidate, candidateAddress, _ := strings.Cut(strings.TrimSpace(l), "://")
		candidate = strings.ToLower(candidate)
		if isOneOf(candidate, props["controller.listener.names"]) {
			continue
		}
		interBrokerName := props["inter.broker.listener.name"]
		matchesProtocol := strings.EqualFold(protocols[candidate], props["security.inter.broker.protocol"])
		interBroker := strings.EqualFold(candidate, interBrokerName) || (interBrokerName == "" && matchesProtocol)
		if address == "" || interBroker {
			name, address = candidate, candidateAddress
		}
	}

	if strings.HasPrefix(address, ":") || strings.HasPrefix(address, "0.0.0.0:") {
		address = "localhost" + address[strings.LastIndexByte(address, ':'):]
	}
	return name, address
}

// clientOf returns the settings of a client that connects to a listener as this broker.
func clientOf(props map[string]string, listener string) map[string]string {
	client := map[string]string{}
	prefix := "listener.name." + listener + "."
	// The listener's own ssl.* keys override the general ones, in whichever order the map yields them.
	for key, value := range props {
		if (strings.HasPrefix(key, "ssl.") && client[key] == "") || strings.HasPrefix(key, "config.providers") {
			client[key] = value
		}
		if own, ok := strings.CutPrefix(key, prefix); ok && strings.HasPrefix(own, "ssl.") {
			client[own] = value
		}
	}

	// The certificate may not cover the host name that is used here.
	client["ssl.endpoint.identification.algorithm"] = ""

	for _, l := range protocolsOf(props) {
		if l.name == listener {
			client["security.protocol"] = l.protocol
		}
	}
	if strings.HasPrefix(client["security.protocol"], "SASL_") {
		mechanism := props["sasl.mechanism.inter.broker.protocol"]
		client["sasl.mechanism"] = mechanism
		client["sasl.jaas.config"] = props[prefix+strings.ToLower(mechanism)+".sasl.jaas.config"]
	}
	return client
}
