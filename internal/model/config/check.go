package config

import (
	"slices"
	"strconv"
	"strings"
)

// check resolves roles and listeners and validates constraints between keys, as Kafka's KafkaConfig does at startup.
func (s *Static) check() error {
	// The order matters, because a step uses the roles, voters and listeners that earlier steps have stored in s.
	for _, step := range []func() error{
		s.checkRoles, s.checkQuorum, s.checkListeners, s.checkAdvertised,
		s.checkInterBroker, s.checkAdvertisedNames, s.checkEarlyStart, s.checkStorage, s.checkTables, s.checkRules,
		s.checkWebhook, s.checkNoDefaultProtection,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// checkWebhook rejects a webhook on a broker that would never call it.
func (s *Static) checkWebhook() error {
	if s.String("console.webhook.url") != "" && s.String("console.listener") == "none" && s.HasRole(RoleBroker) {
		return invalid("console.webhook.url requires the built-in console, which console.listener=none disables. ",
			"If you run a standalone console, set it there instead.")
	}
	return nil
}

// checkRules performs the checks that also apply to dynamic updates.
func (s *Static) checkRules() error {
	for _, step := range []func() error{s.checkLog, s.checkReplica, s.checkConnections, s.checkGroups, s.checkCodecs} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// invalid returns an InvalidError whose text is the concatenation of parts.
func invalid(parts ...string) error { return &InvalidError{strings.Join(parts, "")} }

// checkRoles checks that process.roles and node.id are set, and stores their values.
func (s *Static) checkRoles() error {
	for _, name := range []string{"process.roles", "node.id"} {
		if !s.IsSet(name) {
			return missingKeyError(name)
		}
	}

	for _, r := range s.List("process.roles") {
		s.roles = append(s.roles, Role(r))
	}
	s.nodeID = int32(s.Int("node.id"))
	return nil
}

// missingKeyError returns an error with Kafka's message for a required key that is not set.
func missingKeyError(name string) error {
	return invalid(`Missing required configuration "`, name, `" which has no default value.`)
}

// checkQuorum parses voters and bootstrap servers. Unlike in Kafka, a node with both roles may have neither: it then
// forms a single-node quorum.
func (s *Static) checkQuorum() (err error) {
	if s.voters, err = parseVoters(s.List(votersKey)); err != nil {
		return err
	}
	if s.bootstrap, err = parseBootstrap(s.List(bootstrapKey)); err != nil {
		return err
	}

	combined := s.HasRole(RoleBroker) && s.HasRole(RoleController)
	if s.IsStandalone() && combined {
		return nil
	}

	if !s.IsSet("controller.listener.names") {
		return missingKeyError("controller.listener.names")
	}
	if s.IsStandalone() {
		return invalid("If using process.roles, either ", bootstrapKey, " must contain the set of bootstrap controllers or ",
			votersKey, " must contain a parseable set of controllers.")
	}

	return s.checkVoterID()
}

// checkVoterID checks that node.id is among the voters if the node is a controller, and is not if the node is only a
// broker.
func (s *Static) checkVoterID() error {
	if len(s.voters) == 0 {
		return nil
	}

	ids := make([]string, len(s.voters))
	isVoter := false
	for i, v := range s.voters {
		ids[i] = strconv.Itoa(int(v.ID))
		isVoter = isVoter || v.ID == s.nodeID
	}

	nodeID := strconv.Itoa(int(s.nodeID))
	voters := " the set of voters " + votersKey + "=Set(" + strings.Join(ids, ", ") + ")"
	switch controller := s.HasRole(RoleController); {
	case controller && !isVoter:
		return invalid("If process.roles contains the 'controller' role, the node id ", nodeID, " must be included in", voters)
	case !controller && isVoter:
		return invalid("If process.roles contains just the 'broker' role, the node id ", nodeID, " must not be included in", voters)
	}
	return nil
}

// checkListeners parses listeners and separates the controller's from the others.
func (s *Static) checkListeners() error {
	for _, n := range s.List("controller.listener.names") {
		s.controllerNames = append(s.controllerNames, strings.ToUpper(n))
	}

	protocols, err := s.protocolMap()
	if err != nil {
		return err
	}

	if s.listeners, err = parseListeners(s.List("listeners"), protocols, true); err != nil {
		return err
	}
	if err := s.checkControllerListeners(); err != nil {
		return err
	}

	for _, name := range s.controllerNames {
		if _, ok := protocols[name]; !ok {
			return invalid("Controller listener with name ", name,
				" defined in controller.listener.names not found in listener.security.protocol.map",
				"  (an explicit security mapping for each controller listener is required if listener.security.protocol.map is non-empty, ",
				"or if there are security protocols other than PLAINTEXT in use)")
		}
	}
	return nil
}

// protocolMap parses listener.security.protocol.map. If it is not set, controller listeners of any name are PLAINTEXT,
// unless another protocol is in use.
func (s *Static) protocolMap() (map[string]Protocol, error) {
	protocols, err := parseProtocolMap(s.String("listener.security.protocol.map"))
	if err != nil || s.IsSet("listener.security.protocol.map") {
		return protocols, err
	}

	for _, entry := range s.List("listeners") {
		l, ok := parseListener(entry)
		if p, known := protocols[l.Name]; ok && known && p != Plaintext {
			return protocols, nil
		}
	}

	for _, name := range s.controllerNames {
		if _, ok := protocols[name]; !ok {
			protocols[name] = Plaintext
		}
	}
	return protocols, nil
}

// checkControllerListeners checks that controller.listener.names is consistent with listeners and the node's roles.
func (s *Static) checkControllerListeners() error {
	own := s.ControllerListeners()
	switch {
	case !s.HasRole(RoleController):
		if len(own) > 0 {
			return invalid("controller.listener.names must not contain a value appearing in the 'listeners' configuration " +
				"when running KRaft with just the broker role")
		}
	case !s.HasRole(RoleBroker) && len(own) < len(s.listeners):
		return invalid("The listeners config must only contain KRaft controller listeners from controller.listener.names " +
			"when process.roles=controller")
	case s.IsStandalone() && len(s.controllerNames) == 0:
		// A single-node quorum needs no controller listener.
	case len(own) == 0:
		return invalid("controller.listener.names must contain at least one value appearing in the 'listeners' " +
			"configuration when running the KRaft controller role")
	case len(own) < len(s.controllerNames):
		return invalid("controller.listener.names must only contain values appearing in the 'listeners' configuration " +
			"when running the KRaft controller role")
	}
	return nil
}

// checkEarlyStart checks that the listeners in early.start.listeners exist.
func (s *Static) checkEarlyStart() error {
	for _, name := range s.List("early.start.listeners") {
		inControllerNames := slices.Contains(s.controllerNames, strings.ToUpper(name))
		inListeners := slices.ContainsFunc(s.listeners, func(l Listener) bool { return strings.EqualFold(l.Name, name) })
		if !inControllerNames && !inListeners {
			return invalid("early.start.listeners contains listener ", name, ", but this is not contained in listeners or controller.listener.names")
		}
	}
	return nil
}
