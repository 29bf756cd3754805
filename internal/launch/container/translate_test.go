package container

import (
	"errors"
	"strings"
	"testing"
)

// fakeHost is a fake container in a network.
type fakeHost struct{ known []string }

func (fakeHost) address() string                         { return "172.18.0.3" }
func (e fakeHost) names() []string                       { return e.known }
func (fakeHost) evaluate(command string) (string, error) { return dockerHost{}.evaluate(command) }
func (fakeHost) published(string) (string, error)        { return "", nil }

// TestTranslate verifies that each image's variables have the same effect as in the original image.
func TestTranslate(t *testing.T) {
	for _, c := range []struct {
		what string
		env  []string
		kind Kind
		want string // expected properties, one per line
	}{
		{"Bitnami's broker and controller",
			[]string{"KAFKA_CFG_NODE_ID=0", "KAFKA_CFG_PROCESS_ROLES=controller,broker", "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093",
				"KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093", "KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER",
				"KAFKA_CFG_NUM_PARTITIONS=5", "KAFKA_NUM_PARTITIONS=6"}, KRaft, `
			node.id=0
			transaction.state.log.min.isr=1
			listeners=PLAINTEXT://:9092,CONTROLLER://:9093
			num.partitions=6`},
		{"Bitnami's defaults", []string{"ALLOW_PLAINTEXT_LISTENER=yes", "KAFKA_ENABLE_KRAFT=yes"}, Single, `
			listeners=PLAINTEXT://:9092
			advertised.listeners=PLAINTEXT://172.18.0.3:9092`},
		{"Bitnami with ZooKeeper", []string{"KAFKA_BROKER_ID=1", "KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181", "ALLOW_PLAINTEXT_LISTENER=yes"},
			ZooKeeperBroker, `
			broker.id=1
			advertised.listeners=PLAINTEXT://172.18.0.3:9092
			controller.quorum.bootstrap.servers=zookeeper:2181`},
		{"Debezium's tutorial", []string{"ZOOKEEPER_CONNECT=zookeeper:2181"}, ZooKeeperBroker, `
			broker.id=1
			offsets.topic.replication.factor=1
			listeners=PLAINTEXT://:9092
			advertised.listeners=PLAINTEXT://172.18.0.3:9092`},
		{"Debezium with everything", []string{"ZOOKEEPER_CONNECT=z:2181", "BROKER_ID=3", "ADVERTISED_HOST_NAME=my.host",
			"ADVERTISED_PORT=19092", "PORT=9092", "HOST_NAME=x"}, ZooKeeperBroker, `
			broker.id=3
			advertised.listeners=PLAINTEXT://my.host:19092`},
		{"Debezium's KRaft", []string{"CLUSTER_ID=5Yr1SIgYQz-b-dgRabWx4g", "NODE_ID=2",
			"KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka-1:9093,2@kafka-2:9093"}, KRaft, `
			process.roles=broker,controller
			listeners=PLAINTEXT://:9092,CONTROLLER://:9093
			controller.quorum.voters=1@kafka-1:9093,2@kafka-2:9093
			advertised.listeners=PLAINTEXT://172.18.0.3:9092`},
		{"Debezium's broker", []string{"CLUSTER_ID=5Yr1SIgYQz-b-dgRabWx4g", "NODE_ID=2", "NODE_ROLE=broker",
			"KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka-1:9093"}, KRaft, `
			process.roles=broker
			listeners=PLAINTEXT://:9092`},
		{"Debezium's controller", []string{"CLUSTER_ID=5Yr1SIgYQz-b-dgRabWx4g", "NODE_ID=1", "NODE_ROLE=controller"}, KRaft, `
			process.roles=controller
			controller.quorum.voters=1@localhost:9093
			listeners=CONTROLLER://:9093`},
		{"spotify's", []string{"ADVERTISED_HOST=192.168.99.100", "ADVERTISED_PORT=19092", "NUM_PARTITIONS=3",
			"AUTO_CREATE_TOPICS=false", "LOG_RETENTION_HOURS=1"}, Single, `
			listeners=PLAINTEXT://:9092
			advertised.listeners=PLAINTEXT://192.168.99.100:19092
			num.partitions=3
			auto.create.topics.enable=false
			log.retention.hours=1`},
		{"Landoop's", []string{"ADV_HOST=127.0.0.1", "BROKER_PORT=9093", "RUNTESTS=0"}, Single, `
			listeners=PLAINTEXT://:9093
			advertised.listeners=PLAINTEXT://127.0.0.1:9093`},
		{"common words alone", []string{"NUM_PARTITIONS=3", "BROKER_PORT=1", "PORT=2"}, Single, `
			num.partitions=
			listeners=PLAINTEXT://0.0.0.0:9092`},
		{"wurstmeister's", []string{"KAFKA_ADVERTISED_HOST_NAME=localhost", "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181",
			"KAFKA_PORT=tcp://10.0.0.1:9092"}, ZooKeeperBroker, `
			listeners=PLAINTEXT://:9092
			advertised.listeners=PLAINTEXT://localhost:9092`},
		{"wurstmeister's commands", []string{"HOSTNAME_COMMAND=echo a.example", "PORT_COMMAND=echo 1234",
			"BROKER_ID_COMMAND=echo kafka-7 | cut -d- -f2", "KAFKA_ZOOKEEPER_CONNECT=z",
			"KAFKA_LISTENERS=INSIDE://:9092,OUTSIDE://:9094",
			"KAFKA_ADVERTISED_LISTENERS=INSIDE://:9092,OUTSIDE://_{HOSTNAME_COMMAND}:_{PORT_COMMAND}",
			"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT", "KAFKA_INTER_BROKER_LISTENER_NAME=INSIDE"}, ZooKeeperBroker, `
			broker.id=7
			advertised.listeners=INSIDE://:9092,OUTSIDE://a.example:1234`},
		{"wurstmeister's two protocols", []string{"KAFKA_ZOOKEEPER_CONNECT=z",
			"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT", "KAFKA_ADVERTISED_PROTOCOL_NAME=OUTSIDE",
			"KAFKA_PROTOCOL_NAME=INSIDE", "KAFKA_ADVERTISED_PORT=9094", "KAFKA_ADVERTISED_HOST_NAME=h"}, ZooKeeperBroker, `
			listeners=OUTSIDE://:9094,INSIDE://:9092
			advertised.listeners=OUTSIDE://h:9094,INSIDE://:9092
			inter.broker.listener.name=INSIDE`},
		{"ZooKeeper's image", []string{"ZOO_MY_ID=2",
			"ZOO_SERVERS=server.2=0.0.0.0:2888:3888;2181 server.1=zoo1:2888:3888;2181 server.3=zoo3:2888:3888;2181"}, ZooKeeperReplacement, `
			node.id=3002
			controller.quorum.voters=3001@zoo1:2888,3002@box:2888,3003@zoo3:2888
			listeners=CONTROLLER://0.0.0.0:2888,CLIENTS://0.0.0.0:2181`},
		{"Bitnami's ZooKeepers", []string{"ZOO_SERVER_ID=1", "ALLOW_ANONYMOUS_LOGIN=yes", "ZOO_SERVERS=0.0.0.0:2888:3888,zoo2:2888:3888::2"},
			ZooKeeperReplacement, `
			controller.quorum.voters=3001@box:2888,3002@zoo2:2888`},
	} {
		tr, err := translate(ParseEnviron(c.env), fakeHost{})
		if err != nil {
			t.Errorf("%s: %v", c.what, err)
			continue
		}
		kind := KindOf(tr.env)
		got, err := properties(tr.env, kind, testNode)
		if err != nil || kind != c.kind {
			t.Errorf("%s: a %s, want a %s; %v", c.what, kind, c.kind, err)
		}
		for line := range strings.Lines(strings.TrimSpace(c.want)) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			if got[key] != value {
				t.Errorf("%s: %s is %q, want %q", c.what, key, got[key], value)
			}
		}
	}
}

// TestZooKeeperByName verifies that a service with a ZooKeeper-like name is treated as ZooKeeper, unless it is
// configured as a broker.
func TestZooKeeperByName(t *testing.T) {
	for _, c := range []struct {
		names []string
		env   []string
		want  Kind
	}{
		{[]string{"4734252553c5", "zookeeper-1"}, nil, ZooKeeperReplacement},
		{[]string{"zoo1"}, []string{"PATH=/bin", "KAFKA_HEAP_OPTS=-Xmx1g"}, ZooKeeperReplacement},
		{[]string{"my-zk"}, nil, ZooKeeperReplacement},
		{[]string{"kafka-1"}, nil, Single},
		{[]string{"zoology"}, nil, Single},
		{[]string{"zookeeper"}, []string{"KAFKA_BROKER_ID=1"}, Single},
		{[]string{"zookeeper"}, []string{"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1"}, ConsoleOnly},
		{[]string{"zookeeper"}, []string{"BROLGA_TOPICS=a"}, Single},
	} {
		tr, err := translate(ParseEnviron(c.env), fakeHost{c.names})
		if err != nil || KindOf(tr.env) != c.want {
			t.Errorf("%v with %v is a %s, want a %s (%v)", c.names, c.env, KindOf(tr.env), c.want, err)
		}
	}
	for full, want := range map[string]string{
		"lab-zookeeper-1.lab_default": "zookeeper-1", "lab_zookeeper_1.lab_default": "zookeeper_1",
		"zookeeper-lab-kafka-1.zookeeper-lab_default": "kafka-1",
		"zoo1.net": "zoo1", "lab.lab_default": "lab", "": "",
	} {
		if got := serviceName(full); got != want {
			t.Errorf("%s is %q, want %q", full, got, want)
		}
	}
}

// TestErrorsUseOriginalVariableNames verifies that an error names the variable or key that the user set.
func TestErrorsUseOriginalVariableNames(t *testing.T) {
	tr, err := translate(ParseEnviron([]string{"KAFKA_CFG_NUM_PARTITIONS=x", "ADVERTISED_HOST_NAME=h", "KAFKA_LOG_DIRS=/x"}), fakeHost{})
	if err != nil {
		t.Fatal(err)
	}
	for output, want := range map[string]string{
		"Invalid value x for configuration num.partitions: no": "Invalid value x for configuration KAFKA_CFG_NUM_PARTITIONS: no",
		"advertised.listeners of a.b.example":                  "ADVERTISED_HOST_NAME of a.b.example",
		"log.dirs and allow.everyone.if.no.acl.found=true":     "KAFKA_LOG_DIRS and KAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true",
		"KAFKA_NUM_PARTITIONS is required":                     "KAFKA_CFG_NUM_PARTITIONS is required",
	} {
		if got := tr.withUserNames(errors.New(output)).Error(); got != want {
			t.Errorf("%q became %q, want %q", output, got, want)
		}
	}
	for _, env := range [][]string{
		{"HOSTNAME_COMMAND=no-such-command"}, {"PORT_COMMAND=true"}, {"ADVERTISED_HOST_NAME=h", "ADVERTISED_PORT=many"},
	} {
		name, _, _ := strings.Cut(env[len(env)-1], "=")
		if _, err := translate(ParseEnviron(env), fakeHost{}); err == nil || !strings.Contains(err.Error(), " "+name) {
			t.Errorf("%v: %v", env, err)
		}
	}
}

// TestLowerCaseVariables verifies that a lower-case variable is ignored and reported.
func TestLowerCaseVariables(t *testing.T) {
	tr, err := translate(ParseEnviron([]string{"kafka_advertised_listeners=PLAINTEXT://a:9092", "Kafka_Broker_Id=7",
		"kafka_home=/opt", "KAFKA_NUM_PARTITIONS=2"}), fakeHost{})
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(tr.notes, "\n")
	if len(tr.notes) != 2 {
		t.Errorf("got notes %q, want 2", tr.notes)
	}
	for _, want := range []string{"kafka_advertised_listeners has no effect", ": KAFKA_BROKER_ID"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in the notes %q", want, got)
		}
	}
}
