package console

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/sso"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Options configure a console.
type Options struct {
	Log *slog.Logger
	// Audit, if set, receives logins and attempted changes as events of the audit log.
	Audit *slog.Logger
	// Now returns the current time.
	Now func() time.Time
	// Clusters lists the statically configured clusters.
	Clusters []ClusterOptions
	// StateFile is the file that stores saved searches and the clusters added by users. If it is empty, they are kept
	// in memory only.
	StateFile string
	// HistoryDir is an existing directory for the events and charts of each cluster. If it is "", they are only kept in memory.
	HistoryDir string
	// BasePath is the path below which the console is served: "" or "/name".
	BasePath string
	// Hosts are accepted host names, in addition to IP addresses, localhost and names without a
	// dot.
	Hosts []string
	// UsersFile is the path of a file with lines of the form name:bcrypt-hash[:read-only][:connectors]. If it is empty,
	// no login is required.
	UsersFile string
	formUser  string // the line of a users file for Kafka UI's login form
	// FixedClusters forbids adding clusters, and makes those in StateFile read-only.
	FixedClusters bool
	// DynamicClusters lets users add clusters, and use them, even if the credentials of a configured cluster lack ALTER on it.
	DynamicClusters bool
	// SSO configures single sign-on, which requires a cluster with OAUTHBEARER in its Mechanisms.
	SSO sso.Config
	// Locked makes the console serve only the health routes and a page that explains how to enable
	// a login. It then connects to no cluster.
	Locked bool
	// IsOwnEndpoint reports whether an address belongs to the secured cluster of this process. Clusters added by users
	// may not connect to such an address. It may be nil.
	IsOwnEndpoint func(context.Context, netip.AddrPort) bool
	// MaxConns is the maximum number of connections. 0 means 1,024.
	MaxConns int
	// TLS returns the current TLS configuration for an https listener.
	TLS func() *tls.Config
	// ReadOnly forbids all changes.
	ReadOnly bool
	// LagWarning is the sampler.Options.LagWarning of all clusters.
	LagWarning time.Duration
	// UIDir is a directory from which the UI is served instead of the embedded files.
	UIDir string
	// Container is the ID of the Docker container of brolga's image in which the console runs, or "".
	Container string
	// Lab controls the brokers of a lab. It is nil outside a lab.
	Lab LabControl
	// Unhealthy and Unready return the reason why the liveness or readiness check fails, or "" if it passes. Either may
	// be nil.
	Unhealthy, Unready func() string
}

// ClusterOptions configure the connection to one cluster.
type ClusterOptions = sampler.Options

// LabControl starts and stops the brokers of a lab.
type LabControl interface {
	// Brokers returns the brokers of the lab.
	Brokers() []view.LabBroker
	// Control performs an action on a broker and returns when it is done. The error is a message
	// for the user.
	Control(ctx context.Context, broker int32, verb view.LabVerb) error
	// Demo returns the parts of the demo, if it is running.
	Demo() []view.DemoPart
	// ControlDemo starts or stops a part of the demo. The error is a message for the user.
	ControlDemo(ctx context.Context, name string, verb view.LabVerb) error
	// Command returns the command line that performs an action on a broker or a part of the demo.
	Command(target string, verb view.LabVerb) string
}
