package records

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

const (
	encrypt       = `{"domainRules":[{"name":"hide","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT","tags":["PII"]}]}`
	priceFirst    = `{"type":"record","name":"Order","fields":[{"name":"price","type":"int"},{"name":"quantity","type":"int"}]}`
	quantityFirst = `{"type":"record","name":"Order","fields":[{"name":"quantity","type":"int"},{"name":"price","type":"int"}]}`
	order         = `{"price":90000,"quantity":2}`
	foreignID     = "schema ID of the value.*--registry.*--raw"
)

// request sends JSON to the registry.
func (c cluster) request(method, path, body string) {
	c.Helper()
	client, err := sr.NewClient(sr.URLs(c.registry))
	if err == nil {
		err = client.Do(c.Context(), method, path, json.RawMessage(body), new(any))
	}
	if err != nil {
		c.Fatal(err)
	}
}

func (c cluster) registerWithRules(subject, text, ruleSet string) {
	c.Helper()
	c.request(http.MethodPost, "/subjects/"+subject+"/versions", fmt.Sprintf(`{"schema":%q,"ruleSet":%s}`, text, ruleSet))
}

// refusesWithoutBypass checks that a command fails for a reason, and does not suggest --raw.
func (c cluster) refusesWithoutBypass(line, stdin, reason string) {
	c.Helper()
	env, _, errs := clitest.Env(stdin)
	if code := c.execute(env, line); code != 1 || !strings.Contains(errs.String(), reason) {
		c.Errorf("%s: got exit code %d, want 1 and %q:\n%s", line, code, reason, errs)
	}
	if strings.Contains(errs.String(), "--raw") {
		c.Errorf("%s suggests --raw:\n%s", line, errs)
	}
}

func withoutGUIDs(export string) string {
	return regexp.MustCompile(`"guid":"[^"]*",`).ReplaceAllString(export, "")
}

func TestProduceRefusesASchemaThatEncrypts(t *testing.T) {
	t.Parallel()
	c := start(t, "pay", "keyed", "referring", "overridden", "checked")
	c.registerWithRules("pay-value", paymentV1, encrypt)
	c.register("pay-key", `"string"`)
	c.registerWithRules("keyed-key", `"int"`, encrypt)
	c.request(http.MethodPost, "/subjects/referring-value/versions",
		`{"schema":"[\"P\"]","references":[{"name":"P","subject":"pay-value","version":1}]}`)
	c.request(http.MethodPut, "/config/overridden-value", `{"overrideRuleSet":`+encrypt+`}`)
	c.register("overridden-value", paymentV1)
	for _, args := range []string{
		"pay", "pay --dry-run", "pay --value text", "checked --value-schema 1", "checked --raw --value-schema pay-value:1", "keyed --key 1",
		"referring", "overridden",
	} {
		c.refusesWithoutBypass("produce "+args, `{"amount":1}`, `rule "hide" of type ENCRYPT`)
	}
	c.refusesWithoutBypass("produce pay --key unquoted", `{"amount":1}`, "pay-key")
	c.prints("consume pay keyed referring overridden checked", "")

	c.run(`produce pay --tombstone --key "k"`, "", 0, "")
	c.registerWithRules("checked-value", paymentV1, `{"domainRules":[{"name":"positive","kind":"CONDITION","mode":"WRITE","type":"CEL"}]}`)
	c.run("produce checked", `{"amount":1}`, 0, "")
}

func TestAnotherSchemaDoesNotReplaceOneThatEncrypts(t *testing.T) {
	t.Parallel()
	c := start(t, "pay")
	c.register("pay-value", `"string"`)
	c.registerWithRules("pay-value", `"string"`, encrypt)
	c.register("other", `"int"`)
	c.refusesWithoutBypass("produce pay --value-schema pay-value:1", `"secret"`, "ENCRYPT")
	c.refusesWithoutBypass("produce pay --value-schema other:1", "1", "ENCRYPT")
	c.run("produce pay --raw --value-schema other:1", "1", 1, "ENCRYPT")
	c.prints("consume pay", "")
	c.run("produce pay --value-schema other:1 --tombstone --key k", "", 0, "")
}

func TestRedriveSendsNoClearTextToATopicThatEncrypts(t *testing.T) {
	t.Parallel()
	c := start(t, "pay", "failed")
	c.register("pay-value", `"string"`)
	c.registerWithRules("pay-value", `"string"`, encrypt)
	const withoutRule, withRule = "\x00\x00\x00\x00\x01\x0csecret", "\x00\x00\x00\x00\x02\x0ccipher"
	const fromPay = " --raw -H __connect.errors.topic=pay"
	for _, value := range []string{"decrypted", withoutRule, withRule} {
		c.run("produce failed"+fromPay, value, 0, "")
	}
	for _, line := range []string{"redrive failed -y --to pay", "redrive failed -y"} {
		c.run(line, "", 1, "ENCRYPT")
		c.prints("consume --raw pay", withRule+"\n")
	}
}

func TestEncryptedRecordsCanBeCopiedButNotEdited(t *testing.T) {
	t.Parallel()
	c := start(t, "from", "same", "plain")
	c.registerWithRules("from-value", `"string"`, encrypt)
	c.registerWithRules("same-value", `"string"`, encrypt)
	const stored = "\x00\x00\x00\x00\x01\x0ccipher"
	c.run("produce from --raw", stored, 0, "")
	export := c.run("consume from --json", "", 0, silent)
	for _, topic := range []string{"same", "plain"} {
		c.run("produce "+topic, export, 0, "")
		c.prints("consume --raw "+topic, stored+"\n")
	}
	c.refusesWithoutBypass("produce same", strings.Replace(export, "cipher", "secret", 1), "ENCRYPT")

	// The same text and ID, but without the rule.
	unencrypted := start(t, "from")
	unencrypted.register("from-value", `"string"`)
	unencrypted.run("produce from", `"secret"`, 0, "")
	c.refusesWithoutBypass("produce same", unencrypted.run("consume from --json", "", 0, silent), "ENCRYPT")
}

func TestCopyKeepsAnIDOnlyIfItNamesTheSameSchema(t *testing.T) {
	t.Parallel()
	source := start(t, "prefix", "header")
	source.register("prefix-value", priceFirst)
	source.run("produce prefix", order, 0, "")
	source.run("produce header --input json --raw",
		`{"value":"oP4KBA==","valueEncoding":"base64","headers":[{"name":"__value_schema_id","value":"AAAAAAE=","valueEncoding":"base64"}]}`,
		0, "")
	prefixed, inHeader := source.run("consume prefix --json", "", 0, silent), source.run("consume header --json", "", 0, silent)
	exports := []string{prefixed, inHeader, withoutGUIDs(prefixed)}

	same := start(t, "t")
	same.register("elsewhere", priceFirst)
	swapped := start(t, "t", "raw")
	swapped.register("elsewhere", quantityFirst)
	evolved := start(t, "own")
	evolved.register("own-value", quantityFirst)
	empty := start(t, "t")
	none := cluster{T: t, broker: embedded.New(t, embedded.WithTopic("t", 1))}
	for _, export := range exports {
		same.run("produce t", export, 0, "")
		evolved.run("produce own", export, 0, "Serializing values")
		swapped.run("produce t", export, 1, foreignID)
		empty.run("produce t", export, 1, "Schema 1 is not in the schema registry.*--raw")
		none.run("produce t", export, 1, "no schema registry.*--raw")
	}
	same.prints("consume t", strings.Repeat(order+"\n", len(exports)))
	evolved.prints("consume own", strings.Repeat(`{"quantity":2,"price":90000}`+"\n", len(exports)))

	swapped.registry = "" // the broker says that the topic has no subject, and where its registry is
	swapped.run("produce t", prefixed, 1, foreignID)
	swapped.prints("consume t", "")
	swapped.run("produce raw --raw", prefixed, 0, "")
	swapped.prints("consume raw --raw", source.run("consume prefix --raw", "", 0, ""))

	// The record decodes to the same text, but is another event.
	renamed := start(t, "t")
	renamed.register("elsewhere", strings.Replace(priceFirst, "Order", "Refund", 1))
	renamed.run("produce t", prefixed, 1, foreignID)
}

func TestCopyGetsTheIDThatItsSchemaHasAtTheDestination(t *testing.T) {
	t.Parallel()
	source := start(t, "secret", "old")
	source.registerWithRules("secret-value", `"string"`, encrypt)
	source.register("old-value", priceFirst)
	source.run("produce secret --raw", "\x00\x00\x00\x00\x01\x0ccipher", 0, "")
	source.run("produce old", order, 0, "")

	other := start(t, "secret", "plain", "old")
	other.register("old-value", priceFirst)
	other.register("old-value", `{"type":"record","name":"Order","fields":[{"name":"price","type":"int"}]}`)
	other.registerWithRules("secret-value", `"string"`, encrypt)

	export := source.run("consume secret --json", "", 0, silent)
	for _, topic := range []string{"secret", "plain"} {
		other.run("produce "+topic, export, 0, "")
		other.prints("consume --raw "+topic, "\x00\x00\x00\x00\x03\x0ccipher\n")
	}
	other.refusesWithoutBypass("produce secret", strings.Replace(export, "cipher", "secret", 1), "ENCRYPT")

	other.run("produce old", source.run("consume old --json", "", 0, silent), 0, "")
	other.prints("consume old", order+"\n")
}

func TestProduceAdvisesOnLinesOfTheirOwn(t *testing.T) {
	t.Parallel()
	c := start(t, "t", "pay")
	c.register("t-value", `"string"`)
	c.run("produce t", "1", 1, `\.\nThe topic has the subject t-value.*\.\nTo write the bytes as they are, add --raw\.\n$`)
	c.refusesWithoutBypass("produce t", `"@undecodable: x"`, "consume --json")

	c.register("pay-key", `"string"`)
	c.registerWithRules("pay-value", paymentV1, encrypt)
	c.run("produce pay --key 1", "1", 1, `\.\nThe topic has the subject pay-key`)
}

func TestNamedTypeDoesNotBypassARule(t *testing.T) {
	t.Parallel()
	c := start(t, "pay")
	c.registerWithRules("pay-value", paymentV1, encrypt)
	c.request(http.MethodPost, "/subjects/types/versions",
		`{"schemaType":"PROTOBUF","schema":"syntax = \"proto3\"; message P { int32 amount = 1; }"}`)
	c.refusesWithoutBypass("produce pay --proto-subject types --value-message P", `{"amount":1}`, "ENCRYPT")
	c.prints("consume pay", "")
}

func TestUndecodedDataAcquiresNoMeaningInACopy(t *testing.T) {
	t.Parallel()
	source := cluster{T: t, broker: embedded.New(t, embedded.WithTopic("t", 1))}
	const stored = "\x00\x00\x00\x00\x01\x02\x04"
	source.run("produce t", stored, 0, "")
	export := source.run("consume t --json", "", 0, "not decoded")
	source.run("produce t", export, 0, "")
	source.prints("consume t --raw", stored+"\n"+stored+"\n")

	other := start(t, "t", "own")
	other.register("own-value", quantityFirst)
	other.run("produce t", export, 1, foreignID)
	other.run("produce own", export, 1, "--raw")
}

func TestProduceSeesTheSubjectsOfAStandaloneRegistry(t *testing.T) {
	t.Parallel()
	c := cluster{T: t, broker: embedded.New(t, embedded.WithTopic("pay", 1), embedded.WithTopic("pa", 1), embedded.WithTopic("_schemas", 1))}
	const version = `{"key":{"keytype":"SCHEMA","subject":"pay-value","version":1,"magic":1},` +
		`"value":{"subject":"pay-value","version":1,"id":1,"schema":"\"int\"","deleted":%t}}`
	c.run("produce _schemas --force --input json", fmt.Sprintf(version, false), 0, "")
	c.run("produce pay", "1", 1, "pay-value.*--registry.*--raw")
	c.prints("consume pay", "")
	c.run("produce pay --raw", "1", 0, silent)
	c.run("produce pay --tombstone --key k", "", 0, silent)
	c.run("produce pa", "1", 0, "")

	c.run("produce _schemas --force --input json", fmt.Sprintf(version, true), 0, "")
	c.run("produce pay", "1", 0, "")

	encrypted := strings.Replace(fmt.Sprintf(version, false), `"deleted"`, `"ruleSet":`+encrypt+`,"deleted"`, 1)
	c.run("produce _schemas --force --input json", encrypted, 0, "")
	c.refusesWithoutBypass("produce pay", "1", "ENCRYPT")

	// The rule applies through references too, even if they form a cycle.
	referring := func(subject, target string) string {
		record := strings.ReplaceAll(fmt.Sprintf(version, false), "pay-value", subject)
		return strings.Replace(record, `"deleted"`, `"references":[{"name":"r","subject":"`+target+`","version":1}],"deleted"`, 1) + "\n"
	}
	c.run("produce _schemas --force --input json", referring("pay-value", "middle")+referring("middle", "pay-value"), 0, "")
	c.run("produce pay", "1", 1, "pay-value.*--registry.*--raw")
	c.run("produce _schemas --force --input json", referring("middle", "base")+strings.ReplaceAll(encrypted, "pay-value", "base"), 0, "")
	c.refusesWithoutBypass("produce pay", "1", "ENCRYPT")
	c.run("produce _schemas --force --input json", fmt.Sprintf(version, true), 0, "")

	const alias = `{"key":{"keytype":"CONFIG","subject":"pay-key","magic":0},"value":{"alias":"ids"}}`
	c.run("produce _schemas --force --input json", alias, 0, "")
	c.run("produce pay --key k", "1", 1, "pay-key.*--registry.*--raw")

	c.run("produce _schemas --force --input json", strings.ReplaceAll(encrypted, "pay-value", "ids"), 0, "")
	c.refusesWithoutBypass("produce pay --key k", "1", "ENCRYPT")

	// The check needs no access to the registry's topic.
	c.denyFetches()
	c.refusesWithoutBypass("produce pay --key k", "1", "ENCRYPT")
	c.run("produce pa", "1", 0, silent)
}

func (c cluster) denyFetches() {
	c.Helper()
	if _, err := c.broker.Inject(embedded.Fault{API: "Fetch", Error: "TOPIC_AUTHORIZATION_FAILED"}); err != nil {
		c.Fatal(err)
	}
}
