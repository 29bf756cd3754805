package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// BrokerRegistration assigns a broker epoch to a new broker incarnation (KIP-631). The broker stays fenced until a
// heartbeat requests unfencing. A retry from the same incarnation returns the same epoch.
func (c *Controller) BrokerRegistration(caller Caller, req *wire.BrokerRegistrationRequest) (*wire.BrokerRegistrationResponse, error) {
	// Each iteration commits one batch, and the last one contains the registration.
	for {
		more := false
		resp, err := decide(c, func(d *decision) (*wire.BrokerRegistrationResponse, error) {
			var epoch int64
			var apiErr *apiError
			epoch, more, apiErr = d.register(caller, req)
			if apiErr != nil {
				d.records = nil
				d.Log.Warn("Rejected broker registration", "broker", req.BrokerId, "err", *apiErr.text)
			}
			return &wire.BrokerRegistrationResponse{ErrorCode: apiErr.codeOf(), BrokerEpoch: epoch}, nil
		})
		if err != nil || !more {
			return resp, err
		}
	}
}

// register adds the records that clean up after the broker's previous incarnation and register the new one. If they do
// not fit into one batch, it adds part of the cleanup and returns more = true, and must be called again.
func (d *decision) register(caller Caller, req *wire.BrokerRegistrationRequest) (epoch int64, more bool, apiErr *apiError) {
	old := d.image.Broker(req.BrokerId)
	if apiErr := d.checkRegistration(caller, req, old); apiErr != nil {
		return -1, false, apiErr
	}

	record := d.registration(req)
	// The same incarnation has not restarted, so it keeps its epoch, its state and its partitions.
	if old != nil && old.IncarnationID == req.IncarnationId {
		record.BrokerEpoch, record.Fenced, record.InControlledShutdown = old.Epoch, old.Fenced, old.InControlledShutdown
		d.add(record)
		return record.BrokerEpoch, false, nil
	}

	// A broker sends its previous epoch only if it cannot have lost acknowledged records, such as after a clean
	// shutdown. A broker without a previous registration is assumed to have lost records.
	intact := old != nil && (req.PreviousBrokerEpoch == old.Epoch || continuesRegistration(req, old))
	// The replicas in a directory that is gone are removed first, whatever the shutdown was like. removeBroker handles the others.
	lost := func(p *metadata.Partition) bool { return !d.keepsDirectory(req, p) }
	kept := func(p *metadata.Partition) bool { return d.keepsDirectory(req, p) && (old != nil || !d.neverLed(p)) }
	if d.removeWipedReplicas(req.BrokerId, lost) || d.removeBroker(req.BrokerId, intact, kept) {
		return -1, true, nil
	}

	// The log end offset grows with each registration, so every epoch is unique.
	record.BrokerEpoch = d.end
	d.add(record)
	d.recommissionIfNew(req)
	d.Log.Info("Registering broker", "broker", req.BrokerId, "epoch", record.BrokerEpoch, "intact", intact,
		"changedPartitions", len(d.records)-1)

	// The broker's file is adopted in the batch of the registration, so it applies from the first image that the broker publishes. The
	// decision's image lacks that registration.
	var features []metadata.FeatureRange
	for _, feature := range req.Features {
		features = append(features, metadata.FeatureRange{Name: feature.Name})
	}
	files := d.files()
	files.SetBroker(req.BrokerId, features)
	for _, warning := range files.Disagreements(d.image, d.Static) {
		d.Log.Warn(warning)
	}
	d.adoptFiles(files)
	d.expectMoreBrokers(caller, req.BrokerId, files)
	return record.BrokerEpoch, false, nil
}

// continuesRegistration reports whether the broker's previous process crashed before it could save its epoch, and has therefore
// acknowledged nothing. The first halves of their incarnation IDs are then equal; see logdir.Dirs.Registering.
func continuesRegistration(req *wire.BrokerRegistrationRequest, old *metadata.Broker) bool {
	return req.PreviousBrokerEpoch >= 0 && [8]byte(req.IncarnationId[:]) == [8]byte(old.IncarnationID[:])
}

// keepsDirectory reports whether the registering broker still has the replica's log directory. If the directory was
// removed from log.dirs, its records are lost even after a clean shutdown.
func (d *decision) keepsDirectory(req *wire.BrokerRegistrationRequest, p *metadata.Partition) bool {
	dir := p.Directory(req.BrokerId)
	return !d.recordsDirectories() || dir == metadata.UnassignedDir || dir == metadata.MigratingDir || slices.Contains(req.LogDirs, dir)
}

// registration returns the registration record for a broker, which starts out fenced.
func (d *decision) registration(req *wire.BrokerRegistrationRequest) *wire.RegisterBrokerRecord {
	record := &wire.RegisterBrokerRecord{
		BrokerId: req.BrokerId, IncarnationId: req.IncarnationId, Rack: req.Rack, Fenced: true,
	}
	for _, l := range req.Listeners {
		record.EndPoints = append(record.EndPoints, wire.RegisterBrokerRecordBrokerEndpoint(l))
	}
	for _, feature := range req.Features {
		record.Features = append(record.Features, wire.RegisterBrokerRecordBrokerFeature(feature))
	}
	if d.recordsDirectories() {
		record.LogDirs = req.LogDirs
	}
	return record
}

// checkRegistration returns the reason why the broker may not register, or nil. old is the current registration of its ID, or nil.
func (d *decision) checkRegistration(caller Caller, req *wire.BrokerRegistrationRequest, old *metadata.Broker) *apiError {
	if req.ClusterId != d.ClusterID {
		return reject(wire.InconsistentClusterId, "Expected cluster ID %s, but got cluster ID %s", d.ClusterID, req.ClusterId)
	}

	// The broker in the controller's process need not wait for the old session to expire. Its predecessor cannot be
	// alive, because both would use the same data directories.
	newIncarnation := old != nil && old.IncarnationID != req.IncarnationId
	if newIncarnation && d.sessionAlive(old) && !caller.InProcess {
		return reject(wire.DuplicateBrokerRegistration, "Another broker is registered with that broker id. If the broker "+
			"was recently restarted this should self-resolve once the heartbeat manager expires the broker's session.")
	}

	if req.IsMigratingZkBroker {
		return reject(wire.BrokerIdNotRegistered, "Controller does not support registering ZK brokers.")
	}

	if d.recordsDirectories() {
		if apiErr := d.checkDirectories(req); apiErr != nil {
			return apiErr
		}
	}
	return d.checkFeatures(req)
}

// checkDirectories requires at least one directory, and rejects IDs that are reserved, repeated or registered by another broker.
func (d *decision) checkDirectories(req *wire.BrokerRegistrationRequest) *apiError {
	if len(req.LogDirs) == 0 {
		return reject(wire.InvalidRegistration, "No directories specified in request")
	}
	for i, dir := range req.LogDirs {
		if metadata.ReservedDir(dir) {
			return reject(wire.InvalidRegistration, "Reserved directory ID in request")
		}
		if slices.Contains(req.LogDirs[:i], dir) {
			return reject(wire.InvalidRegistration, "Duplicate directory ID in request")
		}
		for b := range d.image.Brokers() {
			if b.ID != req.BrokerId && slices.Contains(b.LogDirs, dir) {
				return reject(wire.InvalidRegistration, "Broker %d is already registered with directory %s", b.ID, dir)
			}
		}
	}
	return nil
}

// checkFeatures verifies that the broker supports every finalized feature level. A feature that it does not list is
// supported at level 0 only.
func (d *decision) checkFeatures(req *wire.BrokerRegistrationRequest) *apiError {
	known := make(map[string]bool, len(req.Features))
	for _, feature := range req.Features {
		known[feature.Name] = true
		if level := d.image.Feature(feature.Name); level < feature.MinSupportedVersion || level > feature.MaxSupportedVersion {
			return unsupportedLevel(feature.Name, level, feature.MinSupportedVersion, feature.MaxSupportedVersion)
		}
	}

	if !known[metadata.MetadataVersion] {
		return reject(wire.InvalidRegistration, "Request features do not contain '%s'", metadata.MetadataVersion)
	}

	for name, level := range d.image.FinalizedFeatures() {
		if !known[name] {
			return unsupportedLevel(name, level, 0, 0)
		}
	}
	return nil
}

func unsupportedLevel(name string, level, low, high int16) *apiError {
	return reject(wire.UnsupportedVersion, "Unable to register because the broker does not support finalized version %d of %s. "+
		"The broker wants a version between %d and %d, inclusive.", level, name, low, high)
}
