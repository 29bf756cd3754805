package console

import (
	"cmp"
	"net"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// connect returns the addresses and code examples for connecting a client to the cluster.
func (c *call) connect() (view.Connect, error) {
	cluster := c.cluster
	meta, err := cluster.Metadata(c)
	if err != nil {
		return view.Connect{}, err
	}
	cluster.Published.Fresh(c, cluster.Now, 10*time.Second)

	result := view.Connect{Flags: manage.CommandLine(cluster.ConnectionFlags("-b")...)}
	for _, l := range cluster.Listeners {
		l.Note = "Listener " + l.Note + ": " + reachability(l.Host)
		result.Advertised = append(result.Advertised, l)
	}
	if len(cluster.Listeners) == 0 {
		for _, b := range meta.Brokers {
			if b.Online {
				note := "It is " + reachability(b.Host)
				result.Advertised = append(result.Advertised, sampler.Advertised{Broker: b.ID, Host: b.Host, Port: b.Port, Note: note})
			}
		}
	}

	host, inside := cluster.addresses(result.Advertised)
	if len(cluster.PublishedAddresses()) > 0 {
		host = cluster.UserBootstrap()
	}
	if cluster.Login != nil { // the other listeners may need another login
		host, inside = cluster.UserBootstrap(), ""
	}
	result.Bootstrap, result.Addresses = host, []view.ClientAddress{clientAddress(host)}
	if inside != "" && inside != host {
		result.Addresses = append(result.Addresses, clientAddress(inside))
	}

	if cluster.Login != nil {
		result.Snippets = loginSnippets(cluster)
		return result, nil
	}

	// The first two words are -b and the address. The others name a client.properties, which the console's container lacks.
	security := manage.CommandLine(cluster.ConnectionFlags("-b")[2:]...)
	if id := c.server.opts.Container; id != "" && security == "" {
		result.Docker = &view.DockerExec{Container: id, Flags: manage.CommandLine("-b", strings.Join(cluster.Bootstrap, ","))}
	}
	result.Snippets = append(toolSnippets(result.Docker, host, inside, security), languageSnippets(host)...)
	return result, nil
}

// clientAddress labels a list of bootstrap servers with the clients that can reach the first, judging by its name or address alone.
func clientAddress(servers string) view.ClientAddress {
	first, _, _ := strings.Cut(servers, ",")
	host, _, _ := net.SplitHostPort(first)

	clients := "From any machine that can reach it"
	if isLoopback(host) {
		clients = "From the broker's machine"
	} else if sampler.IsUnqualified(host) {
		clients = "From the broker's network, such as other containers"
	}
	return view.ClientAddress{Servers: servers, Clients: clients}
}

// addresses returns the bootstrap addresses for clients on the host and for clients in containers.
func (k *cluster) addresses(all []sampler.Advertised) (host, inside string) {
	for _, a := range all {
		address := net.JoinHostPort(a.Host, text(a.Port))
		if isLoopback(a.Host) {
			host = cmp.Or(host, address)
		} else {
			inside = cmp.Or(inside, address)
		}
	}

	first := strings.Join(k.Bootstrap, ",")
	return cmp.Or(host, cmp.Or(inside, first)), cmp.Or(inside, cmp.Or(host, first))
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}

// reachability describes which clients can reach a host, judging by its name or address alone.
func reachability(host string) string {
	ip := net.ParseIP(host)
	switch {
	case isLoopback(host):
		return "reachable only from the broker's host. Inside a container, this address refers to the container itself."
	case ip != nil && ip.IsPrivate():
		return "reachable from the same private network."
	case sampler.IsUnqualified(host):
		return "reachable only from the same network, such as from other containers."
	}
	return "reachable by any client that can resolve this address and connect to it."
}

// fill puts an address into a snippet.
func fill(snippet, address string) string {
	return strings.ReplaceAll(strings.TrimPrefix(snippet, "\n"), "BOOTSTRAP", address)
}

// toolSnippets returns examples for the command-line tools. If docker is not nil, the first needs no brolga on the user's machine.
func toolSnippets(docker *view.DockerExec, host, inside, security string) []view.Snippet {
	at := func(address string) string { return fill(snippetTools, strings.TrimSpace(address+" "+security)) }
	installed := view.Snippet{ID: "host", Title: "Command line", Language: "sh", Text: at(host)}

	switch {
	case docker != nil:
		// Only the command that reads a pipe gets -i. The others would swallow the lines that are pasted after them.
		text := strings.NewReplacer("| brolga", "| docker exec -i "+docker.Container+" brolga",
			"brolga", "docker exec "+docker.Container+" brolga", "-b BOOTSTRAP", docker.Flags).Replace(snippetTools)
		return []view.Snippet{{ID: "docker", Title: "Docker", Language: "sh", Text: strings.TrimPrefix(text, "\n")}, installed}
	case inside != host:
		return []view.Snippet{installed, {ID: "container", Title: "In a container", Language: "sh", Text: at(inside)}}
	}
	return []view.Snippet{installed}
}

// languageSnippets returns examples for six programming languages.
func languageSnippets(host string) []view.Snippet {
	return []view.Snippet{
		{ID: "java", Title: "Java", Language: "java", Text: fill(snippetJava, host)},
		{ID: "python", Title: "Python", Language: "python", Text: fill(snippetPython, host)},
		{ID: "node", Title: "Node.js", Language: "javascript", Text: fill(snippetNode, host)},
		{ID: "go", Title: "Go", Language: "go", Text: fill(snippetGo, host)},
		{ID: "dotnet", Title: ".NET", Language: "csharp", Text: fill(snippetDotnet, host)},
		{ID: "rust", Title: "Rust", Language: "rust", Text: fill(snippetRust, host)},
	}
}

// loginSnippets returns a client.properties file for the logged-in user, which Java clients and the Kafka tools accept
// unchanged, and example commands that use it.
func loginSnippets(cluster *cluster) []view.Snippet {
	module := "scram.ScramLoginModule"
	if cluster.Login.Mechanism == auth.Plain {
		module = "plain.PlainLoginModule"
	}

	quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(cluster.Login.User)
	settings := "security.protocol=" + cluster.Protocol + "\nsasl.mechanism=" + cluster.Login.Mechanism +
		"\nsasl.jaas.config=org.apache.kafka.common.security." + module + ` required username="` + quoted + `" password="` +
		manage.PasswordPlaceholder + `";` + "\n"
	if cluster.Login.Mechanism == auth.OAuthBearer {
		settings = "security.protocol=" + cluster.Protocol + snippetOAuth
	}

	tools := strings.ReplaceAll(strings.TrimPrefix(snippetTools, "\n"), "-b BOOTSTRAP", manage.CommandLine(cluster.ConnectionFlags("-b")...))
	return []view.Snippet{
		{ID: "properties", Title: "client.properties", Language: "properties", Text: settings},
		{ID: "host", Title: "Command line", Language: "sh", Text: tools},
	}
}

const snippetOAuth = `
sasl.mechanism=OAUTHBEARER
sasl.oauthbearer.token.endpoint.url=TOKEN_ENDPOINT
sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="ID" clientSecret="SECRET";
`

const snippetTools = `
brolga topic create mytopic --partitions 5 -b BOOTSTRAP
echo hello | brolga produce mytopic -b BOOTSTRAP
brolga consume mytopic -b BOOTSTRAP
`

const snippetJava = `
// org.apache.kafka:kafka-clients
var props = new Properties();
props.put("bootstrap.servers", "BOOTSTRAP");
props.put("key.serializer", StringSerializer.class);
props.put("value.serializer", StringSerializer.class);
try (var producer = new KafkaProducer<String, String>(props)) {
    producer.send(new ProducerRecord<>("mytopic", "my key", "hello")).get();
}
`

const snippetPython = `
# pip install confluent-kafka
from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": "BOOTSTRAP"})
producer.produce("mytopic", key="my key", value="hello")
producer.flush()
`

const snippetNode = `
// npm install kafkajs
import { Kafka } from "kafkajs";

const producer = new Kafka({ brokers: ["BOOTSTRAP"] }).producer();
await producer.connect();
await producer.send({ topic: "mytopic", messages: [{ key: "my key", value: "hello" }] });
await producer.disconnect();
`

const snippetGo = `
// go get github.com/twmb/franz-go
client, err := kgo.NewClient(kgo.SeedBrokers("BOOTSTRAP"))
if err != nil {
	log.Fatal(err)
}
defer client.Close()
record := &kgo.Record{Topic: "mytopic", Key: []byte("my key"), Value: []byte("hello")}
err = client.ProduceSync(ctx, record).FirstErr()
`

const snippetDotnet = `
// dotnet add package Confluent.Kafka
using Confluent.Kafka;

using var producer = new ProducerBuilder<string, string>(
    new ProducerConfig { BootstrapServers = "BOOTSTRAP" }).Build();
await producer.ProduceAsync("mytopic", new() { Key = "my key", Value = "hello" });
`

const snippetRust = `
// cargo add rdkafka tokio --features tokio/full
let producer: FutureProducer = ClientConfig::new()
    .set("bootstrap.servers", "BOOTSTRAP")
    .create()?;
let record = FutureRecord::to("mytopic").key("my key").payload("hello");
producer.send(record, Duration::from_secs(5)).await.map_err(|(e, _)| e)?;
`
