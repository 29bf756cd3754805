package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/brolga-io/brolga/internal/apply"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/launch/seed"
	"github.com/brolga-io/brolga/internal/web"
)

// Flags that set up a server. A normal server accepts only applyFlag.
const (
	controlFlag = "--control"
	topicFlag   = "--topic"
	applyFlag   = "--apply"
)

func isEphemeralOnly(arg string) bool {
	flag, _, _ := strings.Cut(arg, "=")
	return arg == controlFlag || flag == topicFlag
}

// ephemeralSetup is the validated command line of an ephemeral server.
type ephemeralSetup struct {
	cfg     *config.Static
	plan    seed.Plan
	control bool // standard input carries fault injection commands
}

func loadEphemeralSetup(args []string, dir string) (*ephemeralSetup, error) {
	e := &ephemeralSetup{}
	rest, err := e.takeFlags(args)
	if err != nil {
		return nil, err
	}
	e.cfg, err = loadEphemeral(rest, dir)
	if err == nil && e.plan.NeedsRegistry() && e.cfg.String(registryKey) == web.Off {
		e.cfg, err = loadEphemeral(append(rest, "--override", registryKey+"=http://127.0.0.1:0"), dir)
	}
	if err != nil {
		return nil, err
	}
	// A program that controls the server does not show its warnings, so a misspelled key would go unnoticed.
	if unknown := e.cfg.Ignored(); e.control && len(unknown) > 0 {
		return nil, fmt.Errorf("Invalid configuration: unknown keys %v", unknown)
	}
	return e, nil
}

// takeFlags reads the flags above and returns the other arguments.
func (e *ephemeralSetup) takeFlags(args []string) (rest []string, _ error) {
	setters := map[string]func(string) error{topicFlag: e.addTopic, applyFlag: e.loadFile}
	for i := 0; i < len(args); i++ {
		flag, value, inline := strings.Cut(args[i], "=")
		switch {
		case args[i] == controlFlag:
			e.control = true
			continue
		case setters[flag] == nil:
			rest = append(rest, args[i])
			continue
		case !inline && i+1 == len(args):
			return nil, fmt.Errorf("Option %s requires an argument", flag)
		case !inline:
			i++
			value = args[i]
		}
		if err := setters[flag](value); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

func (e *ephemeralSetup) addTopic(value string) error {
	spec, err := config.ParseTopicSpec(value)
	if err != nil {
		return fmt.Errorf("Invalid topic %s: %w", value, err)
	}
	e.plan.Topics = append(e.plan.Topics, seed.Topic{
		Name: spec.Name, Partitions: int32(cmp.Or(spec.Partitions, -1)), Replicas: int16(spec.Replicas), Configs: spec.Configs,
	})
	return nil
}

func (e *ephemeralSetup) loadFile(path string) (err error) {
	if e.plan.File != nil {
		return errors.New("Option " + applyFlag + " cannot be repeated")
	}
	e.plan.File, err = apply.Load(path, os.LookupEnv)
	return err
}
