package container

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/config"
)

const (
	// topicTimeout is how long the creation of a topic is retried, because its brokers may not have
	// started yet.
	topicTimeout = 60 * time.Second
	topicPause   = time.Second
)

// launch runs the server, the console, the schema registry or the HTTP proxy, and returns when it exits.
func (c *container) launch() error {
	if err := c.checkServices(); err != nil {
		return err
	}

	if c.kind == RegistryOnly {
		return c.launchRegistry()
	}
	if c.kind == ProxyOnly {
		return c.launchProxy()
	}
	if c.kind == ConsoleOnly {
		c.exitCode = c.Service("console", consoleArguments(c.env), c.signals, c.Stdout, c.Stderr)
		return nil
	}

	if c.edited != "" {
		return fmt.Errorf("Editing %s is not supported, because it is generated. Append lines to it, or set KAFKA_ variables", c.edited)
	}
	if err := c.findFile(); err != nil {
		return err
	}
	if !c.prepared { // a custom entry point skipped the ensure step
		if err := c.prepare(); err != nil {
			return err
		}
	}

	topics, err := parseTopics(c.env)
	if err != nil {
		return c.translation.withUserNames(err)
	}
	if err := c.storeUsers(); err != nil {
		return err
	}

	opts := Options{Signals: c.signals}
	opts.Levels, _ = levels(c.env) // configure reports invalid entries
	ending := make(chan struct{})
	defer close(ending)
	opts.Started = func() {
		c.info(c.readyMessage())
		if len(topics) > 0 && c.kind != ZooKeeperReplacement {
			go c.runCreateTopics(topics, ending)
		}
	}
	if c.kind == ZooKeeperReplacement {
		// The listener is found by the text of its port, which zooKeeperProperties has written without leading zeros.
		opts.Listen = newFourLetterHandler(c.properties).listen(strings.TrimLeft(c.env["ZOOKEEPER_CLIENT_PORT"], "0"))
	}

	c.println("===> Launching kafka ... ")
	args := []string{c.file}
	if file := c.env["BROLGA_APPLY"]; file != "" {
		args = append(args, "--apply", file)
	}
	c.exitCode = c.Server(args, opts, c.Stdout, c.Stderr)
	return nil
}

// readyMessage returns the final log line of startup.
func (c *container) readyMessage() string {
	advertised := c.properties["advertised.listeners"]
	if advertised == "" {
		advertised = c.properties["listeners"]
	}
	advertised = strings.ReplaceAll(advertised, "://:", "://"+c.hostname+":") // the server substitutes the host name in the same way

	switch {
	case c.kind == ZooKeeperReplacement:
		return "Ready as a " + string(c.kind) + "; brokers connect on port " + c.env["ZOOKEEPER_CLIENT_PORT"]
	case c.properties["process.roles"] == "controller":
		return "Ready as a " + string(c.kind) + "; brokers connect to " + advertised
	}
	return "Ready as a " + string(c.kind) + "; advertised listeners: " + advertised
}

// runCreateTopics creates the requested topics, retrying each until topicTimeout. The process does not wait for it on
// exit.
func (c *container) runCreateTopics(topics []config.TopicSpec, ending <-chan struct{}) {
	bootstrap, properties, err := c.localClient()
	if err != nil {
		fmt.Fprintf(c.Stderr, "Failed to create the initial topics: %v\n", err)
		return
	}
	defer os.Remove(properties)

	for _, topic := range topics {
		for begun := time.Now(); ; {
			var output bytes.Buffer
			code := c.Tool(&output, &output, createArguments(topic, bootstrap, properties)...)
			if code == 0 {
				c.info("Initial topic " + topic.Name + " is ready")
				break
			}
			if time.Since(begun) > topicTimeout {
				fmt.Fprintf(c.Stderr, "Failed to create initial topic %s: %s\n", topic.Name, strings.TrimSpace(output.String()))
				break
			}
			if !sched.SleepUnless(ending, topicPause) {
				return
			}
		}
	}
}

// consoleArguments returns the command line of a container that only runs the console.
func consoleArguments(e Environ) []string {
	ui, _ := e.kafkaUI() // the console reports the error, and reads the other variables itself
	args := []string{"--listener", ui.Listener(), "--state-file", dataDir + "/console-clusters.json"}
	if metrics := e["KAFKA_METRICS_LISTENER"]; metrics != "" {
		args = append(args, "--metrics-listener", metrics)
	}
	return args
}
