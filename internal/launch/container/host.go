package container

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/brolga-io/brolga/internal/base/web"
)

const (
	commandTimeout = 30 * time.Second
	engineTimeout  = 2 * time.Second
	dnsTimeout     = time.Second
	// engineDNS is the address of Docker's embedded DNS server, which the default network does not have.
	engineDNS    = "127.0.0.11"
	engineSocket = "/var/run/docker.sock"
)

// dockerHost implements containerHost for a real container.
type dockerHost struct{ hostname, resolvConf, socket string }

// address returns the first address of the host name, like `hostname -i`, or the host name itself if the lookup fails.
func (h dockerHost) address() string {
	ctx, cancel := context.WithTimeout(context.Background(), dnsTimeout)
	defer cancel()
	if all, err := net.DefaultResolver.LookupHost(ctx, h.hostname); err == nil && len(all) > 0 {
		return all[0]
	}
	return h.hostname
}

// names returns the host name and Docker's name for the container's address. Docker appends the network name, and
// Compose prepends the project name.
func (h dockerHost) names() []string {
	names := []string{h.hostname}
	conf, err := os.ReadFile(h.resolvConf)
	ip, parseErr := netip.ParseAddr(h.address())
	if err != nil || parseErr != nil || !ip.Is4() || !strings.Contains(string(conf), "nameserver "+engineDNS) {
		return names
	}

	conn, err := net.DialTimeout("udp", net.JoinHostPort(engineDNS, "53"), dnsTimeout)
	if err != nil {
		return names
	}
	defer conn.Close()

	full, err := lookupPTR(conn, ip)
	if err != nil {
		return names
	}
	return append(names, serviceName(full))
}

// serviceName removes the network and the project from a container's name:
// lab-zookeeper-1.lab_default becomes zookeeper-1.
func serviceName(full string) string {
	name, network, _ := strings.Cut(full, ".")
	if i := strings.LastIndexByte(network, '_'); i > 0 {
		if rest, ok := strings.CutPrefix(name, network[:i]); ok && rest != "" && strings.ContainsAny(rest[:1], "-_") {
			return rest[1:]
		}
	}
	return name
}

// lookupPTR performs a reverse DNS lookup over conn. The system resolver would use /etc/hosts, which contains only the
// host name.
func lookupPTR(conn net.Conn, ip netip.Addr) (string, error) {
	b := slices.Clone(ip.AsSlice())
	slices.Reverse(b)
	name, err := dnsmessage.NewName(netip.AddrFrom4([4]byte(b)).String() + ".in-addr.arpa.")
	if err != nil {
		return "", err
	}

	question := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: 1, RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: name, Type: dnsmessage.TypePTR, Class: dnsmessage.ClassINET}},
	}
	packet, err := question.Pack()
	if err != nil {
		return "", err
	}

	response := make([]byte, 1<<10)
	if err := conn.SetDeadline(time.Now().Add(dnsTimeout)); err != nil {
		return "", err
	}
	if _, err := conn.Write(packet); err != nil {
		return "", err
	}

	n, err := conn.Read(response)
	if err != nil {
		return "", err
	}
	return parsePTR(response[:n])
}

// parsePTR returns the name in the PTR record of a DNS response.
func parsePTR(response []byte) (string, error) {
	var m dnsmessage.Message
	if err := m.Unpack(response); err != nil {
		return "", err
	}
	for _, r := range m.Answers {
		if ptr, ok := r.Body.(*dnsmessage.PTRResource); ok {
			return strings.TrimSuffix(ptr.PTR.String(), "."), nil
		}
	}
	return "", errors.New("no PTR record for the address")
}

// evaluate runs a command in bash, as the images' scripts do.
func (h dockerHost) evaluate(command string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, "bash", "-c", command).Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) && len(exit.Stderr) > 0 {
		err = errors.New(strings.TrimSpace(string(exit.Stderr)))
	}
	return string(out), err
}

// published queries Docker for the host port that a container port is published on. It returns "" if the Docker socket is not mounted or
// the port is not published.
func (h dockerHost) published(port string) (string, error) {
	if _, err := os.Stat(h.socket); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}

	client := web.NewClient(&http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", h.socket)
		},
	}, engineTimeout, web.FollowReads)
	// Docker's default host name for a container is the start of its ID.
	resp, err := client.Get("http://engine/containers/" + h.hostname + "/json")
	if err != nil {
		return "", fmt.Errorf("failed to query the Docker engine: %w", errors.Unwrap(err)) // unwrapping removes the made-up URL
	}
	defer resp.Body.Close()

	var container struct {
		NetworkSettings struct {
			Ports map[string][]struct{ HostPort string }
		}
	}
	const limit = 1 << 20
	if err := json.NewDecoder(http.MaxBytesReader(nil, resp.Body, limit)).Decode(&container); err != nil {
		return "", fmt.Errorf("failed to decode the Docker engine's response: %w", err)
	}

	if bindings := container.NetworkSettings.Ports[port+"/tcp"]; len(bindings) > 0 {
		return bindings[0].HostPort, nil
	}
	return "", nil
}
