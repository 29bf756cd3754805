package main

import (
	"fmt"
	"slices"
)

// firstPrivateTag leaves room for the tags that Kafka will assign.
const firstPrivateTag = 10000

// addTaggedFields adds brolga's own tagged fields, which are defined in dir, to Kafka's definitions.
func addTaggedFields(definitions []definition, dir string) error {
	additions, err := readDefinitions(dir)
	if err != nil {
		return err
	}
	for _, addition := range additions {
		i := slices.IndexFunc(definitions, func(d definition) bool { return d.Name == addition.Name })
		if i < 0 {
			return fmt.Errorf("%s is not one of Kafka's messages", addition.Name)
		}
		if definitions[i].Fields, err = mergeFields(definitions[i].Fields, addition.Fields); err != nil {
			return fmt.Errorf("%s: %w", addition.Name, err)
		}
	}
	return nil
}

// mergeFields appends the new fields in additions. An addition without a tag names an existing struct to descend into.
func mergeFields(fields, additions []fieldDefinition) (_ []fieldDefinition, err error) {
	for _, addition := range additions {
		i := slices.IndexFunc(fields, func(f fieldDefinition) bool { return f.Name == addition.Name })
		exists := i >= 0
		hasPrivateTag := addition.Tag != nil && *addition.Tag >= firstPrivateTag
		switch {
		case !exists && hasPrivateTag:
			fields = append(fields, addition)
		case exists && addition.Tag == nil:
			if fields[i].Fields, err = mergeFields(fields[i].Fields, addition.Fields); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("%s must be an existing struct, or a new field with a tag of at least %d", addition.Name, firstPrivateTag)
		}
	}
	return fields, nil
}
