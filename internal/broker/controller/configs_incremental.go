package controller

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Operations of IncrementalAlterConfigs.
const (
	opSet      int8 = 0
	opDelete   int8 = 1
	opAppend   int8 = 2
	opSubtract int8 = 3
)

// IncrementalAlterConfigs changes individual configs of topics, brokers, the cluster, groups and client metrics
// subscriptions (KIP-339), in one batch. The changes to each resource are atomic. BROKER_LOGGER resources are rejected,
// because log levels are not stored in the metadata.
func (c *Controller) IncrementalAlterConfigs(
	caller Caller, req *wire.IncrementalAlterConfigsRequest,
) (*wire.IncrementalAlterConfigsResponse, error) {
	return decide(c, func(d *decision) (*wire.IncrementalAlterConfigsResponse, error) {
		d.caller = caller

		resources := make([]metadata.Resource, len(req.Resources))
		for i := range req.Resources {
			resources[i] = metadata.Resource{Type: req.Resources[i].ResourceType, Name: req.Resources[i].ResourceName}
		}

		errs := d.alterAll(caller, resources, func(i int) (*alteration, *apiError) {
			return d.incremental(resources[i], req.Resources[i].Configs)
		})
		if req.ValidateOnly {
			d.records = nil
		}

		resp := &wire.IncrementalAlterConfigsResponse{}
		for i, apiErr := range errs {
			code, text := apiErr.codeAndMessage()
			resp.Responses = append(resp.Responses, wire.IncrementalAlterConfigsResponseAlterConfigsResourceResponse{
				ErrorCode: code, ErrorMessage: text, ResourceType: resources[i].Type, ResourceName: resources[i].Name,
			})
		}
		return resp, nil
	})
}

// alterAll adds the records of all alterations and returns the result of each. A resource that
// the request names twice is not altered at all.
func (d *decision) alterAll(caller Caller, resources []metadata.Resource, prepare func(i int) (*alteration, *apiError)) []*apiError {
	count := make(map[metadata.Resource]int, len(resources))
	for _, r := range resources {
		count[r]++
	}

	errs := make([]*apiError, len(resources))
	for i, r := range resources {
		if count[r] > 1 {
			errs[i] = reject(wire.InvalidRequest, "Each resource must appear at most once.")
			continue
		}
		errs[i] = d.alter(caller, r, func() (*alteration, *apiError) { return prepare(i) })
	}

	if apiErr := d.tooLarge(); apiErr != nil {
		d.records = nil
		for i := range errs {
			errs[i] = apiErr
		}
	}
	return errs
}

// alter validates the alteration that prepare returns, and adds its records and those that follow from it. It adds none if it returns
// an error.
func (d *decision) alter(caller Caller, resource metadata.Resource, prepare func() (*alteration, *apiError)) *apiError {
	switch resource.Type {
	case metadata.TopicResource, metadata.GroupResource, metadata.ClientMetricsResource:
	case metadata.BrokerResource:
		if apiErr := checkBrokerName(caller, resource.Name); apiErr != nil {
			return apiErr
		}
	default:
		return unknownResourceType(resource.Type)
	}

	alt, apiErr := prepare()
	if apiErr != nil {
		return apiErr
	}

	// returnToFiles may modify the alteration, so it precedes the checks.
	origins, apiErr := d.returnToFiles(alt)
	if apiErr != nil {
		return apiErr
	}
	if apiErr := d.checkAlteration(caller, alt); apiErr != nil {
		return apiErr
	}
	if apiErr := d.checkMirroredConfigs(alt); apiErr != nil {
		return apiErr
	}
	if apiErr := d.checkExists(resource); apiErr != nil {
		return apiErr
	}
	if apiErr := d.admitConfigs(alt); apiErr != nil {
		return apiErr
	}

	d.records = append(d.records, d.redirectSearches(alt.records())...)
	d.records = append(d.records, d.clearELR(alt)...)
	d.records = append(d.records, d.removeRemoteLogs(alt)...)
	for _, key := range config.StoredKeys {
		d.recordOrigin(key, origins[key])
	}

	if alt.touches("table.enable") {
		d.release(metadata.WithheldTables, resource.Name) // the operator has decided
	}
	if alt.touches(uncleanKey) {
		d.runBatched((*decision).electLeaderless) // offline partitions may now be able to elect a leader
	}
	return nil
}

// incremental turns operations on single keys into an alteration.
func (d *decision) incremental(
	resource metadata.Resource, ops []wire.IncrementalAlterConfigsRequestAlterableConfig,
) (*alteration, *apiError) {
	alt := newAlteration(resource, d.image.Config(resource.Type, resource.Name))
	var keys, null []string
	for i := range ops {
		keys = append(keys, ops[i].Name)
		if ops[i].Value == nil && ops[i].ConfigOperation != opDelete {
			null = append(null, ops[i].Name)
		}
	}
	if apiErr := checkKeys(keys, null); apiErr != nil {
		return nil, apiErr
	}

	for i := range ops {
		op := &ops[i]
		switch op.ConfigOperation {
		case opSet:
			alt.set(op.Name, op.Value)
		case opDelete:
			alt.set(op.Name, nil)
		case opAppend, opSubtract:
			value, apiErr := editList(alt, op)
			if apiErr != nil {
				return nil, apiErr
			}
			alt.set(op.Name, &value)
		default:
			return nil, reject(wire.InvalidRequest, "Unknown operations type %d", op.ConfigOperation)
		}
	}
	return alt, nil
}

// editList appends elements to a list value or subtracts them. An unset key starts from its
// default.
func editList(alt *alteration, op *wire.IncrementalAlterConfigsRequestAlterableConfig) (string, *apiError) {
	def, known := configDef(alt.resource.Type, op.Name)
	if !known || def.Type != config.List {
		return "", notAList(alt.resource.Type, known, op)
	}

	value, isSet := alt.old[op.Name]
	if !isSet {
		value = def.Default
	}

	list := splitParts(value)
	for _, part := range javaSplit(*op.Value) {
		i := slices.Index(list, part)
		switch {
		case op.ConfigOperation == opAppend && i < 0:
			list = append(list, part)
		case op.ConfigOperation == opSubtract && i >= 0:
			list = slices.Delete(list, i, i+1)
		}
	}
	return strings.Join(list, ","), nil
}

// notAList returns Kafka's error for APPEND or SUBTRACT on a non-list config. The text differs for broker configs,
// which Kafka validates on the broker rather than on the controller.
func notAList(resourceType int8, known bool, op *wire.IncrementalAlterConfigsRequestAlterableConfig) *apiError {
	name := "APPEND"
	if op.ConfigOperation == opSubtract {
		name = "SUBTRACT"
	}

	switch {
	case resourceType != metadata.BrokerResource:
		return reject(wire.InvalidConfig, "Can't %s to key %s because its type is not LIST.", name, op.Name)
	case !known:
		return reject(wire.InvalidConfig, "Unknown config name: %s", op.Name)
	}
	return reject(wire.InvalidConfig, "Config value %s is not allowed for config key: %s", strings.ToLower(name), op.Name)
}

// splitParts returns the non-empty elements of a stored list.
func splitParts(value string) []string {
	return slices.DeleteFunc(strings.Split(value, ","), func(s string) bool { return s == "" })
}

// javaSplit splits as Java's String.split does, which drops trailing empty elements.
func javaSplit(value string) []string {
	parts := strings.Split(strings.TrimRight(value, ","), ",")
	if len(parts) == 1 && parts[0] == "" && value != "" {
		return nil
	}
	return parts
}
