package container

import (
	"errors"
	"io"
)

// ServerSettings returns the properties that the KAFKA_ variables set, without any defaults, and the log levels in the
// format of Options.Levels. It ignores the variables of other images.
func ServerSettings(e Environ) (properties, logLevels map[string]string) {
	logLevels, _ = levels(e)
	return propertiesOf(e), logLevels
}

// Configuration returns the server's properties for a container with this environment, and the variable that set each
// property, if any.
func Configuration(environ []string) (properties, variables map[string]string, err error) {
	// Inspecting the configuration must not change this process's environment.
	skipSetenv := func(string, string) error { return nil }
	c, err := newContainer(nil, Host{Stdout: io.Discard, Stderr: io.Discard, Environ: environ, Setenv: skipSetenv}, nil)
	if err != nil {
		return nil, nil, err
	}
	if c.kind.isClient() {
		return nil, nil, errors.New("this container runs only the " + string(c.kind) + " and has no broker configuration")
	}

	if err := check(c.env, c.kind); err != nil {
		return nil, nil, err
	}
	if err := c.readProperties(); err != nil {
		return nil, nil, err
	}

	variables = map[string]string{}
	for key := range c.properties {
		variable := variableOf(key)
		if _, mounted := c.fromFile[variable]; c.env.has(variable) && !mounted && !c.translation.defaulted[variable] {
			variables[key] = c.translation.nameOf(variable)
		}
	}
	return c.properties, variables, nil
}
