package controller

import "testing"

// A default connection_creation_rate close to 0 would reject all connections, including the one that could delete it.
func TestIntegerQuotasAreAtLeastOne(t *testing.T) {
	for key, ofIP := range map[string]bool{"connection_creation_rate": true, "producer_byte_rate": false, "consumer_byte_rate": false} {
		if checkQuotaValue(key, 1e-7, ofIP) == nil {
			t.Errorf("%s=1e-7 was accepted", key)
		}
		if checkQuotaValue(key, 1, ofIP) != nil {
			t.Errorf("%s=1 was rejected", key)
		}
	}
}
