package logdir

import (
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// progressInterval is the time between the log messages of a long startup or shutdown.
const progressInterval = 5 * time.Second

// withProgress calls fn for 0 to n-1, each of which stands for a log of dir, on up to threads goroutines. It reports each completed call to
// Config.OnProgress, and logs message every progressInterval. After an error, it starts no further calls.
func (d *Dirs) withProgress(message string, dir *dataDir, n, threads int, fn func(i int) error) error {
	if d.cfg.Stepped {
		threads = 1
	}

	begin := d.cfg.Uptime()
	var done, messages atomic.Int64
	return sched.Scheduler{}.Parallel(n, threads, func(i int) error {
		err := fn(i)
		count := done.Add(1)
		if d.cfg.OnProgress != nil {
			d.cfg.OnProgress()
		}

		elapsed := d.cfg.Uptime() - begin
		// Only the goroutine that wins the swap logs the message of an interval.
		last, due := messages.Load(), int64(elapsed/progressInterval)
		if due > last && messages.CompareAndSwap(last, due) {
			d.cfg.Logger.Info(message, "dir", dir.path, "done", count, "total", n, "elapsed", elapsed.Round(time.Second))
		}
		return err
	})
}
