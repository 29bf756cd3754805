package controller

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

type quotaEntity = []wire.ClientQuotaRecordEntityData

// AlterClientQuotas sets and removes client quotas, in one batch (KIP-546). Each entity succeeds or fails as a whole, with
// the errors of Kafka's ClientQuotaControlManager. invalidHosts holds the names of IP entities that are neither addresses nor
// resolvable, because the controller must not wait for DNS.
func (c *Controller) AlterClientQuotas(
	caller Caller, req *wire.AlterClientQuotasRequest, invalidHosts map[string]bool,
) (*wire.AlterClientQuotasResponse, error) {
	return decide(c, func(d *decision) (*wire.AlterClientQuotasResponse, error) {
		d.caller = caller

		current := map[string]map[string]float64{} // the values of each entity, by quotaEntityKey
		for q := range d.image.ClientQuotas() {
			entity := make(quotaEntity, len(q.Entity))
			for i, p := range q.Entity {
				entity[i].EntityType, entity[i].EntityName = p.Type, p.Name
			}
			current[quotaEntityKey(entity)] = q.Values
		}

		resp := &wire.AlterClientQuotasResponse{}
		results := map[string]int{} // index in resp.Entries, by entity
		for i := range req.Entries {
			entry := &req.Entries[i]
			entity := normalizeQuotaEntity(entry.Entity)
			key := quotaEntityKey(entity)

			// An entity that is repeated has a single result, which its later entries overwrite with an error.
			at, repeated := results[key]
			if !repeated {
				at = len(resp.Entries)
				results[key] = at
				resp.Entries = append(resp.Entries, wire.AlterClientQuotasResponseEntryData{})
				for _, p := range entity {
					resp.Entries[at].Entity = append(resp.Entries[at].Entity, wire.AlterClientQuotasResponseEntityData(p))
				}
			}

			var apiErr *apiError
			if repeated || repeatsQuotaKey(entry.Ops) {
				apiErr = reject(wire.InvalidRequest, "Ignoring duplicate entity %s", quotaEntityText(entity))
			} else if apiErr = checkQuotaEntity(entity, invalidHosts); apiErr == nil {
				apiErr = d.alterQuotas(entity, entry.Ops, current[key])
			}
			resp.Entries[at].ErrorCode, resp.Entries[at].ErrorMessage = apiErr.codeAndMessage()
		}

		apiErr := d.tooLarge()
		if apiErr != nil {
			for i := range resp.Entries {
				resp.Entries[i].ErrorCode, resp.Entries[i].ErrorMessage = apiErr.codeAndMessage()
			}
		}
		if apiErr != nil || req.ValidateOnly {
			d.records = nil
		}
		return resp, nil
	})
}

// normalizeQuotaEntity sorts the components of an entity by type. As in Kafka, the last component of each type wins.
func normalizeQuotaEntity(requested []wire.AlterClientQuotasRequestEntityData) quotaEntity {
	entity := make(quotaEntity, 0, len(requested))
	// The components are reversed, because the stable sort and CompactFunc keep the first of each type.
	for _, p := range slices.Backward(requested) {
		entity = append(entity, wire.ClientQuotaRecordEntityData(p))
	}
	slices.SortStableFunc(entity, func(a, b wire.ClientQuotaRecordEntityData) int { return cmp.Compare(a.EntityType, b.EntityType) })
	return slices.CompactFunc(entity, func(a, b wire.ClientQuotaRecordEntityData) bool { return a.EntityType == b.EntityType })
}

// quotaEntityKey returns a unique key for a normalized entity.
func quotaEntityKey(entity quotaEntity) string {
	var key []byte
	for _, p := range entity {
		key = strconv.AppendQuote(key, p.EntityType)
		if p.EntityName != nil {
			key = strconv.AppendQuote(append(key, '='), *p.EntityName)
		}
	}
	return string(key)
}

// quotaEntityText formats an entity like Kafka's ClientQuotaEntity.
func quotaEntityText(entity quotaEntity) string {
	parts := make([]string, len(entity))
	for i, p := range entity {
		parts[i] = p.EntityType + "=null"
		if p.EntityName != nil {
			parts[i] = p.EntityType + "=" + *p.EntityName
		}
	}
	return fmt.Sprintf("ClientQuotaEntity(entries={%s})", strings.Join(parts, ", "))
}

func repeatsQuotaKey(ops []wire.AlterClientQuotasRequestOpData) bool {
	seen := make(map[string]bool, len(ops))
	for _, op := range ops {
		seen[op.Key] = true
	}
	return len(seen) < len(ops)
}

func checkQuotaEntity(entity quotaEntity, invalidHosts map[string]bool) *apiError {
	if len(entity) == 0 {
		return reject(wire.InvalidRequest, "Invalid empty client quota entity")
	}
	for _, p := range entity {
		switch {
		case p.EntityType != quota.EntityUser && p.EntityType != quota.EntityClientID && p.EntityType != quota.EntityIP:
			return reject(wire.InvalidRequest, "Unhandled client quota entity type: %s", p.EntityType)
		case p.EntityName != nil && *p.EntityName == "":
			return reject(wire.InvalidRequest, "Empty %s not supported", p.EntityType)
		}
	}

	for _, p := range entity {
		switch {
		case p.EntityType != quota.EntityIP:
		case len(entity) > 1: // the missing space is Kafka's
			return reject(wire.InvalidRequest, "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId")
		case p.EntityName != nil && invalidHosts[*p.EntityName]:
			return reject(wire.InvalidRequest, "%s is not a valid IP or resolvable host.", *p.EntityName)
		}
	}
	return nil
}

// alterQuotas adds the records for the operations that change one of the entity's current values.
func (d *decision) alterQuotas(entity quotaEntity, ops []wire.AlterClientQuotasRequestOpData, current map[string]float64) *apiError {
	// All values are checked first, so that a rejected entity adds no records.
	for _, op := range ops {
		if op.Remove {
			continue
		}
		if apiErr := checkQuotaValue(op.Key, op.Value, entity[0].EntityType == quota.EntityIP); apiErr != nil {
			return apiErr
		}
	}

	for _, op := range ops {
		switch value, set := current[op.Key]; {
		case op.Remove && set:
			d.add(&wire.ClientQuotaRecord{Entity: entity, Key: op.Key, Remove: true})
		case !op.Remove && (!set || value != op.Value):
			d.add(&wire.ClientQuotaRecord{Entity: entity, Key: op.Key, Value: op.Value})
		}
	}
	return nil
}

func checkQuotaValue(key string, value float64, ofIP bool) *apiError {
	kind, known := quota.KindOf(key)
	switch {
	case !known || (kind == quota.Connection) != ofIP:
		return reject(wire.InvalidRequest, "Invalid configuration key %s", key)
	case math.IsNaN(value) || math.IsInf(value, 0):
		return reject(wire.InvalidRequest, "Quota %s must be a finite number", key)
	case value <= 0:
		return reject(wire.InvalidRequest, "Quota %s must be greater than 0", key)
	case kind == quota.Request || kind == quota.Mutation:
		return nil // these quotas may be fractional
	case kind == quota.Connection && value > math.MaxInt32:
		return reject(wire.InvalidRequest, "Proposed value for %s is too large for an INT.", key)
	case value > math.MaxInt64:
		return reject(wire.InvalidRequest, "Proposed value for %s is too large for a LONG.", key)
	case value < 1 || math.Mod(value, 1) > 1e-6: // Kafka's tolerance alone admits tiny rates, which would lock everyone out
		return reject(wire.InvalidRequest, "%s cannot be a fractional value.", key)
	}
	return nil
}

// chargeMutations charges the partitions that a request creates or deletes in one topic to the client's quota (KIP-599).
func (d *decision) chargeMutations(partitions int) *apiError {
	if d.caller.Mutations.Admit(partitions) {
		return nil
	}
	return rejectWithoutMessage(wire.ThrottlingQuotaExceeded)
}

// logQuota logs a committed change of a quota.
func (d *decision) logQuota(r *wire.ClientQuotaRecord) {
	value := strconv.FormatFloat(r.Value, 'f', -1, 64)
	if r.Remove {
		value = "deleted"
	}
	d.Log.Info("Changed client quota", d.withCaller("entity", quotaEntityText(r.Entity), "quota", r.Key, "value", value)...)
}
