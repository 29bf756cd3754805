//go:build faults

package daemon

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// faultyDisk injects faults into file operations. A command has the form "OPERATIONS HOW PART", where HOW is "hang", a
// delay to add to each operation, or the name of an error that every third operation returns.
type faultyDisk struct {
	mu    sync.Mutex // held while a fault is cleared
	fault atomic.Pointer[diskFault]
}

// diskFault is a parsed command of faultyDisk.
type diskFault struct {
	ops  []vfstest.Op
	part string // the affected files: all, data or metadata
	hang bool
	slow time.Duration
	err  error

	seen, hit atomic.Int64  // operations that could have failed, and operations that were affected
	cleared   chan struct{} // closed to release the operations that hang or are delayed
}

// diskOperations maps the names in commands to operations.
var diskOperations = map[string][]vfstest.Op{
	"read": {vfstest.OpRead}, "write": {vfstest.OpWrite, vfstest.OpTruncate}, "sync": {vfstest.OpSync}, "open": {vfstest.OpOpen},
	"syncdir": {vfstest.OpSyncDir},
	"dir":     {vfstest.OpOpen, vfstest.OpMkdir, vfstest.OpRename, vfstest.OpRemove, vfstest.OpReadDir, vfstest.OpStat, vfstest.OpSyncDir},
}

var diskErrors = map[string]error{
	"EIO": syscall.EIO, "EMFILE": syscall.EMFILE, "ENFILE": syscall.ENFILE, "ENOMEM": syscall.ENOMEM,
	"ENAMETOOLONG": syscall.ENAMETOOLONG, "ENOSPC": syscall.ENOSPC,
}

func parseDiskFault(command string) (*diskFault, error) {
	words := strings.Fields(command)
	if len(words) != 3 || !slices.Contains([]string{"all", "data", "metadata"}, words[2]) {
		return nil, fmt.Errorf("invalid disk fault %q", command)
	}

	fault := &diskFault{part: words[2], cleared: make(chan struct{})}
	for _, name := range strings.Split(words[0], ",") {
		ops := diskOperations[name]
		if name == "all" {
			for _, some := range diskOperations {
				ops = append(ops, some...)
			}
		}
		if ops == nil {
			return nil, fmt.Errorf("unknown file operation %q", name)
		}
		fault.ops = append(fault.ops, ops...)
	}

	fault.hang = words[1] == "hang"
	fault.err = diskErrors[words[1]]
	if !fault.hang && fault.err == nil {
		var err error
		if fault.slow, err = time.ParseDuration(words[1]); err != nil {
			return nil, err
		}
	}
	return fault, nil
}

// inject replaces the current fault with the one that a command describes.
func (d *faultyDisk) inject(command string) error {
	f, err := parseDiskFault(command)
	if err != nil {
		return err
	}

	d.clear()
	d.fault.Store(f)
	return nil
}

// clear clears the fault and returns the number of operations that it affected.
func (d *faultyDisk) clear() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.fault.Swap(nil)
	if f == nil {
		return 0
	}

	close(f.cleared)
	return f.hit.Load()
}

// before is a vfstest.Injector.
func (d *faultyDisk) before(op vfstest.Op, name string) error {
	fault := d.fault.Load()
	if fault == nil || !slices.Contains(fault.ops, op) {
		return nil
	}
	isMetadata := strings.Contains(name, metadata.ClusterMetadataTopic)
	if fault.part != "all" && (fault.part == "metadata") != isMetadata {
		return nil
	}

	switch {
	case fault.hang:
		fault.hit.Add(1)
		<-fault.cleared
	case fault.err == nil:
		fault.hit.Add(1)
		late := time.NewTimer(fault.slow)
		defer late.Stop()
		select {
		case <-late.C:
		case <-fault.cleared:
		}
	case fault.seen.Add(1)%3 == 1:
		fault.hit.Add(1)
		return fault.err
	}
	return nil
}
