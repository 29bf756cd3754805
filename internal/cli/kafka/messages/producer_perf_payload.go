package messages

import (
	"math/rand/v2"
	"regexp"
	"strconv"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// payloadSource returns the value or the key of the i-th record. It is called with increasing i.
type payloadSource func(i int64) []byte

// payload returns the source of values that the options select.
func (p *producerPerfArgs) payload(env *process.Env, given *argparse.Result, random *rand.Rand) (payloadSource, error) {
	switch {
	case given.Has(p.payloadFile):
		delimiter := given.Value(p.delimiter)
		if delimiter == `\n` { // the default is these two characters, as the help prints them
			delimiter = "\n"
		}
		payloads, err := readPayloads(env, given.Value(p.payloadFile), delimiter)
		if err != nil {
			return nil, err
		}
		return func(int64) []byte { return payloads[env.Random(len(payloads))] }, nil
	case given.Has(p.payloadMonotonic):
		return func(i int64) []byte { return strconv.AppendInt(nil, i, 10) }, nil
	}
	return randomLetters(int(given.Number(p.recordSize)), random), nil
}

// keys returns a source of integer keys below limit, in round-robin or random order, or of null keys.
func keys(distribution string, limit int64, random *rand.Rand) payloadSource {
	switch distribution {
	case "range":
		return func(i int64) []byte { return strconv.AppendInt(nil, i%limit, 10) }
	case "random":
		return func(int64) []byte { return strconv.AppendInt(nil, random.Int64N(limit), 10) }
	}
	return func(int64) []byte { return nil }
}

// randomLetters returns a source of values made of random capital letters. Each value is a new slice, because the
// client retains it until it is sent.
func randomLetters(size int, random *rand.Rand) payloadSource {
	const letters = 26
	return func(int64) []byte {
		value := make([]byte, size)
		var bits uint64
		for i := range value {
			// One random number provides eight letters.
			if i%8 == 0 {
				bits = random.Uint64()
			}
			value[i] = 'A' + byte(bits&0xff)%letters
			bits >>= 8
		}
		return value
	}
}

// readPayloads splits a file as Java's Scanner does. One delimiter is skipped before each value, so an empty value
// requires consecutive delimiters.
func readPayloads(env *process.Env, path, delimiter string) ([][]byte, error) {
	env.Outln("Reading payloads from: " + java.AbsolutePath(path))
	raw, err := textfile.Read(path)
	if err != nil || len(raw) == 0 {
		return nil, java.IllegalArgument("File does not exist or empty file provided.")
	}

	pattern, err := regexp.Compile(delimiter)
	if err != nil {
		return nil, &java.Exception{Class: "java.util.regex.PatternSyntaxException", Text: err.Error()}
	}

	payloads := cutPayloads(raw, pattern)
	env.Outf("Number of records read: %d\n", len(payloads))
	if len(payloads) == 0 {
		return nil, java.IllegalArgument("No payload file, record size or payload-monotonic option provided.")
	}
	return payloads, nil
}

// cutPayloads splits raw for readPayloads. A match of length zero does not count as a delimiter.
func cutPayloads(raw []byte, delimiter *regexp.Regexp) [][]byte {
	var payloads [][]byte
	for {
		if at := delimiter.FindIndex(raw); at != nil && at[0] == 0 && at[1] > 0 {
			raw = raw[at[1]:]
		}
		if len(raw) == 0 {
			return payloads
		}

		end := len(raw)
		if at := delimiter.FindIndex(raw); at != nil && at[1] > at[0] {
			end = at[0]
		}
		payloads = append(payloads, raw[:end:end])
		raw = raw[end:]
	}
}
