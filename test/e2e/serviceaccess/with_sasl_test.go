package serviceaccess

import "slices"

// withSASL are the clusters whose users have passwords or tokens.
var withSASL = []cluster{
	{
		name: "SASL without ACLs", listeners: "SASL_PLAINTEXT,PLAINTEXT",
		settings: sasl,
		inBroker: `
			caller          | console     | registry | proxy   | catalog
			anonymous       | 401 401 401 | 401 401  | 401 401 | 401 401
			wrong password  | 401 401 401 | 401 401  | 401 401 | 401 401
			bob             | 200 200 200 | 200 200  | 200 200 | 200 403
			carol, by SCRAM | 200 200 200 | 200 200  | 200 200 | 200 403`,
		standalone: []deployment{
			{
				name: "the cluster's users",
				services: services{
					"console":  {"--command-config={dir}/sasl.properties"},
					"registry": prefixed("kafkastore.", login("service")),
					"proxy":    prefixed("client.", saslClient),
					"catalog":  prefixed("client.", login("service")),
				},
				want: `
					caller         | console     | registry | proxy   | catalog
					anonymous      | 401 401 401 | 401 401  | 401 401 | 401 401
					wrong password | 401 401 401 | 401 401  | 401 401 | 401 401
					bob            | 200 200 200 | 200 200  | 200 200 | 200 403`,
			},
			{
				name: "through the listener without SASL", via: "PLAINTEXT",
				services: each("console registry proxy catalog"),
				want: `
					caller    | console     | registry | proxy   | catalog
					anonymous | 200 200 200 | 200 200  | 200 200 | 200 403
					bob       | 200 200 200 | 200 200  | 200 200 | 200 403`,
			},
		},
	},
	{
		name: "SASL and ACLs that deny by default", listeners: "SASL_PLAINTEXT,PLAINTEXT",
		settings: with(sasl, authorizer, superUser),
		inBroker: `
			caller             | console     | registry | proxy   | catalog
			anonymous          | 401 401 401 | 401 401  | 401 401 | 401 401
			wrong password     | 401 401 401 | 401 401  | 401 401 | 401 401
			bob                | 404 404 403 | 403 403  | 403 403 | 404 403
			alice              | 200 200 403 | 200 200  | 200 200 | 200 403
			alice, denied host | 404 404 403 | 403 403  | 403 403 | 404 403
			carol, by SCRAM    | 200 200 403 | 200 200  | 200 200 | 200 403
			admin              | 200 200 200 | 200 200  | 200 200 | 200 403
			GET /readyz        | 200         | 200      | 200     | 401
			GET /metrics       | 200         | 200      | 200     | 200`,
		standalone: []deployment{
			// The brokers see the address of a standalone proxy, so alice gets past the ACL that denies her host.
			// The console connects from the caller's address only because that is on its own machine.
			{
				name: "the cluster's users",
				services: services{
					"console":  {"--command-config={dir}/sasl.properties", "--history-config={dir}/service.properties"},
					"registry": prefixed("kafkastore.", login("service")),
					"proxy":    prefixed("client.", saslClient),
					"catalog":  prefixed("client.", login("service")),
				},
				want: `
					caller             | console     | registry | proxy   | catalog
					anonymous          | 401 401 401 | 401 401  | 401 401 | 401 401
					wrong password     | 401 401 401 | 401 401  | 401 401 | 401 401
					bob                | 404 404 403 | 403 403  | 403 403 | 404 403
					alice              | 200 200 403 | 200 200  | 200 200 | 200 403
					alice, denied host | 404 404 403 | 403 403  | 200 200 | 404 403
					carol, by SCRAM    | 200 200 403 | 200 200  | 200 200 | 200 403
					admin              | 200 200 200 | 200 200  | 200 200 | 200 403
					GET /readyz        | 200         | 200      | 200     | 401
					GET /metrics       | 200         | 200      | 200     | 200`,
			},
			{
				name: "--command-config",
				services: services{
					"registry": {"--command-config={dir}/service.properties"},
					"proxy":    {"--command-config={dir}/sasl.properties"},
					"catalog":  {"--command-config={dir}/service.properties"},
				},
				want: `
					caller    | registry | proxy   | catalog
					anonymous | 401 401  | 401 401 | 401 401
					bob       | 403 403  | 403 403 | 404 403
					alice     | 200 200  | 200 200 | 200 403`,
			},
			{
				name: "sasl.mechanism=SCRAM-SHA-256",
				services: services{
					"console": {"--command-config={dir}/sasl.properties", "--property=sasl.mechanism=SCRAM-SHA-256"},
					"proxy":   prefixed("client.", saslClient, "client.sasl.mechanism=SCRAM-SHA-256"),
				},
				want: `
					caller          | console     | proxy
					alice           | 401 401 401 | 200 200
					carol, by SCRAM | 200 200 403 | 200 200`,
			},
			{
				name: "anonymous callers",
				services: services{
					"registry": prefixed("kafkastore.", login("service"), "allow.anonymous=true"),
					"catalog":  prefixed("client.", login("service"), "allow.anonymous=true"),
				},
				want: `
					caller         | registry | catalog
					anonymous      | 200 403  | 200 403
					wrong password | 401 401  | 401 401
					bob            | 403 403  | 404 403
					alice          | 200 200  | 200 403`,
			},
			{
				name: "enforce.acls=false",
				services: services{
					"registry": prefixed("kafkastore.", login("service"), "enforce.acls=false"),
					"catalog":  prefixed("client.", login("service"), "enforce.acls=false"),
				},
				want: `
					caller         | registry | catalog
					anonymous      | 200 200  | 200 403
					wrong password | 200 200  | 200 403
					bob            | 200 200  | 200 403`,
			},
			{
				name: "users file",
				services: services{
					"registry": prefixed("kafkastore.", login("service"), "users.file={dir}/users"),
					"catalog":  prefixed("client.", login("service"), "users.file={dir}/users"),
				},
				want: `
					caller        | registry | catalog
					anonymous     | 401 401  | 401 401
					editor, wrong | 401 401  | 401 401
					viewer        | 200 403  | 200 403
					editor        | 200 403  | 200 403
					alice         | 401 401  | 401 401`,
			},
			{
				name: "users file and enforce.acls=false",
				services: services{
					"registry": prefixed("kafkastore.", login("service"), "users.file={dir}/users", "enforce.acls=false"),
					"catalog":  prefixed("client.", login("service"), "users.file={dir}/users", "enforce.acls=false"),
				},
				want: `
					caller        | registry | catalog
					anonymous     | 401 401  | 401 401
					editor, wrong | 401 401  | 401 401
					viewer        | 200 403  | 200 403
					editor        | 200 200  | 200 403`,
			},
			{
				name: "requested client certificates", https: true,
				services: services{
					"registry": prefixed("kafkastore.", login("service"), with(webCertificates, "ssl.client.authentication=REQUESTED")...),
					"catalog":  prefixed("client.", login("service"), with(webCertificates, "ssl.client.authentication=REQUESTED")...),
				},
				want: `
					caller              | registry | catalog
					anonymous           | 401 401  | 401 401
					forged certificate  | TLS TLS  | TLS TLS
					bob's certificate   | 403 403  | 404 403
					alice's certificate | 200 200  | 200 403
					admin's certificate | 200 200  | 200 403
					alice               | 200 200  | 200 403`,
			},
			{
				name: "through the listener without SASL", via: "PLAINTEXT",
				services: each("console proxy catalog"),
				want: `
					caller    | console     | proxy   | catalog
					anonymous | 200 403 200 | 403 403 | 403 403
					alice     | 200 403 200 | 403 403 | 403 403`,
			},
			{
				name:     "a restricted user's credentials",
				services: services{"console": {"--command-config={dir}/alice.properties"}},
				want: `
					caller    | console
					anonymous | 200 200 403
					admin     | 200 200 403`,
			},
			{
				name:     "a restricted user's credentials and a users file",
				services: services{"console": {"--command-config={dir}/alice.properties", "--users-file={dir}/users"}},
				want: `
					caller    | console
					anonymous | 401 401 401
					viewer    | 200 403 403
					editor    | 200 200 403`,
			},
			{
				name:     "a restricted user's credentials and dynamic clusters",
				services: services{"console": {"--command-config={dir}/alice.properties", "DYNAMIC_CONFIG_ENABLED=true"}},
				want: `
					caller    | console
					anonymous | 200 200 200`,
			},
			{
				name:     "a super user's credentials",
				services: services{"console": {"--command-config={dir}/admin.properties"}},
				want: `
					caller    | console
					anonymous | 200 200 200`,
			},
			{
				name: "container", container: true, refuses: "SCHEMA_REGISTRY_ENFORCE_ACLS=true",
				services: services{"registry": registryVariables(login("service"))},
			},
			{
				name: "container with ENFORCE_ACLS=true", container: true,
				services: services{"registry": registryVariables(login("service"), "SCHEMA_REGISTRY_ENFORCE_ACLS=true")},
				want: `
					caller    | registry
					anonymous | 401 401
					bob       | 403 403
					alice     | 200 200`,
			},
			{
				name: "container with ENFORCE_ACLS=false", container: true,
				services: services{"registry": registryVariables(login("service"), "SCHEMA_REGISTRY_ENFORCE_ACLS=false")},
				want: `
					caller    | registry
					anonymous | 200 200
					bob       | 200 200
					alice     | 200 200`,
			},
			{
				name: "container with ALLOW_ANONYMOUS=true", container: true,
				services: services{"registry": registryVariables(login("service"), "SCHEMA_REGISTRY_ALLOW_ANONYMOUS=true")},
				want: `
					caller    | registry
					anonymous | 200 403
					bob       | 403 403
					alice     | 200 200`,
			},
			{name: "a proxy with credentials", refuses: "sasl.jaas.config", services: services{"proxy": prefixed("client.", login("alice"))}},
			{
				name: "a proxy with credentials in --command-config", refuses: "sasl.jaas.config",
				services: services{"proxy": {"--command-config={dir}/alice.properties"}},
			},
			{
				name: "logins from any origin", refuses: "origin",
				services: services{"proxy": prefixed("client.", saslClient, "access.control.allow.origin=*")},
			},
		},
	},
	{
		name: "SASL, ACLs and anonymous callers", listeners: "SASL_PLAINTEXT,PLAINTEXT",
		settings: with(sasl, authorizer, superUser, "console.allow.anonymous=true"),
		inBroker: `
			caller         | console     | registry | proxy   | catalog
			anonymous      | 200 403 403 | 200 403  | 401 401 | 200 403
			wrong password | 200 403 403 | 200 403  | 401 401 | 200 403
			bob            | 200 403 403 | 200 403  | 403 403 | 200 403
			alice          | 200 403 403 | 200 403  | 200 200 | 200 403`,
	},
	{
		name: "SASL over TLS, ACLs and a users file", listeners: "SASL_SSL", https: true,
		settings: with(slices.Concat(sasl, keyStore("admin")), authorizer, superUser, "console.users.file={dir}/users"),
		inBroker: `
			caller              | console     | registry | proxy   | catalog
			anonymous           | 401 401 401 | 401 401  | 401 401 | 401 401
			editor              | 401 401 401 | 401 401  | 401 401 | 401 401
			bob                 | 404 404 403 | 403 403  | 403 403 | 404 403
			alice               | 200 200 403 | 200 200  | 200 200 | 200 403
			admin's certificate | 401 401 401 | 401 401  | 401 401 | 401 401`,
		standalone: []deployment{
			{
				name: "the cluster's users",
				services: services{
					"console":  {"--command-config={dir}/sasl-tls.properties"},
					"registry": prefixed("kafkastore.", slices.Concat(login("service"), saslTLSClient)),
					"proxy":    prefixed("client.", saslTLSClient),
					"catalog":  prefixed("client.", slices.Concat(login("service"), saslTLSClient)),
				},
				want: `
					caller         | console     | registry | proxy   | catalog
					anonymous      | 401 401 401 | 401 401  | 401 401 | 401 401
					wrong password | 401 401 401 | 401 401  | 401 401 | 401 401
					bob            | 404 404 403 | 403 403  | 403 403 | 404 403
					alice          | 200 200 403 | 200 200  | 200 200 | 200 403`,
			},
		},
	},
	{
		name: "bearer tokens", listeners: "SASL_PLAINTEXT",
		settings: with(tokens("{oauth}", "{oauth keys}"), authorizer, superUser),
		inBroker: `
			caller        | console     | registry | proxy   | catalog
			anonymous     | 401 401 401 | 401 401  | 401 401 | 401 401
			foreign token | 401 401 401 | 401 401  | 401 401 | 401 401
			bob's token   | 401 401 401 | 403 403  | 403 403 | 404 403
			alice's token | 401 401 401 | 200 200  | 200 200 | 200 403
			alice         | 200 200 403 | 200 200  | 200 200 | 200 403`,
		standalone: []deployment{
			{
				name: "the cluster's users",
				services: services{
					"console":  {"--command-config={dir}/sasl.properties"},
					"registry": prefixed("kafkastore.", login("service")),
					"proxy":    prefixed("client.", saslClient),
					"catalog":  prefixed("client.", login("service")),
				},
				want: `
					caller        | console     | registry | proxy   | catalog
					anonymous     | 401 401 401 | 401 401  | 401 401 | 401 401
					foreign token | 401 401 401 | 401 401  | 401 401 | 401 401
					bob's token   | 401 401 401 | 403 403  | 403 403 | 404 403
					alice's token | 401 401 401 | 200 200  | 200 200 | 200 403
					alice         | 200 200 403 | 200 200  | 200 200 | 200 403`,
			},
		},
	},
	{
		name: "single sign-on", listeners: "SASL_PLAINTEXT",
		settings: with(slices.Concat(tokens("{openid}", "file:{openid keys}"), signOnKeys), authorizer, superUser),
		inBroker: `
			caller         | console     | registry | proxy   | catalog
			anonymous      | 401 401 401 | 401 401  | 401 401 | 401 401
			bob signs on   | 404 404 403 | 401 401  | 401 401 | 401 401
			alice signs on | 200 200 403 | 401 401  | 401 401 | 401 401
			alice          | 200 200 403 | 200 200  | 200 200 | 200 403`,
		standalone: []deployment{
			{
				name:     "optional",
				services: services{"console": with(signOnFlags, "--command-config={dir}/sasl.properties")},
				want: `
					caller         | console
					anonymous      | 401 401 401
					bob signs on   | 404 404 403
					alice signs on | 200 200 403
					alice          | 200 200 403`,
			},
			{
				name:     "required",
				services: services{"console": with(signOnFlags, "--command-config={dir}/sasl.properties", "--oidc-required")},
				want: `
					caller         | console
					alice signs on | 200 200 403
					alice          | 401 401 401`,
			},
		},
	},
	{
		name: "logins from any origin", listeners: "SASL_PLAINTEXT", refuses: "http.proxy.allowed.origins",
		settings: with(sasl, "http.proxy.allowed.origins=*"),
	},
	{
		name: "single sign-on without OAUTHBEARER", listeners: "SASL_PLAINTEXT", refuses: "OAUTHBEARER",
		settings: slices.Concat(sasl, signOnKeys),
	},
}
