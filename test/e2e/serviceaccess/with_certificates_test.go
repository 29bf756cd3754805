package serviceaccess

// withCertificates are the clusters whose users have client certificates.
var withCertificates = []cluster{
	{
		name: "mutual TLS and ACLs that deny by default", listeners: "SSL", https: true,
		settings: with(mutualTLS, authorizer, superUser),
		inBroker: `
			caller              | console     | registry | proxy   | catalog
			anonymous           | 403 403 403 | 403 403  | 403 403 | 403 403
			forged certificate  | 403 403 403 | 403 403  | 403 403 | 403 403
			bob's certificate   | 403 403 403 | 403 403  | 403 403 | 403 403
			alice's certificate | 403 403 403 | 403 403  | 403 403 | 403 403
			admin's certificate | 403 403 403 | 403 403  | 403 403 | 403 403
			GET /readyz         | 200         | 200      | 200     | 403
			GET /metrics        | 200         | 200      | 200     | 200`,
		standalone: []deployment{
			{
				name: "no client certificates",
				services: services{
					"registry": prefixed("kafkastore.", certificate("service")),
					"catalog":  prefixed("client.", certificate("service")),
				},
				want: `
					caller      | registry | catalog
					anonymous   | 403 403  | 403 403
					alice       | 403 403  | 403 403
					GET /readyz | 200      | 403`,
			},
			{
				name: "required client certificates", https: true,
				services: services{
					"registry": prefixed("kafkastore.", certificate("service"), with(webCertificates, "ssl.client.authentication=REQUIRED")...),
					"catalog":  prefixed("client.", certificate("service"), with(webCertificates, "ssl.client.authentication=REQUIRED")...),
				},
				want: `
					caller              | registry | catalog
					anonymous           | TLS TLS  | TLS TLS
					forged certificate  | TLS TLS  | TLS TLS
					bob's certificate   | 403 403  | 404 403
					alice's certificate | 200 200  | 200 403
					admin's certificate | 200 200  | 200 403`,
			},
			{
				name: "anonymous callers",
				services: services{
					"registry": prefixed("kafkastore.", certificate("service"), "allow.anonymous=true"),
					"catalog":  prefixed("client.", certificate("service"), "allow.anonymous=true"),
				},
				want: `
					caller    | registry | catalog
					anonymous | 200 403  | 200 403`,
			},
			{
				name: "enforce.acls=false",
				services: services{
					"registry": prefixed("kafkastore.", certificate("service"), "enforce.acls=false"),
					"catalog":  prefixed("client.", certificate("service"), "enforce.acls=false"),
				},
				want: `
					caller    | registry | catalog
					anonymous | 200 200  | 200 403`,
			},
			{
				name:     "a restricted user's certificate",
				services: services{"console": {"--command-config={dir}/alice-certificate.properties"}},
				want: `
					caller    | console
					anonymous | 200 200 403`,
			},
			{
				name: "container", container: true, refuses: "SCHEMA_REGISTRY_SSL_CLIENT_AUTHENTICATION=REQUESTED",
				services: services{"registry": registryVariables(certificate("service"))},
			},
			{
				name: "container with ENFORCE_ACLS=true", container: true, refuses: "SCHEMA_REGISTRY_SSL_CLIENT_AUTHENTICATION=REQUESTED",
				services: services{"registry": registryVariables(certificate("service"), "SCHEMA_REGISTRY_ENFORCE_ACLS=true")},
			},
			{
				name: "container with SSL_CLIENT_AUTHENTICATION=REQUESTED", container: true, https: true,
				services: services{"registry": registryVariables(certificate("service"), "SCHEMA_REGISTRY_SSL_CLIENT_AUTHENTICATION=REQUESTED",
					"SCHEMA_REGISTRY_SSL_KEYSTORE_TYPE=PEM", "SCHEMA_REGISTRY_SSL_KEYSTORE_LOCATION={dir}/service.pem",
					"SCHEMA_REGISTRY_SSL_TRUSTSTORE_TYPE=PEM", "SCHEMA_REGISTRY_SSL_TRUSTSTORE_LOCATION={dir}/ca.pem",
					"SCHEMA_REGISTRY_SSL_PRINCIPAL_MAPPING_RULES=RULE:^.*CN=([a-z]+).*$/$1/")},
				want: `
					caller              | registry
					anonymous           | 403 403
					forged certificate  | TLS TLS
					bob's certificate   | 403 403
					alice's certificate | 200 200
					GET /readyz         | 200`,
			},
			{
				name: "container with ENFORCE_ACLS=false", container: true,
				services: services{"registry": registryVariables(certificate("service"), "SCHEMA_REGISTRY_ENFORCE_ACLS=false")},
				want: `
					caller    | registry
					anonymous | 200 200`,
			},
			{
				name: "container with ALLOW_ANONYMOUS=true", container: true,
				services: services{"registry": registryVariables(certificate("service"), "SCHEMA_REGISTRY_ALLOW_ANONYMOUS=true")},
				want: `
					caller    | registry
					anonymous | 200 403`,
			},
			{name: "a proxy with a certificate", refuses: "keystore", services: services{"proxy": prefixed("client.", certificate("alice"))}},
		},
	},
	{
		name: "mutual TLS without ACLs", listeners: "SSL,PLAINTEXT",
		settings: mutualTLS,
		inBroker: `
			caller    | console     | registry | proxy   | catalog
			anonymous | 403 403 403 | 403 403  | 403 403 | 403 403`,
		standalone: []deployment{
			{
				name: "no client certificates",
				services: services{
					"registry": prefixed("kafkastore.", certificate("service")),
					"catalog":  prefixed("client.", certificate("service")),
				},
				want: `
					caller    | registry | catalog
					anonymous | 403 403  | 403 403`,
			},
			{
				name: "through the listener without TLS", via: "PLAINTEXT",
				services: each("console registry proxy catalog"),
				want: `
					caller    | console     | registry | proxy   | catalog
					anonymous | 200 200 200 | 200 200  | 200 200 | 200 403`,
			},
		},
	},
	{
		name: "mutual TLS, ACLs and a users file", listeners: "SSL,PLAINTEXT",
		settings: with(mutualTLS, authorizer, superUser, "console.users.file={dir}/users"),
		inBroker: `
			caller        | console     | registry | proxy   | catalog
			anonymous     | 401 401 401 | 401 401  | 403 403 | 401 401
			editor, wrong | 401 401 401 | 401 401  | 403 403 | 401 401
			viewer        | 200 403 403 | 200 403  | 403 403 | 200 403
			editor        | 200 403 200 | 200 403  | 403 403 | 200 403`,
	},
	{
		name: "mutual TLS, ACLs and anonymous callers", listeners: "SSL,PLAINTEXT",
		settings: with(mutualTLS, authorizer, superUser, "console.allow.anonymous=true"),
		inBroker: `
			caller    | console     | registry | proxy   | catalog
			anonymous | 200 403 403 | 200 403  | 403 403 | 200 403`,
	},
}
