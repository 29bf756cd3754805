package node

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/sched"
)

func TestMemoryWatchReportsLastingUsageAndRejections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var usage atomic.Pointer[fair.Usage]
		usage.Store(new(fair.Usage))
		text := new(logText)
		w := newMemoryWatch(1, sched.SystemClock{}, slog.New(slog.NewTextHandler(text, nil)), []memoryLimit{{
			name: "clients", setting: "the.setting", remedy: "Do this.", grace: time.Minute, usage: func() fair.Usage { return *usage.Load() },
		}})
		go w.run(t.Context())
		for _, step := range []struct {
			what             string
			used, rejections int64
			user             string
			lasts            time.Duration
			cause            string // "" for no finding
			lines            int
		}{
			{"low", 790, 0, "a", time.Hour, "", 0},
			{"briefly high", 990, 0, "a", 50 * time.Second, "", 0},
			{"low again", 10, 0, "a", 5 * time.Second, "", 0},
			{"briefly high again", 990, 0, "a", 50 * time.Second, "", 0},
			{"still high", 800, 0, "b", time.Minute, "is near the.setting, with 800 bytes of 1000 bytes in use, most (1 bytes) by b", 1},
			{"first rejection", 900, 1, "c", 5 * time.Second, "has rejected requests", 2},
			{"more rejections", 900, 7, "c", 5 * time.Second, "by c", 2},
			{"the user has gone", 10, 7, "d", 9 * time.Minute, "by c", 2},
			{"much later", 10, 7, "d", 2 * time.Minute, "", 2},
			{"rejection without usage", 10, 8, "e", 5 * time.Second, "by e", 3},
		} {
			usage.Store(&fair.Usage{Used: step.used, Capacity: 1000, Largest: step.user, LargestUsed: 1, Rejections: step.rejections})
			time.Sleep(step.lasts)
			synctest.Wait()
			lines, cause := strings.Count(text.String(), "Do this."), ""
			for _, p := range w.check() {
				cause = p.Cause()
			}
			if lines != step.lines {
				t.Fatalf("%s: got %d warnings, want %d; the log is:\n%s", step.what, lines, step.lines, text)
			}
			if (cause == "") != (step.cause == "") || !strings.Contains(cause, step.cause) {
				t.Fatalf("%s: the cause is %q, want %q; the log is:\n%s", step.what, cause, step.cause, text)
			}
		}
	})
}

func TestMemoryWatchLeavesRoomForAFailover(t *testing.T) {
	w := newMemoryWatch(1, sched.SystemClock{}, slog.New(slog.DiscardHandler), []memoryLimit{{
		usage: func() fair.Usage { return fair.Usage{Used: 600, Capacity: 1000} }, failover: func() int64 { return 300 },
	}})
	problems := w.check()
	mustEqual(t, len(problems), 1)
	mustBeOneLine(t, problems[0].Cause(), "would take over about 300 bytes more")
}
