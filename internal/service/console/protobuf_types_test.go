package console

import (
	"os"
	"testing"
)

func TestProtobufTypeOptionAndVariable(t *testing.T) {
	t.Parallel()
	const good = "orders-*=shop.Order:" + namedTypeDir
	parse := func(option, variable string) ([]ClusterOptions, error) {
		environ := []string{"KAFKA_CONSOLE_PROTOBUF_TYPES=" + variable}
		a, err := parseArguments([]string{"--bootstrap-server", "localhost:1", "--protobuf-type", option}, environ, os.Getenv)
		return a.Clusters, err
	}
	if k, err := parse(good, good); err != nil {
		t.Errorf("valid types were rejected: %v", err)
	} else if len(k[0].Types) != 2 {
		t.Errorf("got %d types, want 2", len(k[0].Types))
	} else if !k[0].Types[0].Topics.MatchString("orders-eu") {
		t.Errorf("pattern %v does not match orders-eu", k[0].Types[0].Topics)
	}
	for _, bad := range [][2]string{{"orders=shop.Order", good}, {good, "orders=Order:" + namedTypeDir}} {
		if _, err := parse(bad[0], bad[1]); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
