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
	if k, err := parse(good, good); err != nil || len(k[0].Types) != 2 || !k[0].Types[0].Topics.MatchString("orders-eu") {
		t.Errorf("got %+v, %v", k, err)
	}
	for _, bad := range [][2]string{{"orders=shop.Order", good}, {good, "orders=Order:" + namedTypeDir}} {
		if _, err := parse(bad[0], bad[1]); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
