package kubernetes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Paths and ports that the chart's templates also use.
const (
	// runDir is an in-memory volume for the generated files.
	runDir = "/run/brolga"
	// dataDir is below the volume's root, which may contain lost+found and belong to another user.
	dataDir = "/var/lib/kafka/data/brolga"

	internalPort   = 9091
	clientPort     = 9092
	controllerPort = 9093
	externalPort   = 9094
	metricsPort    = 9404
	probePort      = 9405
)

// Files in runDir.
const (
	serverFile = "server.properties"
	clientFile = "client.properties"
)

// pod is `brolga kubernetes run`.
type pod struct {
	host                        Host
	env                         container.Environ
	log                         *slog.Logger
	signals                     chan os.Signal
	runDir, dataDir, accountDir string

	// These fields are set by flags.
	secrets
	domain      string
	firstID     int
	broker      bool
	controllers controllerList
	rackLabel   string
	tlsHosts    string
	external    externalAccess
	diagnostic  bool
	registryURL string
	registry    secrets // of registryUser

	// These fields are determined at startup.
	name       string
	ordinal    int
	id         int32
	rack       string
	advertised string // host:port of the external listener, or ""
	joining    bool   // the running quorum has other voters than controllers
	keys       *keyStore
}

// externalAccess describes how clients outside Kubernetes reach a broker.
type externalAccess struct {
	host            string // "{ordinal}" stands for the pod's ordinal
	port, firstPort int
}

func (p *pod) declare(cmd *cobra.Command) {
	p.secrets.declare(cmd)
	flags := cmd.Flags()
	flags.StringVar(&p.domain, "domain", "", "DNS name of the pods' headless Service")
	flags.IntVar(&p.firstID, "first-node-id", 0, "node ID of the pod with ordinal 0")
	flags.BoolVar(&p.broker, "broker", false, "run a broker; a pod that is listed in --controllers also runs a controller")
	flags.Var(&p.controllers, "controllers", "the voters, as id@host:port,…")
	flags.StringVar(&p.rackLabel, "rack-label", "", "label of the Kubernetes node ($NODE_NAME) that is the rack, unless $POD_RACK is set")
	flags.StringVar(&p.tlsHosts, "tls-hosts", "", "additional names in a certificate issued with --ca-dir, separated by commas")
	flags.StringVar(&p.external.host, "external-host", "", "host for external clients, in which {ordinal} is replaced; "+
		"defaults to the load balancer of the Service <pod>-external")
	flags.IntVar(&p.external.port, "external-port", 0, "port for external clients")
	flags.IntVar(&p.external.firstPort, "external-first-port", 0, "port for external clients, to which the ordinal is added")
	flags.StringVar(&p.registryURL, "schema-registry", "", "URL of the standalone schema registry that validates records")
	flags.StringVar(&p.registry.authDir, "schema-registry-auth-dir", "", "directory with "+registryUser+"-password")
	flags.BoolVar(&p.diagnostic, "diagnostic", false, "write the configuration and wait for a signal without starting the node")
}

func (p *pod) run(ctx context.Context) error {
	if err := p.identify(); err != nil {
		return err
	}

	// The probes are served first, because prepare may wait for a long time.
	ready := newReadiness(fmt.Sprintf("http://127.0.0.1:%d/readyz", metricsPort))
	stopProbes, err := ready.serve(web.Address{Port: strconv.Itoa(probePort)})
	if err != nil {
		return err
	}
	defer stopProbes()

	levels, err := p.prepare(ctx)
	switch {
	case ctx.Err() != nil:
		return nil // a signal has ended the wait
	case err != nil:
		return err
	case p.diagnostic:
		p.log.Warn("Diagnostic mode: the node is not started", "config", filepath.Join(p.runDir, serverFile))
		ready.set(errors.New("diagnostic mode"))
		<-ctx.Done()
		return nil
	}

	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if p.keys != nil {
		running.Go(func() { p.keys.keepCurrent(ctx, p.log) })
	}

	// The server calls Started again after it has restarted its node.
	started := sync.OnceFunc(func() { running.Go(func() { p.catchUp(ctx, ready) }) })
	opts := container.Options{Signals: p.signals, Levels: levels, Started: started}
	if p.usesSASL() {
		opts.SecretUsers = []string{provision.AdminUser}
	}

	if p.host.Server([]string{filepath.Join(p.runDir, serverFile)}, opts, p.host.Stdout, p.host.Stderr) != 0 {
		return errServerFailed
	}
	return nil
}

// identify derives the node ID from the pod's name.
func (p *pod) identify() (err error) {
	if p.name = p.env["POD_NAME"]; p.name == "" {
		if p.name, err = os.Hostname(); err != nil {
			return err
		}
	}

	ordinal, err := strconv.ParseUint(p.name[strings.LastIndexByte(p.name, '-')+1:], 10, 16)
	if err != nil {
		return fmt.Errorf("invalid pod name %q: expected the name of a StatefulSet's pod, such as brolga-0, in POD_NAME", p.name)
	}
	p.ordinal = int(ordinal)
	p.id = int32(p.firstID + p.ordinal)

	switch {
	case p.domain == "" || len(p.controllers) == 0:
		return errors.New("--domain and --controllers are required")
	case !p.broker && !p.isController():
		return fmt.Errorf("node %d is not one of the controllers %v: set controllers.replicas with helm instead of scaling the StatefulSet",
			p.id, p.controllers.ids())
	}
	return nil
}

func (p *pod) isController() bool { return slices.Contains(p.controllers.ids(), p.id) }

// fqdn returns the name by which other pods reach this one.
func (p *pod) fqdn() string { return p.name + "." + p.domain }

// prepare gathers the pod's settings and writes the files in runDir. It returns the log levels.
func (p *pod) prepare(ctx context.Context) (levels map[string]string, err error) {
	for _, step := range []func(context.Context) error{p.findRack, p.findExternalAddress, p.openKeyStore, p.findQuorum} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}

	server, levels := container.ServerSettings(p.env)
	if err := p.complete(server); err != nil {
		return nil, err
	}
	client, err := p.clientProperties(provision.AdminUser)
	if err != nil {
		return nil, err
	}

	for name, properties := range map[string]map[string]string{serverFile: server, clientFile: client} {
		if err := writeProperties(filepath.Join(p.runDir, name), properties); err != nil {
			return nil, err
		}
	}

	p.log.Info("Configured the node", "pod", p.name, "nodeId", p.id, "roles", server["process.roles"], "rack", p.rack,
		"advertisedListeners", server["advertised.listeners"])
	return levels, nil
}

func writeProperties(path string, properties map[string]string) error {
	var text bytes.Buffer
	if err := container.WriteProperties(&text, properties); err != nil {
		return err
	}
	return os.WriteFile(path, text.Bytes(), 0o600)
}

// findRack reads the rack from the pod's copy of the label, or else from the Kubernetes node.
func (p *pod) findRack(ctx context.Context) error {
	if p.rackLabel == "" {
		return nil
	}
	if p.rack = p.env["POD_RACK"]; p.rack != "" {
		return nil
	}

	api, err := newAPIClient(p.env, p.accountDir)
	if err != nil {
		return fmt.Errorf("failed to determine the rack: %w", err)
	}
	return retry(ctx, p.log, "the labels of the Kubernetes node", func(ctx context.Context) (err error) {
		p.rack, err = api.nodeLabel(ctx, p.env["NODE_NAME"], p.rackLabel)
		return err
	})
}

// findExternalAddress sets advertised if the pod has an external port. Without --external-host, it waits for the load balancer.
func (p *pod) findExternalAddress(ctx context.Context) error {
	port := p.external.port
	if p.external.firstPort != 0 {
		port = p.external.firstPort + p.ordinal
	}
	if port == 0 {
		return nil
	}

	host := strings.ReplaceAll(p.external.host, "{ordinal}", strconv.Itoa(p.ordinal))
	if host == "" {
		api, err := newAPIClient(p.env, p.accountDir)
		if err != nil {
			return fmt.Errorf("failed to determine the load balancer's address: %w", err)
		}
		err = retry(ctx, p.log, "the load balancer", func(ctx context.Context) (err error) {
			host, err = api.loadBalancerHost(ctx, p.name+"-external")
			return err
		})
		if err != nil {
			return err
		}
	}

	p.advertised = net.JoinHostPort(host, strconv.Itoa(port))
	return nil
}

// openKeyStore writes the node's key and certificate if TLS is enabled. It must follow findExternalAddress, whose host the certificate has
// to cover.
func (p *pod) openKeyStore(context.Context) error {
	if !p.usesTLS() {
		return nil
	}

	p.keys = &keyStore{secrets: p.secrets, file: filepath.Join(p.runDir, "node.pem"), required: []string{p.fqdn()}}
	if host, _, err := net.SplitHostPort(p.advertised); err == nil {
		p.keys.required = append(p.keys.required, host)
	}
	p.keys.optional = append(config.SplitList(p.tlsHosts), p.domain, "localhost", "127.0.0.1", "::1")

	_, err := p.keys.refresh(time.Now())
	return err
}

// findQuorum determines whether a controller joins a running quorum that is growing. A broker without data waits for a
// controller instead, because the server would exit if it could not register, and Kubernetes delays each restart further.
func (p *pod) findQuorum(ctx context.Context) error {
	if p.diagnostic {
		return nil
	}
	if !p.isController() && logdir.HoldsMetadataLog(vfs.OS, p.dataDir) {
		return nil
	}

	quorum, err := dialQuorum(p.secrets, p.controllers)
	if err != nil {
		return err
	}
	defer quorum.close()

	if !p.isController() {
		return retry(ctx, p.log, "an active controller", func(ctx context.Context) error {
			_, err := quorum.describe(ctx)
			return err
		})
	}

	// Without a leader, this is a first start or a restart of the whole cluster, and the configured voters apply.
	state, err := quorum.describe(ctx)
	p.joining = err == nil && !slices.Equal(state.voters(), p.controllers.ids())
	return nil
}

// Configuration returns the server properties of the pod in which this process runs, or nil outside a pod of the chart.
func Configuration() (config.Properties, error) {
	props, err := config.ParseFile(filepath.Join(runDir, serverFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return props, err
}
