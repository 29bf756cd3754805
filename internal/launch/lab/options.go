package lab

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strconv"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/monitor/notify"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
)

// Defaults of a lab.
const (
	defaultDir            = "brolga-lab"
	defaultBrokers        = 3
	defaultPort           = 9092
	defaultControllerPort = 19193
	defaultRegistryPort   = 8081
	defaultProxyPort      = 8082
	defaultCatalogPort    = 8181
	defaultConsole        = "http://localhost:8080"
)

// maxBrokers is the maximum number of brokers; each is a process.
const maxBrokers = 15

// Options configures a lab.
type Options struct {
	// Dir contains <id>/server.properties, <id>/data, <id>/server.log and the control socket.
	Dir string
	// Brokers is the number of brokers, 1 to 15; their IDs start at 1.
	Brokers int
	// Port is the port of the first broker; the others use consecutive ports.
	Port int
	// ControllerPort is the port of the first controller; the others use consecutive ports.
	ControllerPort int
	// Console is the console's address, http://host:port, or none.
	Console string
	// Webhook receives the console's notifications, unless it is empty.
	Webhook string
	// Secure enables TLS, authentication and authorization.
	Secure bool
	// Demo runs the demo shop. It needs the schema registry, and cannot be combined with Secure.
	Demo bool
	// Program is the binary that is started as `Program server …`.
	Program string
	Log     *slog.Logger

	secured      *provision.Directory // nil without Secure
	notifier     *notify.Notifier     // nil without Webhook
	reserved     map[int]string       // the flag that has selected each port
	metricsPorts []int                // one per broker; chosen at each start
	registry     servicePorts
	proxy        servicePorts
	catalog      servicePorts
}

func defaults() Options {
	return Options{
		Dir: defaultDir, Brokers: defaultBrokers, Port: defaultPort, ControllerPort: defaultControllerPort, Console: defaultConsole,
		registry: servicePorts{first: defaultRegistryPort}, proxy: servicePorts{first: defaultProxyPort},
		catalog: servicePorts{first: defaultCatalogPort},
	}
}

// check validates the options and creates the lab's directory.
func (o *Options) check() error {
	// The other brokers' ports follow the first one's, and must be valid too.
	nodePortsFit := func(first int) bool { return first >= 1 && first+o.Brokers <= 1<<16 }
	servicePortsFit := func(s servicePorts) bool { return s.first >= 0 && s.wanted(o.Brokers-1) < 1<<16 }
	switch {
	case o.Brokers < 1 || o.Brokers > maxBrokers:
		return fmt.Errorf("The number of brokers must be from 1 to %d, not %d", maxBrokers, o.Brokers)
	case !nodePortsFit(o.Port), !nodePortsFit(o.ControllerPort),
		!servicePortsFit(o.catalog), !servicePortsFit(o.registry), !servicePortsFit(o.proxy):
		return errors.New("Ports must be in the range 1 to 65535")
	case o.Demo && o.Secure:
		return errors.New("The demo does not support --secure; omit one of the two flags")
	case o.Demo && o.registry.first == 0:
		return errors.New("The demo needs the schema registry; omit --registry-port 0")
	case o.Webhook != "" && o.Console == web.Off:
		return errors.New("The webhook needs the console; omit --console none")
	}

	var err error
	if o.notifier, err = notify.New(o.Webhook, "auto", "lab", nil); err != nil {
		return fmt.Errorf("Invalid --webhook: %w", err)
	}
	if err := o.reservePorts(); err != nil {
		return err
	}

	abs, err := filepath.Abs(o.Dir)
	if err != nil {
		return err
	}
	o.Dir = abs
	return os.MkdirAll(abs, 0o755)
}

// reservePorts fails if two flags select the same port.
func (o *Options) reservePorts() error {
	var console int
	if address, err := url.Parse(o.Console); err == nil {
		console, _ = strconv.Atoi(address.Port()) // the console reports an invalid address itself
	}

	o.reserved = map[int]string{}
	for _, use := range []struct {
		flag         string
		first, count int
	}{
		{"--port", o.Port, o.Brokers}, {"--controller-port", o.ControllerPort, o.voters()}, {"--console", console, 1},
		{"--registry-port", o.registry.first, 1}, {"--http-proxy-port", o.proxy.first, 1}, {"--catalog-port", o.catalog.first, 1},
	} {
		for port := use.first; port > 0 && port < use.first+use.count; port++ {
			if other := o.reserved[port]; other != "" {
				return fmt.Errorf("%s and %s both use port %d; change one of them", other, use.flag, port)
			}
			o.reserved[port] = use.flag
		}
	}
	return nil
}

// voters returns the number of brokers that are also controllers. Three voters tolerate one failure, which is enough
// for a lab.
func (o *Options) voters() int {
	const limit = 3
	if o.Brokers < limit {
		return 1
	}
	return limit
}

func (o *Options) brokerDir(id int32) string {
	return filepath.Join(o.Dir, fmt.Sprint(id))
}

// socketPath returns the path of the control socket.
func socketPath(dir string) string { return filepath.Join(dir, "control.sock") }
