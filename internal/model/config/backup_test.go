package config

import "testing"

func TestBackupIntervalIsZeroOrAtLeastAMinute(t *testing.T) {
	for value, valid := range map[string]bool{"-1": false, "0": true, "1": false, "59999": false, "60000": true} {
		if _, err := Load(Standalone(), []string{"backup.interval.ms=" + value}); (err == nil) != valid {
			t.Errorf("%s: %v", value, err)
		}
	}
}
