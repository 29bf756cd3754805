package console

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) quotas() {
	const c = "/clusters/{cluster}/quotas"
	t.tag = "quotas"
	t.get(c, "listQuotas", "List the client quotas.", noInput((*call).listQuotas))
	t.post(c, "changeQuotas", "Set or remove the client quotas of a user, a client ID or an IP address.", change((*call).changeQuotas))
	t.get(c+"/usage", "getQuotaUsage", "Get the usage of client quotas, and which clients are throttled.", noInput((*call).quotaUsage))
}

// quotaPart is one component of a view.QuotaEntity, with its names in the protocol, in kafka-configs and in messages.
type quotaPart struct {
	name                     **string // points to the field of the entity, which is nil if the component is absent, and "" for the default
	entityType, option, noun string
}

func quotaParts(e *view.QuotaEntity) []quotaPart {
	return []quotaPart{{&e.User, "user", "users", "user"}, {&e.ClientID, "client-id", "clients", "client ID"}, {&e.IP, "ip", "ips", "IP"}}
}

// quotaEntityOf converts a map from entity type to name.
func quotaEntityOf(names map[string]string) (e view.QuotaEntity) {
	for _, p := range quotaParts(&e) {
		if name, ok := names[p.entityType]; ok {
			*p.name = &name
		}
	}
	return e
}

// compareQuotaEntities orders entities by precedence and then by name.
func compareQuotaEntities(a, b view.QuotaEntity) int {
	// A specific name takes precedence over the default, and the default over an absent component.
	rank := func(name *string) int {
		switch {
		case name == nil:
			return 2
		case *name == "":
			return 1
		}
		return 0
	}

	var ranks, names int
	others := quotaParts(&b)
	for i, p := range quotaParts(&a) {
		x, y := *p.name, *others[i].name
		ranks = cmp.Or(ranks, rank(x)-rank(y))
		if x != nil && y != nil {
			names = cmp.Or(names, cmp.Compare(*x, *y))
		}
	}
	return cmp.Or(ranks, names)
}

func (c *call) listQuotas() (view.QuotaList, error) {
	all, err := c.cluster.Admin.DescribeClientQuotas(c, false, nil) // not strict and without filters, so it matches all entities
	if err != nil {
		return view.QuotaList{}, err
	}

	var list view.QuotaList
	for _, quota := range all {
		names := map[string]string{}
		for _, p := range quota.Entity {
			names[p.Type] = *cmp.Or(p.Name, new(""))
		}
		row := view.Quota{Entity: quotaEntityOf(names)}
		for _, key := range view.QuotaKey("").Values() {
			if i := slices.IndexFunc(quota.Values, func(v kadm.ClientQuotaValue) bool { return v.Key == key }); i >= 0 {
				value := quota.Values[i].Value
				if math.IsNaN(value) || math.IsInf(value, 0) { // JSON has neither
					value = math.MaxFloat64
				}
				row.Values = append(row.Values, view.QuotaValue{Key: view.QuotaKey(key), Value: value})
			}
		}
		list.Quotas = append(list.Quotas, row)
	}
	slices.SortFunc(list.Quotas, func(a, b view.Quota) int { return compareQuotaEntities(a.Entity, b.Entity) })

	var commands []string // the tool lists one combination of entity types at a time
	for _, types := range [][]string{{"users", "clients"}, {"users"}, {"clients"}, {"ips"}} {
		describe := c.cluster.ToolCommand("kafka-configs", "--describe")
		for _, t := range types {
			describe = describe.Add("--entity-type", t)
		}
		commands = append(commands, describe.String())
	}
	list.Command = strings.Join(commands, " &&\n")
	return list, nil
}

// changeQuotas applies a change. A dry run has the controller validate it.
func (c *call) changeQuotas(in view.QuotaChange) (jsontype.Done, error) {
	var (
		entry                 kadm.AlterClientQuotaEntry
		subject, set, removed []string
	)
	command := c.cluster.ToolCommand("kafka-configs", "--alter")
	for _, p := range quotaParts(&in.Entity) {
		switch name := *p.name; {
		case name == nil:
		case *name == "":
			entry.Entity = append(entry.Entity, kadm.ClientQuotaEntityComponent{Type: p.entityType})
			subject = append(subject, "the default "+p.noun)
			command = command.Add("--entity-type", p.option, "--entity-default")
		default:
			entry.Entity = append(entry.Entity, kadm.ClientQuotaEntityComponent{Type: p.entityType, Name: name})
			subject = append(subject, p.noun+" "+*name)
			command = command.Add("--entity-type", p.option, "--entity-name", *name)
		}
	}

	for _, v := range in.Set {
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: string(v.Key), Value: v.Value})
		set = append(set, string(v.Key)+"="+strconv.FormatFloat(v.Value, 'f', -1, 64))
	}
	for _, key := range in.Remove {
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: string(key), Remove: true})
		removed = append(removed, string(key))
	}
	if err := checkQuotaChange(entry); err != nil {
		return jsontype.Done{}, err
	}

	changes := slices.Clone(set)
	if len(set) > 0 {
		command = command.Add("--add-config", strings.Join(set, ","))
	}
	if len(removed) > 0 {
		command = command.Add("--delete-config", strings.Join(removed, ","))
		changes = append(changes, strings.Join(removed, ", ")+" removed")
	}

	risks, err := c.cluster.Resources().AlterQuota(c, entry, c.DryRun)
	if errors.Is(err, kerr.UnsupportedVersion) {
		f, _ := failure.Explain(err)
		err = failure.Invalid("", f.Message)
	}
	if err != nil {
		return jsontype.Done{}, err
	}

	message := "Quotas of " + strings.Join(subject, " with ") + " changed: " + strings.Join(changes, ", ") + "."
	if !c.DryRun {
		c.LogChange(history.Event{Sentence: message})
	}
	return jsontype.Done{DryRun: c.DryRun, Message: message, Command: command.String(), Risks: manage.RiskSentences(risks...)}, nil
}

// maxQuotaName limits the names in a change, which the protocol could not encode at any length.
const maxQuotaName = 4096

func checkQuotaChange(entry kadm.AlterClientQuotaEntry) error {
	tooLong := func(p kadm.ClientQuotaEntityComponent) bool { return p.Name != nil && len(*p.Name) > maxQuotaName }
	unknown := func(op kadm.AlterClientQuotaOp) bool { return !slices.Contains(view.QuotaKey("").Values(), op.Key) }
	switch {
	case len(entry.Entity) == 0:
		return failure.Invalid("entity", "Specify a user, a client ID or an IP address.")
	case slices.ContainsFunc(entry.Entity, tooLong):
		return failure.Invalid("entity", "A name must be at most "+text(maxQuotaName)+" bytes long.")
	case len(entry.Ops) == 0:
		return failure.Invalid("set", "Specify a quota to set or remove.")
	case slices.ContainsFunc(entry.Ops, unknown):
		return failure.Invalid("set", "Unknown quota. Use one of "+strings.Join(view.QuotaKey("").Values(), ", ")+".")
	}
	return nil
}

const (
	// maxQuotaClients limits the rows of view.QuotaUsage.
	maxQuotaClients = 1000
	// quotaUsageTimeout keeps an unresponsive broker from hiding the usage on the others.
	quotaUsageTimeout = 4 * time.Second
)

func (c *call) quotaUsage() (view.QuotaUsage, error) {
	meta, err := c.cluster.Metadata(c)
	if err != nil {
		return view.QuotaUsage{}, err
	}

	ctx, cancel := context.WithTimeout(c, quotaUsageTimeout)
	defer cancel()
	reports, errs := make([]*adminapi.QuotaUsage, len(meta.Brokers)), make([]error, len(meta.Brokers))
	var requests sync.WaitGroup
	for i, b := range meta.Brokers {
		if b.Online {
			requests.Go(func() {
				reports[i], errs[i] = connpool.CallBroker[adminapi.QuotaUsage](ctx, c.cluster.Pool, b, adminapi.QuotaUsageOperation, nil)
			})
		}
	}
	requests.Wait()

	if errors.Is(errors.Join(errs...), wire.ClusterAuthorizationFailed) {
		return view.QuotaUsage{}, kerr.ClusterAuthorizationFailed
	}

	usage := view.QuotaUsage{Unsupported: slices.ContainsFunc(errs, adminapi.IsUnsupported)}
	for i, report := range reports {
		if errs[i] != nil {
			usage.Missing = append(usage.Missing, meta.Brokers[i].ID)
		}
		if report == nil {
			continue
		}
		// One broker that reports is enough for the feature to count as supported.
		usage.Unsupported = false
		usage.Omitted += report.Omitted
		for _, b := range report.Buckets {
			usage.Clients = append(usage.Clients, quotaClientOf(meta.Brokers[i].ID, b))
		}
	}

	// Throttled clients come first, and then those that are closest to their limits.
	slices.SortStableFunc(usage.Clients, func(a, b view.QuotaClient) int {
		return cmp.Or(trueFirst(a.Throttled, b.Throttled), cmp.Compare(b.Rate/b.Limit, a.Rate/a.Limit))
	})

	if extra := len(usage.Clients) - maxQuotaClients; extra > 0 {
		usage.Clients, usage.Omitted = usage.Clients[:maxQuotaClients], usage.Omitted+extra
	}
	return usage, nil
}

func quotaClientOf(broker int32, b adminapi.QuotaBucket) view.QuotaClient {
	actual, names := map[string]string{"user": b.User, "client-id": b.ClientID, "ip": b.IP}, map[string]string{}
	for entityType := range b.Entity {
		names[entityType] = actual[entityType]
	}
	return view.QuotaClient{
		Broker: broker, Key: view.QuotaKey(b.Key), Client: quotaEntityOf(names), Entity: quotaEntityOf(b.Entity), Rate: b.Rate, Limit: b.Limit,
		Throttled: b.Throttled, ThrottleMs: b.ThrottleMs, RemainingMs: float64(b.RemainingMs),
	}
}
