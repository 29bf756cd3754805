package load

import "fmt"

// Create creates Topic with the default settings; see CreateTopic.
func Create(addr string, partitions, replicas int) error {
	return CreateTopic(addr, Topic, partitions, replicas, nil)
}

// CreateTopic creates a topic and returns once it is served. Every partition has replicas on brokers 1 through replicas, with broker 1
// as the leader. It retries until enough brokers are registered and any previous topic of the same name has been deleted.
func CreateTopic(addr, topic string, partitions, replicas int, settings map[string]string) error {
	c, err := dialWithRetry(addr)
	if err != nil {
		return err
	}
	defer c.Close()

	err = c.retry(createRequest(topic, partitions, replicas, settings), func(r cursor) error {
		r.skip(4 + 4 + 2 + len(topic))
		if code := r.int16(); code != 0 {
			return fmt.Errorf("CreateTopics failed with error code %d", code)
		}
		return nil
	})
	if err != nil {
		return err
	}
	_, err = c.awaitEndOffsets(topic, partitions)
	return err
}

// createRequest encodes CreateTopics version 2.
func createRequest(topic string, partitions, replicas int, settings map[string]string) []byte {
	b := appendString(appendInts(head(19, 2), 1), topic)
	b = appendInts(append(b, 0xff, 0xff), -1, partitions) // the assignment determines the numbers of partitions and replicas
	for partition := range partitions {
		b = appendInts(b, partition, replicas)
		for id := range replicas {
			b = appendInts(b, id+1)
		}
	}

	b = appendInts(b, len(settings))
	for name, value := range settings {
		b = appendString(appendString(b, name), value)
	}
	return seal(append(appendInts(b, 30_000), 0))
}

// FirstAck connects as soon as the broker is listening, lets it create Topic, and returns when it has acknowledged a record.
func FirstAck(addr string) error {
	c, err := dialWithRetry(addr)
	if err != nil {
		return err
	}
	defer c.Close()

	metadata := seal(append(appendString(appendInts(head(3, 4), 1), Topic), 1)) // version 4, with automatic creation
	if _, err := c.call(metadata); err != nil {
		return err
	}
	return c.retry(oneRecord(All, 100), func(r cursor) error { return checkProduced(r, 1) })
}
