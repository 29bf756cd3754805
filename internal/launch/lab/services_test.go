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
		if err := service.choose(o.Brokers, map[int]string{}); err != nil {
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

func TestOverlappingPortsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"--port and --controller-port both use port 9094":          func(o *Options) { o.ControllerPort = 9094 },
		"--port and --console both use port 8080":                  func(o *Options) { o.Port = 8079 },
		"--registry-port and --http-proxy-port both use port 8082": func(o *Options) { o.registry.first = 8082 },
	} {
		o := defaults()
		o.Dir = t.TempDir()
		change(&o)
		if err := o.check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestServicesOfManyBrokersGetDistinctPorts(t *testing.T) {
	o := defaults()
	o.Dir, o.Brokers = t.TempDir(), maxBrokers // the eleventh registry would have the port of the first catalog
	if err := o.check(); err != nil {
		t.Fatal(err)
	}
	for _, service := range []*servicePorts{&o.registry, &o.catalog} {
		if err := service.choose(o.Brokers, o.reserved); err != nil {
			t.Fatal(err)
		}
	}
	for i, port := range o.registry.chosen {
		if port >= defaultCatalogPort && port == o.registry.wanted(i) && port == o.catalog.chosen[i-10] {
			t.Errorf("a registry and a catalog both use port %d", port)
		}
	}
}
