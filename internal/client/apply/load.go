package apply

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
)

// maxFileBytes limits each YAML file and each file that it refers to.
const maxFileBytes = 32 << 20

// Loader reads YAML files. They may come from someone else, so by default a file can refer only to the files in and below its own
// directory, and cannot expand environment variables.
type Loader struct {
	// LookupEnv, such as os.LookupEnv, provides the passwords for passwordEnv.
	LookupEnv func(string) (string, bool)
	// Stdin, if not nil, is read for the path "-". It has no directory, so it can refer only to files in AllowedDirs.
	Stdin io.Reader
	// AllowedDirs are further directories whose trees the files may refer to.
	AllowedDirs []string
	// Variables are the values of ${NAME}. If there are none, such text is left as it is.
	Variables map[string]string
	// Warn, if not nil, is told about the first ${NAME} that is left as it is.
	Warn func(string)

	trusted bool // any file may be referred to
}

// Load is Loader.Load for a file that is part of the process's own configuration, and may therefore refer to files anywhere, such
// as a mounted secret.
func Load(path string, lookupEnv func(string) (string, bool)) (*File, error) {
	return Loader{LookupEnv: lookupEnv, trusted: true}.Load(path)
}

// Load reads files of at most 32 MiB each, and validates them as a whole. A directory stands for the .yaml and .yml files in its
// tree, in lexical order and without hidden ones. The error lists all problems, each on a line of the form "path:line: message".
func (l Loader) Load(paths ...string) (*File, error) {
	var all []source
	for _, path := range paths {
		found, err := l.sources(path)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}

	p := &parser{lookupEnv: l.LookupEnv, readFile: l.read, variables: l.Variables, warn: l.Warn}
	return p.parse(all...)
}

// source is a YAML file.
type source struct {
	name string
	dir  string // "" for standard input
	text []byte
	base int // see sources
}

// sources reads the YAML files that a path stands for: standard input, a file, or those in a directory.
func (l Loader) sources(path string) ([]source, error) {
	if path == "-" && l.Stdin != nil {
		text, err := readLimited(io.NopCloser(l.Stdin), nil)
		return []source{{name: "stdin", text: text}}, err
	}

	if !isDir(path) {
		text, err := readLimited(os.Open(path))
		return []source{{name: path, dir: dirOf(path), text: text}}, err
	}

	found, err := l.walk(path)
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("%s has no .yaml or .yml files", path)
	}
	return found, err
}

// walk reads the YAML files in a tree. It skips only hidden ones, because Options.Prune would delete the resources of a file that
// was overlooked.
func (l Loader) walk(top string) (all []source, err error) {
	err = fs.WalkDir(os.DirFS(top), ".", func(name string, entry fs.DirEntry, err error) error {
		path := filepath.Join(top, name)
		extension := strings.ToLower(filepath.Ext(name))
		switch {
		case err != nil || name == ".":
			return err
		case strings.HasPrefix(entry.Name(), ".") && entry.IsDir():
			return fs.SkipDir
		case strings.HasPrefix(entry.Name(), ".") || entry.IsDir():
		case isDir(path):
			return fmt.Errorf("%s is a symbolic link to a directory; name the files and directories to apply one by one", path)
		case extension == ".yaml" || extension == ".yml":
			text, err := l.read(top, path)
			all = append(all, source{name: path, dir: filepath.Dir(path), text: text})
			return err
		}
		return nil
	})
	return all, err
}

// dirOf returns the directory of a file, or "" for a stream such as /dev/stdin, whose directory has nothing to do with it.
func dirOf(path string) string {
	dir := filepath.Dir(path)
	resolved, err := realPath(dir)
	isStream := resolved == "/dev" || resolved == "/dev/fd" || strings.HasPrefix(resolved, "/proc/")
	if err != nil || isStream {
		return ""
	}
	return dir
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// read reads a file if, with its symbolic links resolved, it is in the tree of dir or of an allowed directory. dir may be "".
func (l Loader) read(dir, path string) ([]byte, error) {
	if l.trusted {
		return readLimited(os.Open(path))
	}

	target, err := realPath(path)
	if err != nil {
		return nil, err
	}

	for _, allowed := range append([]string{dir}, l.AllowedDirs...) {
		if allowed == "" {
			continue
		}
		root, err := realPath(allowed)
		if err != nil {
			return nil, err
		}
		if relative, err := filepath.Rel(root, target); err == nil && filepath.IsLocal(relative) {
			return readLimited(os.OpenInRoot(root, relative)) // a link that is changed meanwhile cannot lead outside either
		}
	}

	reason := "is outside the directory " + dir
	if dir == "" {
		reason = "cannot be named on standard input"
	}
	return nil, fmt.Errorf("%s %s; if you mean to send it to the cluster, add --allow-dir %s", target, reason, filepath.Dir(target))
}

// realPath returns an absolute path without symbolic links.
func realPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		current, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = current + string(filepath.Separator) + path // Join would remove ".." before the links are resolved
	}
	return filepath.EvalSymlinks(path)
}

// readLimited reads the text of a file and closes it, unless opening it has failed with err.
func readLimited(in io.ReadCloser, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer in.Close()

	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(in), maxFileBytes+1))
	if len(text) > maxFileBytes {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFileBytes>>20)
	}
	return text, err
}

// sources are the files of a File. Within this package, lines are numbered across all of them, so that one number also identifies
// the file: line n of a file has the number base+n. 0 is in no file.
type sources []source

// locate returns the file that has a line, and the line's number in that file.
func (s sources) locate(line int) (name string, number int) {
	for _, file := range slices.Backward(s) {
		if line >= file.base {
			return file.name, line - file.base
		}
	}
	return s.String(), 0
}

// String lists the names of the files.
func (s sources) String() string {
	var names []string
	for _, file := range s {
		names = append(names, file.name)
	}
	return strings.Join(names, ", ")
}

// describe returns "line 2", or "line 2 of a.yaml" if there are several files.
func (s sources) describe(line int) string {
	name, number := s.locate(line)
	if len(s) == 1 {
		return fmt.Sprintf("line %d", number)
	}
	return fmt.Sprintf("line %d of %s", number, name)
}
