package registry

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// Values of compatibilityPolicy.
const (
	policyStrict  = "STRICT"
	policyLenient = "LENIENT"
)

// reservedProperty is the metadata property that lists, separated by commas, the field names that validateFields forbids.
const reservedProperty = "confluent:reserved"

// isOn and isOff report whether a setting is present with that value.
func isOn(setting *bool) bool  { return setting != nil && *setting }
func isOff(setting *bool) bool { return setting != nil && !*setting }

func isPolicy(policy string) bool {
	return policy == "" || policy == policyStrict || policy == policyLenient
}

// checkQuery rejects the parameters of Confluent's API that would have no effect here.
func (c *call) checkQuery() error {
	for _, name := range []string{"findTags", "resourceType", "associationType", "lifecycle"} {
		if c.query.Get(name) != "" {
			return fail(http.StatusUnprocessableEntity, "The parameter %s is not supported.", name)
		}
	}
	if strings.EqualFold(c.query.Get("format"), "logical") {
		return fail(http.StatusUnprocessableEntity, "The format logical is not supported.")
	}
	for _, name := range []string{"offset", "limit"} {
		if _, err := strconv.Atoi(cmp.Or(c.query.Get(name), "0")); err != nil {
			return fail(http.StatusBadRequest, "The parameter %s must be an integer.", name)
		}
	}
	return nil
}

func reservedFields(m *store.Metadata) map[string]bool {
	reserved := map[string]bool{}
	for name := range strings.SplitSeq(m.Property(reservedProperty), ",") {
		reserved[strings.TrimSpace(name)] = true
	}
	delete(reserved, "")
	return reserved
}

// validateFields implements the setting of that name, whatever the compatibility level. It returns the reasons why the candidate
// conflicts with reserved fields, or an error if it has a name that is never allowed.
func (k *candidate) validateFields(earlier []*store.Version) (reasons []string, _ error) {
	if !isOn(k.config.ValidateFields) {
		return nil, nil
	}

	add := func(format, name string) {
		if len(reasons) < schema.MaxReasons {
			reasons = append(reasons, fmt.Sprintf(format, limit.Abbreviate(name)))
		}
	}

	reserved := reservedFields(k.content.Metadata)
	var fields []string
	if k.parsed != nil {
		fields = k.parsed.FieldNames()
	}

	for _, name := range fields {
		if k.content.Type == schema.JSON && strings.HasPrefix(name, "$$") {
			return nil, fail(codeInvalidSchema, "Invalid schema: validateFields forbids the prefix $$ of property %s", limit.Abbreviate(name))
		}
		if reserved[name] {
			add("The new schema declares the reserved field %s.", name)
		}
	}

	if len(earlier) > 0 {
		for _, name := range slices.Sorted(maps.Keys(reservedFields(earlier[len(earlier)-1].Metadata()))) {
			if !reserved[name] {
				add("The reserved field %s was removed from "+reservedProperty+".", name)
			}
		}
	}
	return reasons, nil
}
