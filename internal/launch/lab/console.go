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
func serveConsole(l *Lab) (stop func(), err error) {
	if l.o.Console == web.Off {
		return nil, nil
	}

	own := console.ClusterOptions{Name: "lab", Source: sampler.SourceBuiltIn,
		Version:   "brolga " + version.Current().Version + ", compatible with Kafka " + version.Kafka,
		Bootstrap: l.o.bootstrap(), Properties: l.o.clientProperties()}
	for _, b := range l.brokers {
		own.LocalBrokers = append(own.LocalBrokers, b.id)
	}

	if own.Unrestricted = l.o.secured == nil; !own.Unrestricted {
		administrator := own
		// The administrator needs its own map, because the credentials are removed from the other one below.
		administrator.Properties = l.o.clientProperties()
		own.CollectAs = &administrator
	}

	const maxRegistryURLs = 3 // the controllers; the lab is unavailable without them
	own.Registry.URLs = l.o.registry.urls()[:min(len(l.o.registry.chosen), maxRegistryURLs)]
	own.Registry.UseLogin = l.o.secured != nil

	delete(own.Properties, "sasl.mechanism") // users may log in with any mechanism
	console.UseClusterLogin(&own)            // do not share the administrator's credentials
	if l.o.secured != nil {
		own.Authorizer, own.Mechanisms = provision.Authorizer(), provision.Mechanisms()
	}

	o := console.Options{Log: l.o.Log, Now: time.Now, Lab: l, HistoryDir: l.o.Dir, Clusters: []console.ClusterOptions{own}}
	if l.o.secured != nil {
		if o.TLS, err = web.CertificateFile(l.o.secured.Certificate(1)); err != nil {
			return nil, fmt.Errorf("failed to load the certificate: %w", err)
		}
	}

	server, _, err := console.Listen(l.o.Console, o)
	if err != nil {
		return nil, err
	}
	return server.Close, nil
}
