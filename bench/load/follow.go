package load

// Follow fetches a partition from the beginning as a replica would, one request at a time. It passes the records to the
// callback, which returns the next fetch offset. Follow returns on the first error.
func Follow(addr string, replica, partition, maxBytes, waitMs int, each func(records []byte) (next int64)) error {
	c, err := dialWithRetry(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	for offset := int64(0); ; {
		b, err := c.call(fetchRequest(replica, partition, offset, maxBytes, waitMs, uncommitted))
		if err != nil {
			return err
		}
		f, err := parseFetched(b)
		if err != nil {
			return err
		}
		if len(f.records) > 0 {
			offset = each(f.records)
		}
	}
}
