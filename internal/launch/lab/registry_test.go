package lab

import (
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestABusyRegistryPortIsReplacedWithAWarning(t *testing.T) {
	busy, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	o := Options{Brokers: 1, RegistryPort: busy.Addr().(*net.TCPAddr).Port}
	if o.registryPorts, err = o.chooseRegistryPorts(); err != nil {
		t.Fatal(err)
	}
	var welcome strings.Builder
	o.printRegistry(&welcome)
	if want := fmt.Sprintf("warning: port %d is in use", o.RegistryPort); !strings.Contains(welcome.String(), want) {
		t.Errorf("got %q, want %q in it", &welcome, want)
	}
	if want := "schema.registry.listener=" + o.registryURLs()[0]; !strings.Contains(string(o.properties(1)), want) {
		t.Errorf("the properties lack %s", want)
	}
}
