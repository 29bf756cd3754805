package services

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
)

const protocolKey = "client.security.protocol"

// tlsClient is a file for --command-config.
var tlsClient = map[string]string{"client": "bootstrap.servers=client:1\nsecurity.protocol=SSL\nrequest.timeout.ms=1"}

// settingCase is an invocation and the value that a setting must then have.
type settingCase struct {
	invocation
	key, want string
}

func (c settingCase) check(t *testing.T, service *host.Service) {
	h, output := c.mustLoad(t, service)
	if got := h.Settings.String(c.key); got != c.want {
		t.Errorf("%s is %q, want %q", c.key, got, c.want)
	}
	if output != "" {
		t.Errorf("unexpected output: %s", output)
	}
}

func TestAllServicesHaveTheSameSourcesAndPrecedence(t *testing.T) {
	const servers, hosts, listeners = host.ServersKey, host.HostsKey, host.ListenersKey
	const file = "bootstrap.servers=file:1\nclient.security.protocol=PLAINTEXT\nlisteners=http://file:2"
	for name, c := range map[string]settingCase{
		"file":                      {invocation{file: file}, servers, "file:1"},
		"-b":                        {invocation{args: "-b a:1,b:1"}, servers, "a:1,b:1"},
		"--bootstrap-server":        {invocation{args: "--bootstrap-server flag:1", file: file}, servers, "flag:1"},
		"--listener":                {invocation{args: "--listener http://flag:2", file: file}, listeners, "http://flag:2"},
		"--override":                {invocation{args: "--override bootstrap.servers=flag:1", file: file}, servers, "flag:1"},
		"--override keeps the rest": {invocation{args: "--override allowed.hosts=a", file: file}, servers, "file:1"},
		"the last --override wins":  {invocation{args: "-b k:1 --override allowed.hosts=a --override allowed.hosts=b"}, hosts, "b"},
		"an empty --override":       {invocation{args: "-b k:1 --override allowed.hosts=", file: "allowed.hosts=a"}, hosts, ""},

		"--command-config beats the file": {invocation{args: "--command-config {dir}/client", file: file, files: tlsClient}, protocolKey, "SSL"},
		"--override beats --command-config": {
			invocation{args: "--override client.security.protocol=PLAINTEXT --command-config {dir}/client", files: tlsClient},
			protocolKey, "PLAINTEXT",
		},
		"its addresses":       {invocation{args: "--command-config {dir}/client", files: tlsClient}, servers, "client:1"},
		"the file beats them": {invocation{args: "--command-config {dir}/client", file: file, files: tlsClient}, servers, "file:1"},
		"-b beats them":       {invocation{args: "--command-config {dir}/client -b flag:1", files: tlsClient}, servers, "flag:1"},

		"an alias":                 {invocation{file: "client.bootstrap.servers=alias:1"}, servers, "alias:1"},
		"two names with one value": {invocation{file: "client.bootstrap.servers=file:1\n" + file}, servers, "file:1"},
		"an alias in an override":  {invocation{args: "--override client.bootstrap.servers=alias:1", file: file}, servers, "alias:1"},

		"env provider": {invocation{file: envProvider + "bootstrap.servers=${env:BROKER}:1", variables: "BROKER=env"}, servers, "env:1"},
		"file provider": {
			invocation{file: fileProvider + "bootstrap.servers=${file:{dir}/other:at}", files: map[string]string{"other": "at=other:1"}},
			servers, "other:1",
		},
		"provider in an override": {
			invocation{args: "-b k:1 --override allowed.hosts=${env:NAME}", file: envProvider, variables: "NAME=env"}, hosts, "env",
		},
		"provider in --command-config": {
			invocation{
				args: "-b k:1 --command-config {dir}/client", variables: "PROTOCOL=SSL",
				files: map[string]string{"client": envProvider + "security.protocol=${env:PROTOCOL}"},
			},
			protocolKey, "SSL",
		},
		"unused provider of another program": {
			invocation{file: "config.providers=vault\nconfig.providers.vault.class=com.example.Vault\n" + file}, servers, "file:1",
		},
	} {
		forEachService(t, name, c.check)
	}
}

func TestBrokersKeyForTheListenerIsAnAlias(t *testing.T) {
	forEachService(t, "file", func(t *testing.T, service *host.Service) {
		in := invocation{args: "-b k:1", file: service.ListenerKey + "=http://alias:2"}
		settingCase{in, host.ListenersKey, "http://alias:2"}.check(t, service)
	})
}

func TestAliasesOfTheRegistry(t *testing.T) {
	const servers = host.ServersKey
	const file = "kafkastore.bootstrap.servers=store:1\nkafkastore.security.protocol=PLAINTEXT\n"
	for name, c := range map[string]settingCase{
		"an empty value does not count": {invocation{file: "kafkastore.bootstrap.servers=\nbootstrap.servers=plain:1"}, servers, "plain:1"},
		"--bootstrap-server":            {invocation{args: "-b flag:1", file: file}, servers, "flag:1"},
		"--override of another name":    {invocation{args: "--override bootstrap.servers=flag:1", file: file}, servers, "flag:1"},
		"--command-config":              {invocation{args: "--command-config {dir}/client", file: file, files: tlsClient}, protocolKey, "SSL"},
		"the broker's users file":       {invocation{file: file + "console.users.file=/users"}, host.UsersFileKey, "/users"},
		"avro.compatibility.level":      {invocation{file: file + "avro.compatibility.level=FULL"}, "schema.compatibility.level", "FULL"},
	} {
		t.Run(name, func(t *testing.T) { c.check(t, Registry()) })
	}
}

func TestAliasesOfTheConsole(t *testing.T) {
	const file, variable = "console.users.file=/file\n", "KAFKA_CONSOLE_USERS_FILE=/variable"
	for _, c := range []struct {
		invocation
		want string
	}{
		{invocation{file: file}, "/file"},
		{invocation{file: "users.file=/plain"}, "/plain"},
		{invocation{file: file, variables: variable}, "/variable"},
		{invocation{file: file, variables: "KAFKA_CONSOLE_USERS_FILE="}, "/file"},
		{invocation{file: file, variables: variable, args: "--users-file /flag"}, "/flag"},
		{invocation{file: file, variables: variable, args: "--override users.file=/override"}, "/override"},
	} {
		t.Run(c.want, func(t *testing.T) { settingCase{c.invocation, consoleUsersKey, c.want}.check(t, Console()) })
	}
}

func TestTwoNamesOfASettingInOneSource(t *testing.T) {
	for _, c := range []struct {
		service       *host.Service
		wins, ignored string
	}{
		{Console(), "bootstrap.servers=a:1", "client.bootstrap.servers=b:1"},
		{Console(), "console.users.file=/a", "users.file=/b"},
		{Registry(), "bootstrap.servers=a:1", "client.bootstrap.servers=b:1"},
		{Registry(), "kafkastore.bootstrap.servers=a:1", "bootstrap.servers=b:1"},
		{Registry(), "kafkastore.security.protocol=PLAINTEXT", "client.security.protocol=SSL"},
		{Proxy(), "bootstrap.servers=a:1", "client.bootstrap.servers=b:1"},
		{TableWriter(), "bootstrap.servers=a:1", "client.bootstrap.servers=b:1"},
	} {
		key, want, _ := strings.Cut(c.wins, "=")
		ignored, _, _ := strings.Cut(c.ignored, "=")
		t.Run(c.service.Name+"/"+key, func(t *testing.T) {
			h, output := invocation{file: "bootstrap.servers=k:1\n" + c.wins + "\n" + c.ignored}.mustLoad(t, c.service)
			if got := h.Settings.String(key); got != want {
				t.Errorf("%s is %q, want %q", key, got, want)
			}
			checkContains(t, output, "WARN Ignoring "+ignored+" because "+key+" is another name")
		})
	}
}

func TestUnsetVariablesLeaveTheConsolesFileAlone(t *testing.T) {
	for key, want := range map[string]string{
		"KAFKA_CONSOLE_USERS_FILE": "/users", "KAFKA_CONSOLE_READ_ONLY": "true", "KAFKA_CONSOLE_OIDC_CLIENT_SECRET": "hunter2",
	} {
		for name, variables := range map[string]string{"unset": "", "empty": key + "="} {
			in := invocation{file: key + "=" + want, variables: variables}
			t.Run(key+"/"+name, func(t *testing.T) { settingCase{in, key, want}.check(t, Console()) })
		}
	}
}

// A file may be shared with another program, whose references only that program can resolve.
func TestProvidersAreNotResolvedInUnknownSettings(t *testing.T) {
	const vault = "config.providers=vault\nconfig.providers.vault.class=com.example.Vault\n"
	for name, file := range map[string]string{
		"unknown class":                 vault + "colour=${vault:colour}",
		"unset variable":                envProvider + "colour=${env:NOT_SET_BY_ANYONE}",
		"beside a reference that works": envProvider + "colour=${env:NOT_SET_BY_ANYONE}\nallowed.hosts=${env:NAME}",
	} {
		forEachService(t, name, func(t *testing.T, service *host.Service) {
			h, output := invocation{args: "-b k:1", file: file, variables: "NAME=env"}.load(t, service)
			checkUnknown(t, "colour", output, h == nil, service.ListenerKey == CatalogKey)
		})
	}
}

func TestProfile(t *testing.T) {
	files := map[string]string{
		"profiles.json": `{"current":"prod","profiles":{"prod":{"bootstrap.servers":"prod:1","security.protocol":"SSL"}}}`,
		"client":        "",
	}
	const file = "bootstrap.servers=file:1\nclient.security.protocol=PLAINTEXT"

	for name, c := range map[string]settingCase{
		"addresses":        {invocation{args: "--profile prod"}, host.ServersKey, "prod:1"},
		"security":         {invocation{args: "--profile prod"}, protocolKey, "SSL"},
		"--override wins":  {invocation{args: "--override client.security.protocol=PLAINTEXT --profile prod"}, protocolKey, "PLAINTEXT"},
		"never by default": {invocation{}, host.ServersKey, "file:1"},
	} {
		c.file, c.files = file, files
		forEachService(t, name, func(t *testing.T, service *host.Service) {
			if service.ListenerKey != ProxyKey || c.args == "" {
				c.check(t, service)
			} else {
				checkRefusal(t, service, c.invocation, "--profile") // the proxy has no identity
			}
		})
	}

	for args, want := range map[string]string{
		"--profile test": "test", "--profile prod -b k:1": "profile", "--profile prod --command-config {dir}/client": "profile",
	} {
		forEachService(t, "refusal", func(t *testing.T, service *host.Service) {
			if service.HasIdentity {
				checkRefusal(t, service, invocation{args: args, files: files}, want)
			}
		})
	}
}

// checkRefusal verifies that a service does not start, and returns the first line of the reason.
func checkRefusal(t *testing.T, service *host.Service, in invocation, want string) string {
	t.Helper()
	h, output := in.load(t, service)
	if h != nil {
		t.Errorf("the service starts with %+v", in)
	}
	checkNoPassword(t, output)

	reason, _, _ := strings.Cut(output, "\n")
	checkContains(t, reason, want)
	return reason
}

func TestAllServicesReportTheSameErrors(t *testing.T) {
	addressForms := strings.NewReplacer("[/path]", "", " or none", "") // only the console has a path, and only the catalog is optional
	for want, in := range map[string]invocation{
		"Failed to read the configuration": {args: "{dir}/missing"},
		"{dir}/missing":                    {args: "--command-config {dir}/missing"},
		"expected property=value":          {args: "--override colour"},
		"at most 1":                        {args: "one two"},
		"configuration listeners":          {args: "--listener ftp://a:1"},
		"configuration ssl.client.auth":    {file: "ssl.client.auth=always"},
		"needs https":                      {file: "ssl.client.authentication=required"},
		"configuration audit.log.file":     {file: "audit.log.file={dir}/missing/audit"},
		"${env:NOT_SET_BY_ANYONE}":         {file: envProvider + "allowed.hosts=${env:NOT_SET_BY_ANYONE}"},
		"${file:{dir}/missing:key}":        {file: fileProvider + "allowed.hosts=${file:{dir}/missing:key}"},
		"config.providers.vault.class":     {file: "config.providers=vault\nallowed.hosts=${vault:key}"},
	} {
		in.args += " -b k:1"
		var reasons []string
		forEachService(t, "refusal", func(t *testing.T, service *host.Service) {
			reasons = append(reasons, addressForms.Replace(checkRefusal(t, service, in, want)))
		})
		if len(slices.Compact(slices.Clone(reasons))) != 1 {
			t.Errorf("the errors differ: %q", reasons)
		}
	}

	forEachService(t, "no addresses", func(t *testing.T, service *host.Service) {
		in := invocation{args: "--command-config {dir}/client", files: map[string]string{"client": "security.protocol=SSL"}}
		checkRefusal(t, service, in, "--bootstrap-server")
	})
}

func TestUnresolvedPlaceholderIsReported(t *testing.T) {
	for name, providers := range map[string]string{"no providers": "", "another provider": fileProvider} {
		forEachService(t, name, func(t *testing.T, service *host.Service) {
			in := invocation{args: "-b k:1", file: providers + "allowed.hosts=${env:NAME}", variables: "NAME=env"}
			h, output := in.mustLoad(t, service)
			if got := h.Settings.String(host.HostsKey); got != "${env:NAME}" {
				t.Errorf("got %q, want the placeholder", got)
			}
			checkContains(t, output, "WARN")
			checkContains(t, output, "allowed.hosts contains a placeholder")
		})
	}
}

func TestEveryFlagSetsADeclaredSetting(t *testing.T) {
	forEachService(t, "flags", func(t *testing.T, service *host.Service) {
		defs := service.AllDefs()
		for _, flag := range service.Flags {
			declares := func(def config.Def) bool { return def.Name == flag.Key || slices.Contains(def.Synonyms, flag.Key) }
			if flag.Key != host.Repeatable && !slices.ContainsFunc(defs, declares) {
				t.Errorf("--%s sets %s, which is not declared", flag.Name, flag.Key)
			}
		}
	})
}
