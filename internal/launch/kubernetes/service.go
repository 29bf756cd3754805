package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/model/config"
)

// The users, ports and paths of the services, which the chart's templates also use.
const (
	consoleUser      = "brolga-console"
	registryUser     = "brolga-schema-registry"
	tableWriterUser  = "brolga-table-writer"
	consolePort      = 8080
	registryPort     = 8081
	proxyPort        = 8082
	catalogPort      = 8181
	consoleStateFile = "/var/lib/brolga-console/state/console.json"
)

// The commands of the standalone services.
const (
	consoleService     = "console"
	registryService    = "schema-registry"
	proxyService       = "http-proxy"
	tableWriterService = "table-writer"
)

// service is `brolga kubernetes console`, `schema-registry`, `http-proxy` or `table-writer`. It translates the mounted Secrets, and the
// server properties that would configure the built-in service, into the settings of the standalone one.
type service struct {
	host   Host
	env    container.Environ
	log    *slog.Logger
	runDir string
	kind   string
	port   int
	user   string // the HTTP proxy has none: it connects as its callers

	secrets
	bootstrap, registryURL string
	overrides              []string // properties of the HTTP proxy or the table writer, as key=value
}

func (s *service) declare(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&s.bootstrap, "bootstrap-server", "", "addresses of the brokers' client listeners")
	flags.StringVar(&s.tlsDir, "tls-dir", "", "enable TLS with tls.crt, tls.key and ca.crt in this directory")
	if s.kind == proxyService {
		flags.BoolVar(&s.callersLogIn, "login", false, "require callers to log in with their Kafka credentials")
	} else {
		flags.StringVar(&s.authDir, "auth-dir", "", "enable SCRAM with "+s.user+"-password in this directory")
	}
	if s.kind == proxyService || s.kind == tableWriterService {
		flags.StringArrayVar(&s.overrides, "override", nil, "a property of the service, as `key=value`")
	}
	if s.kind != registryService {
		flags.StringVar(&s.registryURL, "schema-registry", "", "URL of the release's schema registry")
	}
}

func (s *service) run(ctx context.Context) error {
	if s.bootstrap == "" {
		return errors.New("--bootstrap-server is required")
	}

	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if s.usesTLS() {
		keys := &keyStore{secrets: s.secrets, file: s.keyFile()}
		if _, err := keys.refresh(time.Now()); err != nil {
			return err
		}
		running.Go(func() { keys.keepCurrent(ctx, s.log) })
	}

	args, err := s.arguments()
	if err != nil || ctx.Err() != nil {
		return err
	}
	if s.host.Service(s.kind, args, nil, s.host.Stdout, s.host.Stderr) != 0 {
		return errServerFailed
	}
	return nil
}

func (s *service) keyFile() string { return filepath.Join(s.runDir, "service.pem") }

// arguments writes the service's files, and returns its command line. Passwords go into the files, which keeps them out of the process
// list. The chart's other settings are passed with --override, which takes precedence over variables. Otherwise, a variable could make
// the console send its users' passwords to another registry.
func (s *service) arguments() ([]string, error) {
	broker, _ := container.ServerSettings(s.env)
	props := config.Properties{
		"bootstrap.servers": s.bootstrap,
		"listeners":         fmt.Sprintf("http://0.0.0.0:%d", s.port),
		"metrics.listener":  fmt.Sprintf("http://:%d", metricsPort),
		"allowed.hosts":     broker["console.allowed.hosts"],
		"audit.log.file":    broker["audit.log.file"],
	}
	if s.usesTLS() {
		props["listeners"] = fmt.Sprintf("https://0.0.0.0:%d", s.port)
		props["ssl.keystore.location"] = s.keyFile()
	}

	// A console's own registry, which it finds in its variables, replaces that of the release.
	usesRegistry := s.registryURL != "" && (s.kind != consoleService || broker["console.schema.registry.url"] == "")
	if usesRegistry {
		props["schema.registry.url"] = s.registryURL
	}
	// The release's authority is also trusted for a registry that an override names.
	takesOverrides := s.kind == proxyService || s.kind == tableWriterService
	if s.usesTLS() && (usesRegistry || takesOverrides) {
		props["schema.registry.ssl.truststore.location"] = s.trustFile()
	}

	var err error
	user, passwords := s.user, config.Properties{}
	switch s.kind {
	case consoleService:
		user = "" // visitors log in as themselves
		props["cluster.name"], props["state.file"] = "brolga", consoleStateFile
		// As on the broker, the most specific key for the client listener wins.
		const listener, claim = "listener.name.client.", "sasl.oauthbearer.sub.claim.name"
		props[claim] = cmp.Or(broker[listener+"oauthbearer."+claim], broker[listener+claim], broker[claim])
		if s.usesSASL() {
			props["schema.registry.login"] = fmt.Sprint(usesRegistry)
			props["history.config.file"], err = s.writeClient("history.properties", s.user)
		}
	case registryService:
		props["kafkastore.topic.min.replication.factor"] = broker["offsets.topic.replication.factor"]
	case tableWriterService:
		if usesRegistry && s.usesSASL() {
			var password string
			password, err = s.password(s.user)
			passwords["schema.registry.basic.auth.user.info"] = s.user + ":" + password
		}
	}

	file := filepath.Join(s.runDir, s.kind+".properties")
	client, clientErr := s.writeClient(clientFile, user)
	args := []string{file, "--command-config=" + client}
	for key, value := range props {
		args = append(args, "--override="+key+"="+value)
	}
	for _, property := range s.overrides { // the operator's come last, and replace those of the same name
		args = append(args, "--override="+property)
	}
	return args, cmp.Or(err, clientErr, writeProperties(file, passwords))
}

// writeClient writes a client properties file in runDir, with the credentials of user, or without any for "".
func (s *service) writeClient(name, user string) (path string, _ error) {
	properties, err := s.clientProperties(user)
	if err != nil {
		return "", err
	}
	path = filepath.Join(s.runDir, name)
	return path, writeProperties(path, properties)
}
