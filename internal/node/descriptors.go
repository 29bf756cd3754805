package node

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// descriptors divides the process's file descriptors (ulimit -n; Go has already raised the
// soft limit to the hard one). Connections get what the others leave, so they never keep the
// logs from opening a file.
type descriptors struct {
	files       int // log segments that stay open
	clients     int // connections to the listeners
	controllers int // connections to the controller listeners
	web         int // connections to the console, and as many to the metrics
}

// spareDescriptors are for everything else: sockets to other nodes, directories and files that
// are open briefly, and files in use beyond the logs' share.
const spareDescriptors = 64

// shareDescriptors divides limit.
func shareDescriptors(limit int, controller bool) descriptors {
	const mostFiles, mostControllers, mostWeb = 4096, 1024, 256
	d := descriptors{files: min(limit/4, mostFiles), web: min(limit/32, mostWeb)}
	if controller {
		d.controllers = min(limit/8, mostControllers)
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

// storageLogInterval is the minimum time between two log lines about storage that waits for the
// operating system.
const storageLogInterval = 10 * time.Second

// storageWaits is called when storage waits for descriptors or memory.
func (n *Node) storageWaits(name string, err error) {
	now := time.Now().UnixNano()
	if last := n.storageLoggedNs.Load(); now-last > int64(storageLogInterval) && n.storageLoggedNs.CompareAndSwap(last, now) {
		n.log.Warn("A file operation waits until the system can do it: the disk is not to blame", "file", name, "err", err)
	}
}

// MaxWebConns returns how many file descriptors the node leaves for connections to a console in the same process.
func (n *Node) MaxWebConns() int { return n.descriptors.web }
