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

type serviceKind int

const (
	consoleService serviceKind = iota + 1
	registryService
	proxyService
	tableWriterService
)

// service is `brolga kubernetes console`, `schema-registry`, `http-proxy` or `table-writer`. It translates the mounted Secrets, and the
// server properties that would configure the built-in service, into the command line of the standalone one.
type service struct {
	host   Host
	env    container.Environ
	log    *slog.Logger
	runDir string
	kind   serviceKind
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

	arguments, serve := s.registryArguments, s.host.Registry
	switch s.kind {
	case consoleService:
		arguments, serve = s.consoleArguments, s.host.Console
	case proxyService:
		arguments, serve = s.proxyArguments, s.host.Proxy
	case tableWriterService:
		arguments, serve = s.tableWriterArguments, s.host.TableWriter
	}

	settings, _ := container.ServerSettings(s.env)
	args, err := arguments(settings)
	if err != nil || ctx.Err() != nil {
		return err
	}
	if serve(args, s.host.Stdout, s.host.Stderr) != 0 {
		return errServerFailed
	}
	return nil
}

func (s *service) keyFile() string { return filepath.Join(s.runDir, "service.pem") }

// commonArguments returns the options that all services have. The service connects as user, or without credentials for "".
func (s *service) commonArguments(port int, user string) ([]string, error) {
	scheme := "http"
	if s.usesTLS() {
		scheme = "https"
	}

	file, err := s.writeClient(clientFile, user)
	listenerFlag := fmt.Sprintf("--listener=%s://0.0.0.0:%d", scheme, port)
	metricsFlag := fmt.Sprintf("--metrics-listener=http://:%d", metricsPort)
	return []string{"--bootstrap-server=" + s.bootstrap, "--command-config=" + file, listenerFlag, metricsFlag}, err
}

// writeClient writes a client properties file for user in runDir.
func (s *service) writeClient(name, user string) (path string, _ error) {
	properties, err := s.clientProperties(user)
	if err != nil {
		return "", err
	}
	path = filepath.Join(s.runDir, name)
	return path, writeProperties(path, properties)
}

func (s *service) registryArguments(settings map[string]string) ([]string, error) {
	args, err := s.commonArguments(registryPort, registryUser)
	set := func(key, value string) { args = append(args, "--override="+key+"="+value) }
	set("allowed.hosts", settings["console.allowed.hosts"])
	set("audit.log.file", settings["audit.log.file"])
	set("kafkastore.topic.min.replication.factor", settings["offsets.topic.replication.factor"])
	if s.usesTLS() {
		set("ssl.keystore.type", "PEM")
		set("ssl.keystore.location", s.keyFile())
	}
	return args, err
}

func (s *service) proxyArguments(settings map[string]string) ([]string, error) {
	return s.registryClientArguments(proxyPort, settings)
}

func (s *service) tableWriterArguments(settings map[string]string) ([]string, error) {
	// These properties go into a file, which keeps the password out of the arguments.
	properties := config.Properties{"audit.log.file": settings["audit.log.file"]}
	if s.usesSASL() && s.registryURL != "" {
		password, err := s.password(s.user)
		if err != nil {
			return nil, err
		}
		properties["schema.registry.basic.auth.user.info"] = s.user + ":" + password
	}

	file := filepath.Join(s.runDir, "table-writer.properties")
	args, err := s.registryClientArguments(catalogPort, settings)
	return append(args, file), cmp.Or(err, writeProperties(file, properties))
}

// registryClientArguments returns the options that the HTTP proxy and the table writer have in common.
func (s *service) registryClientArguments(port int, settings map[string]string) ([]string, error) {
	args, err := s.commonArguments(port, s.user)
	set := func(key, value string) { args = append(args, "--override="+key+"="+value) }
	set("allowed.hosts", settings["console.allowed.hosts"])
	set("schema.registry.url", s.registryURL)
	if s.usesTLS() {
		set("ssl.keystore.type", "PEM")
		set("ssl.keystore.location", s.keyFile())
		set("schema.registry.ssl.truststore.type", "PEM")
		set("schema.registry.ssl.truststore.location", s.trustFile())
	}
	for _, property := range s.overrides {
		args = append(args, "--override="+property)
	}
	return args, err
}

// consoleArguments omits the KAFKA_CONSOLE_ variables, which the console reads itself.
func (s *service) consoleArguments(settings map[string]string) ([]string, error) {
	args, err := s.commonArguments(consolePort, "")
	if err != nil {
		return nil, err
	}

	args = append(args, "--name=brolga", "--state-file="+consoleStateFile)
	if s.usesTLS() {
		args = append(args, "--certificate="+s.keyFile())
	}
	if s.usesSASL() {
		file, err := s.writeClient("history.properties", consoleUser)
		if err != nil {
			return nil, err
		}
		args = append(args, "--history-config="+file)
	}

	if s.registryURL != "" && settings["console.schema.registry.url"] == "" {
		args = append(args, "--schema-registry="+s.registryURL, fmt.Sprint("--schema-registry-login=", s.usesSASL()))
		if s.usesTLS() {
			args = append(args, "--schema-registry-ca-file="+s.trustFile())
		}
	}

	if settings["console.oidc.issuer.url"] == "" {
		return args, nil
	}
	// As on the broker, the most specific key for the client listener wins.
	const listener, claim = "listener.name.client.", "sasl.oauthbearer.sub.claim.name"
	args = append(args, "--oidc-user-claim="+cmp.Or(settings[listener+"oauthbearer."+claim], settings[listener+claim], settings[claim]))
	return args, nil
}
