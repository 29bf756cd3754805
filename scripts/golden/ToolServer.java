import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.net.StandardProtocolFamily;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs Kafka's tools on behalf of tool.py. Each run is isolated like a separate process, with
 * its own streams, exit code, shutdown hooks and static variables. Reusing one warm JVM
 * takes a tenth of the CPU time of starting one per command.
 *
 *   java … ToolServer.java SOCKET TOOLS_JAR
 */
public class ToolServer {
    static final InheritableThreadLocal<Run> CURRENT = new InheritableThreadLocal<>();

    public static void main(String[] args) throws Exception {
        new Throwable().getStackTrace(); // preload the stack trace classes; an interrupted load would break them for later runs
        URL tools = Path.of(args[1]).toUri().toURL();
        System.setSecurityManager(new ExitCatcher());
        System.setOut(new PrintStream(new RunOutput(1), true, Charset.defaultCharset()));
        System.setErr(new PrintStream(new RunOutput(2), true, Charset.defaultCharset()));
        System.setIn(new RunInput());
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        server.bind(UnixDomainSocketAddress.of(args[0]));
        for (int i = 0; ; i++) {
            Run run = new Run(server.accept(), tools, i);
            new Thread(run::serve, "serve-" + i).start();
        }
    }

    /** Ends a run at the point where the tool would exit the process. */
    static class ExitCatcher extends SecurityManager {
        @Override public void checkPermission(java.security.Permission permission) { }

        @Override public void checkPermission(java.security.Permission permission, Object context) { }

        @Override public void checkExit(int status) {
            Run run = CURRENT.get();
            if (run != null) {
                run.end(status);
                throw new ThreadDeath();
            }
        }
    }

    static class RunOutput extends OutputStream {
        final int stream;

        RunOutput(int stream) { this.stream = stream; }

        @Override public void write(int b) { write(new byte[] {(byte) b}, 0, 1); }

        @Override public void write(byte[] bytes, int offset, int length) {
            Run run = CURRENT.get();
            if (run != null) run.send(stream, bytes, offset, length);
        }
    }

    static class RunInput extends InputStream {
        @Override public int read() { return CURRENT.get().stdin.read(); }

        @Override public int read(byte[] to, int offset, int length) { return CURRENT.get().stdin.read(to, offset, length); }

        @Override public int available() { return CURRENT.get().stdin.available(); }
    }

    static class Run {
        final SocketChannel socket;
        final ThreadGroup threads;
        final URL tools;
        ByteArrayInputStream stdin;
        boolean ending, ended;

        Run(SocketChannel socket, URL tools, int id) {
            this.socket = socket;
            this.tools = tools;
            threads = new ThreadGroup("run-" + id);
        }

        /** Uses the channel directly, because its streams cannot read and write concurrently. */
        ByteBuffer read(int size) throws IOException {
            ByteBuffer buffer = ByteBuffer.allocate(size);
            while (buffer.hasRemaining()) {
                if (socket.read(buffer) < 0) throw new EOFException();
            }
            return buffer.flip();
        }

        byte[] field() throws IOException { return read(read(4).getInt()).array(); }

        void serve() {
            try {
                String[] words = new String[read(4).getInt()];
                for (int i = 0; i < words.length; i++) words[i] = new String(field(), StandardCharsets.UTF_8);
                stdin = new ByteArrayInputStream(field());
                Thread main = new Thread(threads, () -> runMain(words), "main");
                main.start();
                end(128 + read(1).get()); // a signal
            } catch (IOException e) {
                // The client disconnected.
            }
            threads.stop();
            try {
                socket.close();
            } catch (IOException e) {
                // Already closed.
            }
        }

        /** Kafka clients generate their IDs from static counters, which all runs share. */
        static void countFromOne(String name, String counter) throws ReflectiveOperationException {
            var field = Class.forName("org.apache.kafka.clients." + name).getDeclaredField(counter);
            field.setAccessible(true);
            ((AtomicInteger) field.get(null)).set(1);
        }

        void runMain(String[] words) {
            CURRENT.set(this);
            try {
                countFromOne("admin.KafkaAdminClient", "ADMIN_CLIENT_ID_SEQUENCE");
                countFromOne("consumer.ConsumerConfig", "CONSUMER_CLIENT_ID_SEQUENCE");
                countFromOne("producer.ProducerConfig", "PRODUCER_CLIENT_ID_SEQUENCE");
                ClassLoader loader = new URLClassLoader(new URL[] {tools}, ToolServer.class.getClassLoader().getParent());
                Thread.currentThread().setContextClassLoader(loader);
                String[] args = List.of(words).subList(1, words.length).toArray(new String[0]);
                loader.loadClass(words[0]).getMethod("main", String[].class).invoke(null, (Object) args);
                awaitOthers();
                end(0);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof ThreadDeath) return;
                System.err.print("Exception in thread \"main\" ");
                e.getCause().printStackTrace();
                end(1);
            } catch (ReflectiveOperationException | InterruptedException e) {
                e.printStackTrace();
                end(99);
            }
        }

        /** Like a process, a run lasts until its last non-daemon thread ends. */
        void awaitOthers() throws InterruptedException {
            Thread[] all = new Thread[threads.activeCount() + 10];
            int n = threads.enumerate(all);
            for (int i = 0; i < n; i++) {
                if (all[i] != Thread.currentThread() && !all[i].isDaemon()) all[i].join();
            }
        }

        void end(int status) {
            synchronized (this) {
                if (ending) return;
                ending = true;
            }
            try {
                for (Thread hook : takeHooks()) {
                    hook.start();
                    hook.join();
                }
            } catch (ReflectiveOperationException | InterruptedException e) {
                e.printStackTrace();
            }
            send(0, new byte[] {(byte) status}, 0, 1);
            synchronized (this) { ended = true; }
        }

        @SuppressWarnings("unchecked")
        List<Thread> takeHooks() throws ReflectiveOperationException {
            var field = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
            field.setAccessible(true);
            List<Thread> own = new ArrayList<>();
            synchronized (field.getDeclaringClass()) {
                for (Thread hook : ((Map<Thread, Thread>) field.get(null)).keySet()) {
                    if (hook.getThreadGroup() == threads) own.add(hook);
                }
                ((Map<Thread, Thread>) field.get(null)).keySet().removeAll(own);
            }
            return own;
        }

        synchronized void send(int stream, byte[] bytes, int offset, int length) {
            if (ended) return;
            try {
                ByteBuffer frame = ByteBuffer.allocate(5 + length).put((byte) stream).putInt(length).put(bytes, offset, length).flip();
                while (frame.hasRemaining()) socket.write(frame);
            } catch (IOException e) {
                ended = true; // the client disconnected
            }
        }
    }
}
