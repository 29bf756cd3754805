package serviceaccess

import "testing"

// TestUnknownSettingsAndProviders verifies which unknown settings keep a service from starting, and where it resolves config providers.
// Status 404 from the catalog means that the caller was admitted, because this test writes no table.
func TestUnknownSettingsAndProviders(t *testing.T) {
	t.Parallel()
	newSite(t).checkClusters(t, unknownSettings)
}

// hostFromProvider allows the host kafka.example if the service resolves the reference.
var hostFromProvider = with(envProvider, "allowed.hosts=${env:ALLOWED}", "ALLOWED=kafka.example")

var unknownSettings = []cluster{
	{
		name: "no security",
		standalone: []deployment{
			{
				name:     "unknown key",
				services: each("console registry proxy", "colour=blue"),
				want: `
					caller    | console     | registry | proxy
					anonymous | 200 200 200 | 200 200  | 200 200`,
			},
			{name: "unknown key for the table writer", refuses: "colour", services: services{"catalog": {"colour=blue"}}},
			{
				name:     "unknown variable",
				services: services{"console": {"KAFKA_CONSOLE_COLOUR=blue"}},
				want: `
					caller    | console
					anonymous | 200 200 200`,
			},
			{name: "unknown flag", refuses: "colour", services: each("console registry proxy catalog", "--colour=blue")},
			{name: "unknown protection", refuses: "require.login", services: each("console registry proxy catalog", "require.login=true")},
			{
				name:     "unknown protection that is off",
				services: each("console registry proxy", "require.login=false"),
				want: `
					caller    | console     | registry | proxy
					anonymous | 200 200 200 | 200 200  | 200 200`,
			},
			{
				name:     "unknown protection in a variable",
				services: services{"console": {"KAFKA_CONSOLE_REQUIRE_LOGIN=true"}},
				want: `
					caller    | console
					anonymous | 200 200 200`,
			},
			{
				name: "misspelled protection in a variable", refuses: "KAFKA_CONSOLE_USER_FILE",
				services: services{"console": {"KAFKA_CONSOLE_USER_FILE={dir}/users"}},
			},
			{
				name:     "provider",
				services: each("console registry proxy catalog", hostFromProvider...),
				want: `
					caller       | console     | registry | proxy   | catalog
					allowed Host | 200 200 200 | 200 200  | 200 200 | 404 403
					foreign Host | 421 421 421 | 403 403  | 403 403 | 403 403`,
			},
			{
				name:     "provider in --command-config",
				services: each("console registry proxy catalog", "--command-config={dir}/provider.properties", "PROTOCOL=PLAINTEXT"),
				want: `
					caller    | console     | registry | proxy   | catalog
					anonymous | 200 200 200 | 200 200  | 200 200 | 404 403`,
			},
		},
	},
	{
		name:     "unknown key in a broker",
		settings: []string{"console.colour=blue", "schema.registry.colour=blue", "http.proxy.colour=blue"},
		inBroker: `
			caller    | console     | registry | proxy   | catalog
			anonymous | 200 200 200 | 200 200  | 200 200 | 404 403`,
	},
	{name: "unknown key for a broker's tables", settings: []string{"tables.allowed.topic=a"}, refuses: "tables.allowed.topic"},
	{name: "misspelled login in a broker", settings: []string{"console.user.file=/users"}, refuses: "console.user.file"},
	{name: "unknown protection of a broker's registry", settings: []string{"schema.registry.require.login=true"}, refuses: "require.login"},
	{name: "unknown protection of a broker's proxy", settings: []string{"http.proxy.require.login=true"}, refuses: "require.login"},
}
