package lab

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/service/console"
)

// serveConsole serves the console from the lab's own process, so that it keeps running when brokers are stopped. stop
// is nil if no console was requested.
func serveConsole(lab *Lab) (stop func(), err error) {
	if lab.o.Console == web.Off {
		return nil, nil
	}
	address, err := web.ParseAddressWithPath(lab.o.Console)
	if err != nil {
		return nil, fmt.Errorf("invalid console listener %s: %w", lab.o.Console, err)
	}

	cluster := console.ClusterOptions{
		Name:       "lab",
		Source:     sampler.SourceBuiltIn,
		Version:    "brolga " + version.Current().Version + ", compatible with Kafka " + version.Kafka,
		Bootstrap:  lab.o.bootstrap(),
		Properties: lab.o.clientProperties(),
	}
	for _, b := range lab.brokers {
		cluster.LocalBrokers = append(cluster.LocalBrokers, b.id)
	}

	secured := lab.o.secured != nil
	cluster.Unrestricted = !secured
	if secured {
		administrator := cluster
		// The administrator needs its own map, because the credentials are removed from the other one below.
		administrator.Properties = lab.o.clientProperties()
		cluster.CollectAs = &administrator
	}

	cluster.Notifier = lab.o.notifier

	const maxRegistryURLs = 3 // the controllers; the lab is unavailable without them
	cluster.Registry.URLs = lab.o.registry.urls()[:min(len(lab.o.registry.chosen), maxRegistryURLs)]
	cluster.Registry.UseLogin = secured

	delete(cluster.Properties, "sasl.mechanism") // users may log in with any mechanism
	console.UseClusterLogin(&cluster)            // do not share the administrator's credentials
	if secured {
		cluster.Authorizer, cluster.Mechanisms = provision.Authorizer(), provision.Mechanisms()
	}

	opts := console.Options{Log: lab.o.Log, Lab: lab, BasePath: address.Path, HistoryDir: lab.o.Dir}
	opts.StateFile = filepath.Join(lab.o.Dir, "console-clusters.json")
	opts.Clusters, opts.Hosts = []console.ClusterOptions{cluster}, []string{address.Host}
	if secured {
		keyStore := map[string]string{"ssl.keystore.location": lab.o.secured.Certificate(1)}
		if opts.TLS, err = host.ReloadingTLS(keyStore, time.Now, lab.o.Log); err != nil {
			return nil, fmt.Errorf("failed to load the certificate: %w", err)
		}
	}

	server, err := console.New(opts)
	if err != nil {
		return nil, err
	}
	if _, err := server.Listen(address); err != nil {
		server.Close()
		return nil, err
	}
	return server.Close, nil
}
