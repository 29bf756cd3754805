package kafkaui

import (
	"fmt"
	"maps"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// Parts of patterns.
const (
	cluster     = `KAFKACLUSTERS\d+`
	store       = `(KEY|TRUST)STORE(LOCATION|PASSWORD|TYPE)`
	on          = `(true|yes|on|1)$`
	off         = `(false|no|off|0)$`
	loginForm   = `AUTHTYPE=LOGIN_FORM$`
	auditOn     = cluster + `AUDIT\w*ENABLED=` + on
	placeholder = `\$\{[^{}]+\}`
	replaced    = "REPLACED" // precedes the key of a setting whose list has been replaced
	// Other variables have nothing to do with Kafka UI.
	related = `KAFKA(CLUSTERS\d|CONFIGSANITIZER|ADMINCLIENT|POLLING|INTERNALTOPIC)|AUTH(TYPE=|ENABLED=|OAUTH2)|RBAC|DYNAMICCONFIG|` +
		`SPRING(SECURITY|LDAP|CONFIG)|SERVER(SSL|SERVLET|REACTIVE)|MANAGEMENT|WEBCLIENT|MCPENABLED|INTEGRATIONODD`
)

// A rule decides about the settings that match a pattern of Settings.find and that no earlier rule has matched. It rejects them if it
// has a reason to, ignores them if it has a reason for that, and otherwise accepts them as applied. The rule is skipped if
// any setting matches the pattern unless.
type rule struct{ match, unless, ignore, reject string }

// rules returns the rules in order of precedence.
func (s Settings) rules() []rule {
	const protobuf = `PROTOBUF(FILE(S\d*|SDIR)?|MESSAGENAME(BYTOPIC:[^=]+)?)=`
	serdes := "(" + strings.Join(s.protobufSerdes(cluster), "|") + ")"

	audits := "$" // matches no setting
	for _, key := range s.find(auditOn) {
		prefix, _, _ := strings.Cut(key, "AUDIT")
		audits += "|" + prefix
	}
	audits = "(" + audits + ")AUDIT" // the audit settings of the clusters that enable auditing

	return []rule{
		{match: `[^=]*=$`}, // an empty value
		{match: replaced + cluster, ignore: "a source of higher precedence lists the clusters"},

		// Serdes, and services that the console does not use.
		{match: cluster + `(\w*PROTOBUFMESSAGENAMEFORKEY|DEFAULTKEYSERDE=ProtobufFile$)|` + serdes + `TOPICKEYSPATTERN=`,
			ignore: "the console applies Protobuf types only to values"},
		{match: cluster + `(\w*PROTOBUFFILE|DEFAULTVALUESERDE=ProtobufFile$)`, unless: cluster + `\w*PROTOBUFMESSAGENAME(BYTOPIC[^=]+)?=.`,
			ignore: "neither protobufMessageName nor protobufMessageNameByTopic names a type"},
		{match: s.unusedMessageNames(serdes),
			ignore: "it applies to no topic. Give the ProtobufFile serde a topicValuesPattern, or make it the defaultValueSerde"},
		{match: cluster + protobuf + `|` + serdes + `((CLASS)?NAME=|TOPICVALUESPATTERN=|PROPERTIES` + protobuf + `)`},
		{match: cluster + `(METRICS|JMX|KSQL|ZOOKEEPER|SERDE)`, ignore: "the console does not use JMX, ksqlDB, ZooKeeper or custom serdes"},

		// Logins, and restrictions on what users may see and do.
		{match: `SPRINGSECURITYUSER|SERVERREACTIVESESSION`, unless: loginForm, ignore: "AUTH_TYPE is not LOGIN_FORM"},
		{match: `(SPRINGSECURITYUSER|` + cluster + `)\w+=.*` + placeholder, reject: "it has a placeholder without a value. Set that variable"},
		{match: `SPRINGSECURITYUSERPASSWORD=\{(noop|bcrypt)\}|AUTHTYPE=(LOGIN_FORM|DISABLED|NONE)$`},
		{match: `SPRINGSECURITYUSERPASSWORD=\{.+\}`, reject: "the console does not know its encoding. Use {bcrypt} or the password itself"},
		{match: `SPRINGSECURITYUSERNAME=(#|.*[:\n])`, reject: "a users file cannot hold this name. Remove any colon and leading #"},
		{match: `AUTHTYPE=`, reject: "the console has no login of this type. Use LOGIN_FORM, KAFKA_CONSOLE_USERS_FILE, " +
			"or single sign-on (KAFKA_CONSOLE_OIDC_ISSUER_URL) with a cluster that accepts OAUTHBEARER"},
		{match: `AUTHENABLED=` + on, unless: loginForm, reject: "it names no kind of login. Use AUTH_TYPE=LOGIN_FORM"},
		{match: `RBAC(ROLES\d|DEFAULTROLE)`, reject: "the console has no RBAC. Let users log in with their SASL credentials, so that ACLs " +
			"apply, or list read-only users in KAFKA_CONSOLE_USERS_FILE"},
		{match: cluster + `MASKING`, reject: "the console does not mask records. Use ACLs to deny reading those topics"},
		{match: `KAFKACONFIGSANITIZERPATTERNS`, unless: `KAFKACONFIGSANITIZERENABLED=` + off,
			reject: "the console has its own rules for hiding secrets. Move other secrets to a config provider"},

		// Audit settings, of the clusters that enable auditing.
		{match: audits + `REQUIREAUDITTOPIC=` + on, reject: "the console writes no audit topic. Remove it to audit to standard output"},
		{match: audits + `(CONSOLEAUDITENABLED=` + on + `|\w*ENABLED=` + off + `|LEVEL=ALTER.?ONLY$)`},
		{match: audits + `LEVEL=`, reject: "the audit log records logins and changes, but not reads. Use ALTER_ONLY"},
		{match: audits, ignore: "the audit log goes to standard output or KAFKA_AUDIT_LOG_FILE, and never to a topic"},

		// Other settings that the console cannot honor.
		{match: `SERVERSSL(ENABLED|KEYSTORE|CERTIFICATE|BUNDLE)=|SERVERSSLCLIENTAUTH=need`, unless: `SERVERSSLENABLED=` + off,
			reject: "the console does not read Spring's TLS settings. Use a TLS proxy, or brolga console --certificate"},
		{match: `SERVERREACTIVESESSIONTIMEOUT=(PT)?([1-5]?\dM|([12]?\d{1,3}|3[0-5]\d\d)S?)$`, // less than an hour
			reject: "sessions end after one idle hour. Remove it to accept that"},
		{match: `SPRINGCONFIG\w+=(.*(configtree:|vault:|[*[])|(.*[,;] *)?configserver:)`,
			reject: "the console reads only named files. List them in SPRING_CONFIG_ADDITIONAL_LOCATION"},
		{match: cluster + `PROPERTIESSASL(MECHANISM=GSSAPI|JAASCONFIG=\S*Krb5LoginModule)`,
			reject: "the console lacks this mechanism. Use PLAIN, SCRAM, OAUTHBEARER or a key store, or remove it if the cluster has no SASL"},

		// The settings that the console applies.
		{match: cluster + `(NAME|BOOTSTRAPSERVERS|PROPERTIES(` + keyOf(strings.Join(config.ClientSecurityKeys, "|")) + `)|SSL` + store + `)=`},
		{match: cluster + `(SCHEMAREGISTRY(AUTH(USERNAME|PASSWORD)|SSL` + store + `)?|(KEY)?SCHEMANAMETEMPLATE|DEFAULT(KEY|VALUE)SERDE)=`},
		{match: cluster + `(KAFKACONNECT\d+(NAME|ADDRESS|USERNAME|PASSWORD|` + store + `)=|(READONLY|SSLVERIFY(SSL)?)=(` + on + `|` + off + `))`},
		{match: `(SPRINGSECURITYUSER(NAME|PASSWORD)|DYNAMICCONFIG(ENABLED|PATH)|SERVERSERVLETCONTEXTPATH)=`},
		{match: `SPRINGCONFIG(NAME|(ADDITIONAL)?LOCATION)=|SPRINGCONFIGIMPORT=(optional:)?(file:)?[^:]*$`},

		// What remains of a cluster's settings is rejected if it may be a protection.
		{match: cluster + `READONLY=`, reject: "its value is not a Boolean. Use true or false"},
		{match: cluster + `\w+=(PLAINTEXT$|` + off + `)|` + cluster + `\w*PROPERTIES(\w+(MS|SECONDS|MANAGERALGORITHM)=|SASLOAUTHBEARERJWKS)`,
			ignore: "the console has no such setting"},
		{match: cluster + `\w*(SSL|SASL|SECUR|AUTH|READONLY)`,
			reject: "the console has no such security setting. See docs/reference/image-variables.md for those that it has"},

		// The console's own variables.
		{match: `KAFKACONSOLE(LISTENER|ALLOWEDHOSTS|ALLOWANONYMOUS|READONLY|USERSFILE|CONNECTURLS|PROTOBUFTYPES|SCHEMAREGISTRYURL)=`},
		{match: `KAFKACONSOLEWEBHOOK(URL|FORMAT)=`},
		{match: `KAFKACONSOLEOIDC(CAFILE|CLIENTID|CLIENTSECRET|ISSUERURL|PARAMETERS|REDIRECTURL|REQUIRED|SCOPES|TOKEN)=`},
		{match: `KAFKACONSOLE\w+=` + off, ignore: "the console has no such setting"},
		{match: `KAFKACONSOLE(OIDC|USERS|USERFILE|ALLOWED|READ|AUTH|SSL|TLS)`, reject: "the console has no such setting. Check its spelling"},

		{match: related + `|KAFKACONSOLE|JAVASECURITY|JAVAXNETSSLKEYSTORE`, ignore: "the console has no such setting"},
	}
}

// Check returns warnings about the settings that the console ignores, or an error for a protection that it cannot apply.
func (s Settings) Check() (warnings []string, _ error) {
	undecided := maps.Clone(s)
	for _, rule := range s.rules() {
		keys := undecided.find(rule.match)
		if len(keys) == 0 || (rule.unless != "" && s.has(rule.unless)) {
			continue
		}
		if rule.reject != "" {
			return nil, fmt.Errorf("%s is not supported: %s", s[keys[0]], rule.reject)
		}

		for _, key := range keys {
			if rule.ignore != "" {
				warnings = append(warnings, fmt.Sprintf("Ignoring %s because %s", s[key], rule.ignore))
			}
			delete(undecided, key)
		}
	}
	return warnings, nil
}

// Unused returns the warnings for a container whose console, if it has one, does not use the settings.
func (s Settings) Unused() (warnings []string) {
	for _, key := range s.find(related) {
		warnings = append(warnings, fmt.Sprintf("Ignoring %s because this container shows no clusters of Kafka UI", s[key]))
	}
	return warnings
}
