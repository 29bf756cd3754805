package quorum

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestNoLeaderWarningListsUnreachableVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		c := newCluster(t, 3, 7)
		c.tune = func(o *Options) { o.Logger = slog.New(slog.NewTextHandler(&out, nil)) }
		c.start(c.ids[0])
		time.Sleep(27 * time.Second)
		synctest.Wait()
		if got := out.String(); strings.Count(got, "has no leader") != 1 || !strings.Contains(got, `controllers="[1 2 3]" unreachable="[2 3]"`) {
			t.Errorf("%s", got)
		}
	})
}
