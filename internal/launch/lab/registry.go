package lab

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
)

// chooseRegistryPorts returns the ports of the brokers' schema registries. A port that is in use is replaced by a free
// one, so that the console never shows another program's schemas.
func (o *Options) chooseRegistryPorts() (ports []int, err error) {
	for i := 0; o.RegistryPort > 0 && i < o.Brokers; i++ {
		l, err := net.Listen("tcp", "localhost:"+strconv.Itoa(o.RegistryPort+i))
		if err != nil {
			if l, err = net.Listen("tcp", "localhost:0"); err != nil {
				return nil, err
			}
		}
		defer l.Close()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}

// registryURLs returns the address of each broker's schema registry.
func (o *Options) registryURLs() (urls []string) {
	for _, port := range o.registryPorts {
		urls = append(urls, "http://localhost:"+strconv.Itoa(port))
	}
	return urls
}

// printRegistry prints the addresses of the schema registry, and a warning for each port that was in use.
func (o *Options) printRegistry(w io.Writer) {
	if len(o.registryPorts) > 0 {
		fmt.Fprintf(w, "Schema registry     %s\n", strings.Join(o.registryURLs(), ","))
	}
	for i, port := range o.registryPorts {
		if port != o.RegistryPort+i {
			fmt.Fprintf(w, "                    warning: port %d is in use, so broker %d uses %d\n", o.RegistryPort+i, i+1, port)
		}
	}
}
