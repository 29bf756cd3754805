package container

import (
	"cmp"
	"fmt"
	"net"
)

const clientPort = "9092"

// hostAndPort are the variables of the wurstmeister and Debezium images that predate listeners. They no longer
// correspond to properties.
var hostAndPort = []string{
	"KAFKA_ADVERTISED_HOST_NAME", "KAFKA_ADVERTISED_HOST", "KAFKA_ADVERTISED_PORT", "KAFKA_HOST_NAME", "KAFKA_HOST", "KAFKA_PORT",
	"KAFKA_ADVERTISED_PROTOCOL_NAME", "KAFKA_PROTOCOL_NAME",
}

// fromHostAndPort builds listeners from host names and ports. As in Kafka, explicit listeners take precedence. Without
// any host name, the container's address is advertised, because it is reachable from both the container network and the
// host.
func (t *translation) fromHostAndPort(docker containerHost) error {
	// These variables are removed even if they go unused, or they would become properties.
	defer func() {
		for _, name := range hostAndPort {
			delete(t.env, name)
		}
	}()

	// source is the variable that error messages name as the origin of the listeners.
	source := ""
	for _, name := range hostAndPort {
		if source == "" && t.env.has(name) {
			source = name
		}
	}

	kind := t.kind()
	hasHostOrPort := source != ""
	hasListeners := t.env.has("KAFKA_LISTENERS")
	hasAdvertised := t.env.has("KAFKA_ADVERTISED_LISTENERS")
	if hasHostOrPort || t.defaultListeners || (kind == ZooKeeperBroker && !hasAdvertised && !hasListeners) {
		t.fromSample()
	}

	controllerOnly := kind == KRaft && !isBroker(t.env)
	needsDefaultListeners := !hasListeners && (kind == ZooKeeperBroker || t.defaultListeners)
	if hasAdvertised || controllerOnly || (!hasHostOrPort && !needsDefaultListeners) {
		return nil
	}

	port, err := t.portOf("KAFKA_PORT")
	if err != nil {
		return err
	}
	advertisedPort, err := t.portOf("KAFKA_ADVERTISED_PORT")
	if err != nil {
		return err
	}
	if port == "" {
		port = clientPort
	}
	if advertisedPort == "" {
		advertisedPort = t.published(docker, port)
	}

	host := cmp.Or(t.env["KAFKA_ADVERTISED_HOST_NAME"], t.env["KAFKA_ADVERTISED_HOST"], t.env["KAFKA_HOST_NAME"], t.env["KAFKA_HOST"])
	if host == "" {
		host = docker.address()
	}

	outer := t.env.or("KAFKA_ADVERTISED_PROTOCOL_NAME", "PLAINTEXT")
	if inner := t.env.or("KAFKA_PROTOCOL_NAME", outer); inner != outer { // one listener for outside clients, one for the network
		t.set("KAFKA_LISTENERS", fmt.Sprintf("%s://:%s,%s://:%s", outer, advertisedPort, inner, port), source)
		t.set("KAFKA_ADVERTISED_LISTENERS",
			fmt.Sprintf("%s://%s:%s,%s://%s:%s", outer, host, advertisedPort, inner, t.env["KAFKA_HOST_NAME"], port), source)
		t.set("KAFKA_INTER_BROKER_LISTENER_NAME", inner, "KAFKA_PROTOCOL_NAME")
		return nil
	}

	listeners := outer + "://:" + port
	// Unless KAFKA_HOST_NAME is localhost or an IP address, the listener binds all interfaces.
	if bind := t.env["KAFKA_HOST_NAME"]; bind == "localhost" || net.ParseIP(bind) != nil {
		listeners = outer + "://" + net.JoinHostPort(bind, port)
	}
	if t.controllerListener != "" {
		listeners += "," + t.controllerListener
	}
	t.set("KAFKA_LISTENERS", listeners, source)
	t.set("KAFKA_ADVERTISED_LISTENERS", outer+"://"+net.JoinHostPort(host, advertisedPort), source)
	return nil
}

// fromSample applies the defaults of Kafka's sample server.properties, which all images except Confluent's start from:
// internal topics have one replica.
func (t *translation) fromSample() {
	for _, key := range internalReplicas {
		t.set(variableOf(key), "1", "")
	}
}

// published returns the host port that a container port is published on. It queries Docker if the Docker socket is
// mounted, and otherwise assumes the same port.
func (t *translation) published(host containerHost, port string) string {
	found, err := host.published(port)
	if err != nil {
		note := fmt.Sprintf("Advertising port %s; if it is published on a different host port, set KAFKA_ADVERTISED_PORT (%v)", port, err)
		t.notes = append(t.notes, note)
	}
	if found == "" {
		return port
	}
	return found
}
