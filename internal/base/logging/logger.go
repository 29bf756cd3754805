package logging

import (
	"io"
	"log/slog"
)

// Options configure a logger. The zero value gives text lines at level INFO.
type Options struct {
	// JSON selects one JSON object per line instead of Kafka's text format.
	JSON bool
	// Levels maps logger names, or Root, to TRACE, DEBUG, INFO, WARN, ERROR or FATAL. Other values are ignored.
	Levels map[string]string
}

// New returns a logger that writes to w. Each line is written with a single call to w.Write, and the calls are
// serialized.
func New(w io.Writer, opts Options) *slog.Logger {
	var format slog.Handler = newTextHandler(w)
	if opts.JSON {
		format = slog.NewJSONHandler(w, &slog.HandlerOptions{Level: logLevels["TRACE"]})
	}

	levels := newLevels(slog.LevelInfo)
	levels.start(opts.Levels)
	return slog.New(newLevelHandler(newRepeatHandler(format), levels))
}
