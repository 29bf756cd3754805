package iceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema/column"
)

// Schema is one version of a table's columns. Only Rename changes it.
type Schema struct {
	Type               string  `json:"type"` // always struct
	ID                 int     `json:"schema-id"`
	IdentifierFieldIDs []int   `json:"identifier-field-ids,omitempty"`
	Fields             []Field `json:"fields"`

	// Union sets these. Split maps the ID of each sibling that it has bound to that of the column that has the field's own name.
	// Suffixed has the IDs of the columns that it has added with a suffix.
	Split    map[int]int `json:"-"`
	Suffixed []int       `json:"-"`

	lastColumnID int // the highest field ID that the table has ever used
}

// Field is a column, or a part of a nested type. Data files refer to it by its ID.
type Field struct {
	ID       int    `json:"id"`
	Name     string `json:"name"`
	Required bool   `json:"required"`
	Type     Type   `json:"type"`
	Doc      string `json:"doc,omitempty"`
}

// Type is like column.Type, with field IDs. Kind is never column.JSON, but may be any type that another engine has added.
type Type struct {
	Kind             column.Kind
	Precision, Scale int
	Fields           []Field
}

// nestedType is the JSON form of a struct, a list or a map.
type nestedType struct {
	Kind            column.Kind `json:"type"`
	Fields          []Field     `json:"fields,omitzero"`
	ElementID       int         `json:"element-id,omitzero"`
	Element         *Type       `json:"element,omitzero"`
	ElementRequired *bool       `json:"element-required,omitzero"`
	KeyID           int         `json:"key-id,omitzero"`
	Key             *Type       `json:"key,omitzero"`
	ValueID         int         `json:"value-id,omitzero"`
	Value           *Type       `json:"value,omitzero"`
	ValueRequired   *bool       `json:"value-required,omitzero"`
}

// IsNested reports whether t is a struct, a list or a map.
func (t Type) IsNested() bool {
	return t.Kind == column.Struct || t.Kind == column.List || t.Kind == column.Map
}

// MarshalJSON implements json.Marshaler.
func (t Type) MarshalJSON() ([]byte, error) {
	switch t.Kind {
	case column.Struct:
		return json.Marshal(nestedType{Kind: t.Kind, Fields: t.Fields})
	case column.List:
		element := t.Fields[0]
		return json.Marshal(nestedType{Kind: t.Kind, ElementID: element.ID, Element: &element.Type, ElementRequired: &element.Required})
	case column.Map:
		key, value := t.Fields[0], t.Fields[1]
		return json.Marshal(nestedType{
			Kind: t.Kind, KeyID: key.ID, Key: &key.Type, ValueID: value.ID, Value: &value.Type, ValueRequired: &value.Required,
		})
	}
	return json.Marshal(t.String())
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Type) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		var name string
		if err := json.Unmarshal(text, &name); err != nil {
			return err
		}
		return t.parsePrimitive(name)
	}

	var nested nestedType
	if err := json.Unmarshal(text, &nested); err != nil {
		return err
	}

	t.Kind = nested.Kind
	switch {
	case nested.Kind == column.Struct:
		t.Fields = nested.Fields
	case nested.Kind == column.List && nested.Element != nil && nested.ElementRequired != nil:
		t.Fields = []Field{{ID: nested.ElementID, Name: "element", Type: *nested.Element, Required: *nested.ElementRequired}}
	case nested.Kind == column.Map && nested.Key != nil && nested.Value != nil && nested.ValueRequired != nil:
		t.Fields = []Field{
			{ID: nested.KeyID, Name: "key", Type: *nested.Key, Required: true},
			{ID: nested.ValueID, Name: "value", Type: *nested.Value, Required: *nested.ValueRequired},
		}
	default:
		return errors.New("invalid nested type")
	}
	return nil
}

func (t *Type) parsePrimitive(name string) error {
	t.Kind = column.Kind(name)
	valid := !t.IsNested()
	if strings.HasPrefix(name, "decimal") {
		t.Kind = column.Decimal
		_, err := fmt.Sscanf(name, "decimal(%d,%d)", &t.Precision, &t.Scale)
		valid = err == nil && t.Scale >= 0 && t.Precision >= max(t.Scale, 1) && t.Precision <= column.MaxPrecision
	}

	if !valid {
		return fmt.Errorf("invalid type %.100q", name)
	}
	return nil
}

// String returns a name such as decimal(9, 2) or list<struct<sku: string>>.
func (t Type) String() string {
	if t.Kind == column.Decimal {
		return fmt.Sprintf("decimal(%d, %d)", t.Precision, t.Scale)
	}
	if !t.IsNested() {
		return string(t.Kind)
	}

	parts := make([]string, len(t.Fields))
	for i, f := range t.Fields {
		parts[i] = f.Type.String()
		if t.Kind == column.Struct {
			parts[i] = f.Name + ": " + parts[i]
		}
	}
	return string(t.Kind) + "<" + strings.Join(parts, ", ") + ">"
}
