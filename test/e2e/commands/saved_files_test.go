//go:build integration

package commands

import (
	"encoding/binary"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// savedForms are the ways in which editors save a text.
var savedForms = map[string]func(text string) []byte{
	"mark":        func(text string) []byte { return []byte("\ufeff" + text) },
	"UTF-16LE":    func(text string) []byte { return inUTF16(binary.LittleEndian, withCRLF(text)) },
	"UTF-16BE":    func(text string) []byte { return inUTF16(binary.BigEndian, text) },
	"CRLF":        func(text string) []byte { return []byte(withCRLF(text)) },
	"blank lines": func(text string) []byte { return []byte("\n" + strings.ReplaceAll(text, "\n", "\n\n")) },
}

func withCRLF(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func inUTF16(order binary.AppendByteOrder, text string) (encoded []byte) {
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return encoded
}

// savedFile is a kind of file. check runs in a directory that has the text in a file of this name.
type savedFile struct {
	kind, name, text string
	check            func(shell)
}

// succeeds returns a check that a script succeeds and that its output matches a pattern.
func succeeds(script, pattern string) func(shell) {
	return func(s shell) { s.exits(0, script, pattern) }
}

const (
	nodeProperties = "node.id=1\nprocess.roles=broker,controller\ncontroller.listener.names=CONTROLLER\n" +
		"listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\ncontroller.quorum.voters=1@localhost:9093\n"
	scramLogin      = auth.ScramModule + ` required username="saved" password="secret";`
	scramProperties = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
	offsetsCSV      = "saved,0,2\nsaved,1,1\n"
	avroSchema      = "{\"type\": \"enum\",\n\"name\": \"Color\",\n\"symbols\": [\"RED\"]}\n"
	protoFile       = "syntax = \"proto3\";\nmessage Order {\n  int32 id = 1;\n}\n"
	kafkaTool       = " --bootstrap-server $BROLGA_BOOTSTRAP_SERVER "
)

func settingsFiles() []savedFile {
	const retention = " --name log.retention.hours"
	const provided = "config.providers=file\nconfig.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n" +
		"sasl.jaas.config=${file:f:login}\n"
	return []savedFile{
		{"server properties", "f", "log.retention.hours=720\n" + nodeProperties, succeeds("brolga config f"+retention, "hours 720 ")},
		{"config provider", "f", "login=" + scramLogin + "\n", succeeds(
			"echo '"+provided+scramProperties+"' > client; brolga topic list -b $SASL --command-config client", "saved")},
		{"client properties", "f", scramProperties + "sasl.jaas.config=" + scramLogin + "\n", succeeds(
			"brolga topic list -b $SASL --command-config f; brolga kafka-topics --bootstrap-server $SASL --command-config f --list",
			"saved.*saved")},
		{"JAAS", "f", "KafkaClient { // for scripts\n" + scramLogin + "\n};\n", succeeds("echo '"+scramProperties+"' > client; "+
			"KAFKA_OPTS=-Djava.security.auth.login.config=f brolga topic list -b $SASL --command-config client", "saved")},
		{"profiles", "profiles.json", "{\"profiles\":\n{\"zürich\": {\"bootstrap.servers\": \"localhost:1\"}}}\n",
			succeeds("BROLGA_CONFIG_DIR=. brolga profile list", "zürich")},
		{"Kafka UI properties", "f.properties", "auth.type=LOGIN_FORM\n", func(s shell) {
			settings, err := kafkaui.Load([]string{"SPRING_CONFIG_LOCATION=" + filepath.Join(s.dir, "f.properties")})
			s.check(err)
			if got := settings.Get("AUTH_TYPE"); got != "LOGIN_FORM" {
				s.Errorf("auth.type is %q", got)
			}
		}},
	}
}

func secretFiles(s shell) []savedFile {
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	s.check(err)
	authority := authtest.NewAuthority(s.T)
	authority.Store(filepath.Join(s.dir, "node.pem"), "node")
	authority.Trust(filepath.Join(s.dir, "trust.pem"))

	const asSaved = "brolga topic list -b $SASL --sasl-user saved --sasl-mechanism SCRAM-SHA-256 --sasl-password-file "
	return []savedFile{
		{"password", "f", "secret\n", succeeds(asSaved+"f; cat f | "+asSaved+"-", "saved.*saved")},
		{"users", "f", fmt.Sprintf("ada:%s:read-only\n", hash), func(s shell) {
			logIn, err := login.OpenUsersFile(filepath.Join(s.dir, "f"))
			s.check(err)
			if readOnly, err := logIn("ada", "secret"); err != nil || !readOnly {
				s.Errorf("read-only: %v, error: %v", readOnly, err)
			}
		}},
		{"token", "f", "a.b.c\n", func(s shell) {
			file := &url.URL{Scheme: "file", Path: filepath.Join(s.dir, "f")}
			token, err := oauth.NewClient(time.Second, time.Second, nil).Get(s.Context(), file)
			s.check(err)
			if strings.TrimSpace(string(token)) != "a.b.c" {
				s.Errorf("the token is %q", token)
			}
		}},
		{"PEM", "f", s.run("cat node.pem trust.pem"), func(s shell) {
			secure, file := freeAddress(s.T), filepath.Join(s.dir, "f")
			harness.Start(s.T, "listeners=PLAINTEXT://"+freeAddress(s.T)+",SSL://"+secure, "ssl.client.auth=required",
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
				"ssl.keystore.type=PEM", "ssl.keystore.location="+file, "ssl.truststore.type=PEM", "ssl.truststore.location="+file)
			s.exits(0, "brolga topic list --tls-ca f --tls-cert f --tls-key f -b "+secure, "No topics")
		}},
	}
}

func commandFiles(withRegistry shell) []savedFile {
	const reset = kafkaTool + "--reset-offsets --group g --dry-run --from-file f"
	const partitions = "{\"partitions\":\n[{\"topic\": \"saved\", \"partition\": 0%s}], \"version\": 1}\n"
	registry := "export BROLGA_BOOTSTRAP_SERVER=" + withRegistry.address + "; "
	return []savedFile{
		{"offsets", "f", offsetsCSV, succeeds("brolga group reset-offsets g --dry-run --from-file f", "saved 0 - 2 saved 1 - 1")},
		{"offsets of Kafka's tools", "f", offsetsCSV, succeeds("brolga kafka-consumer-groups"+reset+"; brolga kafka-share-groups"+reset,
			"(g saved 0 2 g saved 1 1.*){2}")},
		{"offsets of an application", "f", offsetsCSV, succeeds("brolga kafka-streams-application-reset"+kafkaTool+
			"--application-id g --input-topics saved --dry-run --from-file f", "Partition: 0 Offset: 2 .* Partition: 1 Offset: 1")},
		{"reassignment", "f", fmt.Sprintf(partitions, `, "replicas": [1]`), succeeds(
			"brolga kafka-reassign-partitions"+kafkaTool+"--verify --preserve-throttles --reassignment-json-file f", "saved-0 is completed")},
		{"election", "f", fmt.Sprintf(partitions, ""), succeeds(
			"brolga kafka-leader-election"+kafkaTool+"--election-type preferred --path-to-json-file f", "saved-0")},
		{"deletion", "f", fmt.Sprintf(partitions, `, "offset": 0`), succeeds(
			"brolga kafka-delete-records"+kafkaTool+"--offset-json-file f", "saved-0 low_watermark: 0")},
		{"resources", "f", "topics:\n  - name: planned\n    partitions: 7\n", succeeds(
			"brolga apply --dry-run f; cat f | brolga apply --dry-run -", "planned.*planned")},
		{"schema", "f", avroSchema, succeeds(registry+"brolga schema register color f --type avro; "+
			"cat f | brolga schema register color - --type avro; brolga schema get color", `"RED"`)},
		{"schema in resources", "f.avsc", avroSchema, succeeds(registry+
			"echo 'schemas: [{subject: planned, file: f.avsc}]' > resources; brolga apply --dry-run resources", "planned")},
		{"Protobuf", "f.proto", protoFile, succeeds("brolga consume encoded --value-message Order --proto f.proto", `"id": ?7`)},
		{"imported Protobuf", "f.proto", protoFile, succeeds(
			`echo 'syntax = "proto3"; import "f.proto"; message Outer { int32 n = 1; Order order = 2; }' > outer.proto; `+
				"brolga consume encoded --value-message Outer --proto outer.proto", `"n": ?7`)},
	}
}

// TestFilesWorkAsPeopleSaveThem gives each kind of file to its reader in each form.
func TestFilesWorkAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	withRegistry, s := startWithRegistry(t), start(t, harness.Start)
	s.run(`brolga topic create saved encoded -p 2; for p in 0 1; do seq 3 | brolga produce saved -p $p; done
		printf '\x08\x07' | brolga produce encoded --value-file -
		BROLGA_USER_PASSWORD=secret brolga user create saved --mechanism SCRAM-SHA-256
		brolga acl create --principal saved --operation describe --topic saved`)
	s.soonExits(0, "as saved topic list --sasl-mechanism SCRAM-SHA-256", "saved")

	for _, file := range slices.Concat(settingsFiles(), secretFiles(s), commandFiles(withRegistry)) {
		for form, save := range savedForms {
			t.Run(file.kind+"/"+form, func(t *testing.T) {
				s := shell{t, s.address, t.TempDir(), s.env}
				s.check(os.WriteFile(filepath.Join(s.dir, file.name), save(file.text), 0o600))
				file.check(s)
			})
		}
	}
}

func TestPipedPasswordIsHashedAsText(t *testing.T) {
	t.Parallel()
	s := newShell(t, "")
	s.check(os.WriteFile(filepath.Join(s.dir, "f"), savedForms["UTF-16LE"]("\nsécret\n"), 0o600))
	hash := strings.TrimSpace(s.run("cat f | brolga console hash-password"))
	s.check(bcrypt.CompareHashAndPassword([]byte(hash), []byte("sécret")))
}

func TestOffsetFiles(t *testing.T) {
	t.Parallel()
	s := start(t, harness.Start)
	s.run("brolga topic create orders; seq 3 | brolga produce orders")

	const (
		native      = "brolga group reset-offsets g -y --from-file f"
		consumer    = "brolga kafka-consumer-groups" + kafkaTool + "--reset-offsets --group g --execute --from-file f"
		application = "brolga kafka-streams-application-reset" + kafkaTool + "--application-id g --input-topics orders --from-file f"
	)
	for _, c := range []struct {
		text, command string
		code          int
		want          string
	}{
		{"orders, 0, 2,", native, 0, "orders 0 - 2"},
		{"orders,0,2", native, 0, "orders 0 2 2"}, // already at its target
		{"other,orders,0,3\ng,orders,0,1", native, 0, "orders 0 2 1"},
		{"", native, 1, "selects no partition"},
		{"other,orders,0,3", native, 1, "selects no partition"},
		{"\norders,0,-1", native, 1, "line 2: the offset is negative"},
		{"h,orders,0,-1\ng,orders,0,2", native, 0, "orders"},
		{"orders;0;2", native, 1, "line 1 .* semicolons"},
		{"topic,partition,offset\norders,0,2", native, 1, "line 1 .* header"},

		// The exit codes are those of Kafka 4.4.
		{"orders, 0, 2,", consumer, 0, "g orders 0 2"},
		{"other,orders,0,3", consumer, 0, "No reset plan for group g"},
		{"orders,0,-1", consumer, 1, "Invalid negative offset"},
		{"orders,0,-1", strings.Replace(consumer, "consumer", "share", 1), 1, "Invalid negative offset"},
		{"orders;0;2", consumer, 0, "line 1 .* semicolons"},
		{"topic,partition,offset\norders,0,2", consumer, 0, "line 1 .* header"},
		{"orders,0,2,", application, 0, "Partition: 0 Offset: 2"},
		{"", application, 1, "It is empty"},
		{"orders;0;2", application, 1, "line 1 .* semicolons"},
		{"topic,partition,offset\norders,0,2", application, 1, "line 1 .* header"},
	} {
		s.exits(c.code, "echo '"+c.text+"' > f; "+c.command, c.want)
	}
}
