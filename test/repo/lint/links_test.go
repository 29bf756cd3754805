package lint_test

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// markdownLink matches a link or an image: [text](target).
	markdownLink = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	// fencedCode matches code blocks, which contain no links.
	fencedCode = regexp.MustCompile("(?ms)^```.*?^```")
	// quotedPath matches a source file mentioned in a document, such as `replica/isr.go`.
	quotedPath = regexp.MustCompile("`([A-Za-z0-9_][A-Za-z0-9_./-]*\\.(?:go|tsx?))`")
	// namedDocument matches a document mentioned in plain text.
	namedDocument = regexp.MustCompile(`docs/[A-Za-z0-9_./-]+\.[a-z]+`)
)

// TestLinks verifies that the target of every link in the documents exists, including heading anchors.
func TestLinks(t *testing.T) {
	links := 0
	for _, file := range tracked(t) {
		if !isDocument(file) {
			continue
		}
		for _, m := range markdownLink.FindAllStringSubmatch(fencedCode.ReplaceAllString(readTracked(t, file), ""), -1) {
			target, heading, _ := strings.Cut(m[1], "#")
			if strings.Contains(target, "://") {
				continue
			}
			links++
			to := file
			if target != "" {
				to = path.Join(path.Dir(file), target)
			}
			if _, err := os.Stat(filepath.Join(root, to)); err != nil {
				t.Errorf("%s: broken link %s", file, m[1])
			} else if heading != "" && !slices.Contains(anchors(readTracked(t, to)), heading) {
				t.Errorf("%s: broken link %s: %s has no such heading", file, m[1], to)
			}
		}
	}
	if links < 20 {
		t.Errorf("found only %d links", links)
	}
}

// TestManualStandsAlone verifies that no page for users links into internal/ or to a design note, which the console and the packages lack.
// The index does, for contributors.
func TestManualStandsAlone(t *testing.T) {
	for _, file := range tracked(t) {
		isForUsers := strings.HasPrefix(file, "docs/") || file == "SECURITY.md" || file == "CHANGELOG.md"
		if !isForUsers || path.Ext(file) != ".md" || file == "docs/README.md" {
			continue
		}
		for _, m := range markdownLink.FindAllStringSubmatch(readTracked(t, file), -1) {
			target := path.Join(path.Dir(file), m[1])
			if strings.HasPrefix(target, "internal/") || strings.Contains(target, "DESIGN.md") {
				t.Errorf("%s links to %s; move what users need from there into docs/", file, m[1])
			}
		}
	}
}

// TestNamedFilesExist verifies that every source file mentioned in a document exists, as does every document mentioned
// in any file.
func TestNamedFilesExist(t *testing.T) {
	files := tracked(t)
	exists := func(name string) bool {
		return slices.ContainsFunc(files, func(f string) bool { return f == name || strings.HasSuffix(f, "/"+name) })
	}
	for _, file := range files {
		if strings.Contains(file, "/testdata/") {
			continue
		}
		text := readTracked(t, file)
		if strings.IndexByte(text, 0) >= 0 {
			continue
		}
		for _, m := range namedDocument.FindAllStringIndex(text, -1) {
			name := text[m[0]:m[1]]
			if _, err := os.Stat(filepath.Join(root, name)); err != nil && startsPath(text, m[0]) {
				t.Errorf("%s mentions %s, which does not exist", file, name)
			}
		}
		if !isDocument(file) {
			continue
		}
		for _, m := range quotedPath.FindAllStringSubmatch(text, -1) {
			if !exists(m[1]) {
				t.Errorf("%s mentions %s, which does not exist", file, m[1])
			}
		}
	}
}

// isDocument reports whether a file describes the present state, unlike the changelog.
func isDocument(file string) bool {
	return strings.HasSuffix(file, ".md") && file != "CHANGELOG.md" && !strings.Contains(file, "/testdata/")
}

// anchors returns the link anchors of a document's headings.
func anchors(text string) []string {
	var names []string
	for line := range strings.Lines(fencedCode.ReplaceAllString(text, "")) {
		title := strings.TrimLeft(line, "#")
		if title == line || !strings.HasPrefix(title, " ") {
			continue
		}
		title = strings.ToLower(strings.TrimSpace(title))
		title = regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(title, "")
		names = append(names, strings.ReplaceAll(title, " ", "-"))
	}
	return names
}

// readTracked returns the content of a tracked file.
func readTracked(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestEveryPageIsListed verifies that readers can find every page, both in the site's navigation and in the repository.
func TestEveryPageIsListed(t *testing.T) {
	navigation, index := readTracked(t, "tools/site/mkdocs.yml"), readTracked(t, "docs/README.md")
	for _, file := range tracked(t) {
		page, ok := strings.CutPrefix(file, "docs/")
		if !ok || !isDocument(file) {
			continue
		}
		if !strings.Contains(navigation, " "+page+"\n") {
			t.Errorf("tools/site/mkdocs.yml does not list %s", page)
		}
		if page != "README.md" && !strings.Contains(index, "("+page+")") {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
}
