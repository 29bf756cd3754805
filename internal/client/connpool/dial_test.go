package connpool

import (
	"net/netip"
	"testing"
)

func TestLinkLocal(t *testing.T) {
	for address, refused := range map[string]bool{
		"169.254.169.254": true, "fe80::1": true, "::ffff:169.254.169.254": true, "127.0.0.1": false, "10.0.0.1": false,
	} {
		if got := linkLocal(netip.MustParseAddr(address)); got != refused {
			t.Errorf("%s: %v", address, got)
		}
	}
}
