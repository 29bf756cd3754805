package harness

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// StartProducer starts an idempotent producer that runs until the end of the test. send waits for the result of one record.
// The client must be implemented by a driver.
func StartProducer(t testing.TB, c Client, address, topic string, props ...string) (send func(value string) (offset int64, err error)) {
	t.Helper()
	d, ok := c.(driver)
	if !ok {
		t.Fatalf("%s does not support the send command", c.Name())
	}
	p := d.start(t, "send", address, props, topic)
	return func(value string) (int64, error) {
		t.Helper()
		before := len(p.Stdout.String())
		fmt.Fprintln(p.Stdin, value)
		p.Stdout.Until(t, clientTimeout, "the result of "+value, func(text string) bool { return strings.HasSuffix(text[before:], "\n") })
		result := strings.TrimSpace(p.Stdout.String()[before:])
		offset, err := strconv.ParseInt(result, 10, 64)
		if err != nil {
			return 0, errors.New(result)
		}
		return offset, nil
	}
}
