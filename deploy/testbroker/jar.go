package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const (
	javaPackage = "io/brolga/junit"
	jarManifest = "Manifest-Version: 1.0\nAutomatic-Module-Name: io.brolga.junit\nImplementation-Version: %s\n"
	// junitAPI declares the few types of JUnit that the extension refers to, so that compiling it downloads nothing. They are not
	// packaged.
	junitAPI = "package org.junit.jupiter.api.extension; public interface %s { %s }"
)

func (c *contents) writeJar(dir string) error {
	classes, err := compileJava()
	if err != nil {
		return err
	}
	platform := c.goos + "-" + c.goarch
	files := []file{
		{"META-INF/MANIFEST.MF", 0o644, fmt.Appendf(nil, jarManifest, c.version)},
		{"META-INF/LICENSE", 0o644, c.license},
		{"META-INF/THIRD_PARTY_LICENSES", 0o644, c.notices},
		{javaPackage + "/" + platform + "/brolga", 0o755, c.binary},
	}
	return create(dir, fmt.Sprintf("brolga-junit-%s-%s.jar", c.version, platform), append(files, classes...), writeZip)
}

// compileJava returns the classes of the JUnit extension.
func compileJava() ([]file, error) {
	if _, err := exec.LookPath("javac"); err != nil {
		return nil, errors.New("built the Python and npm packages, but not the jar: install JDK 17 or later, and add its javac to the PATH")
	}
	files, err := sourceFiles("java/"+javaPackage+"/*.java", ".")
	if err != nil {
		return nil, err
	}
	for name, method := range map[string]string{
		"ExtensionContext":   "",
		"BeforeAllCallback":  "void beforeAll(ExtensionContext context);",
		"BeforeEachCallback": "void beforeEach(ExtensionContext context);",
		"AfterEachCallback":  "void afterEach(ExtensionContext context);",
		"AfterAllCallback":   "void afterAll(ExtensionContext context);",
	} {
		files = append(files, file{name: name + ".java", data: fmt.Appendf(nil, junitAPI, name, method)})
	}
	dir, err := os.MkdirTemp("", "brolga-javac-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	javac := exec.Command("javac", "--release", "17", "-g", "-parameters", "-d", ".")
	javac.Dir = dir
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(dir, f.name), f.data, 0o600); err != nil {
			return nil, err
		}
		javac.Args = append(javac.Args, f.name)
	}
	if out, err := javac.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("failed to compile the JUnit extension, which needs JDK 17 or later: %w\n%s", err, out)
	}
	return readFiles(os.DirFS(dir), javaPackage+"/*.class", javaPackage)
}
