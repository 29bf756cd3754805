package connection

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Numbers parses several properties and keeps the first error.
type Numbers struct {
	Props Props
	Err   error
}

// Number returns the integer value of key, or def if it is not set. The first invalid value is recorded in n.Err.
func (n *Numbers) Number(key string, def int64) int64 {
	v, err := n.Props.number(key, def)
	n.Err = cmp.Or(n.Err, err)
	return v
}

// Int returns the value of a property of Java type int, which must be at least lowest.
func (n *Numbers) Int(key string, def, lowest int64) int64 {
	text, set := n.Props[key]
	if !set {
		return def
	}

	v, err := strconv.ParseInt(strings.TrimSpace(text), 10, 32)
	switch {
	case err != nil:
		n.Err = cmp.Or(n.Err, ConfigError("Invalid value "+text+" for configuration "+key+": Not a number of type INT"))
	case v < lowest:
		n.Err = cmp.Or(n.Err, ConfigError(fmt.Sprintf("Invalid value %d for configuration %s: Value must be at least %d", v, key, lowest)))
	}
	return v
}

// Millis is like Number for a duration in milliseconds. It saturates at the largest time.Duration.
func (n *Numbers) Millis(key string, defMs int64) time.Duration {
	return time.Duration(min(n.Number(key, defMs), math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}

// Boolean returns the boolean value of key, or def if it is not set. The first invalid value is recorded in n.Err.
func (n *Numbers) Boolean(key string, def bool) bool {
	v, err := n.Props.boolean(key, def)
	n.Err = cmp.Or(n.Err, err)
	return v
}
