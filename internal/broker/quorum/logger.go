package quorum

import (
	"context"
	"fmt"
	"log/slog"
)

// raftLogger adapts raft's logging to slog and demotes raft's INFO messages to DEBUG. Its Fatal and Panic methods
// panic; drive recovers, so that a violated raft invariant stops only the quorum on this node.
type raftLogger struct{ q *Quorum }

func (l raftLogger) Debug(v ...any)                 { l.q.log.Debug(fmt.Sprint(v...)) }
func (l raftLogger) Debugf(format string, v ...any) { l.debugf(format, v...) }
func (l raftLogger) Info(v ...any)                  { l.q.log.Debug(fmt.Sprint(v...)) }
func (l raftLogger) Infof(format string, v ...any)  { l.debugf(format, v...) }
func (l raftLogger) Warning(v ...any)               { l.q.log.Warn(fmt.Sprint(v...)) }
func (l raftLogger) Warningf(format string, v ...any) {
	l.q.log.Warn(l.q.members.formatWithNodeIDs(format, v))
}
func (l raftLogger) Error(v ...any) { l.q.log.Error(fmt.Sprint(v...)) }
func (l raftLogger) Errorf(format string, v ...any) {
	l.q.log.Error(l.q.members.formatWithNodeIDs(format, v))
}
func (l raftLogger) Fatal(v ...any) { panic("BUG: raft: " + fmt.Sprint(v...)) }
func (l raftLogger) Fatalf(format string, v ...any) {
	panic("BUG: raft: " + l.q.members.formatWithNodeIDs(format, v))
}
func (l raftLogger) Panic(v ...any) { panic("BUG: raft: " + fmt.Sprint(v...)) }
func (l raftLogger) Panicf(format string, v ...any) {
	panic("BUG: raft: " + l.q.members.formatWithNodeIDs(format, v))
}

// debugf formats the message only if it will be logged.
func (l raftLogger) debugf(format string, v ...any) {
	if l.q.log.Enabled(context.Background(), slog.LevelDebug) {
		l.q.log.Debug(l.q.members.formatWithNodeIDs(format, v))
	}
}
