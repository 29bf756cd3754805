package node

import "testing"

func TestPartitionFilesFollowTheLimits(t *testing.T) {
	for _, c := range []struct {
		descriptors int
		heapTarget  int64
		want        int
	}{
		{1024, 0, 256}, {100_000, 0, 25_000}, {524_288, 0, 65_536}, {524_288, 16 << 30, 65_536},
		{524_288, 682 << 20, 10_912}, {524_288, 170 << 20, 4096}, {1024, 170 << 20, 256},
	} {
		if got := budgetDescriptors(c.descriptors, maxPartitionFiles(c.heapTarget), true).files; got != c.want {
			t.Errorf("%+v: got %d files", c, got)
		}
	}
}
