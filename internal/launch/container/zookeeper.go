package container

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

const (
	// zooKeeperIDBase is added to a ZooKeeper server ID to avoid collisions with the broker IDs in the same Compose file.
	zooKeeperIDBase = 3000
	// peerPort is ZooKeeper's default peer port.
	peerPort = 2888
)

// ensembleMember is an entry of ZOOKEEPER_SERVERS.
type ensembleMember struct {
	id   int
	host string
	port int
}

// ensembleMembers parses ZOOKEEPER_SERVERS, `host:peerPort:electionPort;…`. If it is not set, this container is the only
// server. 0.0.0.0 stands for the container itself.
func ensembleMembers(env Environ, hostname string) (self ensembleMember, all []ensembleMember, err error) {
	id := 1
	if text := env["ZOOKEEPER_SERVER_ID"]; text != "" {
		if id, err = strconv.Atoi(text); err != nil || id < 1 || id > 255 {
			return self, nil, fmt.Errorf("Invalid ZOOKEEPER_SERVER_ID %s: expected a number from 1 to 255", text)
		}
	}

	list := env["ZOOKEEPER_SERVERS"]
	if list == "" {
		self = ensembleMember{id: id, host: hostname, port: peerPort}
		return self, []ensembleMember{self}, nil
	}

	for entry := range strings.SplitSeq(list, ";") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}

		host, rest, _ := strings.Cut(entry, ":")
		port, _, _ := strings.Cut(rest, ":")
		member := ensembleMember{id: len(all) + 1, host: host, port: peerPort}
		if port != "" {
			member.port, err = strconv.Atoi(port)
		}
		if host == "" || err != nil || member.port < 1 || member.port > 65535 {
			return self, nil, fmt.Errorf("ZOOKEEPER_SERVERS has an invalid entry %s: "+
				"expected host:peerPort:electionPort entries separated by semicolons", entry)
		}

		if addr, err := netip.ParseAddr(host); err == nil && addr.IsUnspecified() {
			member.host = hostname
		}
		all = append(all, member)
	}

	if id > len(all) {
		return self, nil, fmt.Errorf("ZOOKEEPER_SERVER_ID is %d, but ZOOKEEPER_SERVERS lists only %d server(s)", id, len(all))
	}
	return all[id-1], all, nil
}

// voters returns the controller.quorum.voters for these entries.
func voters(all []ensembleMember) string {
	list := make([]string, len(all))
	for i, k := range all {
		list[i] = fmt.Sprintf("%d@%s", zooKeeperIDBase+k.id, net.JoinHostPort(k.host, strconv.Itoa(k.port)))
	}
	return strings.Join(list, ",")
}

// agreedClusterID derives a cluster ID from the voters, so that several controllers get the
// same one without communicating.
func agreedClusterID(voters string) string {
	sum := sha256.Sum256([]byte("brolga cluster of " + voters))
	id := sum[:16]
	id[0] &= 0x7f // ensures that the base64 form does not begin with a dash
	return base64.RawURLEncoding.EncodeToString(id)
}

// ensembleAddresses parses KAFKA_ZOOKEEPER_CONNECT, `host:port,…/chroot`; the part after the
// slash is ignored.
func ensembleAddresses(connect string) ([]string, error) {
	servers, _, _ := strings.Cut(connect, "/")
	var addresses []string
	for entry := range strings.SplitSeq(servers, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}

		host, port, err := net.SplitHostPort(entry)
		if err != nil {
			host, port = entry, "2181"
		}
		if host == "" || strings.ContainsAny(host, " :") {
			return nil, fmt.Errorf("Invalid KAFKA_ZOOKEEPER_CONNECT %s: expected a list of host:port", connect)
		}
		addresses = append(addresses, net.JoinHostPort(host, port))
	}

	if len(addresses) == 0 {
		return nil, fmt.Errorf("Invalid KAFKA_ZOOKEEPER_CONNECT %s: expected a list of host:port", connect)
	}
	return addresses, nil
}
