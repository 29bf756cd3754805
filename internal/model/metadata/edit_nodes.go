package metadata

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func (e *Editor) registerBroker(record *wire.RegisterBrokerRecord) {
	broker := &Broker{
		ID:                   record.BrokerId,
		Epoch:                record.BrokerEpoch,
		IncarnationID:        record.IncarnationId,
		Rack:                 cloneString(record.Rack),
		Fenced:               record.Fenced,
		InControlledShutdown: record.InControlledShutdown,
		LogDirs:              cloneList(record.LogDirs),
		CordonedLogDirs:      cloneCordoned(record.CordonedLogDirs),
	}
	for _, p := range record.EndPoints {
		broker.Endpoints = append(broker.Endpoints, Endpoint{Name: p.Name, Host: p.Host, Port: p.Port, Protocol: p.SecurityProtocol})
	}
	for _, f := range record.Features {
		broker.Features = append(broker.Features, FeatureRange{Name: f.Name, Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion})
	}

	touch(&e.touched.brokers, broker.ID)
	e.next.brokers = withID(e.next.brokers, brokerID, broker)
}

// cloneCordoned copies dirs, preserving the difference between nil (not reported) and empty (none cordoned).
func cloneCordoned(dirs []wire.UUID) []wire.UUID {
	if dirs == nil {
		return nil
	}
	return append([]wire.UUID{}, dirs...)
}

// brokerIndex returns the broker's index if it has the given epoch. A record for an earlier incarnation must not modify
// a later one.
func (e *Editor) brokerIndex(id int32, epoch int64) (int, error) {
	i, ok := findID(e.next.brokers, brokerID, id)
	if !ok {
		return 0, fmt.Errorf("%w: broker %d is not registered", ErrMismatch, id)
	}
	if got := e.next.brokers[i].Epoch; got != epoch {
		return 0, fmt.Errorf("%w: the record has epoch %d, but broker %d has epoch %d", ErrMismatch, epoch, id, got)
	}
	return i, nil
}

func (e *Editor) unregisterBroker(r *wire.UnregisterBrokerRecord) error {
	i, err := e.brokerIndex(r.BrokerId, r.BrokerEpoch)
	if err != nil {
		return err
	}

	touch(&e.touched.brokers, r.BrokerId)
	e.next.brokers = withoutID(e.next.brokers, i)
	return nil
}

// Values of the BrokerRegistrationChangeRecord fields. Fenced may have any of the three values, and
// InControlledShutdown only the last two.
const (
	flagCleared   int8 = -1
	flagUnchanged int8 = 0
	flagSet       int8 = 1
)

func (e *Editor) changeRegistration(record *wire.BrokerRegistrationChangeRecord) error {
	if record.Fenced < flagCleared || record.Fenced > flagSet {
		return fmt.Errorf("%w: invalid Fenced value %d", ErrMismatch, record.Fenced)
	}
	if record.InControlledShutdown < flagUnchanged || record.InControlledShutdown > flagSet {
		return fmt.Errorf("%w: invalid InControlledShutdown value %d", ErrMismatch, record.InControlledShutdown)
	}

	return e.changeBroker(record.BrokerId, record.BrokerEpoch, func(b *Broker) {
		if record.Fenced != flagUnchanged {
			b.Fenced = record.Fenced == flagSet
			b.FencedMs = e.TimestampMs
		}
		if record.InControlledShutdown == flagSet {
			b.InControlledShutdown = true
		}
		if len(record.LogDirs) > 0 {
			b.LogDirs = cloneList(record.LogDirs)
		}
		if record.CordonedLogDirs != nil {
			b.CordonedLogDirs = cloneCordoned(record.CordonedLogDirs)
		}
	})
}

// changeBroker replaces a registration with a changed copy, because published images share the original. The copy is shallow, so
// change must replace slices instead of modifying them.
func (e *Editor) changeBroker(id int32, epoch int64, change func(*Broker)) error {
	i, err := e.brokerIndex(id, epoch)
	if err != nil {
		return err
	}

	b := *e.next.brokers[i]
	change(&b)
	touch(&e.touched.brokers, id)
	e.next.brokers = withID(e.next.brokers, brokerID, &b)
	return nil
}

func (e *Editor) registerController(r *wire.RegisterControllerRecord) {
	c := &Controller{ID: r.ControllerId, IncarnationID: r.IncarnationId}
	for _, p := range r.EndPoints {
		c.Endpoints = append(c.Endpoints, Endpoint{Name: p.Name, Host: p.Host, Port: p.Port, Protocol: p.SecurityProtocol})
	}
	for _, f := range r.Features {
		c.Features = append(c.Features, FeatureRange{Name: f.Name, Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion})
	}

	touch(&e.touched.controllers, c.ID)
	e.next.controllers = withID(e.next.controllers, controllerID, c)
}

func (e *Editor) unregisterController(r *wire.UnregisterControllerRecord) error {
	i, ok := findID(e.next.controllers, controllerID, r.ControllerId)
	if !ok {
		return fmt.Errorf("%w: controller %d is not registered", ErrMismatch, r.ControllerId)
	}

	touch(&e.touched.controllers, r.ControllerId)
	e.next.controllers = withoutID(e.next.controllers, i)
	return nil
}
