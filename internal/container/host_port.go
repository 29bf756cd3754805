package container

import (
	"fmt"
	"net"
)

const clientPort = "9092"

// hostAndPort are the variables of the images of wurstmeister and Debezium that are older than
// listeners. They are no longer properties.
var hostAndPort = []string{
	"KAFKA_ADVERTISED_HOST_NAME", "KAFKA_ADVERTISED_HOST", "KAFKA_ADVERTISED_PORT", "KAFKA_HOST_NAME", "KAFKA_HOST", "KAFKA_PORT",
	"KAFKA_ADVERTISED_PROTOCOL_NAME", "KAFKA_PROTOCOL_NAME",
}

// fromHostAndPort builds listeners from host names and ports. As in Kafka, configured
// listeners win. Without any host name, the container's address is advertised, because both
// its network and its host can reach it.
func (t *translation) fromHostAndPort(o outside) error {
	defer func() {
		for _, name := range hostAndPort {
			delete(t.env, name)
		}
	}()
	said := ""
	for _, name := range hostAndPort {
		if said == "" && t.env.has(name) {
			said = name
		}
	}
	kind := KindOf(t.env)
	if said != "" || t.defaults || kind == Kept && !t.env.has("KAFKA_ADVERTISED_LISTENERS") && !t.env.has("KAFKA_LISTENERS") {
		t.fromSample()
	}
	if t.env.has("KAFKA_ADVERTISED_LISTENERS") || kind == Keeper || kind == Page || kind == KRaft && !isBroker(t.env) ||
		said == "" && kind != Kept && !t.defaults || t.env.has("KAFKA_LISTENERS") && said == "" {
		return nil
	}
	port, err := t.portOf("KAFKA_PORT")
	if err != nil {
		return err
	}
	advertised, err := t.portOf("KAFKA_ADVERTISED_PORT")
	if err != nil {
		return err
	}
	if port == "" {
		port = clientPort
	}
	if advertised == "" {
		advertised = t.published(o, port)
	}
	host := t.env.or("KAFKA_ADVERTISED_HOST_NAME", t.env.or("KAFKA_ADVERTISED_HOST", t.env.or("KAFKA_HOST_NAME", t.env["KAFKA_HOST"])))
	if host == "" {
		host = o.address()
	}
	outer := t.env.or("KAFKA_ADVERTISED_PROTOCOL_NAME", "PLAINTEXT")
	if inner := t.env.or("KAFKA_PROTOCOL_NAME", outer); inner != outer { // one listener for outside clients, one for the network
		t.set("KAFKA_LISTENERS", fmt.Sprintf("%s://:%s,%s://:%s", outer, advertised, inner, port), said)
		t.set("KAFKA_ADVERTISED_LISTENERS",
			fmt.Sprintf("%s://%s:%s,%s://%s:%s", outer, host, advertised, inner, t.env["KAFKA_HOST_NAME"], port), said)
		t.set("KAFKA_INTER_BROKER_LISTENER_NAME", inner, "KAFKA_PROTOCOL_NAME")
		return nil
	}
	listeners := outer + "://:" + port
	if t.controller != "" {
		listeners += "," + t.controller
	}
	t.set("KAFKA_LISTENERS", listeners, said)
	t.set("KAFKA_ADVERTISED_LISTENERS", outer+"://"+net.JoinHostPort(host, advertised), said)
	return nil
}

// fromSample adds the settings of the server.properties file that comes with Kafka, with which
// all images except Confluent's start: its internal topics have one replica.
func (t *translation) fromSample() {
	for _, key := range internalReplicas {
		t.set(variableOf(key), "1", "")
	}
}

// published returns the host's port for a port of the container. It asks Docker if its socket
// is mounted; if that fails, it assumes the same port.
func (t *translation) published(o outside, port string) string {
	found, err := o.published(port)
	if err != nil {
		t.notes = append(t.notes, fmt.Sprintf("Clients are told port %s; if the host has another one for it, set KAFKA_ADVERTISED_PORT (%v)",
			port, err))
	}
	if found == "" {
		return port
	}
	return found
}
