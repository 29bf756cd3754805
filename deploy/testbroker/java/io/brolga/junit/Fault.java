package io.brolga.junit;

import java.util.Map;

/** The result of {@link BrolgaExtension#inject}. */
public final class Fault implements AutoCloseable {
    private final Server server;
    private final int id;

    Fault(Server server, String id) {
        this.server = server;
        this.id = Integer.parseInt(id);
    }

    /** Returns the number of requests that the fault has matched. */
    public int hits() {
        return Integer.parseInt(server.call(Map.of("op", "status", "id", id)).get("hits"));
    }

    /** Returns the number of requests that the fault will still affect, or {@link BrolgaExtension#UNLIMITED}. */
    public int remaining() {
        return Integer.parseInt(server.call(Map.of("op", "status", "id", id)).get("remaining"));
    }

    /** Removes the fault and releases the requests that it is delaying. Further calls do nothing. */
    @Override
    public void close() {
        if (!server.closed) {
            server.call(Map.of("op", "remove", "id", id));
        }
    }
}
