package clitest

import (
	"bufio"
	"bytes"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Env returns a process environment with the given standard input, a fixed clock and no signals, and
// the buffers that receive its output.
func Env(stdin string) (env *process.Env, stdout, stderr *bytes.Buffer) {
	stdout, stderr = &bytes.Buffer{}, &bytes.Buffer{}
	return &process.Env{
		Stdin: strings.NewReader(stdin), Stdout: stdout, Stderr: stderr,
		Now:        func() time.Time { return time.Date(2026, 11, 23, 1, 2, 3, 45e6, time.UTC) },
		Random:     func(int) int { return 4711 },
		Getenv:     func(string) string { return "" },
		Interrupts: func() (<-chan os.Signal, func()) { return nil, func() {} },
	}, stdout, stderr
}

// Buffer collects output. It is safe for concurrent use, and the zero value is empty.
type Buffer struct {
	mu      sync.Mutex
	buf     bytes.Buffer
	waiting chan struct{} // if not nil, the next Write closes it
}

// Write appends p and never fails.
func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting != nil {
		close(b.waiting)
		b.waiting = nil
	}
	return b.buf.Write(p)
}

// String returns everything written so far.
func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// WaitLines returns once the buffer holds n complete lines, or after waittest.Timeout.
func (b *Buffer) WaitLines(n int) {
	deadline := time.After(waittest.Timeout)
	for {
		b.mu.Lock()
		if bytes.Count(b.buf.Bytes(), []byte("\n")) >= n {
			b.mu.Unlock()
			return
		}

		if b.waiting == nil {
			b.waiting = make(chan struct{})
		}
		ch := b.waiting
		b.mu.Unlock()

		select {
		case <-ch:
		case <-deadline:
			return
		}
	}
}

// LastLines returns the last n lines of s.
func LastLines(s string, n int) string {
	var lines []string
	for in := bufio.NewScanner(strings.NewReader(s)); in.Scan(); {
		lines = append(lines, in.Text())
	}
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
