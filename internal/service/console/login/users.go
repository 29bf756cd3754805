package login

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
)

// users holds the contents of the users file. Each line has the form name:bcrypt-hash, optionally followed by
// :read-only, :connectors or both. Changes to the file take effect without a restart.
type users struct {
	path  string
	fixed bool // byName does not come from path
	// checking limits the number of concurrent password checks, because bcrypt is CPU-intensive.
	checking chan struct{}

	mu      sync.Mutex
	modTime time.Time // the modification time of the file from which byName was read
	byName  map[string]user
}

// user is an entry of the users file.
type user struct {
	hash       []byte
	readOnly   bool
	connectors bool // the user may access Kafka Connect
}

// maxUsersBytes is the maximum size of the users file.
const maxUsersBytes = 1 << 20

// unknownUserHash is the hash of a random password. It is checked for unknown users, so that the
// response time does not reveal which users exist.
const unknownUserHash = "$2a$10$Qifp0urp9MT3kH00p7Dm8.JywVMsfUNB5Or4z.vDoyR8MTIkq3oni"

func openUsers(path string) (*users, error) {
	u := &users{path: path, checking: make(chan struct{}, 2)}
	return u, u.load()
}

// required reports whether a users file is configured, so that users must log in.
func (u *users) required() bool { return u.path != "" || u.fixed }

// load reads the file if it has changed.
func (u *users) load() error {
	if u.path == "" {
		return nil
	}
	info, err := os.Stat(u.path)
	if err != nil {
		return fmt.Errorf("failed to read the console users file: %w", err)
	}

	u.mu.Lock()
	defer u.mu.Unlock()
	if info.ModTime().Equal(u.modTime) {
		return nil
	}
	if info.Size() > maxUsersBytes {
		return fmt.Errorf("console users file %s is larger than %d bytes", u.path, maxUsersBytes)
	}

	b, err := textfile.Read(u.path)
	if err != nil {
		return fmt.Errorf("failed to read the console users file: %w", err)
	}
	byName, err := parseUsers(b)
	if err != nil {
		return fmt.Errorf("invalid console users file %s: %w", u.path, err)
	}
	u.byName, u.modTime = byName, info.ModTime()
	return nil
}

func parseUsers(b []byte) (map[string]user, error) {
	byName := map[string]user{}
	lines := bufio.NewScanner(bytes.NewReader(b))
	for lineNumber := 1; lines.Scan(); lineNumber++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}

		fields := strings.Split(line, ":")
		if len(fields) < 2 || fields[0] == "" {
			return nil, fmt.Errorf("line %d: expected name:hash[:read-only][:connectors]", lineNumber)
		}

		name, hash, options := fields[0], []byte(fields[1]), fields[2:]
		if slices.ContainsFunc(options, func(option string) bool { return option != "read-only" && option != "connectors" }) {
			return nil, fmt.Errorf("line %d: the fields after the hash must be read-only or connectors", lineNumber)
		}
		if _, err := bcrypt.Cost(hash); err != nil {
			return nil, fmt.Errorf("line %d: invalid bcrypt hash (generate one with brolga console hash-password)", lineNumber)
		}
		if _, twice := byName[name]; twice {
			return nil, fmt.Errorf("line %d: duplicate user", lineNumber)
		}
		byName[name] = user{hash: hash, readOnly: slices.Contains(options, "read-only"), connectors: slices.Contains(options, "connectors")}
	}
	return byName, lines.Err()
}

// checkPassword reports whether a password is correct. It takes several tenths of a second.
func (u *users) checkPassword(name, password string) (user, bool, error) {
	if err := u.load(); err != nil {
		return user{}, false, err
	}

	u.mu.Lock()
	found, known := u.byName[name]
	u.mu.Unlock()
	hash := found.hash
	if !known {
		hash = []byte(unknownUserHash)
	}

	u.checking <- struct{}{}
	err := bcrypt.CompareHashAndPassword(hash, []byte(password))
	<-u.checking
	return found, known && err == nil, nil
}

// find looks up a user by name. If the file becomes unreadable, new logins fail but existing sessions remain valid.
func (u *users) find(name string) (user, bool) {
	_ = u.load() // reported at the next login
	u.mu.Lock()
	defer u.mu.Unlock()
	found, ok := u.byName[name]
	return found, ok
}

// HashPassword returns the bcrypt hash of a password, for use in the users file.
func HashPassword(password []byte) (string, error) {
	b, err := bcrypt.GenerateFromPassword(password, bcrypt.DefaultCost)
	return string(b), err
}

// OpenUsersFile returns a function that checks a password against a users file, for other servers that accept the console's users. It
// fails with weblogin.ErrCredentials if the password is wrong. Changes to the file take effect at the next check.
func OpenUsersFile(path string) (func(name, password string) (readOnly bool, err error), error) {
	u, err := openUsers(path)
	return func(name, password string) (bool, error) {
		found, ok, err := u.checkPassword(name, password)
		if err == nil && !ok {
			err = weblogin.ErrCredentials
		}
		return found.readOnly, err
	}, err
}
