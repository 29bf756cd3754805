package config

import "slices"

// NodeID returns node.id.
func (s *Static) NodeID() int32 { return s.nodeID }

// HasRole reports whether the process has a role.
func (s *Static) HasRole(r Role) bool { return slices.Contains(s.roles, r) }

// IsStandalone reports whether this node is a single-node quorum that other nodes cannot join, because neither voters nor
// bootstrap servers are set.
func (s *Static) IsStandalone() bool { return len(s.voters) == 0 && len(s.bootstrap) == 0 }

// Listeners returns the listeners for clients and brokers.
func (s *Static) Listeners() []Listener {
	return s.filterListeners(s.listeners, false)
}

// ControllerListeners returns the listeners of the controller role; a single-node quorum may have none.
func (s *Static) ControllerListeners() []Listener {
	return s.filterListeners(s.listeners, true)
}

// AdvertisedListeners returns the listeners for clients, without the controller's. An empty host stands for the
// machine's own name, and port 0 for the actual port; the caller that opens the listeners fills them in.
func (s *Static) AdvertisedListeners() []Listener { return s.advertised }

// AdvertisedControllerListeners returns the addresses of this controller for other nodes, from
// advertised.listeners or else from listeners. An empty host stands for the machine's own
// name.
func (s *Static) AdvertisedControllerListeners() []Listener {
	own := s.ControllerListeners()
	protocols, err := s.protocolMap()
	if err != nil {
		return own // Load has already parsed the map
	}

	advertised, err := parseListeners(s.List("advertised.listeners"), protocols, false)
	if err != nil {
		return own // Load checks advertised.listeners only if the process has the broker role
	}

	if named := s.filterListeners(advertised, true); len(named) > 0 {
		return named
	}
	return own
}

// ControllerListenerNames returns controller.listener.names in upper case, like the listeners.
// Brokers connect to the first one.
func (s *Static) ControllerListenerNames() []string { return s.controllerNames }

// ListenerProtocol returns the security protocol of a listener, of this node or another one.
func (s *Static) ListenerProtocol(name string) Protocol {
	protocols, err := s.protocolMap()
	if err != nil {
		panic("BUG: listener.security.protocol.map passed validation but cannot be parsed: " + err.Error())
	}
	return protocols[name]
}

// InterBrokerListener returns the name of the inter-broker listener.
func (s *Static) InterBrokerListener() string { return s.interBroker }

// Voters returns controller.quorum.voters.
func (s *Static) Voters() []Voter { return s.voters }

// BootstrapControllers returns controller.quorum.bootstrap.servers.
func (s *Static) BootstrapControllers() []Address { return s.bootstrap }

// LogDirs returns log.dirs, or log.dir when it is not set.
func (s *Static) LogDirs() []string {
	if dirs := s.List("log.dirs"); len(dirs) > 0 {
		return dirs
	}
	return s.List("log.dir")
}

// MetadataLogDir returns metadata.log.dir, or the first data directory.
func (s *Static) MetadataLogDir() string {
	if dir := s.String("metadata.log.dir"); dir != "" {
		return dir
	}
	return s.LogDirs()[0]
}

// filterListeners returns the controller listeners in from or, if controllers is false, the other listeners.
func (s *Static) filterListeners(from []Listener, controllers bool) []Listener {
	var picked []Listener
	for _, l := range from {
		if slices.Contains(s.controllerNames, l.Name) == controllers {
			picked = append(picked, l)
		}
	}
	return picked
}
