// Package tally computes statistics over any number of records in bounded memory. It counts sizes in a histogram, finds
// the most frequent keys with the Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005), estimates distinct
// keys with a k-minimum-values sketch (Bar-Yossef et al., 2002), and counts timestamps in buckets that widen as needed.
//
// The types in this package are not safe for concurrent use.
package tally
