package api

import (
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Loggers manages the log levels of this process (KIP-412). Loggers and levels have log4j's
// names: root, and DEBUG, ERROR, FATAL, INFO, TRACE, WARN.
type Loggers interface {
	// Levels returns every logger with its current level.
	Levels() map[string]string
	// Set sets a logger's own level.
	Set(logger, level string)
	// Unset removes a logger's own level; it then inherits the level of its nearest ancestor.
	Unset(logger string)
}

// rootLogger always has a level.
const rootLogger = "root"

// logLevels are the valid levels, sorted.
var logLevels = []string{"DEBUG", "ERROR", "FATAL", "INFO", "TRACE", "WARN"}

// loggerLevels returns the log levels of this process.
func (a *API) loggerLevels() map[string]string {
	if a.Loggers == nil {
		return nil
	}
	return a.Loggers.Levels()
}

// loggers describes the log levels of this broker.
func (d configDescription) loggers(broker string) ([]configRow, error) {
	if broker == "" {
		return nil, wire.Errorf(wire.InvalidRequest, "Broker id must not be empty")
	}
	id, err := strconv.ParseInt(broker, 10, 32)
	if err != nil {
		return nil, wire.Errorf(wire.InvalidRequest, "Broker id must be an integer, but it is: %s", broker)
	}
	if int32(id) != d.a.BrokerID {
		return nil, wire.Errorf(wire.InvalidRequest, "Unexpected broker id, expected %d but received %s", d.a.BrokerID, broker)
	}

	rows := []configRow{}
	for name, level := range d.a.loggerLevels() {
		if len(d.keys) > 0 && !slices.Contains(d.keys, name) {
			continue
		}
		rows = append(rows, configRow{
			Name: name, Value: &level, ConfigSource: int8(config.SourceBrokerLogger),
			Synonyms: []wire.DescribeConfigsResponseDescribeConfigsSynonym{},
		})
	}
	slices.SortFunc(rows, func(a, b configRow) int { return strings.Compare(a.Name, b.Name) })
	return rows, nil
}

type (
	alteredResource = wire.IncrementalAlterConfigsRequestAlterConfigsResource
	alteredRow      = wire.IncrementalAlterConfigsResponseAlterConfigsResourceResponse
)

// hasLoggers reports whether a request changes any log levels.
func hasLoggers(req *wire.IncrementalAlterConfigsRequest) bool {
	return slices.ContainsFunc(req.Resources, func(r alteredResource) bool { return r.ResourceType == resourceBrokerLogger })
}

// alterWithLoggers applies log level changes locally and sends all other changes to the controller. The results are in
// request order.
func (a *API) alterWithLoggers(c *Call, req *wire.IncrementalAlterConfigsRequest) *wire.IncrementalAlterConfigsResponse {
	rest := wire.IncrementalAlterConfigsRequest{ValidateOnly: req.ValidateOnly}
	brokers := make(map[string]int) // occurrences of each broker in the request
	for i := range req.Resources {
		if resource := &req.Resources[i]; resource.ResourceType == resourceBrokerLogger {
			brokers[resource.ResourceName]++
		} else {
			rest.Resources = append(rest.Resources, *resource)
		}
	}

	var others []alteredRow
	if len(rest.Resources) > 0 {
		others = a.incrementalAlterConfigs(c, &rest).Responses
	}

	resp := &wire.IncrementalAlterConfigsResponse{}
	resp.SetDefaults()
	for i := range req.Resources {
		resource := &req.Resources[i]
		if resource.ResourceType != resourceBrokerLogger {
			if len(others) == 0 {
				return nil // the controller's response does not match the request
			}
			resp.Responses = append(resp.Responses, others[0])
			others = others[1:]
			continue
		}

		var err error
		if brokers[resource.ResourceName] == 1 {
			err = a.alterLoggers(resource, req.ValidateOnly)
		} else {
			err = wire.Errorf(wire.InvalidRequest, "Each resource must appear at most once.")
		}
		row := alteredRow{ErrorMessage: noMessage(), ResourceType: resource.ResourceType, ResourceName: resource.ResourceName}
		if err != nil {
			row.ErrorCode, row.ErrorMessage = errorCode(err), new(err.Error())
		}
		resp.Responses = append(resp.Responses, row)
	}
	return resp
}

// alterLoggers atomically changes the levels of one broker's loggers (Kafka's RuntimeLoggerManager).
func (a *API) alterLoggers(resource *alteredResource, validateOnly bool) error {
	if err := a.checkLoggers(resource); err != nil {
		return err
	}
	if validateOnly {
		return nil
	}

	for i := range resource.Configs {
		op := &resource.Configs[i]
		if op.ConfigOperation == configSet {
			a.Loggers.Set(op.Name, *op.Value)
			a.log.Warn("Updated the log level of " + op.Name + " to " + *op.Value)
			continue
		}
		a.Loggers.Unset(op.Name)
		a.log.Warn("Unset the log level of " + op.Name)
	}
	return nil
}

// Operations of IncrementalAlterConfigs.
const (
	configSet      = 0
	configDelete   = 1
	configAppend   = 2
	configSubtract = 3
)

// checkLoggers validates all changes to one broker's loggers.
func (a *API) checkLoggers(resource *alteredResource) error {
	seen := make(map[string]bool, len(resource.Configs))
	var null []string
	for i := range resource.Configs {
		op := &resource.Configs[i]
		if seen[op.Name] {
			return wire.Errorf(wire.InvalidRequest, "Error due to duplicate config keys")
		}
		seen[op.Name] = true
		if op.Value == nil && op.ConfigOperation != configDelete {
			null = append(null, op.Name)
		}
	}
	if len(null) > 0 {
		return wire.Errorf(wire.InvalidRequest, "Null value not supported for : %s", strings.Join(null, ", "))
	}

	id, err := strconv.ParseInt(resource.ResourceName, 10, 32)
	switch {
	case err != nil:
		return wire.Errorf(wire.InvalidRequest, "Node id must be an integer, but it is: %s", resource.ResourceName)
	case int32(id) != a.BrokerID:
		return wire.Errorf(wire.InvalidRequest, "Unexpected node id. Expected %d, but received %d", a.BrokerID, id)
	}

	levels := a.loggerLevels()
	for i := range resource.Configs {
		if err := checkLogger(levels, &resource.Configs[i]); err != nil {
			return err
		}
	}
	return nil
}

// checkLogger validates one change. levels has the existing loggers.
func checkLogger(levels map[string]string, op *wire.IncrementalAlterConfigsRequestAlterableConfig) error {
	switch op.ConfigOperation {
	case configAppend:
		return wire.Errorf(wire.InvalidRequest, "APPEND operation is not allowed for the BROKER_LOGGER resource")
	case configSubtract:
		return wire.Errorf(wire.InvalidRequest, "SUBTRACT operation is not allowed for the BROKER_LOGGER resource")
	case configSet, configDelete:
	default:
		return wire.Errorf(wire.InvalidRequest, "Unknown operation type %d is not allowed for the BROKER_LOGGER resource",
			op.ConfigOperation)
	}

	_, exists := levels[op.Name]
	switch {
	case !exists:
		return wire.Errorf(wire.InvalidConfig, "Logger %s does not exist!", op.Name)
	case op.ConfigOperation == configSet && !slices.Contains(logLevels, *op.Value):
		return wire.Errorf(wire.InvalidConfig, "Cannot set the log level of %s to %s as it is not a supported log level. Valid log levels are %s",
			op.Name, *op.Value, strings.Join(logLevels, ", "))
	case op.ConfigOperation == configDelete && op.Name == rootLogger:
		return wire.Errorf(wire.InvalidRequest, "Removing the log level of the root logger is not allowed")
	}
	return nil
}
