package configs

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// configChanges are the keys that --alter sets and deletes.
type configChanges struct {
	set    map[string]string
	remove []string
}

// keys returns the keys to set, in sorted order.
func (c *configChanges) keys() []string { return slices.Sorted(maps.Keys(c.set)) }

var configKey = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[$a-zA-Z0-9._-]*$`) })

// changes parses --add-config-file, --add-config and --delete-config.
func (o *configsOptions) changes() (*configChanges, error) {
	changes := &configChanges{set: map[string]string{}}
	if o.set.Has(o.addFile) {
		props, err := connection.ReadPropsOption(o.set, o.addFile)
		if err != nil {
			return nil, err
		}
		changes.set = props
	}
	if o.set.Has(o.add) {
		text, err := o.set.Value(o.add)
		if err != nil {
			return nil, err
		}
		if changes.set, err = parseAddConfig(text); err != nil {
			return nil, err
		}
	}

	for _, key := range changes.keys() {
		if !configKey().MatchString(key) {
			return nil, java.IllegalArgument("Invalid character found for config key: " + key)
		}
	}

	for _, keys := range o.set.All(o.remove) {
		for key := range strings.SplitSeq(keys, ",") {
			changes.remove = append(changes.remove, strings.TrimSpace(key))
		}
	}
	return changes, nil
}

// parseAddConfig parses "k1=v1,k2=[v1,v2]". Commas and equal signs in brackets belong to the
// value; the brackets themselves do not.
func parseAddConfig(text string) (map[string]string, error) {
	set := map[string]string{}
	for _, pair := range splitOutsideBrackets(text, ',') {
		parts := splitOutsideBrackets(pair, '=')
		if len(parts) != 2 {
			return nil, java.IllegalArgument(`Invalid entity config: ` +
				`all configs to be added must be in the format "key=val" or  "key=[val1,val2]" to group values which contain commas.`)
		}
		value := strings.NewReplacer("[", "", "]", "").Replace(parts[1])
		set[strings.TrimSpace(parts[0])] = strings.TrimSpace(value)
	}
	return set, nil
}

// splitOutsideBrackets splits text at the separators that are not inside brackets. A separator is inside brackets if
// the next bracket is a closing one. When splitting a list, trailing empty items are dropped.
func splitOutsideBrackets(text string, separator byte) []string {
	var pieces []string
	start := 0
	for i := 0; i < len(text); i++ {
		if text[i] != separator {
			continue
		}
		if next := strings.IndexAny(text[i:], "[]"); next >= 0 && text[i+next] == ']' {
			continue
		}
		pieces = append(pieces, text[start:i])
		start = i + 1
	}
	pieces = append(pieces, text[start:])

	for separator == ',' && len(pieces) > 1 && pieces[len(pieces)-1] == "" {
		pieces = pieces[:len(pieces)-1]
	}
	return pieces
}
