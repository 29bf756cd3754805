package serviceaccess

// withoutLogins are the clusters whose listeners authenticate nobody.
var withoutLogins = []cluster{
	{
		name:     "no security",
		settings: []string{"console.allowed.hosts=kafka.example", "http.proxy.allowed.origins=https://app.example"},
		inBroker: `
			caller         | console     | registry | proxy   | catalog
			anonymous      | 200 200 200 | 200 200  | 200 200 | 200 403
			wrong password | 200 200 200 | 200 200  | 200 200 | 200 403
			foreign Host   | 421 421 421 | 403 403  | 403 403 | 403 403
			allowed Host   | 200 200 200 | 200 200  | 200 200 | 200 403
			foreign Origin | 403 403 403 | 200 403  | 403 403 | 200 403
			allowed Origin | 403 403 403 | 200 403  | 200 200 | 200 403
			GET /readyz    | 200         | 200      | 200     | 404
			GET /metrics   | 200         | 200      | 200     | 200`,
		standalone: []deployment{
			{
				name:     "defaults",
				services: each("console registry proxy catalog"),
				want: `
					caller         | console     | registry | proxy   | catalog
					anonymous      | 200 200 200 | 200 200  | 200 200 | 200 403
					wrong password | 200 200 200 | 200 200  | 200 200 | 200 403
					foreign Host   | 421 421 421 | 403 403  | 403 403 | 403 403
					foreign Origin | 403 403 403 | 200 403  | 403 403 | 200 403
					GET /readyz    | 200         | 200      | 200     | 404
					GET /metrics   | 200         | 200      | 200     | 200`,
			},
			{
				name: "allowed hosts and origins",
				services: services{
					"console":  {"--allowed-host=kafka.example"},
					"registry": {"allowed.hosts=kafka.example"},
					"proxy":    {"allowed.hosts=kafka.example", "access.control.allow.origin=https://app.example"},
					"catalog":  {"allowed.hosts=kafka.example"},
				},
				want: `
					caller         | console     | registry | proxy   | catalog
					foreign Host   | 421 421 421 | 403 403  | 403 403 | 403 403
					allowed Host   | 200 200 200 | 200 200  | 200 200 | 200 403
					foreign Origin | 403 403 403 | 200 403  | 403 403 | 200 403
					allowed Origin | 403 403 403 | 200 403  | 200 200 | 200 403`,
			},
			{
				name: "users file",
				services: services{
					"console":  {"--users-file={dir}/users"},
					"registry": {"users.file={dir}/users"},
					"catalog":  {"users.file={dir}/users"},
				},
				want: `
					caller        | console     | registry | catalog
					anonymous     | 401 401 401 | 401 401  | 401 401
					editor, wrong | 401 401 401 | 401 401  | 401 401
					viewer        | 200 403 403 | 200 403  | 200 403
					editor        | 200 200 200 | 200 200  | 200 403
					GET /readyz   | 200         | 200      | 401
					GET /metrics  | 200         | 200      | 200`,
			},
			{
				name:     "users file in a variable",
				services: services{"console": {"KAFKA_CONSOLE_USERS_FILE={dir}/users"}},
				want: `
					caller    | console
					anonymous | 401 401 401
					viewer    | 200 403 403
					editor    | 200 200 200`,
			},
			{
				name: "Kafka UI's login form",
				services: services{
					"console": {"AUTH_TYPE=LOGIN_FORM", "SPRING_SECURITY_USER_NAME=editor", "SPRING_SECURITY_USER_PASSWORD=" + password},
				},
				want: `
					caller        | console
					anonymous     | 401 401 401
					editor, wrong | 401 401 401
					editor        | 200 200 200`,
			},
			{
				name:     "read-only",
				services: services{"console": {"--read-only"}},
				want: `
					caller    | console
					anonymous | 200 403 403`,
			},
			{
				name:     "fixed clusters",
				services: services{"console": {"DYNAMIC_CONFIG_ENABLED=false"}},
				want: `
					caller    | console
					anonymous | 200 200 403`,
			},
			{
				name: "HTTPS", https: true,
				services: services{
					"console":  {"--certificate={dir}/service.pem"},
					"registry": keyStore("service"),
					"proxy":    keyStore("service"),
					"catalog":  keyStore("service"),
				},
				want: `
					caller             | console     | registry | proxy   | catalog
					anonymous          | 200 200 200 | 200 200  | 200 200 | 200 403
					forged certificate | 200 200 200 | 200 200  | 200 200 | 200 403
					GET /metrics       | 200         | 200      | 200     | 200`,
			},
			{
				name: "required client certificates", https: true,
				services: each("registry proxy catalog", with(keyStore("service"), "ssl.client.authentication=REQUIRED")...),
				want: `
					caller             | registry | proxy   | catalog
					anonymous          | TLS TLS  | TLS TLS | TLS TLS
					forged certificate | TLS TLS  | TLS TLS | TLS TLS
					bob's certificate  | 200 200  | 200 200 | 200 403
					GET /readyz        | TLS      | TLS     | TLS
					GET /metrics       | TLS      | TLS     | TLS`,
			},
			{
				name: "required client certificates, by the deprecated key", https: true,
				services: each("registry proxy catalog", with(keyStore("service"), "ssl.client.auth=true")...),
				want: `
					caller            | registry | proxy   | catalog
					anonymous         | TLS TLS  | TLS TLS | TLS TLS
					bob's certificate | 200 200  | 200 200 | 200 403`,
			},
			{
				name: "container", container: true,
				services: services{"registry": registryVariables(nil)},
				want: `
					caller    | registry
					anonymous | 200 200`,
			},
			{name: "HTTPS without a certificate", https: true, refuses: "certificate", services: each("console registry proxy catalog")},
			{
				name: "client certificates without HTTPS", refuses: "ssl.client.authentication",
				services: each("registry proxy catalog", "ssl.client.authentication=REQUIRED"),
			},
			{
				name: "invalid client authentication", refuses: "ssl.client.authentication",
				services: each("registry proxy catalog", "ssl.client.authentication=ALWAYS"),
			},
			{
				name: "client certificates without a trust store", https: true, refuses: "trust",
				services: services{
					"registry": {"ssl.keystore.type=PEM", "ssl.keystore.location={dir}/service.pem", "ssl.client.authentication=REQUIRED"},
					"proxy":    {"ssl.keystore.type=PEM", "ssl.keystore.location={dir}/service.pem", "ssl.client.authentication=REQUIRED"},
					"catalog":  {"ssl.keystore.type=PEM", "ssl.keystore.location={dir}/service.pem", "ssl.client.authentication=REQUIRED"},
				},
			},
			{
				name: "missing users file", refuses: "nobody",
				services: services{
					"console":  {"--users-file={dir}/nobody"},
					"registry": {"users.file={dir}/nobody"},
					"catalog":  {"users.file={dir}/nobody"},
				},
			},
			{name: "users file for the proxy", refuses: "users.file", services: services{"proxy": {"users.file={dir}/users"}}},
			{
				name: "users file and anonymous callers", refuses: "allow.anonymous",
				services: each("registry catalog", "users.file={dir}/users", "allow.anonymous=true"),
			},
			{name: "invalid enforce.acls", refuses: "enforce.acls", services: each("registry catalog", "enforce.acls=maybe")},
			{
				name: "Confluent's Basic authentication", refuses: "authentication.method",
				services: each("registry proxy catalog", "authentication.method=BASIC"),
			},
			{name: "Kafka UI's LDAP login", refuses: "AUTH_TYPE", services: services{"console": {"AUTH_TYPE=LDAP"}}},
		},
	},
	{
		name:     "users file",
		settings: []string{"console.users.file={dir}/users"},
		inBroker: `
			caller        | console     | registry | proxy   | catalog
			anonymous     | 401 401 401 | 401 401  | 401 401 | 401 401
			editor, wrong | 401 401 401 | 401 401  | 401 401 | 401 401
			viewer        | 200 403 403 | 200 403  | 200 403 | 200 403
			editor        | 200 200 200 | 200 200  | 200 200 | 200 403
			GET /readyz   | 200         | 200      | 200     | 401
			GET /metrics  | 200         | 200      | 200     | 200`,
	},
	{
		name:     "read-only console",
		settings: []string{"console.read.only=true"},
		inBroker: `
			caller    | console     | registry | proxy   | catalog
			anonymous | 200 403 403 | 200 200  | 200 200 | 200 403`,
	},
	{
		name: "TLS", listeners: "SSL", https: true,
		settings: keyStore("admin"),
		inBroker: `
			caller             | console     | registry | proxy   | catalog
			anonymous          | 200 200 200 | 200 200  | 200 200 | 200 403
			forged certificate | 200 200 200 | 200 200  | 200 200 | 200 403
			GET /metrics       | 200         | 200      | 200     | 200`,
		standalone: []deployment{
			{
				name: "defaults",
				services: services{
					"console":  {"--command-config={dir}/tls.properties"},
					"registry": prefixed("kafkastore.", tlsClient),
					"proxy":    prefixed("client.", tlsClient),
					"catalog":  prefixed("client.", tlsClient),
				},
				want: `
					caller    | console     | registry | proxy   | catalog
					anonymous | 200 200 200 | 200 200  | 200 200 | 200 403`,
			},
		},
	},
	{
		name:     "no logins and ACLs that deny by default",
		settings: []string{authorizer, "super.users=User:ANONYMOUS"},
		inBroker: `
			caller    | console     | registry | proxy   | catalog
			anonymous | 403 403 403 | 403 403  | 403 403 | 403 403
			alice     | 403 403 403 | 403 403  | 403 403 | 403 403`,
		standalone: []deployment{
			{
				name:     "defaults",
				services: each("console registry proxy catalog"),
				want: `
					caller    | console     | registry | proxy   | catalog
					anonymous | 200 200 200 | 403 403  | 403 403 | 403 403
					alice     | 200 200 200 | 403 403  | 403 403 | 403 403`,
			},
			{
				name:     "anonymous callers",
				services: each("registry catalog", "allow.anonymous=true"),
				want: `
					caller    | registry | catalog
					anonymous | 200 200  | 200 403`,
			},
			{
				name: "container", container: true,
				services: services{"registry": registryVariables(nil)},
				want: `
					caller      | registry
					anonymous   | 403 403
					GET /readyz | 200`,
			},
			{
				name: "container with ENFORCE_ACLS=false", container: true,
				services: services{"registry": registryVariables(nil, "SCHEMA_REGISTRY_ENFORCE_ACLS=false")},
				want: `
					caller    | registry
					anonymous | 200 200`,
			},
			{
				name: "container with ALLOW_ANONYMOUS=true", container: true,
				services: services{"registry": registryVariables(nil, "SCHEMA_REGISTRY_ALLOW_ANONYMOUS=true")},
				want: `
					caller    | registry
					anonymous | 200 200`,
			},
		},
	},
	{
		name:     "no logins and ACLs that allow by default",
		settings: []string{authorizer, "allow.everyone.if.no.acl.found=true"},
		inBroker: `
			caller    | console     | registry | proxy   | catalog
			anonymous | 200 403 403 | 200 403  | 200 403 | 200 403`,
		standalone: []deployment{
			// The topic _schemas has ACLs, so it is not open to User:ANONYMOUS.
			{
				name:     "defaults",
				services: services{"console": nil, "registry": {"kafkastore.topic=schemas"}, "proxy": nil, "catalog": nil},
				want: `
					caller    | console     | registry | proxy   | catalog
					anonymous | 200 403 200 | 200 403  | 403 403 | 200 403`,
			},
		},
	},
	{name: "HTTPS without a certificate", https: true, refuses: "certificate"},
	{
		name: "missing users file", refuses: "nobody",
		settings: []string{"console.users.file={dir}/nobody"},
	},
}
