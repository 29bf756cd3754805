package apply

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/quota"
)

// defaultEntity is the name that stands for every user, client ID or address without a quota of its own.
const defaultEntity = "<default>"

// quotaEntry is an entry of the quotas section.
type quotaEntry struct {
	Entity quotaEntity       `yaml:",inline"`
	Limits map[string]string `yaml:"limits"`

	line int
}

// quotaEntity names the clients to which a quota applies. An empty field is not a part of the entity.
type quotaEntity struct {
	User     string `yaml:"user,omitempty"`
	ClientID string `yaml:"clientId,omitempty"`
	IP       string `yaml:"ip,omitempty"`
}

// parts returns the fields by their entity types in the protocol.
func (e *quotaEntity) parts() map[string]*string {
	return map[string]*string{quota.EntityUser: &e.User, quota.EntityClientID: &e.ClientID, quota.EntityIP: &e.IP}
}

func (e *quotaEntity) String() string {
	var all []string
	for _, kind := range []string{quota.EntityUser, quota.EntityClientID, quota.EntityIP} {
		if name := *e.parts()[kind]; name != "" {
			all = append(all, kind+"="+strconv.Quote(name))
		}
	}
	return strings.Join(all, " ")
}

func formatLimit(limit float64) string { return strconv.FormatFloat(limit, 'f', -1, 64) }

func parseQuota(o *object) quotaEntry {
	o.require("limits")
	entry := quotaEntry{Entity: quotaEntity{User: o.text("user"), ClientID: o.text("clientId"), IP: o.text("ip")}, line: o.node.Line}
	if o.has("ip") == (o.has("user") || o.has("clientId")) {
		o.reject("ip", "a quota applies either to a user, a clientId or both, or to an ip")
	}
	o.define("quota", entry.Entity.String())

	entry.Limits = o.settings("limits", func(key, value string) (string, error) {
		if kind, known := quota.KindOf(key); !known || (kind == quota.Connection) != o.has("ip") {
			return "", fmt.Errorf("invalid limit %q: users and clients have producer_byte_rate, consumer_byte_rate, request_percentage "+
				"and controller_mutation_rate, and an ip has connection_creation_rate", key)
		}

		limit, err := strconv.ParseFloat(value, 64)
		if err != nil || limit <= 0 || math.IsNaN(limit) || math.IsInf(limit, 0) {
			return "", fmt.Errorf("%s must be a positive number without a unit, not %q", key, value)
		}
		return formatLimit(limit), nil
	})
	return entry
}

// quotas returns all quotas by the text of their entities.
func (t Target) quotas(ctx context.Context) (map[string]quotaEntry, error) {
	resp, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(ctx, t.admin())
	if err != nil {
		return nil, err
	}

	all := map[string]quotaEntry{}
	for _, entry := range resp.Entries {
		found := quotaEntry{Limits: map[string]string{}}
		for _, part := range entry.Entity {
			name := *cmp.Or(part.Name, new(defaultEntity)) // the protocol uses null for the default entity
			field := found.Entity.parts()[part.Type]
			looksLikeDefault := name == defaultEntity && part.Name != nil
			if field == nil || name == "" || looksLikeDefault {
				return nil, fmt.Errorf("a file cannot describe the quota of the %s named %q; remove it with kafka-configs", part.Type, name)
			}
			*field = name
		}

		for _, v := range entry.Values {
			found.Limits[v.Key] = formatLimit(v.Value)
		}
		all[found.Entity.String()] = found
	}
	return all, failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
}

func (p *Plan) planQuotas(ctx context.Context) error {
	have, err := p.target.quotas(ctx)
	if err != nil {
		return err
	}

	// An entity that the file omits is planned as one without limits, so that its limits can be pruned.
	want := slices.Clone(p.file.Quotas)
	for _, name := range sortedKeys(have) {
		entity := have[name].Entity
		if !slices.ContainsFunc(p.file.Quotas, func(q quotaEntry) bool { return q.Entity == entity }) {
			want = append(want, quotaEntry{Entity: entity})
		}
	}

	var changes []pending[kadm.AlterClientQuotaEntry]
	for _, q := range want {
		if change, entry := p.planQuota(q, have[q.Entity.String()].Limits); change != nil {
			changes = append(changes, pending[kadm.AlterClientQuotaEntry]{change, resources.QuotaName(entry.Entity), entry})
		}
	}
	return addValidated(ctx, p, changeQuotas, changes, p.target.admin().AlterQuotas)
}

// planQuota returns one change with all the limits of an entity that differ, or nil if none does.
func (p *Plan) planQuota(want quotaEntry, have map[string]string) (*Change, kadm.AlterClientQuotaEntry) {
	change := &Change{Action: Update, Resource: "quota", Name: want.Entity.String(), Line: want.line}
	var entry kadm.AlterClientQuotaEntry
	for _, key := range sortedKeys(want.Limits) {
		if have[key] != want.Limits[key] {
			limit, _ := strconv.ParseFloat(want.Limits[key], 64) // parseQuota has validated it
			entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Value: limit})
			change.Details = append(change.Details, key+": "+cmp.Or(have[key], "(none)")+" -> "+want.Limits[key])
		}
	}

	for _, key := range sortedKeys(have) {
		if want.Limits[key] == "" && p.prunes(Quotas, key+" of "+change.Name) {
			entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Remove: true})
			change.Details = append(change.Details, key+": "+have[key]+" -> (none)")
		}
	}

	switch {
	case len(entry.Ops) == 0:
		return nil, entry
	case len(have) == 0:
		change.Action = Create
	case len(want.Limits) == 0:
		change.Action = Delete
	}

	for kind, name := range want.Entity.parts() {
		switch *name {
		case "":
		case defaultEntity:
			entry.Entity = append(entry.Entity, kadm.ClientQuotaEntityComponent{Type: kind})
		default:
			entry.Entity = append(entry.Entity, kadm.ClientQuotaEntityComponent{Type: kind, Name: name})
		}
	}

	change.Risk = riskText(resources.QuotaRisks(entry))
	return change, entry
}

func (e *exporter) exportQuotas(ctx context.Context) error {
	have, err := e.target.quotas(ctx)
	for _, name := range sortedKeys(have) {
		e.Quotas = append(e.Quotas, have[name])
	}
	return err
}
