package node

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// notAdministrative matches the APIs that only read, that applications use, or that only nodes use.
var notAdministrative = regexp.MustCompile(`^(Describe.*|List.*|.*Describe|.*Heartbeat|.*Fetch|Sasl.*|.*Telemetry.*|.*ShareGroupState.*|` +
	`Produce|Metadata|FindCoordinator|JoinGroup|SyncGroup|ApiVersions|InitProducerId|OffsetForLeaderEpoch|Add.*ToTxn|EndTxn|` +
	`TxnOffsetCommit|ShareAcknowledge|.*TopologyDescriptionUpdate)$`)

// administrativeRequests has a request for every other API, as JSON, and a pattern for its event. c2VjcmV0 is "secret".
var administrativeRequests = []struct {
	key            int16
	request, event string
}{
	{wire.APIKeyCreateTopics, `{"Topics":[{"Name":"t","NumPartitions":1,"ReplicationFactor":1}]}`, `Succeeded","resourceName":"t"`},
	{wire.APIKeyCreateTopics, `{"Topics":[{"Name":"t","NumPartitions":1,"ReplicationFactor":1}]}`, `Failed.*TOPIC_ALREADY_EXISTS`},
	{wire.APIKeyCreatePartitions, `{"Topics":[{"Name":"t","Count":2}]}`, `Succeeded.*"count":2`},
	{wire.APIKeyDeleteRecords, `{"Topics":[{"Name":"t","Partitions":[{"Offset":7}]}]}`, `Failed.*"t".*"offset":7`},
	{wire.APIKeyAlterConfigs, `{"Resources":[{"ResourceType":2,"ResourceName":"t","Configs":[{"Name":"retention.ms","Value":"77"}]}]}`,
		`Succeeded.*"Topic".*"retention.ms","value":"77"`},
	{wire.APIKeyAlterConfigs, `{"Resources":[{"ResourceType":2,"ResourceName":"t","Configs":[{"Name":"retention.ms","Value":"secret"}]}]}`,
		`Failed.*INVALID_CONFIG`},
	{wire.APIKeyIncrementalAlterConfigs, `{"Resources":[{"ResourceType":4,"ResourceName":"1","Configs":[{"Name":"plugin","Value":"secret"},
		{"Name":"listener.name.other.ssl.key.password","Value":"secret"}]}]}`, `Failed.*ssl.key.password","configOperation":"SET"`},
	{wire.APIKeyIncrementalAlterConfigs,
		`{"Resources":[{"ResourceType":4,"ResourceName":"1","Configs":[{"Name":"plugin","Value":"secret"}]}]}`,
		`Succeeded.*"plugin","configOperation":"SET"`},
	{wire.APIKeyAlterClientQuotas, `{"Entries":[{"Entity":[{"EntityType":"user","EntityName":"u"}],
		"Ops":[{"Key":"producer_byte_rate","Value":99}]}]}`, `Succeeded","resourceName":"user=u".*"value":99`},
	{wire.APIKeyAlterUserScramCredentials,
		`{"Upsertions":[{"Name":"u","Mechanism":1,"Iterations":4096,"Salt":"c2VjcmV0","SaltedPassword":"c2VjcmV0"}]}`,
		`"upsertions":\[{"name":"u","mechanism":"SCRAM-SHA-256","iterations":4096}`},
	{wire.APIKeyCreateAcls, `{"Creations":[{"ResourceType":2,"ResourceName":"t","ResourcePatternType":3,"Principal":"Role:r","Host":"*",
		"Operation":3,"PermissionType":2}]}`, `"LITERAL","principal":"Role:r".*"READ".*"DENY"`},
	{wire.APIKeyDeleteAcls, `{"Filters":[{"ResourceTypeFilter":1,"PatternTypeFilter":1,"Operation":1,"PermissionType":1}]}`,
		`(Succeeded.*Role:r|Failed.*SECURITY_DISABLED)`},
	{wire.APIKeyCreateDelegationToken, `{"MaxLifetimeMs":-1}`, `Succeeded.*"tokenId":"[^"]+"}`},
	{wire.APIKeyRenewDelegationToken, `{"Hmac":"c2VjcmV0"}`, `DELEGATION_TOKEN_NOT_FOUND`},
	{wire.APIKeyExpireDelegationToken, `{"Hmac":"c2VjcmV0"}`, `DELEGATION_TOKEN_NOT_FOUND`},
	{wire.APIKeyOffsetCommit, `{"GroupId":"g","GenerationIdOrMemberEpoch":-1,"Topics":[{"Partitions":[{"CommittedOffset":7}]}]}`,
		`"groupId":"g".*"committedOffset":7`},
	{wire.APIKeyOffsetDelete, `{"GroupId":"g","Topics":[{"Name":"t","Partitions":[{}]}]}`, `"t".*"groupId":"g"`},
	{wire.APIKeyAlterShareGroupOffsets, `{"GroupId":"s","Topics":[{"TopicName":"t","Partitions":[{"StartOffset":7}]}]}`, `"startOffset":7`},
	{wire.APIKeyDeleteShareGroupOffsets, `{"GroupId":"s","Topics":[{"TopicName":"t"}]}`, `"t".*"groupId":"s"`},
	{wire.APIKeyLeaveGroup, `{"GroupId":"g","Members":[{"GroupInstanceId":"static"}]}`, `"static"`},
	{wire.APIKeyDeleteGroups, `{"GroupsNames":["g"]}`, `"resourceName":"g"`},
	{wire.APIKeyWriteTxnMarkers, `{"Markers":[{"ProducerId":7,"Topics":[{"Name":"t","PartitionIndexes":[0]}]}]}`, `"producerId":7`},
	{wire.APIKeyAlterReplicaLogDirs, `{"Dirs":[{"Path":"/none","Topics":[{"Name":"t","Partitions":[0]}]}]}`, `Failed.*"/none"`},
	{wire.APIKeyElectLeaders, `{"ElectionType":1,"TopicPartitions":[{"Topic":"t","Partitions":[0]}]}`, `Failed.*UNCLEAN.*NOT_NEEDED`},
	{wire.APIKeyAlterPartitionReassignments, `{"Topics":[{"Name":"t","Partitions":[{"Replicas":[1]}]}]}`, `Succeeded.*"replicas":\[1\]`},
	{wire.APIKeyUpdateFeatures, `{"FeatureUpdates":[{"Feature":"group.version","MaxVersionLevel":1,"UpgradeType":1}]}`,
		`Succeeded.*group.version`},
	{wire.APIKeyUnregisterBroker, `{"BrokerId":7}`, `Failed.*"brokerId":7`},
	{wire.APIKeyUnregisterController, `{"ControllerId":7}`, `"controllerId":7`},
	{wire.APIKeyAddRaftVoter, `{"VoterId":7}`, `Failed.*"voterId":7`},
	{wire.APIKeyRemoveRaftVoter, `{"VoterId":7}`, `Failed.*"voterId":7`},
	{wire.APIKeyDeleteTopics, `{"Topics":[{"Name":"t"}]}`, `Succeeded","resourceName":"t"`},
}

func TestEveryAdministrativeAPIIsAudited(t *testing.T) {
	t.Parallel()
	for _, settings := range [][]string{nil, {standardAuthorizer, "super.users=User:alice"}} {
		path := filepath.Join(t.TempDir(), "audit.json")
		n := start(t, t.TempDir(), withLogins(append(settings, "audit.log.file="+path, "delegation.token.secret.key=secret")...)...)
		c := n.raw()
		c.authenticate("alice", "pw")
		var served wire.ApiVersionsResponse
		c.roundTrip(versionsRequest(), 3, &served)
		versions, tested := map[int16]int16{}, map[int16]bool{}
		for _, api := range served.ApiKeys {
			versions[api.ApiKey] = api.MaxVersion
		}
		for _, tc := range administrativeRequests {
			req := wire.NewRequest(tc.key)
			mustEqual(t, json.Unmarshal([]byte(tc.request), req), nil)
			c.roundTrip(req, versions[tc.key], wire.NewResponse(tc.key))
			tested[tc.key] = true
		}
		n.stop()
		for key := range versions {
			if api, _ := wire.LookupAPI(key); !tested[key] && !notAdministrative.MatchString(api.Name) {
				t.Errorf("%s is neither in administrativeRequests nor in notAdministrative", api.Name)
			}
		}
		text, err := os.ReadFile(path)
		mustEqual(t, err, nil)
		for _, tc := range administrativeRequests {
			api, _ := wire.LookupAPI(tc.key)
			prefix := `"change".*"User:alice","host":"127.0.0.1".*"request":"` + api.Name + `".*`
			if !regexp.MustCompile(prefix + tc.event).Match(text) {
				t.Errorf("%s: no event matches %s: %s", api.Name, tc.event, regexp.MustCompile(prefix).FindAll(text, -1))
			}
		}
		if leak := regexp.MustCompile(`.*(secret|c2VjcmV0|hmac).*`).Find(text); leak != nil {
			t.Errorf("an event has a secret: %s", leak)
		}
	}
}

func TestCertificateLoginsAreAudited(t *testing.T) {
	t.Parallel()
	dir, trusted := t.TempDir(), authtest.NewAuthority(t)
	trusted.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	roots, path := trusted.Trust(filepath.Join(dir, "trust.pem")), filepath.Join(dir, "audit.json")
	n := start(t, t.TempDir(), authtest.TLSSettings(dir, "ssl.client.auth=required", "audit.log.file="+path)...)
	for name, authority := range map[string]*authtest.Authority{"alice": trusted, "mallory": authtest.NewAuthority(t)} {
		certificate := authority.Store(filepath.Join(dir, name), name)
		c, err := tls.Dial("tcp", n.address(), &tls.Config{
			RootCAs: roots, ServerName: "localhost",
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil },
		})
		mustEqual(t, err, nil)
		_ = c.CloseWrite()
		_, _ = io.ReadAll(c) // until the node has closed the connection
		c.Close()
	}
	n.stop()
	text, err := os.ReadFile(path)
	mustEqual(t, err, nil)
	for _, want := range []string{`"principal":"User:CN=alice.*"LoggedIn","mechanism":"SSL"`, `"Refused".*"user":"CN=mallory`} {
		if !regexp.MustCompile(want).Match(text) {
			t.Errorf("no event matches %s:\n%s", want, text)
		}
	}
}
