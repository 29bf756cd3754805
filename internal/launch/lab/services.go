package lab

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
)

// servicePortStep is the distance between the ports of a service on consecutive brokers, so that the usual ports of the services,
// which are adjacent, remain free for the first broker.
const servicePortStep = 10

// servicePorts has the ports of the schema registry, the HTTP proxy or the table catalog.
type servicePorts struct {
	first  int   // the port wanted for the first broker, or 0 if the service is disabled
	chosen []int // one per broker, or none
}

// wanted returns the port of the broker with index i, unless it is in use.
func (s *servicePorts) wanted(i int) int { return s.first + i*servicePortStep }

// choose sets the ports, and adds them to reserved, which has the first one already. One that is in use or reserved is replaced by a free
// one, so that the console never shows another program's schemas.
func (s *servicePorts) choose(brokers int, reserved map[int]string) error {
	for i := 0; s.first > 0 && i < brokers; i++ {
		port := s.wanted(i)
		if i > 0 && reserved[port] != "" {
			port = 0
		}
		reserved[s.wanted(i)] = reserved[s.first]

		l, err := net.Listen("tcp", "localhost:"+strconv.Itoa(port))
		if err != nil {
			if l, err = net.Listen("tcp", "localhost:0"); err != nil {
				return err
			}
		}
		defer l.Close() // keep it open until all are chosen, so that the ports are distinct
		s.chosen = append(s.chosen, l.Addr().(*net.TCPAddr).Port)
	}
	return nil
}

// urls returns the address of the service on each broker.
func (s *servicePorts) urls() (urls []string) {
	for _, port := range s.chosen {
		urls = append(urls, "http://localhost:"+strconv.Itoa(port))
	}
	return urls
}

// print prints the addresses of the service, and a warning for each port that was in use.
func (s *servicePorts) print(w io.Writer, name string) {
	if len(s.chosen) > 0 {
		fmt.Fprintf(w, "%-20s%s\n", name, strings.Join(s.urls(), ","))
	}
	for i, port := range s.chosen {
		if port != s.wanted(i) {
			fmt.Fprintf(w, "                    warning: port %d is in use, so broker %d uses %d\n", s.wanted(i), i+1, port)
		}
	}
}
