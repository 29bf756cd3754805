package console

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/view"
)

// Options configure a console.
type Options struct {
	Log *slog.Logger
	// Now returns the current time.
	Now func() time.Time
	// Version is the version of the console.
	Version string
	// Clusters are those from the configuration.
	Clusters []ClusterOptions
	// StateFile stores clusters that were added in the page, and saved searches. If it is "", they
	// are only kept in memory.
	StateFile string
	// HistoryDir is an existing directory for the events and charts of each cluster. If it is "", they are only kept in memory.
	HistoryDir string
	// BasePath is the path below which the console is served: "" or "/name".
	BasePath string
	// Hosts are accepted host names, in addition to IP addresses, localhost and names without a
	// dot.
	Hosts []string
	// UsersFile has lines of the form name:bcrypt-hash[:read-only]. If it is "", no login is
	// needed.
	UsersFile string
	// Locked makes the console serve only the health routes and a page that explains how to enable
	// a login. It then connects to no cluster.
	Locked bool
	// IsOwnEndpoint reports whether an address belongs to the secured cluster of this process.
	// Clusters that users add cannot connect there. It may be nil.
	IsOwnEndpoint func(context.Context, netip.AddrPort) bool
	// MaxConns is the maximum number of connections. 0 means 1,024.
	MaxConns int
	// TLS returns the current settings for addresses with https.
	TLS func() *tls.Config
	// ReadOnly forbids all changes.
	ReadOnly bool
	// UIDir is a directory from which the pages are served instead of the embedded ones.
	UIDir string
	// Lab controls the brokers of a lab. It is nil outside a lab.
	Lab LabControl
	// Unhealthy and Unready return why the process should be restarted or not get requests, or "".
	// They may be nil.
	Unhealthy, Unready func() string
}

// ClusterOptions name one cluster.
type ClusterOptions = sampler.Options

// LabControl starts and stops the brokers of a lab.
type LabControl interface {
	// Brokers returns the brokers of the lab.
	Brokers() []view.LabBroker
	// Control performs an action on a broker and returns when it is done. The error is a message
	// for the user.
	Control(ctx context.Context, broker int32, verb view.LabVerb) error
	// Command returns the corresponding command line.
	Command(broker int32, verb view.LabVerb) string
}
