package resources

import "testing"

func TestDiscards(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ key, safer, riskier string }{
		{"retention.ms", "-1", "9000"}, {"retention.ms", "10000", "9000"}, {"retention.bytes", "-1", "0"}, {"delete.retention.ms", "2", "1"},
		{"min.compaction.lag.ms", "1", "0"}, {"cleanup.policy", "delete", "compact,delete"}, {"cleanup.policy", "", "delete"},
		{"remote.storage.enable", "true", "false"}, {"unclean.leader.election.enable", "false", " TRUE"},
	} {
		safer, riskier := map[string]string{c.key: c.safer}, map[string]string{c.key: c.riskier}
		if got := discards(safer, riskier); len(got) != 1 {
			t.Errorf("%v: got %q, want one reason", c, got)
		}
		if got := discards(riskier, safer); len(got) != 0 {
			t.Errorf("%v in reverse: got %q, want no reason", c, got)
		}
		if !affectsRetention(c.key) {
			t.Errorf("%s does not count as affecting retention", c.key)
		}
	}
}

func TestUncleanElectionsByDefaultNeedConfirmation(t *testing.T) {
	t.Parallel()
	if reasons := defaultsDiscard(nil, map[string]string{"unclean.leader.election.enable": "true"}); len(reasons) != 1 {
		t.Errorf("got %q", reasons)
	}
}

func TestUnparsedLimitNeedsConfirmation(t *testing.T) {
	t.Parallel()
	week, fullWidth := map[string]string{"retention.ms": "604800000"}, map[string]string{"retention.ms": "１０００"}
	if len(discards(week, fullWidth)) != 1 || len(discards(fullWidth, fullWidth)) != 0 {
		t.Errorf("got %q for the change, and %q for none", discards(week, fullWidth), discards(fullWidth, fullWidth))
	}
}
