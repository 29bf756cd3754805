package logging

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

func TestLoggerLevelsAreInherited(t *testing.T) {
	for _, form := range []string{"text", "json"} {
		var out bytes.Buffer
		log := New(&out, Options{JSON: form == "json"})
		all := LevelsOf(log)
		all.level("kafka")
		api := log.With(LoggerKey, API)
		logged := func(what string, want bool) {
			t.Helper()
			out.Reset()
			api.Debug("a word")
			if got := strings.Contains(out.String(), "a word"); got != want {
				t.Errorf("%s, %s: logged %v", form, what, got)
			}
		}
		logged("at first", false)
		all.Set("kafka", "DEBUG")
		logged("the ancestor is turned up", true)
		all.Set(API, "ERROR")
		logged("its own level counts", false)
		all.Unset(API)
		logged("the ancestor's counts again", true)
		all.Unset("kafka")
		all.Unset(Root)
		logged("the root's counts", false)
		all.Set(Root, "TRACE")
		logged("the root is turned up", true)
		all.Set(Root, "LOUD")
		all.Set("no.such.logger", "FATAL")
		logged("what does not exist changes nothing", true)
		all.Set("kafka.x", "FATAL")
		out.Reset()
		log.Info("named by the record", LoggerKey, "kafka.x")
		all.Set("kafka.x", "FATAL")
		log.Error("named by the record", LoggerKey, "kafka.x")
		if strings.Count(out.String(), "named by the record") != 1 {
			t.Errorf("%s: %s", form, out.String())
		}
	}
}

// TestInitialLevels verifies that loggers start with the configured levels, or with that of the root logger.
func TestInitialLevels(t *testing.T) {
	all := newLevels(slog.LevelInfo)
	all.start(map[string]string{"root": "ERROR", "kafka": "INFO", Controller: "TRACE", "state.change.logger": "WARN"})
	got := all.Levels()
	for name, want := range map[string]string{
		"root": "ERROR", API: "INFO", Controller: "TRACE", Quorum: "ERROR", "state.change.logger": "WARN",
	} {
		if got[name] != want {
			t.Errorf("%s has %s, want %s", name, got[name], want)
		}
	}
}
