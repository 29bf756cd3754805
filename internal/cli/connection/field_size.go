package connection

import (
	"context"
	"fmt"
	"math"
	"reflect"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// Strings in a request are limited to 32,767 bytes. A broker that receives a longer string closes the connection
// without returning an error, so the client rejects the request itself and names the field.

// Request sends a request after checking the length of its strings.
func (c *Client) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if err := checkFieldSizes(req); err != nil {
		return nil, err
	}
	return c.Client.Request(ctx, req)
}

// RequestSharded sends a request after checking the length of its strings.
func (c *Client) RequestSharded(ctx context.Context, req kmsg.Request) []kgo.ResponseShard {
	if err := checkFieldSizes(req); err != nil {
		return []kgo.ResponseShard{{Req: req, Err: err}}
	}
	return c.Client.RequestSharded(ctx, req)
}

func checkFieldSizes(req kmsg.Request) error { return checkStringSizes(reflect.ValueOf(req).Elem()) }

// checkStringSizes returns an error that names the first string field that exceeds the limit.
func checkStringSizes(value reflect.Value) error {
	switch value.Kind() {
	case reflect.Pointer:
		if !value.IsNil() {
			return checkStringSizes(value.Elem())
		}
	case reflect.Slice:
		if k := value.Type().Elem().Kind(); k == reflect.Struct || k == reflect.String || k == reflect.Pointer {
			for i := range value.Len() {
				if err := checkStringSizes(value.Index(i)); err != nil {
					return err
				}
			}
		}
	case reflect.String:
		if value.Len() > math.MaxInt16 {
			return FieldTooLong("'"+value.String()[:20]+"…'", value.Len())
		}
	case reflect.Struct:
		for i := range value.NumField() {
			field := value.Type().Field(i)
			if !field.IsExported() {
				continue
			}

			// The value of a name-value pair is reported by its name, instead of being quoted.
			text := reflect.Indirect(value.Field(i))
			tooLong := text.Kind() == reflect.String && text.Len() > math.MaxInt16
			if name := value.FieldByName("Name"); tooLong && field.Name == "Value" && name.Kind() == reflect.String {
				return FieldTooLong("The value of "+name.String(), text.Len())
			}

			if err := checkStringSizes(value.Field(i)); err != nil {
				return err
			}
		}
	}
	return nil
}

// FieldTooLong returns the error for a string of size bytes, which exceeds the protocol's limit of 32,767.
func FieldTooLong(what string, size int) error {
	return &java.Exception{
		Class: "java.lang.RuntimeException",
		Text:  fmt.Sprintf("%s is too long: it has %d bytes, but the Kafka protocol allows at most %d.", what, size, math.MaxInt16),
	}
}
