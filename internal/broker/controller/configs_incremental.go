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
		for i, f := range errs {
			code, text := f.parts()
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

	if f := d.tooLarge(); f != nil {
		d.records = nil
		for i := range errs {
			errs[i] = f
		}
	}
	return errs
}

// alter validates the alteration that prepare returns, and adds its records and those that follow from it. It adds none if it returns
// an error.
func (d *decision) alter(caller Caller, r metadata.Resource, prepare func() (*alteration, *apiError)) *apiError {
	switch r.Type {
	case metadata.TopicResource, metadata.GroupResource, metadata.ClientMetricsResource:
	case metadata.BrokerResource:
		if f := checkBrokerName(caller, r.Name); f != nil {
			return f
		}
	default:
		return unknownResourceType(r.Type)
	}

	a, f := prepare()
	if f != nil {
		return f
	}

	// resolveMinISR may modify the alteration, so it precedes the checks.
	origin := d.resolveMinISR(a)
	if f := d.checkAlteration(caller, a); f != nil {
		return f
	}
	if f := d.checkMirroredConfigs(a); f != nil {
		return f
	}
	if f := d.checkExists(r); f != nil {
		return f
	}
	if f := d.admitConfigs(a); f != nil {
		return f
	}

	d.records = append(d.records, d.redirectSearches(a.records())...)
	d.records = append(d.records, d.clearELR(a)...)
	d.records = append(d.records, d.removeRemoteLogs(a)...)
	d.setMinISROrigin(origin)

	if a.touches(uncleanKey) {
		d.begin((*decision).electLeaderless) // offline partitions may now be able to elect a leader
	}
	return nil
}

// incremental turns operations on single keys into an alteration.
func (d *decision) incremental(r metadata.Resource, ops []wire.IncrementalAlterConfigsRequestAlterableConfig) (*alteration, *apiError) {
	a := newAlteration(r, d.image.Config(r.Type, r.Name))
	var keys, null []string
	for i := range ops {
		keys = append(keys, ops[i].Name)
		if ops[i].Value == nil && ops[i].ConfigOperation != opDelete {
			null = append(null, ops[i].Name)
		}
	}
	if f := checkKeys(keys, null); f != nil {
		return nil, f
	}

	for i := range ops {
		op := &ops[i]
		switch op.ConfigOperation {
		case opSet:
			a.set(op.Name, op.Value)
		case opDelete:
			a.set(op.Name, nil)
		case opAppend, opSubtract:
			value, f := editList(a, op)
			if f != nil {
				return nil, f
			}
			a.set(op.Name, &value)
		default:
			return nil, reject(wire.InvalidRequest, "Unknown operations type %d", op.ConfigOperation)
		}
	}
	return a, nil
}

// editList appends elements to a list value or subtracts them. An unset key starts from its
// default.
func editList(a *alteration, op *wire.IncrementalAlterConfigsRequestAlterableConfig) (string, *apiError) {
	def, known := keyOf(a.resource.Type, op.Name)
	if !known || def.Type != config.List {
		return "", notAList(a.resource.Type, known, op)
	}

	value, isSet := a.old[op.Name]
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
