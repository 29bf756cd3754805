import java.net.InetAddress;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import javax.security.auth.x500.X500Principal;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.metrics.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.apache.kafka.metadata.authorizer.*;
import org.apache.kafka.server.authorizer.*;

/**
 * Evaluates queries with Kafka's own security classes. Each input line is one query with
 * tab-separated fields, and produces one output line:
 *
 * new EVERYONE; acl TYPE NAME PATTERN PRINCIPAL HOST OPERATION PERMISSION (neither has output)
 * ask PRINCIPAL HOST OPERATION TYPE NAME: ALLOWED or DENIED
 * any PRINCIPAL HOST OPERATION TYPE: the same, for at least one resource of the type
 * name SUBJECT: the distinguished name in DER, given in base64
 * rule RULES NAME: the mapped principal name, or - if no rule applies
 * jaas CONFIG: module and sorted options of the entry, or -
 */
public class AuthOracle {
  record Context(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
    public String listenerName() { return "L"; }
    public SecurityProtocol securityProtocol() { return SecurityProtocol.PLAINTEXT; }
    public int requestType() { return 1; }
    public int requestVersion() { return 1; }
    public String clientId() { return "c"; }
    public int correlationId() { return 1; }
  }

  static class NoMetrics implements PluginMetrics {
    final Metrics metrics = new Metrics();
    public MetricName metricName(String n, String d, LinkedHashMap<String, String> t) { return metrics.metricName(n, "g", d, t); }
    public void addMetric(MetricName n, MetricValueProvider<?> p) {}
    public void removeMetric(MetricName n) {}
    public Sensor addSensor(String n) { return metrics.sensor(n); }
    public void removeSensor(String n) {}
  }

  static boolean everyone;
  static Map<Uuid, StandardAcl> acls = new HashMap<>();
  static StandardAuthorizer authorizer;

  static StandardAuthorizer authorizer() throws Exception {
    if (authorizer == null) {
      authorizer = new StandardAuthorizer();
      authorizer.configure(Map.of("node.id", 1, "super.users", "User:root", "allow.everyone.if.no.acl.found", "" + everyone));
      authorizer.withPluginMetrics(new NoMetrics());
      authorizer.loadSnapshot(acls);
      authorizer.completeInitialLoad();
    }
    return authorizer;
  }

  static Context context(String principal, String host) throws Exception {
    String[] parts = principal.split(":", 2);
    return new Context(new KafkaPrincipal(parts[0], parts[1]), InetAddress.getByName(host));
  }

  static String answer(String[] f) throws Exception {
    switch (f[0]) {
      case "new":
        acls = new HashMap<>();
        everyone = Boolean.parseBoolean(f[1]);
        authorizer = null;
        return null;
      case "acl":
        acls.put(Uuid.randomUuid(), new StandardAcl(ResourceType.fromCode(Byte.parseByte(f[1])), f[2], PatternType.fromCode(Byte.parseByte(f[3])),
            f[4], f[5], AclOperation.fromCode(Byte.parseByte(f[6])), AclPermissionType.fromCode(Byte.parseByte(f[7]))));
        return null;
      case "ask":
        return authorizer().authorize(context(f[1], f[2]), List.of(new Action(AclOperation.fromCode(Byte.parseByte(f[3])),
            new ResourcePattern(ResourceType.fromCode(Byte.parseByte(f[4])), f[5], PatternType.LITERAL), 1, false, false))).get(0).name();
      case "any":
        return authorizer().authorizeByResourceType(context(f[1], f[2]), AclOperation.fromCode(Byte.parseByte(f[3])),
            ResourceType.fromCode(Byte.parseByte(f[4]))).name();
      case "name":
        return new X500Principal(Base64.getDecoder().decode(f[1])).getName();
      case "rule":
        try {
          return SslPrincipalMapper.fromRules(f[1]).getName(f[2]);
        } catch (Exception e) {
          return "-";
        }
      case "jaas":
        try {
          AppConfigurationEntry e = JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(f[1]))).configurationEntries().get(0);
          return e.getLoginModuleName() + " " + new TreeMap<>(e.getOptions());
        } catch (Exception e) {
          return "-";
        }
    }
    throw new IllegalArgumentException(f[0]);
  }

  public static void main(String[] args) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), false, StandardCharsets.UTF_8);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String answer = answer(line.split("\t", -1));
      if (answer != null) out.println(answer);
    }
    out.flush();
  }
}
