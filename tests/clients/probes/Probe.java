import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;

/** Lists namespaces in the cluster that fabric8 finds. */
public class Probe {
    public static void main(String[] arguments) {
        var config = new ConfigBuilder().withRequestRetryBackoffLimit(0).build();
        try (var client = new KubernetesClientBuilder().withConfig(config).build()) {
            client.namespaces().list();
        }
    }
}
