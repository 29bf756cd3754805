package api

import (
	"context"

	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// AlterClientQuotas (key 49), versions 0–1 (KIP-546). The logic is in controller/client_quotas.go.
func (a *API) alterClientQuotas(c *Call, req *wire.AlterClientQuotasRequest) *wire.AlterClientQuotasResponse {
	resp, err := a.controller(c).AlterClientQuotas(c.caller(a), req, a.invalidQuotaHosts(c, req))
	if err == nil {
		a.AwaitMetadata()
		return resp
	}

	resp = &wire.AlterClientQuotasResponse{}
	code, message := controllerError(err)
	for i := range req.Entries {
		row := wire.AlterClientQuotasResponseEntryData{ErrorCode: code, ErrorMessage: message}
		for _, p := range req.Entries[i].Entity {
			row.Entity = append(row.Entity, wire.AlterClientQuotasResponseEntityData(p))
		}
		resp.Entries = append(resp.Entries, row)
	}
	return resp
}

// invalidQuotaHosts maps the names of IP entities to true if they are neither addresses nor resolvable. A name that already has a quota is
// valid, so that its quota can be deleted after the host is gone. All lookups share one timeout.
func (a *API) invalidQuotaHosts(c *Call, req *wire.AlterClientQuotasRequest) map[string]bool {
	if c.controllerErr != nil {
		return nil // an unauthorized client must not cause DNS queries
	}

	invalid := map[string]bool{}
	for q := range c.Image.ClientQuotas() {
		if len(q.Entity) == 1 && q.Entity[0].Type == quota.EntityIP && q.Entity[0].Name != nil {
			invalid[*q.Entity[0].Name] = false
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), quota.LookupTimeout)
	defer cancel()
	for i := range req.Entries {
		for _, p := range req.Entries[i].Entity {
			if p.EntityType != quota.EntityIP || p.EntityName == nil {
				continue
			}
			if _, known := invalid[*p.EntityName]; !known {
				invalid[*p.EntityName] = !a.Quotas.IsValidHost(ctx, *p.EntityName)
			}
		}
	}
	return invalid
}
