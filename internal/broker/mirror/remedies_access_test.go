package mirror_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// loginOf returns a client configuration for a user of a secure cluster.
func (c *cluster) loginOf(user string) []string {
	return []string{
		"bootstrap.servers=" + c.BootstrapServers(), "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
		fmt.Sprintf(`sasl.jaas.config=%susername="%s" password="%[2]s-secret";`, plainModule, user),
	}
}

// newSecureScene has the topic and the group of newScene, but no mirror yet. The application's user is ann, and FILE is root's.
func newSecureScene(t *testing.T, open bool) *scene {
	t.Parallel()
	s := &scene{T: t, source: newSecureCluster(t, fmt.Sprint("allow.everyone.if.no.acl.found=", open)), dest: newSecureCluster(t)}
	for _, c := range []*cluster{s.source, s.dest} {
		c.flags = []string{"--command-config", clitest.WriteProperties(t, strings.Join(c.loginOf("root"), "\n"))}
	}
	s.connection = s.source.loginOf("root")
	s.source.createTopic("t", 1)
	s.source.produce("t", "a", "b")
	s.source.commit("g", "t", 1)
	return s
}

// start creates the mirror, which logs in as the given user.
func (s *scene) start(user string) {
	s.dest.install(s.source.BootstrapServers(), s.source.loginOf(user)...)
	s.do(s.dest, "brolga mirror create m")
}

// expectAccess waits until ann's permissions for a topic are as given: "read write", "read" or "". It writes no record.
func (c *cluster) expectAccess(topic, want string) {
	c.t.Helper()
	ann := c.as("ann")
	c.expectMatch("^"+want+"$", func() any {
		ann.client.PurgeTopicsFromClient(topic)
		topics, err := ann.admin.ListTopics(kadm.WithAuthorizedOps(c.ctx()), topic)
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			return ""
		}
		var got []string
		for _, operation := range []kadm.ACLOperation{kadm.OpRead, kadm.OpWrite} {
			if slices.Contains(topics[topic].AuthorizedOperations, operation) {
				got = append(got, strings.ToLower(operation.String()))
			}
		}
		return cmp.Or[any](err, strings.Join(got, " "))
	})
}

// runACLCommands runs each kafka-acls command of a text in the source. They must have no spaces within their arguments.
func (s *scene) runACLCommands(text string) {
	s.Helper()
	commands := regexp.MustCompile(`kafka-acls --bootstrap-server \S+ --command-config \S+ (.*)`).FindAllStringSubmatch(text, -1)
	if len(commands) == 0 {
		s.Fatalf("there is no command in:\n%s", text)
	}
	for _, command := range commands {
		s.do(s.source, "kafka-acls "+strings.ReplaceAll(command[1], "'", ""))
	}
}

const (
	allowAnn      = "kafka-acls --add --allow-principal User:ann --operation Read --operation Write --topic t"
	allowAnnGroup = "kafka-acls --add --allow-principal User:ann --operation Read --group g"
	assessFile    = "brolga mirror assess FILE"
	verifyFile    = "brolga mirror verify FILE"
	copyAccess    = "brolga mirror copy-access FILE"
)

// grantsOfAssess runs the commands that assess prints. Topic u has no ACLs, and ann's access to it must stay as given.
func grantsOfAssess(access string) func(*scene) {
	return func(s *scene) {
		s.source.createTopic("u", 1)
		s.source.produce("u", "z")
		s.do(s.source, allowAnn)
		s.do(s.source, allowAnnGroup)
		s.source.expectAccess("u", access)
		s.see(s.dest, assessFile, "takes no permission")
		s.runACLCommands(s.last)
		s.start("mirror")
		s.dest.expect("u", "0:z")
		s.source.expectAccess("u", access)
	}
}

// accessRemedies are like remedies, but for secure clusters. Afterwards, t and g must have been copied.
var accessRemedies = []struct {
	name             string
	advice, variants []string
	follow           func(s *scene)
	// open sets allow.everyone.if.no.acl.found in the source.
	open, slow bool
	// there and here are ann's permissions for t afterwards, in the source and in the destination.
	there, here string
}{
	{
		name: "grant what assess prints", there: "read write", slow: true,
		advice: []string{"kafka-acls --bootstrap-server %s --command-config %s --add --allow-principal User:mirror"},
		follow: grantsOfAssess(""),
	},
	{
		name: "grant what assess prints in an open source", open: true, there: "read write",
		follow: grantsOfAssess("read write"),
	},
	{
		name: "grant the names that have got their first ACL", open: true, there: "read write",
		advice: []string{"run assess again after you add ACLs", "run brolga mirror assess FILE and apply its grants"},
		follow: func(s *scene) {
			s.do(s.source, allowAnn)
			s.do(s.source, "kafka-acls --add --allow-principal User:ann --operation IdempotentWrite --cluster") // or everyone lists all groups
			s.see(s.dest, assessFile, "cannot see a topic or group")
			s.runACLCommands(s.last)
			s.start("mirror")
			s.dest.expectOffset("g", "t", 1)
			s.do(s.source, "kafka-acls --add --allow-principal User:ann --operation All --topic out "+
				"--group idle --group classic --group modern --group unrelated")
			s.source.setStart("share", "t", 1) // the mirror sees this one
			s.source.createTopic("out", 1)
			s.source.produce("out", "z")
			s.source.commit("idle", "t", 2)
			s.source.commit("unrelated", "out", 1)
			var members []*kgo.Client
			for group, options := range map[string][]kgo.Opt{"classic": nil, "modern": {kgo.ServerSideBalancer()}} {
				member := s.source.connect(append(options, kgo.ConsumerGroup(group), kgo.ConsumeTopics("t"), kgo.DisableAutoCommit())...)
				check(s.T, member.PollFetches(s.source.ctx()).Err())
				members = append(members, member)
			}
			const promote = "brolga mirror promote m --topics t --source FILE"
			s.see(s.dest, promote, `Cannot promote.*\n  group classic: .*\n  group idle: .*\n  group modern: .*\n`)
			check(s.T, matches("status lacks: out;", s.last))
			s.see(s.dest, assessFile, "kafka-acls")
			s.runACLCommands(s.last)
			for _, member := range members {
				member.Close()
			}
			s.source.createTopic("new", 1) // the mirror has not discovered it yet, which must not block the promotion
			s.see(s.dest, promote, "Promoted 1 topic")
			s.dest.expectOffset("idle", "t", 2)
			s.dest.expect("out", "0:z")
		},
	},
	{
		name: "grant what has been denied", open: true, there: "read write", slow: true,
		advice: []string{
			"grant the mirror's principal", "Grant READ on the topic", "Grant DESCRIBE_CONFIGS on the topic", "check the credentials",
		},
		variants: []string{"Grant DESCRIBE on the"},
		follow: func(s *scene) {
			const grant = "kafka-acls --add --allow-principal User:mirror "
			s.source.createTopic("u", 1)
			s.do(s.source, allowAnn)
			s.do(s.source, allowAnnGroup)
			s.do(s.source, grant+"--operation Describe --topic t --group g")
			s.dest.install(s.source.BootstrapServers(), s.source.loginOf("nobody")...)
			s.see(s.dest, "brolga mirror create m", "authentication failed")
			s.connection = s.source.loginOf("mirror")
			s.see(s.dest, assessFile, "Grant READ")
			s.start("mirror")
			s.see(s.dest, statusM, "grant the mirror's principal READ")
			s.do(s.source, grant+"--operation Read --operation DescribeConfigs --topic t")
			s.source.expectAccess("u", "read write")
		},
	},
	{
		name: "use an administrator's credentials", slow: true,
		advice: []string{
			"Run the command as an administrator", "Run verify as an administrator", "add --skip-acls", "Use a principal with DESCRIBE",
		},
		variants: []string{"omit --source", "Run assess as an administrator"},
		follow: func(s *scene) {
			s.do(s.source, "kafka-acls --add --allow-principal User:mirror --topic t --group g")
			s.start("mirror")
			reader := clitest.WriteProperties(s.T, strings.Join(s.source.loginOf("mirror"), "\n"))
			s.see(s.dest, "brolga mirror assess "+reader, "Not checked")
			s.seeNo(assessFile, "Not checked")
			s.correct("brolga mirror verify "+reader, "as an administrator", "brolga mirror verify --skip-acls "+reader)
			s.correct(promoteT+" --dry-run --source "+reader, "omit --source", promoteT+" --dry-run --source FILE")
		},
	},
	{
		name: "copy the ACLs", there: "read", here: "read",
		advice: []string{
			"Give these principals the same names", "run brolga mirror copy-access", "Run brolga mirror copy-access",
			"Run brolga mirror copy-access before create",
		},
		variants: []string{"Give those applications ACLs in the destination", "Give each application a login and ACLs in the destination"},
		follow: func(s *scene) {
			s.do(s.source, allowAnn)
			s.do(s.source, "kafka-acls --add --deny-principal User:ann --operation Write --topic t")
			s.see(s.dest, assessFile, "The destination lacks the ACL DENY")
			s.start("root")
			s.correct(verifyFile, "Only the source has", copyAccess)
			s.see(s.dest, verifyFile, "No differences")
		},
	},
	{
		name: "delete an ACL that only the destination has", slow: true,
		advice: []string{"Delete it unless that is intended", "To delete them, add --prune"},
		follow: func(s *scene) {
			s.do(s.dest, allowAnn)
			s.see(s.dest, assessFile, "would apply to the copies")
			s.start("root")
			s.do(s.dest, copyAccess)
			s.dest.expectAccess("t", "read write")
			s.do(s.dest, copyAccess+" --prune")
		},
	},
	{
		name: "add and remove the members of roles", there: "read", here: "read",
		advice: []string{"Add them with brolga role add … MEMBER", "run brolga role remove … MEMBER", "Add them to its role first"},
		follow: func(s *scene) {
			follow := func(start, member string) {
				s.do(s.dest, regexp.MustCompile(start+` \w+ `).FindString(s.last)+member)
			}
			s.do(s.source, allowAnn)
			s.do(s.source, "brolga role add readers User:ann")
			s.do(s.source, "kafka-acls --add --deny-principal Role:readers --operation Write --topic t")
			s.do(s.source, "kafka-acls --add --deny-principal Role:banned --topic t")
			s.do(s.dest, "brolga role add banned User:ann")
			s.start("root")
			s.see(s.dest, copyAccess, "would escape a DENY")
			s.dest.expectAccess("t", "")
			follow("brolga role add", "User:ann")
			s.see(s.dest, copyAccess, "Applied")
			s.see(s.dest, verifyFile, "also apply to User:ann")
			s.dest.expectAccess("t", "")
			follow("brolga role remove", "User:ann")
			s.see(s.dest, verifyFile, "No differences")
		},
	},
	{
		name: "create users and cluster ACLs", slow: true,
		advice: []string{
			"Create them in the destination with kafka-configs", "Create the ones that applications need in the destination",
		},
		follow: func(s *scene) {
			setUp := func(c *cluster) {
				s.do(c, "kafka-configs --alter --user shop --add-config SCRAM-SHA-512=[password=change-me]")
				s.do(c, "kafka-acls --add --allow-principal User:ann --operation Create --cluster")
			}
			setUp(s.source)
			s.see(s.dest, assessFile, "(?s)cluster resource are not copied.*log in here with SCRAM-SHA-512: shop")
			setUp(s.dest)
			s.start("root")
			s.see(s.dest, "kafka-configs --describe --user shop", "SCRAM-SHA-512")
			s.dest.as("ann").createTopic("new", 1)
		},
	},
}

func TestFollowingARemedyKeepsAccess(t *testing.T) {
	t.Parallel()
	for _, r := range accessRemedies {
		t.Run(r.name, func(t *testing.T) {
			if r.slow {
				fullOnly(t)
			}
			s := newSecureScene(t, r.open)
			r.follow(s)
			s.expectPrinted(r.advice)
			s.dest.expect("t", "0:a 1:b")
			s.dest.expectOffset("g", "t", 1)
			s.source.expectAccess("t", r.there)
			s.dest.expectAccess("t", r.here)
		})
	}
}

// The guide has a command for a topic with ACLs, orders, and one for a topic that is open because it has none, clicks.
func TestGuideStopsOnlyTheWritersOfTheSource(t *testing.T) {
	s := newSecureScene(t, true)
	guide, err := os.ReadFile("../../../docs/use/moving-from-kafka.md")
	check(t, err)
	_, step, _ := strings.Cut(string(guide), "### 6. ")
	step, _, _ = strings.Cut(step, "\n### ")
	s.source.createTopic("orders", 1)
	s.source.createTopic("clicks", 1)
	s.do(s.source, "kafka-acls --add --allow-principal User:ann --operation Read --operation Write --topic orders")
	s.runACLCommands(strings.NewReplacer("User:shop", "User:ann", "\\\n", "").Replace(step))
	for topic, want := range map[string]string{"orders": "read", "clicks": "read", "t": "read write"} {
		s.source.expectAccess(topic, want)
	}
	producer := s.source.as("ann").client
	check(t, matches("TOPIC_AUTHORIZATION_FAILED", producer.ProduceSync(s.source.ctx(), &kgo.Record{Topic: "clicks"}).FirstErr()))
	s.source.produce("clicks", "x")
	s.start("mirror")
	s.dest.expect("clicks", "0:x")
}
