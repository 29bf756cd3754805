package lab

import (
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestABusyServicePortIsReplacedWithAWarning(t *testing.T) {
	busy, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	port := busy.Addr().(*net.TCPAddr).Port
	o := Options{Brokers: 1}
	for key, service := range map[string]*servicePorts{"schema.registry.listener": &o.registry, "http.proxy.listener": &o.proxy} {
		service.first = port
		if err := service.choose(o.Brokers); err != nil {
			t.Fatal(err)
		}
		var welcome strings.Builder
		service.print(&welcome, "Service")
		if want := fmt.Sprintf("warning: port %d is in use", port); !strings.Contains(welcome.String(), want) {
			t.Errorf("got %q, want %q in it", &welcome, want)
		}
		if want := key + "=" + service.urls()[0]; !strings.Contains(string(o.properties(1)), want) {
			t.Errorf("the properties lack %s", want)
		}
	}
}

func TestDefaultServicePortsAreDistinct(t *testing.T) {
	o := defaults()
	used := map[int]bool{}
	for i := range maxBrokers {
		for _, port := range []int{o.registry.wanted(i), o.proxy.wanted(i), o.Port + i, o.ControllerPort + i} {
			if used[port] {
				t.Errorf("port %d is used twice", port)
			}
			used[port] = true
		}
	}
}
