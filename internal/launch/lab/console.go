package lab

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/service/console"
)

// serveConsole serves the console from the lab's own process, so that it keeps running when brokers are stopped. stop
// is nil if no console was requested.
func serveConsole(lab *Lab) (stop func(), err error) {
	if lab.o.Console == web.Off {
		return nil, nil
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

	const maxRegistryURLs = 3 // the controllers; the lab is unavailable without them
	cluster.Registry.URLs = lab.o.registry.urls()[:min(len(lab.o.registry.chosen), maxRegistryURLs)]
	cluster.Registry.UseLogin = secured

	delete(cluster.Properties, "sasl.mechanism") // users may log in with any mechanism
	console.UseClusterLogin(&cluster)            // do not share the administrator's credentials
	if secured {
		cluster.Authorizer, cluster.Mechanisms = provision.Authorizer(), provision.Mechanisms()
	}

	opts := console.Options{Log: lab.o.Log, Now: time.Now, Lab: lab, HistoryDir: lab.o.Dir, Clusters: []console.ClusterOptions{cluster}}
	if secured {
		if opts.TLS, err = web.CertificateFile(lab.o.secured.Certificate(1)); err != nil {
			return nil, fmt.Errorf("failed to load the certificate: %w", err)
		}
	}

	server, _, err := console.Listen(lab.o.Console, opts)
	if err != nil {
		return nil, err
	}
	return server.Close, nil
}
