package host

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Host provides a running service with what all services need.
type Host struct {
	Service  *Service
	Settings Settings
	// MoreSettings holds what the service's own Parser has loaded besides Settings.
	MoreSettings []Settings
	// Broker is the node that the service runs in, or nil if the service is standalone.
	Broker *Broker

	// Listeners are the addresses that Listen opens, and URLs those that it has opened, in the form for users.
	Listeners []web.Address
	URLs      []string
	// Hosts are the names for the Host header: allowed.hosts, those of the listeners and, in a broker, those that it advertises.
	Hosts []string
	// TLS returns the current settings for https. It is nil if no address needs them.
	TLS func() *tls.Config
	// MaxConns limits the connections to a listener. 0 selects the service's default.
	MaxConns int

	// Client holds the seed brokers and the service's own identity. It is nil for a standalone service that has none.
	Client []kgo.Opt
	// Transport holds the seed brokers and the TLS settings of a standalone service, for connections that add the login of a caller.
	Transport []kgo.Opt

	Log *slog.Logger
	// Audit receives the events of the audit log. It is nil without one.
	Audit *slog.Logger
	// Metrics receives the functions that compute the service's metrics.
	Metrics *metrics.Service
	// RegisterMetrics, if the service sets it before Listen, replaces Metrics for a standalone service.
	RegisterMetrics func(prometheus.Registerer) error

	closers []func()
}

// Standalone starts the service on its own, with the settings that Load or a Parser has returned. The caller must close the result.
func (s *Service) Standalone(log *slog.Logger, settings ...Settings) (*Host, error) {
	h := &Host{Service: s, Settings: settings[0], MoreSettings: settings[1:], Log: log, Metrics: &metrics.Service{}}

	start := func() error { return s.Start(h) }
	for _, step := range []func() error{h.parseListeners, h.loadTLS, h.configureClient, h.openAuditLog, start} {
		if err := step(); err != nil {
			h.Close()
			return nil, err
		}
	}
	return h, nil
}

// parseListeners sets h.Listeners and h.Hosts. The listeners stay empty for the address none, if the service allows it.
func (h *Host) parseListeners() error {
	parse := web.ParseAddress
	if h.Service.HasBasePath {
		parse = web.ParseAddressWithPath
	}

	h.Hosts = h.Settings.List(HostsKey)
	canBeOff := h.Broker != nil || h.Service.RunsWithoutListener
	if canBeOff && h.Settings.String(ListenersKey) == web.Off {
		return nil
	}

	// A broker and a server with a base path have one address. For them, a list is not split, and fails to parse.
	texts := h.Settings.List(ListenersKey)
	if h.Broker != nil || h.Service.HasBasePath {
		texts = []string{h.Settings.String(ListenersKey)}
	}
	for _, text := range texts {
		address, err := parse(text)
		if err != nil {
			if canBeOff {
				err = fmt.Errorf("%w or %s", err, web.Off)
			}
			return fmt.Errorf("Invalid value %s for configuration %s: %w", text, h.Settings.byName[ListenersKey].givenAs, err)
		}
		h.Listeners, h.Hosts = append(h.Listeners, address), append(h.Hosts, address.Host)
	}
	return nil
}

func (h *Host) openAuditLog() error {
	path := h.Settings.String(AuditKey)
	if path == "" {
		return nil
	}

	// Audit events carry a node ID, which is -1 because this process is not a node.
	file, err := logging.OpenAuditFile(path, -1, h.Log)
	if err != nil {
		return h.Settings.Invalid(AuditKey, err)
	}
	h.Defer(func() { file.Close() })
	h.Audit = file.Logger()
	return nil
}

// Listen opens the metrics of a standalone service, calls listen for each of h.Listeners, and logs who may use the service and where.
//
// listen returns the URL to show to users, and an error that wraps web.ErrListen if the port cannot be opened. In a broker, that is only
// logged, and h.URLs stays empty.
func (h *Host) Listen(audience Audience, listen func(web.Address) (string, error)) error {
	if err := h.serveMetrics(); err != nil {
		return err
	}

	subject := "The " + h.Service.Name
	for _, address := range h.Listeners {
		url, err := listen(address)
		if h.Broker != nil && errors.Is(err, web.ErrListen) {
			h.Log.Warn(subject+" is not listening: failed to open the port ("+h.Service.ListenerKey+")", "err", err)
			return nil
		} else if err != nil {
			return err
		}
		h.URLs = append(h.URLs, url)

		if audience.Passwords && !address.TLS && !address.IsLoopback() {
			h.Log.Warn(subject + " accepts passwords over unencrypted HTTP on a non-loopback address; use https in its listener, " +
				"or put a TLS proxy in front of it")
		}
	}

	// Either all listeners require a certificate or none does; see loadTLS.
	if len(h.Listeners) > 0 && h.Listeners[0].TLS && h.TLS().ClientAuth == tls.RequireAndVerifyClientCert {
		audience.Who += ". Every client needs a trusted certificate"
	}
	h.Log.Log(context.Background(), audience.Level, subject+" may be used by "+audience.Who)

	if len(h.URLs) == 0 {
		return nil
	}
	if h.Broker == nil {
		subject = h.Service.ReadyText + subject
	} else {
		h.Broker.URLs[h.Service.ListenerKey] = h.URLs[0]
	}

	message := subject + " is available at " + strings.Join(h.URLs, ", ")
	if InContainer() {
		message += containerPortNote(h.URLs[0])
	}
	h.Log.Info(message)
	return nil
}

// Defer registers a function that Close calls.
func (h *Host) Defer(stop func()) { h.closers = append(h.closers, stop) }

// Close calls the deferred functions in reverse order. Further calls do nothing.
func (h *Host) Close() {
	for _, stop := range slices.Backward(h.closers) {
		stop()
	}
	h.closers = nil
}
