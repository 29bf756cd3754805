package io.brolga.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.*;
import java.nio.file.*;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.regex.*;

/** A broker process and its control channel. It has its own minimal JSON support, so that the jar depends on no library. */
final class Server {
    private static final Pattern FIELD = Pattern.compile("\"([^\"]+)\":(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"|(-?\\d+))");
    private static final Pattern UNSAFE = Pattern.compile("[\"\\\\\\p{Cntrl}]");
    private static Path binary;
    private static Process cleaner; // its pipe would be closed if it were collected

    private final Process process;
    private final Path log;
    final Map<String, String> ready;
    volatile boolean closed;

    Server(List<String> arguments, Duration timeout) {
        try {
            List<String> command = new ArrayList<>(List.of(extract().toString(), "server", "--ephemeral", "--control"));
            command.addAll(arguments);
            log = Files.createTempFile(binary.getParent(), "brolga-", ".log");
            process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        } catch (IOException e) {
            throw new IllegalStateException("failed to run brolga from the directory java.io.tmpdir: " + e.getMessage(), e);
        }
        var firstLine = CompletableFuture.supplyAsync(this::readLine, task -> new Thread(task).start());
        String line = firstLine.completeOnTimeout("", timeout.toMillis(), MILLISECONDS).join();
        if ("".equals(line)) {
            close();
            throw new IllegalStateException("brolga did not start within " + timeout.toMillis() + " ms\n" + log());
        }
        ready = parse(line);
    }

    /** Extracts the executable once for each JVM, into a new directory that only its user can access. */
    private static synchronized Path extract() throws IOException {
        if (binary != null) {
            return binary;
        }
        String os = System.getProperty("os.name").toLowerCase(Locale.ROOT).replace("mac os x", "darwin");
        String platform = os + "-" + System.getProperty("os.arch").replace("x86_64", "amd64").replace("aarch64", "arm64");
        try (InputStream packaged = Server.class.getResourceAsStream(platform + "/brolga")) {
            Objects.requireNonNull(packaged, "this jar is for another platform; use the one for " + platform);
            Path dir = Files.createTempDirectory("brolga-junit-").toAbsolutePath();
            // A shutdown hook would not run if the JVM is killed, so a shell waits for the end of a pipe. With setsid, it also
            // survives SIGKILL to the JVM's process group.
            String script = "trap '' HUP INT TERM; read -r line; command -p rm -rf -- \"$0\"";
            String launcher = Files.isExecutable(Path.of("/usr/bin/setsid")) ? "/usr/bin/setsid" : "/usr/bin/env";
            cleaner = new ProcessBuilder(launcher, "/bin/sh", "-c", script, dir.toString()).start();
            Files.copy(packaged, dir.resolve("brolga"));
            binary = Files.setPosixFilePermissions(dir.resolve("brolga"), PosixFilePermissions.fromString("r-x------"));
        }
        return binary;
    }

    String log() {
        try {
            return new String(Files.readAllBytes(log), UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized Map<String, String> call(Map<String, ?> command) {
        if (closed) {
            throw new IllegalStateException("the broker has been stopped and its data deleted; for an outage, use stopNodes instead");
        }
        new PrintStream(process.getOutputStream(), true, UTF_8).println(toJson(command)); // the read below reports a failure
        Map<String, String> reply = parse(readLine());
        if (reply.containsKey("error")) {
            throw new IllegalArgumentException(reply.get("error"));
        }
        return reply;
    }

    void close() {
        closed = true;
        process.destroy();
        if (process.onExit().completeOnTimeout(null, 10_000, MILLISECONDS).join() == null) {
            process.destroyForcibly().onExit().join();
        }
    }

    /** Returns null if the process has ended. */
    private String readLine() {
        try {
            return process.inputReader(UTF_8).readLine();
        } catch (IOException e) {
            return null;
        }
    }

    /** Returns the strings and integers in a result of readLine by name, including those of nested objects. */
    private Map<String, String> parse(String line) {
        if (line == null) {
            throw new IllegalStateException("brolga exited with code " + process.onExit().join().exitValue() + "\n" + log());
        }
        Map<String, String> fields = new HashMap<>();
        for (Matcher field = FIELD.matcher(line); field.find(); ) {
            fields.put(field.group(1), field.group(2) == null ? field.group(3) : field.group(2).translateEscapes());
        }
        return fields;
    }

    private static String toJson(Object value) {
        if (value instanceof Map<?, ?> map) {
            return "{" + String.join(",", map.keySet().stream().map(key -> toJson(key) + ":" + toJson(map.get(key))).toList()) + "}";
        }
        if (value instanceof Number || value instanceof Boolean || value instanceof List) { // the only lists are of node IDs
            return value.toString();
        }
        return '"' + UNSAFE.matcher(value.toString()).replaceAll(c -> String.format("\\\\u%04x", (int) c.group().charAt(0))) + '"';
    }
}
