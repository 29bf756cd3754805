package logging

import (
	"context"
	"log/slog"
	"strings"
	"sync"
)

// Root is the logger whose level applies to all loggers without a level of their own.
const Root = "root"

// Logger names match the corresponding Kafka classes, so that operators can use the names they know.
const (
	API        = "kafka.server.KafkaApis"
	Server     = "kafka.network.SocketServer"
	Replica    = "kafka.server.ReplicaManager"
	Controller = "org.apache.kafka.controller"
	Group      = "org.apache.kafka.coordinator.group"
	Txn        = "kafka.coordinator.transaction"
	Share      = "org.apache.kafka.coordinator.share"
	Quorum     = "org.apache.kafka.raft"
	Logs       = "org.apache.kafka.storage.internals.log"
	Remote     = "org.apache.kafka.server.log.remote"
	Authorizer = "kafka.authorizer.logger"
)

// logLevels are log4j's levels by name (Kafka's LogLevelConfig).
var logLevels = map[string]slog.Level{
	"TRACE": slog.LevelDebug - 4, "DEBUG": slog.LevelDebug, "INFO": slog.LevelInfo, "WARN": slog.LevelWarn,
	"ERROR": slog.LevelError, "FATAL": slog.LevelError + 4,
}

func levelName(l slog.Level) string {
	for name, level := range logLevels {
		if level == l {
			return name
		}
	}
	return l.String()
}

// Levels holds the loggers of this process and their levels, which can be changed at run time (BROKER_LOGGER configs,
// KIP-412). Changes are lost when the process exits. It implements api.Loggers.
type Levels struct {
	mu        sync.Mutex
	explicit  map[string]slog.Level     // always includes root
	effective map[string]*slog.LevelVar // the current level of every logger
}

// newLevels creates the common loggers in advance, so that they can be listed and set before they are first used.
func newLevels(root slog.Level) *Levels {
	l := &Levels{explicit: map[string]slog.Level{Root: root}, effective: map[string]*slog.LevelVar{}}
	for _, name := range []string{Root, defaultLogger, API, Server, Replica, Controller, Group, Txn, Share, Quorum, Logs, Authorizer} {
		l.level(name)
	}
	return l
}

// level returns the current level of a logger, and creates the logger if needed.
func (l *Levels) level(name string) *slog.LevelVar {
	l.mu.Lock()
	defer l.mu.Unlock()

	v := l.effective[name]
	if v == nil {
		v = new(slog.LevelVar)
		v.Set(l.resolveLocked(name))
		l.effective[name] = v
	}
	return v
}

// resolveLocked returns the logger's own level, or that of its nearest ancestor.
func (l *Levels) resolveLocked(name string) slog.Level {
	for {
		if level, set := l.explicit[name]; set {
			return level
		}
		i := strings.LastIndexByte(name, '.')
		if i < 0 {
			return l.explicit[Root]
		}
		name = name[:i]
	}
}

// applyLocked recomputes the effective level of every logger.
func (l *Levels) applyLocked() {
	for name, v := range l.effective {
		v.Set(l.resolveLocked(name))
	}
}

// Levels implements api.Loggers.
func (l *Levels) Levels() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	levels := make(map[string]string, len(l.effective))
	for name, v := range l.effective {
		levels[name] = levelName(v.Level())
	}
	return levels
}

// Set implements api.Loggers. It ignores an unknown logger or level.
func (l *Levels) Set(name, level string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if v, ok := logLevels[level]; ok && l.effective[name] != nil {
		l.explicit[name] = v
		l.applyLocked()
	}
}

// start sets the initial levels and creates their loggers.
func (l *Levels) start(levels map[string]string) {
	for name, level := range levels {
		l.level(name)
		l.Set(name, level)
	}
}

// Unset implements api.Loggers.
func (l *Levels) Unset(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if name != Root {
		delete(l.explicit, name)
		l.applyLocked()
	}
}

// levelHandler drops records below the level of their logger.
type levelHandler struct {
	slog.Handler
	levels *Levels
	level  *slog.LevelVar // of this handler's logger
}

func newLevelHandler(next slog.Handler, levels *Levels) *levelHandler {
	return &levelHandler{Handler: next, levels: levels, level: levels.level(defaultLogger)}
}

// Enabled implements slog.Handler.
func (h *levelHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= h.level.Level() }

// WithGroup implements slog.Handler.
func (h *levelHandler) WithGroup(name string) slog.Handler {
	return &levelHandler{h.Handler.WithGroup(name), h.levels, h.level}
}

// WithAttrs implements slog.Handler; the attribute "logger" names the logger.
func (h *levelHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	derived := &levelHandler{h.Handler.WithAttrs(attrs), h.levels, h.level}
	for _, a := range attrs {
		if a.Key == LoggerKey {
			derived.level = h.levels.level(a.Value.String())
		}
	}
	return derived
}

// Handle implements slog.Handler. A record may override the logger name.
func (h *levelHandler) Handle(ctx context.Context, record slog.Record) error {
	// Enabled has checked only the level of the handler's logger, because it does not see the record's attributes.
	quiet := false
	record.Attrs(func(a slog.Attr) bool {
		if a.Key == LoggerKey {
			quiet = record.Level < h.levels.level(a.Value.String()).Level()
		}
		return !quiet
	})
	if quiet {
		return nil
	}
	return h.Handler.Handle(ctx, record)
}

// LevelsOf returns the levels of a logger from New. For any other logger, changing the result has no effect.
func LevelsOf(log *slog.Logger) *Levels {
	if h, ok := log.Handler().(*levelHandler); ok {
		return h.levels
	}
	return newLevels(slog.LevelInfo)
}
