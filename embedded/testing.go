package embedded

import (
	"bytes"
	"context"
	"io"
	"sync"
	"testing"
)

// maxLogLines is the number of log lines that a failed test shows.
const maxLogLines = 200

// New starts a cluster for a test or benchmark and returns when all of its brokers are ready for clients. By default the
// cluster has one node. New ends the test if the cluster does not start.
//
// The cluster is closed after the test and its subtests have finished. If the test has failed, the end of the nodes' log
// is added to its output, unless [WithLog] is used.
func New(tb testing.TB, opts ...Option) *Cluster {
	tb.Helper()

	// Cleanups run in reverse order, so this one reads the log after the cluster has been closed.
	log := &logTail{}
	tb.Cleanup(func() {
		if tb.Failed() && len(log.lines) > 0 {
			tb.Logf("end of the log of the embedded cluster:\n%s", bytes.Join(log.lines, nil))
		}
	})

	// tb.Context is not used because it is already canceled in cleanup functions, which may also need a cluster.
	cluster, err := Start(context.Background(), append([]Option{WithLog(log)}, opts...)...)
	if err != nil {
		tb.Fatal(err)
	}

	tb.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			tb.Error(err)
		}
	})
	return cluster
}

// logTail keeps the last lines of a log. It may be read once the cluster is closed.
type logTail struct{ lines [][]byte }

func (l *logTail) Write(line []byte) (int, error) {
	l.lines = append(l.lines[max(0, len(l.lines)+1-maxLogLines):], bytes.Clone(line))
	return len(line), nil
}

// lockedWriter serializes the writes of several loggers.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}
