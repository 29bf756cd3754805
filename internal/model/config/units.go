package config

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strings"
)

// The units in milliseconds and in bytes. KB, MB and so on are left out, because programs disagree on whether they are powers of 1024.
var (
	timeUnits = map[string]int64{
		"ms": 1, "s": 1000, "second": 1000, "seconds": 1000, "m": 60_000, "min": 60_000, "minute": 60_000, "minutes": 60_000,
		"h": 3_600_000, "hour": 3_600_000, "hours": 3_600_000, "d": 86_400_000, "day": 86_400_000, "days": 86_400_000,
	}
	sizeUnits = map[string]int64{"b": 1, "bytes": 1, "kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40}
)

var quantity = regexp.MustCompile(`^(\d+(?:\.\d+)?) ?([A-Za-z].*)$`)

// ExpandUnits converts a value such as 7d or 1.5GiB to the number that brokers expect for a topic or broker key. It returns other
// values, and those of keys that are not a time or a size, unchanged. It is an error if the unit is ambiguous or of the wrong kind,
// or if the result is not a whole number that fits the key's type.
func ExpandUnits(key, value string) (string, error) {
	def, known := Topic(key)
	if !known {
		def, known = Group(key)
	}
	if !known {
		def, _ = Broker(key)
	}

	// Kafka's keys have their unit in their names.
	units, expected := timeUnits, "a time in ms, s, min, h or d"
	keyUnit := key[strings.LastIndexByte(key, '.')+1:]
	if strings.Contains(key, ".bytes") || strings.HasSuffix(key, ".buffer.size") {
		units, expected = sizeUnits, "a size in B, KiB, MiB, GiB or TiB"
		keyUnit = "bytes"
	}

	match := quantity.FindStringSubmatch(value)
	if match == nil || units[keyUnit] == 0 || (def.Type != Int && def.Type != Long) {
		return value, nil
	}

	unitSize := units[strings.ToLower(match[2])]
	if unitSize == 0 || match[2] == "M" { // M could be months
		return "", fmt.Errorf("invalid value %s for %s: expected %s", value, key, expected)
	}

	amount, _ := new(big.Rat).SetString(match[1]) // quantity has checked the syntax
	amount.Mul(amount, big.NewRat(unitSize, units[keyUnit]))

	limit := int64(math.MaxInt64)
	if def.Type == Int {
		limit = math.MaxInt32
	}

	switch {
	case amount.Cmp(big.NewRat(limit, 1)) > 0:
		return "", fmt.Errorf("invalid value %s for %s: the maximum is %d %s", value, key, limit, keyUnit)
	case !amount.IsInt():
		return "", fmt.Errorf("invalid value %s for %s: it is not a whole number of %s", value, key, keyUnit)
	}
	return amount.RatString(), nil
}
