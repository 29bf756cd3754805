package configs

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// quotaEntity returns the protocol's name for an entity type.
func quotaEntity(entityType string) string {
	switch entityType {
	case entityUsers:
		return "user"
	case entityClients:
		return "client-id"
	}
	return "ip"
}

// quotas returns the quotas of the entities that have exactly the given types. A type without a name matches any name.
func (t *configsTool) quotas() ([]kmsg.DescribeClientQuotasResponseEntry, error) {
	if err := t.requireBrokers(); err != nil {
		return nil, java.ExecutionFailed(err)
	}

	req := kmsg.NewPtrDescribeClientQuotasRequest()
	req.Strict = true
	for i, entityType := range t.types {
		component := kmsg.NewDescribeClientQuotasRequestComponent()
		component.EntityType, component.MatchType = quotaEntity(entityType), kmsg.QuotasMatchTypeAny
		if i < len(t.names) {
			component.MatchType = kmsg.QuotasMatchTypeDefault
			if t.names[i] != "" {
				component.MatchType, component.Match = kmsg.QuotasMatchTypeExact, &t.names[i]
			}
		}
		req.Components = append(req.Components, component)
	}

	resp, err := adminclient.Call[*kmsg.DescribeClientQuotasResponse](t.admin, "describeClientQuotas", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}
	return resp.Entries, nil
}

func (t *configsTool) describeQuotas() error {
	entries, err := t.quotas()
	if err != nil {
		return err
	}

	var lines []string
	for _, entry := range entries {
		names := map[string]string{}
		for _, part := range entry.Entity {
			names[part.Type] = quotaName(part.Type, part.Name)
		}
		var subject []string
		for _, kind := range []string{"user", "client-id", "ip"} {
			if name := names[kind]; name != "" {
				subject = append(subject, name)
			}
		}

		slices.SortFunc(entry.Values, func(a, b kmsg.DescribeClientQuotasResponseEntryValue) int {
			return quotaRank(a.Key, len(entry.Values)) - quotaRank(b.Key, len(entry.Values))
		})
		values := make([]string, len(entry.Values))
		for i, v := range entry.Values {
			values[i] = v.Key + "=" + java.Double(v.Value, 64)
		}

		lines = append(lines, "Quota configs for "+strings.Join(subject, ", ")+" are "+strings.Join(values, ", "))
	}

	slices.Sort(lines)
	for _, line := range lines {
		t.env.Outln(t.env.Cell(line))
	}
	return nil
}

// quotaName describes one part of a quota's entity. A nil name means the default.
func quotaName(kind string, name *string) string {
	if kind == "user" {
		kind = "user-principal"
	}
	if name == nil {
		return "the default " + kind
	}
	return kind + " '" + *name + "'"
}

// quotaRank defines the order in which Kafka's tool prints the quotas of an entity that has count of them. It is that of a Java
// HashMap, whose table grows at the fourth entry.
func quotaRank(key string, count int) int {
	order := []string{"consumer_byte_rate", "controller_mutation_rate", "request_percentage", "producer_byte_rate"}
	if count >= len(order) {
		order = []string{"producer_byte_rate", "consumer_byte_rate", "controller_mutation_rate", "request_percentage"}
	}
	if i := slices.Index(order, key); i >= 0 {
		return i
	}
	return len(order)
}

// alterQuotas sets and deletes quotas of one entity. Deleting a quota that is not set is an error.
func (t *configsTool) alterQuotas(changes *configChanges) error {
	old, err := t.quotas()
	if err != nil {
		return err
	}

	var missing []string
	for _, key := range changes.remove {
		isKey := func(v kmsg.DescribeClientQuotasResponseEntryValue) bool { return v.Key == key }
		if len(old) == 0 || !slices.ContainsFunc(old[0].Values, isKey) {
			missing = append(missing, key)
		}
	}
	if len(missing) > 0 {
		return invalidConfiguration("Invalid config(s): " + strings.Join(missing, ","))
	}

	req, err := t.quotaRequest(changes)
	if err != nil {
		return err
	}
	resp, err := adminclient.Call[*kmsg.AlterClientQuotasResponse](t.admin, "alterClientQuotas", req)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	for _, e := range resp.Entries {
		if err := java.BrokerError(e.ErrorCode, e.ErrorMessage); err != nil {
			return java.ExecutionFailed(err)
		}
	}
	return nil
}

func (t *configsTool) quotaRequest(changes *configChanges) (*kmsg.AlterClientQuotasRequest, error) {
	entry := kmsg.NewAlterClientQuotasRequestEntry()
	for i, entityType := range t.types {
		part := kmsg.NewAlterClientQuotasRequestEntryEntity()
		part.Type = quotaEntity(entityType)
		if t.names[i] != "" {
			part.Name = &t.names[i]
		}
		entry.Entity = append(entry.Entity, part)
	}

	for _, key := range changes.keys() {
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key = key
		var err error
		if op.Value, err = parseQuota(key, changes.set[key]); err != nil {
			return nil, err
		}
		entry.Ops = append(entry.Ops, op)
	}
	for _, key := range changes.remove {
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key, op.Remove = key, true
		entry.Ops = append(entry.Ops, op)
	}

	req := kmsg.NewPtrAlterClientQuotasRequest()
	req.Entries = append(req.Entries, entry)
	return req, nil
}
