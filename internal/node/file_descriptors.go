package node

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// descriptors is the budget of the process's file descriptors (ulimit -n; Go has already raised the soft limit to the
// hard limit). Client connections get the remainder, so they never prevent the logs from opening a file.
type descriptors struct {
	files       int // log segments that stay open
	clients     int // connections to the listeners
	controllers int // connections to the controller listeners
	web         int // connections to the console, and the same number to the metrics listener
}

// spareDescriptors is the reserve for sockets to other nodes, short-lived files and directories, and log files in use
// beyond their budget.
const spareDescriptors = 64

// budgetDescriptors divides limit among the users of file descriptors.
func budgetDescriptors(limit int, controller bool) descriptors {
	const maxFiles, maxControllers, maxWeb = 4096, 1024, 256
	d := descriptors{files: min(limit/4, maxFiles), web: min(limit/32, maxWeb)}
	if controller {
		d.controllers = min(limit/8, maxControllers)
	}
	d.clients = max(1, limit-d.files-d.controllers-2*d.web-min(spareDescriptors, limit/4))
	return d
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

// MaxWebConns returns the number of file descriptors reserved for connections to a console in the same process.
func (n *Node) MaxWebConns() int { return n.descriptors.web }
