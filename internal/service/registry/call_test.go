package registry_test

import "testing"

func TestRequestBodyMayHaveAByteOrderMark(t *testing.T) {
	t.Parallel()
	startCluster(t).registry().register("t-value", "\ufeff"+avro("a"), 1, 1)
}
