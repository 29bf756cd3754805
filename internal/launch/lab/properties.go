package lab

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/base/web"
)

// properties returns the properties file of a broker. It uses standard keys, so that it can be read, changed and used
// without the lab.
func (o *Options) properties(id int32) []byte {
	port, controllerPort := o.Port+int(id)-1, o.ControllerPort+int(id)-1
	isVoter := int(id) <= o.voters()

	var b bytes.Buffer
	// checkBrokerCount parses this line at the next start.
	fmt.Fprintf(&b, "# Broker %d of a lab of %d; regenerated each time the lab starts.\n", id, o.Brokers)
	line := func(key, format string, args ...any) { fmt.Fprintf(&b, key+"="+format+"\n", args...) }

	clients, protocols := "PLAINTEXT", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"
	if o.secured != nil {
		clients, protocols = "SASL_SSL", "SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL"
	}
	listeners := fmt.Sprintf("%s://localhost:%d", clients, port)
	if isVoter {
		line("process.roles", "broker,controller")
		listeners += fmt.Sprintf(",CONTROLLER://localhost:%d", controllerPort)
	} else {
		line("process.roles", "broker")
	}

	line("node.id", "%d", id)
	line("controller.quorum.voters", "%s", o.quorumVoters())
	line("controller.listener.names", "CONTROLLER")
	line("listeners", "%s", listeners)
	line("advertised.listeners", "%s://localhost:%d", clients, port)
	line("listener.security.protocol.map", "%s", protocols)
	line("inter.broker.listener.name", "%s", clients)
	line("log.dirs", "%s", filepath.Join(o.brokerDir(id), "data"))

	replicas, inSync := min(3, o.Brokers), min(2, o.Brokers)
	line("offsets.topic.replication.factor", "%d", replicas)
	line("transaction.state.log.replication.factor", "%d", replicas)
	line("transaction.state.log.min.isr", "%d", inSync)
	line("share.coordinator.state.topic.replication.factor", "%d", replicas)
	line("share.coordinator.state.topic.min.isr", "%d", inSync)
	line("group.initial.rebalance.delay.ms", "0")

	if id == 1 && o.Console != web.Off {
		// brolga doctor and brolga group ask a broker's own console about late groups. Nobody needs its address.
		line("console.listener", "http://localhost:0")
		line("console.read.only", "true")
	} else {
		line("console.listener", "none")
	}
	if len(o.metricsPorts) > 0 {
		line("metrics.listener", "http://localhost:%d", o.metricsPorts[id-1])
	} else {
		line("metrics.listener", "none")
	}

	if urls := o.registry.urls(); len(urls) > 0 {
		line("schema.registry.listener", "%s", urls[id-1])
	}
	if urls := o.proxy.urls(); len(urls) > 0 {
		line("http.proxy.listener", "%s", urls[id-1])
	}

	line("storage.url", "file://%s", filepath.Join(o.Dir, "store"))
	line("tables.url", "file://%s", filepath.Join(o.Dir, "tables"))
	line("tables.allowed.topics", "*")
	if urls := o.catalog.urls(); len(urls) > 0 {
		line("tables.listener", "%s", urls[id-1])
	} else {
		line("tables.listener", "none")
	}

	if o.secured != nil {
		b.WriteString(o.secured.NodeProperties(int(id), clients, "CONTROLLER"))
	}
	return b.Bytes()
}

// checkBrokerCount compares the number of brokers with that of the previous lab in the directory. It is an error if the
// controllers would change, because the quorum cannot be changed through the configuration.
func (o *Options) checkBrokerCount() error {
	b, err := os.ReadFile(filepath.Join(o.brokerDir(1), "server.properties"))
	if err != nil {
		return nil // a new lab; other errors surface when the file is written
	}

	var previous Options
	if _, err := fmt.Sscanf(string(b), "# Broker 1 of a lab of %d;", &previous.Brokers); err != nil || previous.Brokers == o.Brokers {
		return nil
	}
	if _, err := os.Stat(filepath.Join(o.brokerDir(1), "data", "__cluster_metadata-0")); err != nil {
		return nil // the lab was never started
	}

	if previous.voters() != o.voters() {
		return fmt.Errorf("%s contains a lab of %d broker(s) with %d controller(s), but a lab of %d needs %d. The controllers of an "+
			"existing cluster cannot be changed through its configuration. Continue with --brokers %[2]d, start a second lab with --dir, "+
			"or delete the directory to start over",
			o.Dir, previous.Brokers, previous.voters(), o.Brokers, o.voters())
	}
	o.Log.Info("The number of brokers has changed. Existing partitions stay on their brokers; move them with kafka-reassign-partitions",
		"was", previous.Brokers, "now", o.Brokers)
	return nil
}

func (o *Options) quorumVoters() string {
	voters := make([]string, 0, o.voters())
	for i := range o.voters() {
		voters = append(voters, fmt.Sprintf("%d@localhost:%d", i+1, o.ControllerPort+i))
	}
	return strings.Join(voters, ",")
}

// bootstrap returns the bootstrap servers for clients.
func (o *Options) bootstrap() []string {
	var all []string
	for i := range o.Brokers {
		all = append(all, fmt.Sprintf("localhost:%d", o.Port+i))
	}
	return all
}

// clusterID returns the lab's cluster ID, which the first start generates.
func (o *Options) clusterID() (string, error) {
	path := filepath.Join(o.Dir, "cluster.id")
	b, err := os.ReadFile(path)
	switch {
	case err == nil:
		return strings.TrimSpace(string(b)), nil
	case !errors.Is(err, fs.ErrNotExist):
		return "", err
	}

	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	text := base64.RawURLEncoding.EncodeToString(id[:])
	if strings.HasPrefix(text, "-") {
		return o.clusterID() // starts with a dash, which a command line would read as an option
	}
	return text, os.WriteFile(path, []byte(text+"\n"), 0o644)
}
