package node

import (
	"math"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/config"
)

// descriptors is the budget of the process's file descriptors (ulimit -n; Go has already raised the soft limit to the
// hard limit). Client connections get the remainder, so they never prevent the logs from opening a file.
type descriptors struct {
	files       int // files of the partition logs; see commitlog.FDCache
	clients     int // connections to the listeners
	brokers     int // further connections to the inter-broker listener, which only other nodes may use
	controllers int // connections to the controller listeners, of which only other nodes may use the second half
	web         int // connections to the console, and the same number to the metrics listener
	proxy       int // connections to the HTTP proxy, if there is one; they are taken from clients
	pooled      int // connections to one broker for one purpose; they are part of the spare descriptors
}

// maxPartitionFiles returns the most partition files that may stay open; target is fair.HeapTarget. An open file caches up to 4 KiB
// of its tail, and the kernel charges about 2 KiB more to the process.
func maxPartitionFiles(target int64) int {
	const least, most, targetPerFile = 4096, 65536, 64 << 10
	if target == 0 {
		return most
	}
	return int(min(max(target/targetPerFile, least), most))
}

// nodeDescriptors returns the budget of a node that may open limit descriptors. The schema registry, the table catalog and the HTTP
// proxy are optional, and take their descriptors from the Kafka clients' share.
func nodeDescriptors(cfg *config.Static, limit int) descriptors {
	const (
		// minProxyConns is added to the proxy's share, so that even a tiny limit allows a stream: only half of the connections may
		// be streams.
		minProxyConns = 2
		// maxProxyConns is the proxy's default limit, which it also has when it runs on its own.
		maxProxyConns = 4096
	)

	hasControllerListeners := len(cfg.ControllerListeners()) > 0
	budget := budgetDescriptors(limit, maxPartitionFiles(fair.HeapTarget()), hasControllerListeners)

	// The registry and the catalog each have as many connections as the console.
	if cfg.String("schema.registry.listener") != web.Off {
		budget.clients = max(1, budget.clients-budget.web)
	}
	if config.ServesTableCatalog(cfg.String) {
		budget.clients = max(1, budget.clients-budget.web)
	}

	// Each of the proxy's streams keeps a connection open. With a limit of 20,000, a quarter is enough for 1,000 streams.
	if cfg.String("http.proxy.listener") != web.Off {
		budget.proxy = min(budget.clients/4+minProxyConns, maxProxyConns)
		budget.clients = max(1, budget.clients-budget.proxy)
	}
	return budget
}

// budgetDescriptors divides limit among the users of file descriptors, other than the optional servers.
func budgetDescriptors(limit, maxFiles int, controller bool) descriptors {
	const maxBrokers, maxControllers, maxWeb, minSpare = 1024, 1024, 256, 64

	budget := descriptors{
		files:   min(limit/4, maxFiles),
		brokers: min(limit/16, maxBrokers),
		web:     min(limit/32, maxWeb),
	}
	if controller {
		budget.controllers = min(limit/8, maxControllers)
	}

	// The spare descriptors are for the metadata log, sockets to other nodes, and short-lived files and directories.
	spare := max(budget.brokers, min(minSpare, limit/4))
	budget.pooled = max(1, spare/8)
	// The console and the metrics listener each get the share for web connections.
	budget.clients = max(1, limit-budget.files-budget.brokers-budget.controllers-2*budget.web-spare)
	return budget
}

// descriptorLimit returns the maximum number of open descriptors.
func descriptorLimit() int {
	var l unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &l); err != nil || l.Cur > math.MaxInt32 {
		return math.MaxInt32
	}
	return int(l.Cur)
}

// storageLogInterval is the minimum time between warnings from logStorageRetry.
const storageLogInterval = 10 * time.Second

// logStorageRetry is called when a file operation is retried because the system is out of descriptors or memory.
func (n *Node) logStorageRetry(name string, err error) {
	now := time.Now().UnixNano()
	if last := n.storageLoggedNs.Load(); now-last > int64(storageLogInterval) && n.storageLoggedNs.CompareAndSwap(last, now) {
		n.log.Warn("File operation failed due to insufficient system resources; retrying", "file", name, "err", err)
	}
}

// MaxWebConns returns the number of file descriptors reserved for connections to each of the console, registry and table catalog.
func (n *Node) MaxWebConns() int { return n.descriptors.web }

// MaxProxyConns is the same for the HTTP proxy, whose streams need many more.
func (n *Node) MaxProxyConns() int { return n.descriptors.proxy }
